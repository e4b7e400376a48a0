# shellcheck disable=SC2034,SC2153 # steps use what seems unused here, and SERVICES is a parameter
# Keeps automatic updates away from the cluster's services on this host, so that only `kubeadm-ha maintenance` updates and restarts them.
# It also finds the updates and restarts that are waiting for that command.
# Uses host/maintenance.sh (RUN_MAINTENANCE_AGAIN), host/networkd.sh (main_pid_of, networkd_is_outdated, restart_networkd).
# Uses lib/commands.sh (RUN_AGAIN, run_or_die), lib/files.sh (write_if_changed), lib/lib.sh (STATE, die, note).
# Uses os/debian-updates.sh (allow_automatic_updates, exempt_from_automatic_updates, exempted_updates).
# Reads the parameters SERVICES.

# This file lists the cluster's services, one a line, in the order in which they are restarted.
CLUSTER_SERVICES=$STATE/services

# reserve_service_updates [system]: writes CLUSTER_SERVICES, and exempts those services from automatic updates. Such updates would restart
# a service on all hosts within the same hour. With the argument `system`, the user leaves the updates to the system, and they stay allowed.
reserve_service_updates() {
  # systemd-networkd is listed because, with DHCP, its restart takes the host's address away until the DHCP server has answered.
  local service services=(systemd-networkd)
  # nftables is listed because its update restarts nftables.service, if that runs. The restart drops kube-proxy's and keepalived's rules.
  case $ROLE in
    etcd) services+=(etcd) ;;
    load-balancer) services+=(nftables) ;;
    *) services+=(nftables containerd kubelet) ;;
  esac
  # SERVICES, a parameter of the step `prepare`, is separated by spaces. It names these three only on hosts that get them.
  for service in haproxy nginx keepalived; do
    [[ " $SERVICES " != *" $service "* ]] || services+=("$service")
  done
  write_if_changed "$CLUSTER_SERVICES" 0644 "$(printf '%s\n' "${services[@]}")"
  if [[ ${1:-} == system ]]; then allow_automatic_updates; else exempt_from_automatic_updates "${services[@]}"; fi
}

# outdated_services: prints the services that run with a replaced program or library, or with old settings, one a line. Only a service's
# main process counts: containerd's shims belong to their pods, and outlive its restart. Fails if systemd does not answer.
outdated_services() {
  local service pid
  [[ -f $CLUSTER_SERVICES ]] || return 0
  while read -r service; do
    pid=$(main_pid_of "$service") || return 1
    # A service that does not run has the process id 0.
    [[ $pid == [1-9]* ]] || continue
    # The pattern matches executable memory that is mapped from a deleted system file. An update deletes a file when it replaces it.
    if grep -qsE '^\S+ ..x. .* /(usr|lib|lib64|bin|sbin|opt)/.* \(deleted\)$' "/proc/$pid/maps" ||
      { [[ $service == systemd-networkd ]] && networkd_is_outdated; }; then
      printf '%s\n' "$service"
    fi
  done <"$CLUSTER_SERVICES"
}

# outdated_services_or_die: prints outdated_services, or ends the step.
outdated_services_or_die() {
  outdated_services ||
    die "systemd does not say which services run" "try \`systemctl status\` on this host, then $RUN_AGAIN"
}

# held_updates_or_die: prints the pending updates of the exempted services. Ends the step if apt fails or takes over 120 s.
held_updates_or_die() {
  exempted_updates 120 ||
    die "apt does not say which updates there are" "try \`apt-get upgrade --simulate\` on this host, then $RUN_AGAIN"
}

# restart_one_by_one SERVICE...: restarts the services in this order, and ends the step if one does not start.
restart_one_by_one() {
  local service
  for service; do
    note "restarting $service"
    if [[ $service == systemd-networkd ]]; then
      restart_networkd
    else
      # etcd's unit has no time limit of its own.
      run_or_die "$service does not start again" "journalctl -u $service; then $RUN_MAINTENANCE_AGAIN" \
        timeout 600 systemctl restart "$service"
    fi
  done
}
