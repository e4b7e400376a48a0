# Replaces the user's own ("former") etcd service with ours when an etcd host is adopted, and puts the user's service back if ours fails.
# The step prepare-etcd calls remember_former_etcd. The step join-etcd calls save_former_files and replace_former_files, and then
# forget_former_etcd, or return_former_files after a failure. Each function can run again after an interruption anywhere in this file
# (docs/develop/design.md#taking-over-an-external-etcd).
# Uses etcd/etcd-member.sh (ETCD_SETTINGS, configure_member, install_certificates), host/adoption.sh (BEFORE_ADOPTION).
# Uses inspection/etcd-service.sh (etcd_data_folder, etcd_process, unit_of_process), lib/commands.sh (RUN_AGAIN, cannot_check, run_logged).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (flush_to_disk), lib/lib.sh (LOG, STATE, die), lib/paths.sh (ETCD_DATA, ETCD_PKI).
# Uses lib/schedule.sh (UNITS).

# This directory exists until the member runs as our service. It contains:
# - service: one line with the user's unit, the owner of the data, and the data directory.
# - files: a complete backup of the user's original files. It exists for as long as any of the originals may be replaced.
# - new: the name of that backup while it is being written, and again after the originals are back. Nothing is restored from it.
# - modes: the permissions that the files in /etc/etcd had.
FORMER_ETCD=$STATE/former-etcd

awaits_takeover() {
  [[ -f $FORMER_ETCD/service ]]
}

# refuse_former_etcd: ends the step if the member is still the user's. Call this before you stop the member or delete its data.
refuse_former_etcd() {
  ! awaits_takeover || die "the etcd member of this host has not been taken over yet; nothing was changed" \
    "keep the section adopt in the stack file, remove restore if it has that, and $RUN_AGAIN"
}

# remember_former_etcd: records the user's service as it runs now.
remember_former_etcd() {
  local folder='' process unit
  if process=$(etcd_process) && unit=$(unit_of_process "$process"); then folder=$(etcd_data_folder); fi
  [[ -n $folder ]] || die "no systemd service runs etcd here, so there is no member to take over" "start your etcd, then $RUN_AGAIN"
  write_if_changed "$FORMER_ETCD/service" 0600 "$unit $(stat -c %u:%g "$folder/member") $folder"
}

# former_unit: prints the name of the user's systemd unit.
former_unit() {
  cut -d ' ' -f 1 "$FORMER_ETCD/service"
}

# former_and_our_units: prints the user's unit, and ours if that has another name.
former_and_our_units() {
  printf '%s\n' "$(former_unit)" etcd.service | uniq
}

# files_in_the_way: prints the paths that we replace or remove, except the unit files. The user's drop-ins are among them, because they
# would apply to our unit, too.
files_in_the_way() {
  printf '%s\n' "$ETCD_SETTINGS" "$ETCD_PKI"/{ca.crt,{server,peer,client}.{crt,key}} /usr/local/bin/{etcd,etcdctl,etcdutl} \
    {/etc,/run,/lib}/systemd/system/etcd.service.d {/etc,/run}/systemd/system.control/etcd.service.d
  former_and_our_units | sed "s|^|$UNITS/multi-user.target.wants/|"
}

# is_being_replaced: succeeds once the user's files are saved. From then on, the host may have a mixture of the user's files and ours.
is_being_replaced() {
  [[ -d $FORMER_ETCD/files ]]
}

# save_former_files: saves copies of the user's files, and the modes in /etc/etcd. It changes nothing else.
save_former_files() {
  local path new=$FORMER_ETCD/new
  rm -rf "$new"
  mkdir "$new"
  while read -r path; do
    # With an absolute path, `cp -a --parents` of coreutils 9.1 fails unless it runs in /.
    [[ ! -e $path && ! -L $path ]] || run_logged env -C / cp -a --parents "$path" "$new"
  done < <(files_in_the_way && former_and_our_units | sed "s|^|$UNITS/|")
  { [[ ! -d /etc/etcd ]] || find /etc/etcd ! -type l -printf '%m %p\0'; } >"$FORMER_ETCD/modes"
  flush_to_disk "$new"
  mv -T "$new" "$FORMER_ETCD/files"
  sync -d "$FORMER_ETCD"
}

