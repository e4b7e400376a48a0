# Removes our files from a host when `kubeadm-ha release` hands the cluster over to plain kubeadm, and keeps the files that the cluster
# needs. Nothing is moved, because running services have some of these paths in their settings.
# Uses lib/commands.sh (attempt, run_logged), lib/files.sh (write_if_changed), lib/lib.sh (as_number).
# Uses os/debian-repositories.sh (publish_repositories), os/debian-updates.sh (allow_automatic_updates).

# leave_host: moves what only our scripts have provided into the host's own settings, and then deletes the scripts, the state and the logs.
leave_host() {
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then
    publish_repositories
    keep_inotify_limits
    remove_our_node_units
  fi
  # After the release no `kubeadm-ha maintenance` installs the updates that are held back. The settings of systemd-networkd stay.
  allow_automatic_updates
  # The exporter stays, because its unit loads the rules that protect the ports with metrics, which stay open.
  rm -f "$OWN_METRICS/kubeadm-ha.prom"
  run_logged systemctl daemon-reload
  # Three things stay in $LIBRARY: `run`, which now refuses all steps, keepalived's check, and the guards. etcdctl must be deleted before
  # remove_our_state deletes its keys. A repeated release leaves etcd's records alone once etcdctl or its keys are gone.
  find -H "$LIBRARY" -mindepth 1 ! -path "$SCRIPTS" ! -path "$SCRIPTS/run" ! -path "$LIBRARY/check-load-balancer" \
    ! -path "$LIBRARY/guard-*" -delete
  remove_our_state
  # The step's own log is deleted next, so nothing may write to it again.
  LOG=/dev/null
  # The directory of the API server's audit log stays.
  rm -rf "$LOG_DIRECTORY"/*.log /run/kubeadm-ha
  rmdir --ignore-fail-on-non-empty "$LOG_DIRECTORY"
}

# keep_inotify_limits: writes the limits into the sysctl file, because our script will no longer raise them at boot. Higher values stay.
keep_inotify_limits() {
  local limit now text
  [[ -f $SYSCTLS ]] || return 0
  text=$(<"$SYSCTLS")
  for limit in "${INOTIFY_LIMITS[@]}"; do
    [[ $text != *"${limit%=*}="* ]] || continue
    now=$(sysctl -n "${limit%=*}" | as_number)
    ((now <= $(as_number "${limit#*=}"))) || limit=${limit%=*}=$now
    text+=$'\n'$limit
  done
  write_if_changed "$SYSCTLS" 0644 "$text"
}

# remove_our_node_units: removes our units, and the lines of our drop-ins that call our scripts. The rest of the drop-ins stays, because it
# makes the services wait for their disks. CNI_MODES names the units of `profile: hardened` (hardened-files.sh).
remove_our_node_units() {
  local file text
  for file in "$KUBELET_MOUNTS" "$CONTAINERD_UNIT"/kubeadm-ha-{start,guard}.conf; do
    [[ -f $file ]] || continue
    text=$(sed "\|$SCRIPTS/|d" "$file")
    write_if_changed "$file" 0644 "$text"
  done
  [[ ! -f $UNITS/$CNI_MODES.path ]] || attempt systemctl disable --now "$CNI_MODES.path"
  rm -f "$UNITS/$CNI_MODES".{service,path}
}

# remove_our_state: empties $STATE, except for the owner's marker, saved data, and the files that services or the user still need.
remove_our_state() {
  local path kept=("$MARKER" "$BEFORE_ADOPTION" "$STATE"/{snapshots,replaced-etcd-data}) except=()
  if grep -qsF "$STATE/proxy.env" /etc/systemd/system/containerd.service.d/kubeadm-ha.conf; then kept+=("$STATE/proxy.env"); fi
  # A CA stays if HAProxy or the API's guard checks the API servers with it.
  for path in "$PKI"/*; do
    if grep -qsF -e "ca-file $path" -e "--cacert $path" /etc/haproxy/haproxy.cfg "$LIBRARY/guard-api"; then kept+=("$path"); fi
  done
  # The user needs a client's certificate for backups, and no host can issue one.
  [[ $ROLE != etcd ]] || kept+=("$PKI"/etcd/{ca.crt,client.crt,client.key})
  for path in "${kept[@]}"; do except+=(! -path "$path" ! -path "$path/*"); done
  find -H "$STATE" -mindepth 1 -xdev "${except[@]}" \( ! -type d -o -empty \) -delete
}
