# shellcheck disable=SC2034 # shared scripts use what seems unused here
# The first step of `kubeadm-ha maintenance` on a host. verify-host and end-maintenance follow.
# 1. It takes the host out of service, if the cluster can do without it.
# 2. It installs the operating system's updates: all (PACKAGES=yes), or those that automatic updates hold back (PACKAGES=held).
# 3. If a reboot is needed, or wanted (REBOOT=yes), it prints `rebooting` and reboots. Otherwise it restarts the outdated services.
# The other parameters:
# - MEMBERS has a line `NAME ADDRESS` for each host with an etcd member. It is empty if this host has no member.
# - VIRTUAL_IP and PORT are the API's endpoint. VIRTUAL_IP is empty unless another load balancer can take the address over from this host.
# - ETCD_ENDPOINTS and ETCD_PREFIX describe an etcd that the user manages, and are empty otherwise.
# - DRAIN_SECONDS limits the drain. SERVED_PORTS are the ports that are closed after the drain, so that their clients use other nodes.
# Uses api/cluster-record.sh (other_control_planes), api/kube.sh (require_api_server).
# Uses control-plane/existing-members.sh (require_existing_majority), control-plane/static-pods.sh (end_containers).
# Uses control-plane/user-pods.sh (end_all_user_pods), etcd/etcdctl.sh (healthy_member), etcd/quorum.sh (has_quorum).
# Uses etcd/release-member.sh (release_member), host/maintenance.sh (IN_MAINTENANCE, REBOOTING, RUN_MAINTENANCE_AGAIN, report_if_rebooting).
# Uses host/service-updates.sh (held_updates_or_die, outdated_services_or_die, restart_one_by_one), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (flush_to_disk), lib/lib.sh (at_end, die), lib/ports.sh (tcp_open).
# Uses lib/wait.sh (wait_for_output, wait_until).
# Uses os/debian-updates.sh (finish_interrupted_updates, install_updates, install_updates_of, reboot_needed).
# Uses turns/own-drain.sh (drain_this_node), turns/served-ports.sh (close_served_ports).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ROLE:?}" "${PACKAGES:?}" "${REBOOT:?}" "${DRAIN_SECONDS:?}" "${MEMBERS?}" "${VIRTUAL_IP?}"
: "${PORT:?}" "${ETCD_ENDPOINTS:=}" "${ETCD_PREFIX:=}" "${SERVED_PORTS:=}"

RUN_AGAIN=$RUN_MAINTENANCE_AGAIN

main() {
  # Normally a step flushes the disks when it ends. Here the reboot could cut the connection meanwhile, so this step flushes earlier.
  at_end :
  # An interrupted `kubeadm-ha maintenance` may have left its step running. That step may have begun the reboot while this one waited for
  # the host's lock.
  if report_if_rebooting; then return 0; fi
  require_host_dispensable
  # This file says that the host is out of service.
  write_if_changed "$IN_MAINTENANCE" 0600 "reboot=$REBOOT"
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then
    drain_this_node 'kubeadm-ha maintenance'
    close_served_ports
  fi
  if [[ -n $VIRTUAL_IP ]]; then release_virtual_ip; fi
  # A kernel whose installation is unfinished may be unable to boot.
  finish_interrupted_updates
  if [[ $PACKAGES == yes ]]; then install_updates; fi
  if [[ $PACKAGES == held ]]; then install_held_updates; fi
  flush_to_disk
  if [[ $REBOOT == yes ]] || reboot_needed; then reboot_host; else restart_outdated_services; fi
}

install_held_updates() {
  local held
  held=$(held_updates_or_die) || exit
  # shellcheck disable=SC2086 # a list of names
  [[ -z $held ]] || install_updates_of $held
}

# restart_outdated_services: restarts the running services that are outdated. A keepalived that this step has stopped stays stopped.
restart_outdated_services() {
  local outdated
  outdated=$(outdated_services_or_die) || exit
  [[ -n $outdated ]] || return 0
  # The other hosts are checked again, because the updates may have taken an hour.
  require_host_dispensable
  # shellcheck disable=SC2086 # a list of names
  restart_one_by_one $outdated
}

# require_host_dispensable: ends the step unless the API and etcd keep working without this host. It accepts a cluster that is too small
# for that, such as one with a single control plane node, because `kubeadm-ha maintenance` has warned the user of the outage.
require_host_dispensable() {
  local others asked
  if [[ $ROLE == control-plane ]]; then
    others=$(other_control_planes)
    [[ -z $others ]] || require_api_server "$others"
    # An etcd that the user manages may have a member on this host, so the other members must keep quorum. `yes` accepts the pause that
    # an etcd of one or two members cannot avoid.
    [[ -z $ETCD_ENDPOINTS ]] || require_existing_majority "$HOST_NAME" "$ADDRESS" yes
  fi
  # With one or two members, etcd has no quorum without this host in any case.
  (($(awk NF <<<"$MEMBERS" | wc -l) > 2)) || return 0
  asked=$(wait_for_output 120 "another etcd member" healthy_member "$MEMBERS" "$ADDRESS") ||
    die "no other etcd member serves" "bring the others back, then $RUN_AGAIN; nothing was restarted"
  release_member "$asked" "$MEMBERS" has_quorum
}

release_virtual_ip() {
  run_logged systemctl stop keepalived
  wait_until 20 "another load balancer to take over the virtual IP" tcp_open "$VIRTUAL_IP" "$PORT" ||
    die "no other load balancer takes over the virtual IP $VIRTUAL_IP" "journalctl -u keepalived on the others; then $RUN_AGAIN"
}

reboot_host() {
  # The other hosts are checked again, because the updates may have taken an hour.
  require_host_dispensable
  if [[ $ROLE == control-plane ]]; then
    # The API server ends before its etcd does, so that its clients change to another one.
    run_logged systemctl stop kubelet
    end_all_user_pods
    end_containers kube-apiserver
  fi
  # The delay lets this step end first, even on a busy host; otherwise its result would be lost. The reboot is repeated, because
  # systemd may refuse it while packages are being installed.
  run_logged systemd-run --quiet --collect --on-active=3s --timer-property=AccuracySec=100ms \
    bash -c 'until systemctl reboot; do sleep 5; done'
  : >"$REBOOTING"
  report_if_rebooting
}
