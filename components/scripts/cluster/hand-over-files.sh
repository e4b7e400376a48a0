# Removes our files from a host when `kubeadm-ha release` hands the cluster over to plain kubeadm, and keeps the files that the cluster
# needs. The kept files stay where they are, because running services have some of these paths in their settings.
# Uses containerd/containerd-service.sh (CONTAINERD_UNIT), host/adoption.sh (BEFORE_ADOPTION), host/monitoring.sh (OWN_METRICS).
# Uses lib/commands.sh (attempt, run_logged), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LIBRARY, LOG, LOG_DIRECTORY, MARKER, PKI, SCRIPTS, STATE, as_number), lib/paths.sh (SYSCTLS), lib/schedule.sh (UNITS).
# Uses node/hardened-files.sh (CNI_MODES), node/inotify.sh (INOTIFY_LIMITS), node/kubelet.sh (KUBELET_MOUNTS).
# Uses os/debian-repositories.sh (publish_repositories), os/debian-updates.sh (allow_automatic_updates).

# leave_host: makes the host independent of our scripts, and then deletes the scripts, the state and the logs.
leave_host() {
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then
    # This adds the apt sources of Kubernetes and containerd to the host's own list, for later upgrades.
    publish_repositories
    keep_inotify_limits
    remove_our_node_units
  fi
  # We have exempted some packages from automatic updates, for `kubeadm-ha maintenance` to install. That command will not run here again.
  allow_automatic_updates
  # Only our own metrics are removed. The metrics exporter stays, because its unit loads the firewall rules that protect the metrics ports.
  rm -f "$OWN_METRICS/kubeadm-ha.prom"
  run_logged systemctl daemon-reload
  # Three things stay in $LIBRARY: the script `run`, which now refuses all steps; keepalived's check of the load balancer; and the guards.
  # Our etcdctl is deleted here too, before remove_our_state deletes its client key. If the release is repeated, the missing etcdctl
  # tells remove_etcd_records that etcd has been cleaned already.
  find -H "$LIBRARY" -mindepth 1 ! -path "$SCRIPTS" ! -path "$SCRIPTS/run" ! -path "$LIBRARY/check-load-balancer" \
    ! -path "$LIBRARY/guard-*" -delete
  remove_our_state
  # The step's own log is deleted next, so nothing may write to it again.
  LOG=/dev/null
  # The directory of the API server's audit log is in $LOG_DIRECTORY too, and stays.
  rm -rf "$LOG_DIRECTORY"/*.log /run/kubeadm-ha
  rmdir --ignore-fail-on-non-empty "$LOG_DIRECTORY"
}

# keep_inotify_limits: adds the inotify limits to our sysctl file, because our script will no longer raise them at boot.
keep_inotify_limits() {
  local limit now text
  [[ -f $SYSCTLS ]] || return 0
  text=$(<"$SYSCTLS")
  # Each limit is `NAME=VALUE`. A limit that the file already sets is skipped. If the kernel has a higher value now, that value is written.
  for limit in "${INOTIFY_LIMITS[@]}"; do
    [[ $text != *"${limit%=*}="* ]] || continue
    now=$(sysctl -n "${limit%=*}" | as_number)
    ((now <= $(as_number "${limit#*=}"))) || limit=${limit%=*}=$now
    text+=$'\n'$limit
  done
  write_if_changed "$SYSCTLS" 0644 "$text"
}

# remove_our_node_units: removes the lines that call our scripts from our systemd drop-ins for the kubelet and containerd.
# The rest of the drop-ins stays, because it makes the services wait for their disks. It also removes the two units named $CNI_MODES, with
# which `profile: hardened` keeps the modes of the pod network's files strict.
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

# remove_our_state: empties $STATE, except for the files that services or the user still need.
remove_our_state() {
  # These always stay: the marker, which keeps a teardown from erasing the host; the host's configuration from before a takeover; etcd's
  # snapshots; and the data that restores have replaced.
  local path kept=("$MARKER" "$BEFORE_ADOPTION" "$STATE"/{snapshots,replaced-etcd-data}) except=()
  # containerd's service may read its proxy settings from this file.
  if grep -qsF "$STATE/proxy.env" /etc/systemd/system/containerd.service.d/kubeadm-ha.conf; then kept+=("$STATE/proxy.env"); fi
  # A CA stays if HAProxy or the API's guard checks the API servers with it.
  for path in "$PKI"/*; do
    if grep -qsF -e "ca-file $path" -e "--cacert $path" /etc/haproxy/haproxy.cfg "$LIBRARY/guard-api"; then kept+=("$path"); fi
  done
  # On an etcd host the client certificate stays, because the user needs one for backups, and no host can issue a new one.
  [[ $ROLE != etcd ]] || kept+=("$PKI"/etcd/{ca.crt,client.crt,client.key})
  for path in "${kept[@]}"; do except+=(! -path "$path" ! -path "$path/*"); done
  # Directories are only deleted once they are empty, so the parents of the kept files stay.
  find -H "$STATE" -mindepth 1 -xdev "${except[@]}" \( ! -type d -o -empty \) -delete
}
