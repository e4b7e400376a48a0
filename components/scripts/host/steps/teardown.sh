# Removes from a host everything that kubeadm-ha put there. It never talks to the cluster, acts only on a host whose marker is this
# very host's, and succeeds on a clean or a half-prepared one. clean_load_balancer, clean_node … (shared/teardown-*.sh)
# clean up after a role; a host has those of its own.
: "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${LOGIN_USER:?}"

export TAKE_OVER=yes # for run_step, which calls end_lock_holder: a step that still runs here would undo this
FOLDERS=()           # removed at the end if they are empty then

main() {
  local part
  if [[ ! -f $MARKER ]]; then
    note "nothing of ours here"
    # Except the scripts and a half-written marker, where a preparation or a teardown was interrupted.
    [[ -n $(find "$STATE" -type f ! -name 'marker.*' 2>>"$LOG" || true) ]] || remove_our_folders
    return
  fi
  if [[ $(owner) != "$CLUSTER_ID $HOST_NAME $ROLE" ]]; then
    note "this machine now belongs to $(owner): left as it is"
    return
  fi
  if declare -F unschedule >/dev/null; then
    unschedule backup
    unschedule renew-certificates
  fi
  # The load balancer first: another one takes the virtual IP while this host still serves.
  for part in load_balancer control_plane node etcd; do
    if declare -F "clean_$part" >/dev/null; then "clean_$part"; fi
  done
  # Its rules close the ports until the end.
  remove_monitoring
  [[ ! -e /etc/hosts ]] || write_hosts_entries ""
  remove_packages
  clean_prometheus
  remove_folders
  rm -f /etc/apt/keyrings/kubeadm-ha.asc
  note "clean"
  # The marker last, before the scripts: a teardown that is interrupted earlier can run again, and later nothing is left to do.
  find "$STATE" -mindepth 1 ! -path "$MARKER" -delete
  remove_our_folders
}

remove_our_folders() {
  rm -rf "$STATE"
  LOG=/dev/null
  # Without it begin-teardown.sh does not use the others.
  rm -f "$SCRIPTS/run"
  rm -rf "$LIBRARY" /run/kubeadm-ha "$LOG_DIRECTORY"
}

# Removes the packages that our steps installed, with their dependencies, unless something else on the host needs them now: apt knows
# which once ours are marked as automatically installed. A mere recommendation (perl: netbase) does not keep one.
remove_packages() {
  [[ -s $STATE/packages ]] || return 0
  local mark ours unneeded unfinished apt=(apt-get -q -y -o DPkg::Lock::Timeout=300)
  apt+=(-o APT::AutoRemove::SuggestsImportant=false -o APT::AutoRemove::RecommendsImportant=false)
  mapfile -t ours < <(sort -u "$STATE/packages")
  if dpkg_interrupted; then
    finish_packages
    # Nothing needs a half-installed package, and apt would complete it first.
    mapfile -t unfinished < <(unfinished_packages | grep -xFf "$STATE/packages" || true)
    ((${#unfinished[@]} == 0)) || attempt dpkg --purge --force-depends --force-remove-reinstreq "${unfinished[@]}"
  fi
  for mark in unhold auto; do
    APT_SECONDS=300 retry_apt apt-mark "$mark" "${ours[@]}" >>"$LOG" 2>&1 || note "\`apt-mark $mark\` failed; continuing"
  done
  mapfile -t unneeded < <("${apt[@]}" --simulate autoremove 2>>"$LOG" | awk '/^Remv / { print $2 }' |
    grep -xFf <(printf '%s\n' "${ours[@]}") || true)
  ((${#unneeded[@]} == 0)) || attempt "${apt[@]}" purge "${unneeded[@]}"
}

# Debian's packages of Prometheus leave their user and folders.
clean_prometheus() {
  brought prometheus-node-exporter || return 0
  # After an interrupted installation.
  attempt systemctl unmask --runtime prometheus-node-exporter
  if dpkg-query -W -f '${db:Status-Status}\n' 'prometheus*' 2>>"$LOG" | grep -qx installed; then return; fi
  attempt userdel prometheus
  FOLDERS+=(/var/{lib,log}/prometheus)
}

# A mount point stays, as the root of a new file system.
remove_folders() {
  local folder
  for folder in "${FOLDERS[@]}"; do
    [[ -d $folder && -z $(ls -A "$folder") ]] || continue
    rmdir "$folder" 2>/dev/null || attempt install -d -m 0755 -o root -g root "$folder"
  done
  # dpkg removes it with the last package that has something there.
  mkdir -p /opt
}

# empty FOLDER...: deletes their contents; the folders may be mount points or symbolic links.
empty() {
  local folder
  for folder; do
    [[ ! -d $folder ]] || attempt find -H "$folder" -mindepth 1 -xdev -delete
  done
}

# end_lock_holder: ends an old step whose connection was lost, with all its children; `timeout`, which runs each step,
# leads a process group of its own.
end_lock_holder() {
  local holder group
  flock -n 9 && return
  holder=$(<"$LOCK")
  group=$(ps -o pgid= -p "${holder:-0}" | tr -d ' ') || return 0
  note "ending the step of process $holder, which still runs"
  kill -TERM -- "-$group" 2>>"$LOG" || return 0
  wait_until 20 "the old step to end" flock -n 9 || kill -KILL -- "-$group" 2>>"$LOG" || true
}
