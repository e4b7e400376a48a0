# Notes that a service must load its files again. The notes are kept in memory, because after a boot the services use the current files anyway.
# Uses lib/commands.sh (run_logged), lib/files.sh (write_file).
RELOAD_NEEDED=/run/kubeadm-ha/reload-needed

# need_reload SERVICE...: call it before the change, so that the next run reloads the services if this one is interrupted.
need_reload() {
  local service
  for service; do : >"$RELOAD_NEEDED-$service"; done
}

# reload_if_needed SERVICE COMMAND...: runs the command if the service has a note, which it then removes.
reload_if_needed() {
  [[ -e $RELOAD_NEEDED-$1 ]] || return 0
  run_logged "${@:2}"
  rm -f "$RELOAD_NEEDED-$1"
}

# write_unit PATH [SERVICE] < TEXT: writes a unit or a drop-in, and makes systemd read it. If the text changes, the service gets a note.
write_unit() {
  write_file "$1" 0644 need_reload systemd "${@:2}" || true
  reload_if_needed systemd systemctl daemon-reload
}

# write_cluster_ca TEXT: HAProxy checks the API servers with this file. On a control plane that is also a load balancer, two steps write it in
# any order, and only the first of them sees the change.
write_cluster_ca() {
  write_file "$PKI/ca.crt" 0644 need_reload haproxy <<<"${1%$'\n'}" || true
}