# mask_both_units: stops and masks the user's unit and ours. This must precede every other change: started without its data, the user's
# unit may create a new, empty cluster.
mask_both_units() {
  local unit
  for unit in $(former_and_our_units); do
    # This fails for a unit that does not exist.
    systemctl stop "$unit" >>"$LOG" 2>&1 || true
    [[ $(systemctl show -p MainPID --value "$unit") == 0 ]] || die "$unit does not stop" "journalctl -u $unit"
    # This masks the unit: one rename replaces its file with a link to /dev/null.
    ln -sfn /dev/null "$UNITS/$unit.new"
    mv -Tf "$UNITS/$unit.new" "$UNITS/$unit"
  done
  sync -d "$UNITS"
  run_logged systemctl daemon-reload
}

# replace_former_files VERSION SETTINGS UNIT: moves the data to our place, and installs our files. It leaves our unit enabled, and stopped.
replace_former_files() {
  local path data
  read -r _ _ data <"$FORMER_ETCD/service"
  mask_both_units
  while read -r path; do rm -rf "$path"; done < <(files_in_the_way)
  mkdir -p "$ETCD_DATA"
  move_member "$data" "$ETCD_DATA"
  run_logged chown -R etcd:etcd "$ETCD_DATA"
  restrict_etcd_files
  install_certificates
  configure_member "$@"
  run_logged systemctl enable etcd
}

# move_member FROM TO: moves etcd's data, the directory `member`, from one data directory to another. It only renames, and never copies to
# another file system, because an interrupted copy would leave half of the data in each place.
move_member() {
  local mount
  [[ ! $1 -ef $2 && -e $1/member ]] || return 0
  mount=$(findmnt -no TARGET -T "$1/member") || cannot_check "whether $1/member is on the file system of $2" "make findmnt work on this host"
  [[ $mount == "$(findmnt -no TARGET -T "$2")" && ! -e $2/member ]] ||
    die "$1/member cannot be renamed to $2/member: that exists, or is on another file system" \
      "mount the data's disk at $ETCD_DATA, or move what is in the way, then $RUN_AGAIN"
  run_logged mv -T "$1/member" "$2/member"
  sync -d "$1" "$2"
}

# restrict_etcd_files: keeps the user's private keys private. They may be protected only by the permissions of these two directories, which
# install_certificates is about to open to all users. So the files themselves get those restrictions first.
restrict_etcd_files() {
  local folder who
  for folder in /etc/etcd "$ETCD_PKI"; do
    for who in g o; do
      # If the group or the others cannot enter the directory, they lose all rights to its contents.
      [[ ! -d $folder || -n $(find "$folder" -maxdepth 0 -perm "-$who=x") ]] || chmod -R "$who=" "$folder"
    done
  done
}

# return_former_files: puts the user's files back, and starts the user's service. The unit file comes last, after all that the unit needs.
return_former_files() {
  local path mode unit owner data
  read -r _ owner data <"$FORMER_ETCD/service"
  mask_both_units
  if [[ -d $ETCD_DATA ]]; then run_logged chown -R "$owner" "$ETCD_DATA"; fi
  [[ -e $data/member ]] || move_member "$ETCD_DATA" "$data"
  while read -r path; do
    rm -rf "$path"
    return_former_file "$path"
  done < <(files_in_the_way)
  while read -rd '' mode path; do
    [[ ! -e $path || -L $path ]] || chmod "$mode" "$path"
  done <"$FORMER_ETCD/modes"
  for unit in $(former_and_our_units); do return_former_file "$UNITS/$unit"; done
  sync -d "$UNITS"
  run_logged systemctl daemon-reload
  start_former_etcd
  # The rename marks the copies as outdated. The user may change the originals before the next run, which then saves them again.
  mv -T "$FORMER_ETCD/files" "$FORMER_ETCD/new"
}

# return_former_file PATH: puts the user's original back at PATH with one rename. If there was no original, it removes our file.
return_former_file() {
  local original=$FORMER_ETCD/files$1
  if [[ ! -e $original && ! -L $original ]]; then
    rm -f "$1"
    return
  fi
  rm -rf "$1.new"
  # The directory may be missing, because a boot empties /run.
  mkdir -p "${1%/*}"
  run_logged cp -aT "$original" "$1.new"
  flush_to_disk "${1%/*}"
  mv -Tf "$1.new" "$1"
}

start_former_etcd() {
  systemctl reset-failed "$(former_unit)" 2>>"$LOG" || true
  run_logged systemctl start --no-block "$(former_unit)"
}

# forget_former_etcd: ends the takeover with a single rename, which moves the copies of the user's files to BEFORE_ADOPTION. If the copies
# of an earlier adoption are there, they get a numbered name.
forget_former_etcd() {
  flush_to_disk
  mv -T --backup=numbered "$FORMER_ETCD" "$BEFORE_ADOPTION/etcd"
  sync -d "$STATE"
}
