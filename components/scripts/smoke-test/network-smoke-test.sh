# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that the test pods reach each other with full-size packets.
# Uses api/kube.sh (kube), lib/fault.sh (FAULT), lib/lib.sh (LOG, as_number), network/pod-networks.sh (NETWORK_DAEMONS, NETWORK_POD_LISTS).
# Uses smoke-test/check-results.sh (fail_check), smoke-test/check-runner.sh (all_pass).
# Uses smoke-test/test-pods.sh (in_own_probe, running_probes).
# Reads the parameters POD_NETWORK_HELP.

# check_pods_answer_pings NAMES: pings the test pods of these nodes from this node's test pod.
check_pods_answer_pings() {
  reach_probes "$(running_probes "$1")"
}

# reach_probes LINES: checks that each `NODE ADDRESS` answers a full-size ping, and tells a wrong MTU from a missing route.
reach_probes() {
  local node address
  all_pass "the pod network" answers_full_size "$1" && return
  # If the first pod that has failed answers a small ping of 56 bytes, the MTU is at fault.
  read -r node address <<<"$FAULT"
  if pings "$address" 56 >>"$LOG" 2>&1; then
    fail_check "full-size packets do not get from $HOST_NAME to the pod $address on $node and back; small ones do" \
      "the network between the hosts has a smaller MTU than their interfaces: correct that, or set network.cni.mtu"
  else
    fail_check "the pod $address on $node cannot be reached from $HOST_NAME (ping)" \
      "restart the pod network on $node, which restores its routes$(restart_network_advice "$node"); if that does not help, do the same on $HOST_NAME, and then $POD_NETWORK_HELP"
  fi
}

# restart_network_advice NODE: prints, for the advice in a message, a colon and the command that deletes the pod network's pod on that node.
# It prints nothing if kubeadm-ha does not know the pod network.
restart_network_advice() {
  local i daemon selector
  for i in "${!NETWORK_DAEMONS[@]}"; do
    # For each known pod network, NETWORK_DAEMONS has NAMESPACE/DAEMONSET. NETWORK_POD_LISTS has, at the same index, an API path that ends
    # in `labelSelector=SELECTOR`, with `=` encoded as %3D.
    daemon=${NETWORK_DAEMONS[i]} selector=${NETWORK_POD_LISTS[i]#*=}
    [[ -n $(kube -n "${daemon%/*}" get daemonset "${daemon#*/}" --ignore-not-found -o name 2>>"$LOG" || true) ]] || continue
    printf ': %s' "\`kubectl -n ${daemon%/*} delete pod -l ${selector//%3D/=} --field-selector spec.nodeName=$1\`"
    return
  done
}

# answers_full_size NODE ADDRESS: pings the address with the largest packet that the MTU allows. NODE is not used. The route's MTU counts if
# it has one, and otherwise the interface's. The headers of IP and ICMP have 28 bytes, or 48 with IPv6.
answers_full_size() {
  local route mtu headers=28
  [[ $2 != *:* ]] || headers=48
  route=$(in_own_probe ip -json route get "$2") || return 1
  mtu=$(jq -r '[.. | .mtu? | values][0] // empty' <<<"$route")
  # The result is capped at 65535 bytes, the size of the largest IP packet.
  [[ -n $mtu ]] || mtu=$(in_own_probe ip -json link show "$(jq -r '.[0].dev' <<<"$route")" | jq '[.[0].mtu, 65535] | min') || return 1
  pings "$2" $(($(as_number "$mtu") - headers))
}

# pings ADDRESS BYTES: succeeds if the address answers a ping of this size, which must not be fragmented.
pings() {
  in_own_probe ping -n -q -c 1 -W 2 -M "do" -s "$2" "$1"
}
