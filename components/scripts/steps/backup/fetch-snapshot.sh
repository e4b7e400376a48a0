# shellcheck disable=SC2153 # lib.sh sets STATE
# The check before a restore, on the host whose etcd member is restored. It refuses the restore while etcd works, gets the snapshot, and
# makes sure that the source is intact and that no host has newer data. It does not change etcd.
# - MEMBERS has a line `NAME ADDRESS` for each host with an etcd member.
# - FROM is restore.from: `latest` (the newest snapshot), `member` (this host's own etcd data), a snapshot's name, or a path.
# - RESTORE is the restore's id, which is derived from restore.reason. Each host takes part in a restore only once.
# - EVEN_IF_HEALTHY is restore.evenIfHealthy, as `yes` or `no`.
# - INSPECTED is what the step inspect-etcd-data has printed on the other hosts, in the format of FOUND below.
# Uses backup/etcd-data.sh (MEMBER_DATABASE, inspect_etcd_data, member_databases, newest_etcd_data).
# Uses backup/get-snapshot.sh (chosen_snapshot, get_snapshot, intact_revision, read_copies_for, refuse_unusable_snapshot).
# Uses backup/restore.sh (FETCHED_SNAPSHOT, HIGHEST_REVISION, OTHER_SNAPSHOT_ADVICE, RESTORED_DATA, die_without_restore_state).
# Uses backup/restore.sh (highest_revision, old_bytes_to_copy, refuse_earlier_restore, require_etcdutl, require_space).
# Uses backup/restore.sh (require_space_for_old_data, restore_state, took_part), control-plane/running-pods.sh (refuse_second_manifests).
# Uses etcd/snapshots.sh (SNAPSHOTS, has_valid_checksum, member_revision), lib/commands.sh (RUN_AGAIN, cannot_check).
# Uses lib/files.sh (write_if_changed), lib/lib.sh (LOG, STATE, as_number, die, note, owner), lib/paths.sh (ETCD_DATA).
# Uses lib/ports.sh (tcp_open), lib/records.sh (pick).
: "${HOST_NAME:?}" "${MEMBERS:?}" "${FROM:?}" "${RESTORE:?}" "${EVEN_IF_HEALTHY:?}" "${INSPECTED:=}"

# The copies of etcd's data on all hosts, as lines `name from state revision` (the layout `etcd-data`). `name` is the host. `from` is the
# value of restore.from that chooses the copy. `state` is intact, damaged, empty or unchecked. An unknown revision is 0.
FOUND=''
# The restore reads the file FETCHED_SNAPSHOT. A new snapshot only replaces it after all checks, because after a refusal the user may return
# to an unfinished restore, which needs the old file.
NEW_SNAPSHOT=$FETCHED_SNAPSHOT.new

main() {
  local etcd=restored source
  # Nothing is left to do if this host, or etcd as a whole, has been through this restore.
  took_part "$RESTORE" || etcd=$(restore_state "$RESTORE" "$MEMBERS") || die_without_restore_state
  if [[ $etcd == restored ]]; then
    refuse_another_source
    return
  fi
  refuse_earlier_restore "$RESTORE"
  [[ $EVEN_IF_HEALTHY == yes || $etcd == down ]] ||
    die "etcd works: it has quorum; nothing was changed" \
      "remove the section \`restore\` from the stack file; to undo all changes since the snapshot, set restore.evenIfHealthy: true"
  require_etcdutl
  # The kubelet would start a stopped member again if another file among its manifests described the same pod.
  [[ $(owner) != *" control-plane" ]] || refuse_second_manifests
  trap 'rm -f "$NEW_SNAPSHOT"' EXIT
  find_etcd_data
  # The first of member_databases is the member's database, or else the latest one that a restore has put aside.
  source=$(member_databases | sed -n 1p)
  # `source` becomes the file that is restored: that database, or the new snapshot.
  if is_from_member "$source"; then
    check_member "$source"
  else
    source=$NEW_SNAPSHOT
    check_snapshot "$etcd"
  fi
  require_space_for_old_data
  install -d -m 0700 "$ETCD_DATA"
  # The restore first moves the old data aside. If they go to another file system, that frees their space on etcd's disk.
  require_space "$ETCD_DATA" $(($(stat -c %s "$source") - $(old_bytes_to_copy | as_number)))
  # The restored etcd must begin above every revision that any host has seen, so the highest one is saved in the file HIGHEST_REVISION.
  # shellcheck disable=SC2046 # numbers
  write_if_changed "$HIGHEST_REVISION" 0600 "$(highest_revision $(pick etcd-data revision <<<"$FOUND"))"
  # After a failed restore of the same snapshot, both paths are links to one file, which `mv` refuses.
  if [[ $source == "$NEW_SNAPSHOT" && ! $source -ef $FETCHED_SNAPSHOT ]]; then mv -f "$source" "$FETCHED_SNAPSHOT"; fi
}

