# Notes that a service must load its files again. The notes are kept in memory, because after a boot the services use the current files anyway.
RELOAD_NEEDED=/run/kubeadm-ha/reload-needed

# need_reload SERVICE: call it before the change, so that the next run reloads the service if this one is interrupted.
need_reload() {
  : >"$RELOAD_NEEDED-$1"
}

# write_cluster_ca TEXT: HAProxy checks the API servers with this file. On a control plane that is also a load balancer, two steps write it in
# any order, and only the first of them sees the change.
write_cluster_ca() {
  write_file "$PKI/ca.crt" 0644 need_reload haproxy <<<"${1%$'\n'}" || true
}
