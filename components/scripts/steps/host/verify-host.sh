# Follows begin-maintenance, and waits until this host's part of the cluster works again. Prints `rebooting` if the host has yet to go down.
# MEMBERS lists etcd's members, and is empty unless this host is one. VIRTUAL_IP is empty unless this host is a load balancer that could
# hand that address over to another one. The step verify-load-balancer checks the load balancers.
# Uses api/leases.sh (lease_of, node_ready, wait_for_lease_renewal), control-plane/static-pods.sh (works), etcd/etcdctl.sh (serves).
# Uses host/maintenance.sh (RUN_MAINTENANCE_AGAIN, report_if_rebooting), lib/commands.sh (run_logged), lib/fault.sh (FAULT).
# Uses lib/lib.sh (die), lib/wait.sh (wait_until), node/node-smoke-test.sh (TEST_POD_SECONDS, check_restarted_kubelet, smoke_test_node).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ROLE:?}" "${MEMBERS?}" "${VIRTUAL_IP?}"

main() {
  local name
  if report_if_rebooting; then return 0; fi
  # begin-maintenance may have stopped these services, and without a reboot nothing has started them again.
  if [[ -n $VIRTUAL_IP ]]; then run_logged systemctl start keepalived; fi
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then run_logged systemctl start kubelet; fi
  if [[ -n $MEMBERS ]]; then
    # A member with gigabytes of data needs minutes to start.
    require 300 "its etcd member does not serve" "journalctl -u etcd, or with stacked etcd /var/log/pods/kube-system_etcd-*" serves "$ADDRESS"
  fi
  if [[ $ROLE == control-plane ]]; then
    for name in kube-apiserver kube-controller-manager kube-scheduler; do
      require 180 "$name does not work" "see /var/log/pods/kube-system_$name-*" works "$name"
    done
  fi
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then
    require 180 "its node is not Ready" "kubectl describe node $HOST_NAME, and journalctl -u kubelet on this host" node_reports
    # This is the node's smoke test: the kubelet stays up for TEST_POD_SECONDS, and runs a test pod. A failure leaves its reason in FAULT.
    { check_restarted_kubelet "$TEST_POD_SECONDS" && smoke_test_node; } ||
      die "not healthy after its maintenance: $FAULT" "journalctl -u kubelet on this host; then $RUN_MAINTENANCE_AGAIN"
  fi
}

# require SECONDS WHAT FIX COMMAND...: ends the step unless the command succeeds in time.
require() {
  wait_until "$1" "$HOST_NAME" "${@:4}" || die "not healthy after its maintenance: $2" "$3, or \`kubeadm-ha repair $HOST_NAME\`; then $RUN_MAINTENANCE_AGAIN"
}

# node_reports: succeeds if the kubelet renews its Lease and the node is Ready. After a short reboot the API still has the old Ready.
node_reports() {
  local lease
  lease=$(lease_of "$HOST_NAME") && wait_for_lease_renewal "$HOST_NAME" "$lease" && node_ready "$HOST_NAME"
}