# is_from_member DATABASE: succeeds if FROM chooses the member's own data. The user writes either `member`, or the path of the live
# database (MEMBER_DATABASE). The path only counts if DATABASE is that live database, and not one that a restore has put aside.
is_from_member() {
  [[ $FROM == member || ($FROM == "$MEMBER_DATABASE" && $FROM == "$1") ]]
}

# refuse_another_source: ends the step if restore.from has changed since the restore, and restore.reason has not. Each reason restores only
# once, so the change would silently do nothing. The file RESTORED_DATA has the id and the source of the last restore.
refuse_another_source() {
  local id from
  [[ -f $RESTORED_DATA ]] || return 0
  read -r id from _ <"$RESTORED_DATA"
  [[ $id != "$RESTORE" || $from == "$FROM" ]] || die "etcd was already restored for this restore.reason, from $from; nothing was changed" \
    "to restore from $FROM, write another restore.reason; otherwise remove the section \`restore\`"
}

# find_etcd_data: sets FOUND. If another host has not checked its member's database, for example because it is in maintenance, the running
# member is asked for its revision. This host is inspected last: a working etcd's revision keeps rising, so a member that is
# asked later would seem to have newer data.
find_etcd_data() {
  local name address revision
  FOUND=$(pick etcd-data line state!=unchecked <<<"$INSPECTED")
  while read -r name address; do
    [[ -z $(pick etcd-data line name="$name" from=member <<<"$FOUND") ]] || continue
    revision=$(tcp_open "$address" 2379 && member_revision "$address") || revision=0
    FOUND+=$'\n'"$name member unchecked $revision"
  done < <(pick host 'name address' name!="$HOST_NAME" <<<"$MEMBERS")
  FOUND+=$'\n'$(inspect_etcd_data "$(pick host address name="$HOST_NAME" <<<"$MEMBERS")")
}

# check_member DATABASE: ends the step unless this member's data are intact. With FROM=member they must also be the newest; a user who
# names the database by its path wants it even if other data are newer.
check_member() {
  local state revision
  read -r state revision < <(pick etcd-data 'state revision' name="$HOST_NAME" from=member <<<"$FOUND")
  case $state in
    empty) refuse_source "this host has no etcd data" ;;
    damaged) refuse_source "the data of the etcd member on this host are damaged" ;;
    unchecked)
      # A lack of space in kubeadm-ha's directory, STATE, may be why the check could not run. That gets its own message.
      require_space "$STATE" "$(stat -c %s "$1")"
      cannot_check "whether the data of the etcd member on this host are intact; nothing was changed" "see $LOG on this host"
      ;;
  esac
  [[ $FROM != member ]] || refuse_older "the etcd member on this host" "$revision" "$1" <<<"$FOUND"
  note "the member's data are $1, with revision $revision"
}

# check_snapshot RESTORE-STATE: gets the snapshot. With FROM=latest, the default, it ends the step if another host has a newer snapshot. It
# also does so if a member has newer data, unless the user has set evenIfHealthy, and so wants to undo the writes since the snapshot.
check_snapshot() {
  local name revision advice=$OTHER_SNAPSHOT_ADVICE
  if [[ $1 == down && -n $(newest_etcd_data <<<"$FOUND") ]]; then advice+="; or $(propose_source)"; fi
  accept_copied_snapshots
  read_copies_for "$FROM"
  name=$(chosen_snapshot "$FROM")
  get_snapshot "$FROM" "$name" "$NEW_SNAPSHOT"
  revision=$(intact_revision "$FROM" "$NEW_SNAPSHOT")
  refuse_unusable_snapshot "$name" "$revision" "$advice"
  [[ $FROM == latest ]] || return 0
  refuse_newer_snapshot "$name" "$revision" <<<"$INSPECTED"
  [[ $EVEN_IF_HEALTHY == no ]] || return 0
  refuse_older "the snapshot $name" "$revision" "$name" < <(pick etcd-data line from=member <<<"$FOUND")
}

