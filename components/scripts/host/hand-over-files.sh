# What a release removes from a host, and what it keeps because the cluster needs it. Running services have some of these paths in their
# settings, so nothing is moved.
# Uses lib/commands.sh (attempt, run_logged), lib/files.sh (write_if_changed), lib/lib.sh (as_number).
# Uses os/debian-repositories.sh (publish_repositories), os/debian-updates.sh (allow_automatic_updates).

# leave_host: what only our scripts have done is first written into the host's own settings.
leave_host() {
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then
    publish_repositories
    keep_inotify_limits
    remove_our_node_units
  fi
  # No `kubeadm-ha maintenance` would install the updates that are held back. The settings of systemd-networkd stay.
  allow_automatic_updates
  # The exporter stays, because its unit loads the rules that protect the ports with metrics, which stay open.
  rm -f "$OWN_METRICS/kubeadm-ha.prom"
  run_logged systemctl daemon-reload
  # etcdctl goes before its keys (remove_etcd_records).
  find -H "$LIBRARY" -mindepth 1 ! -path "$SCRIPTS" ! -path "$SCRIPTS/run" ! -path "$LIBRARY/check-load-balancer" \
    ! -path "$LIBRARY/guard-*" -delete
  remove_our_state
  LOG=/dev/null
  # The folder of the API server's audit log stays.
  rm -rf "$LOG_DIRECTORY"/*.log /run/kubeadm-ha
  rmdir --ignore-fail-on-non-empty "$LOG_DIRECTORY"
}

# keep_inotify_limits: the kubelet's unit has raised them at each boot. A higher value of the host is not lowered.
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

# remove_our_node_units: the drop-ins stay, without the lines that call our scripts. They make the services wait for their disks.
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

remove_our_state() {
  local path kept=("$MARKER" "$BEFORE_ADOPTION" "$STATE"/{snapshots,replaced-etcd-data}) except=()
  if grep -qsF "$STATE/proxy.env" /etc/systemd/system/containerd.service.d/kubeadm-ha.conf; then kept+=("$STATE/proxy.env"); fi
  for path in "$PKI"/*; do
    if grep -qsF -e "ca-file $path" -e "--cacert $path" /etc/haproxy/haproxy.cfg "$LIBRARY/guard-api"; then kept+=("$path"); fi
  done
  # The user needs a client's certificate for backups, and no host can issue one.
  [[ $ROLE != etcd ]] || kept+=("$PKI"/etcd/{ca.crt,client.crt,client.key})
  for path in "${kept[@]}"; do except+=(! -path "$path" ! -path "$path/*"); done
  find -H "$STATE" -mindepth 1 -xdev "${except[@]}" \( ! -type d -o -empty \) -delete
}
