# Remembers that a service must load its files again, also across an interrupted run. Each reminder is an empty file below /run, because
# after a boot the services use the current files anyway.
# Uses lib/commands.sh (run_logged), lib/files.sh (write_file), lib/lib.sh (PKI).
RELOAD_NEEDED=/run/kubeadm-ha/reload-needed

# need_reload SERVICE...: writes a reminder for each service. Call it before the change, so that an interruption cannot lose the reload.
need_reload() {
  local service
  for service; do : >"$RELOAD_NEEDED-$service"; done
}

# reload_if_needed SERVICE COMMAND...: runs the command if the service has a reminder, and then removes the reminder.
reload_if_needed() {
  [[ -e $RELOAD_NEEDED-$1 ]] || return 0
  run_logged "${@:2}"
  rm -f "$RELOAD_NEEDED-$1"
}

# write_unit PATH [SERVICE] < TEXT: writes a unit or a drop-in, and reloads systemd. If the text changes, the service gets a reminder.
write_unit() {
  # write_file calls need_reload only if the text is new, just before it replaces the file. It returns 1 for an unchanged text.
  write_file "$1" 0644 need_reload systemd "${@:2}" || true
  reload_if_needed systemd systemctl daemon-reload
}

# write_cluster_ca TEXT: writes the CA with which HAProxy checks the API servers. On a control plane node that is also a load balancer, two
# steps write this file in any order. Only the first step sees the change, so both leave the reminder for HAProxy.
write_cluster_ca() {
  write_file "$PKI/ca.crt" 0644 need_reload haproxy <<<"${1%$'\n'}" || true
}