# accept_copied_snapshots: gives the file new.NAME, which the run has copied from another host, its name. A partial copy is deleted.
accept_copied_snapshots() {
  local copy
  for copy in "$SNAPSHOTS"/new.2*.db; do
    if [[ -f $copy ]] && has_valid_checksum "$copy"; then mv -f "$copy" "$SNAPSHOTS/${copy##*/new.}"; else rm -f "$copy"; fi
  done
}

# refuse_newer_snapshot NAME REVISION < LINES: ends the step if one of these lines of FOUND is a snapshot with a higher revision.
refuse_newer_snapshot() {
  local name from revision
  read -r name from revision <<<"$(sed -nE '/^\S+ 2\S+\.db /p' | newest_etcd_data | pick etcd-data 'name from revision')"
  (($(as_number "${revision:-0}") > $(as_number "$2"))) || return 0
  die "$name has the snapshot $from, which is newer than $1, and no intact copy of it has reached this host; nothing was changed" \
    "make room in $SNAPSHOTS on this host, or set restore.host: $name"
}

# refuse_older WHAT REVISION CHOICE < LINES: ends the step if one of these lines of FOUND has a higher revision than the source. WHAT
# describes the source, and REVISION is its revision. CHOICE is the value of restore.from with which the user accepts losing the newer data.
refuse_older() {
  local name revision
  read -r name revision <<<"$(newest_etcd_data | pick etcd-data 'name revision')"
  (($(as_number "${revision:-0}") > $(as_number "$2"))) || return 0
  refuse_source "$name has newer data than $1 (revision $2)" "to lose the newer writes, set restore.from: $3; otherwise "
}

# refuse_source PROBLEM [BEGINNING-OF-THE-FIX]: ends the step with a list of all copies of the data, and proposes the newest.
refuse_source() {
  local name from state revision list=''
  while read -r name from state revision; do
    [[ $from != member ]] || from="the member"
    [[ $revision == 0 ]] || state+=", revision $revision"
    list+=$'\n'"    $from on $name: $state"
  done < <(pick etcd-data line <<<"$FOUND" | sort -s -k 1,1)
  die "$1; nothing was changed$list" "${2:-}$(propose_source)"
}

# propose_source: prints a fix that ends with a section `restore` for the newest data. The section is one line, so that it can be pasted
# however Pulumi indents the message. The section has a new `reason`, because the present one may belong to a restore that has begun.
propose_source() {
  local name from state confirmation='' first=''
  read -r name from state _ <<<"$(newest_etcd_data <<<"$FOUND")"
  if [[ -z $name ]]; then
    name=$HOST_NAME from=latest
    printf 'no intact data were found on the hosts; if the backup repository has a snapshot, restore that: '
  else
    printf 'restore the newest data, which %s has: ' "$name"
  fi
  [[ $state != unchecked ]] || first="remove \`maintenance: true\` from the entry of $name if it has that, "
  [[ $EVEN_IF_HEALTHY == no ]] || confirmation=', evenIfHealthy: true'
  printf '%s\n' "${first}replace the section \`restore\` with this line, and $RUN_AGAIN"
  printf '    restore: { from: %s, host: %s, reason: "%s from %s"%s }' "$from" "$(yaml_text "$name")" "$(date -u '+%F %T')" "$name" "$confirmation"
}

# yaml_text NAME: quotes a host's name that YAML could read as a number or a boolean.
yaml_text() {
  if [[ $1 =~ ^([0-9].*|y|n|yes|no|on|off|true|false|null)$ ]]; then printf '"%s"' "$1"; else printf %s "$1"; fi
}
