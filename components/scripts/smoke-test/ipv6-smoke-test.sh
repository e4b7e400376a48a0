# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks the IPv6 addresses of Nodes and pods, with dual stack.
# Uses api/kube.sh (kube), lib/commands.sh (RUN_AGAIN), lib/fault.sh (FAULT, fault), lib/lib.sh (die), lib/records.sh (among, except, pick).
# Uses lib/wait.sh (wait_until), smoke-test/check-results.sh (fail_check), smoke-test/network-smoke-test.sh (reach_probes).
# Uses smoke-test/test-pods.sh (list_probes, running_probes).

# verify_ipv6_nodes NAMES: ends the step unless each Node has an IPv6 address. A kubelet only reports the address while its host has it.
verify_ipv6_nodes() {
  wait_until 60 "the Nodes' IPv6 addresses" nodes_have_ipv6 "$1" || die "these Nodes have no IPv6 address: ${FAULT//$'\n'/ }" \
    "see that each host has its \`ipv6Address\`, and that --node-ip in /var/lib/kubelet/kubeadm-flags.env has both addresses; journalctl -u kubelet"
}

# nodes_have_ipv6 NAMES: succeeds if all these Nodes have an IPv6 address. Otherwise FAULT has the others.
nodes_have_ipv6() {
  local found without
  found=$(kube get nodes -o json |
    jq -r '.items[] | select(any(.status.addresses[]?; .type == "InternalIP" and (.address | contains(":")))).metadata.name') ||
    fault "$1" || return 1
  without=$(except host name "$found" <<<"$1")
  [[ -z $without ]] || fault "$without"
}

# check_ipv6_pods NAMES: checks that the test pods of these nodes have an IPv6 address, and pings them there.
check_ipv6_pods() {
  local pods without
  # `pods` gets a line `NODE ADDRESS` for each test pod, with `-` if the pod has no IPv6 address.
  pods=$(list_probes | jq -r '.items[] | "\(.spec.nodeName) \([.status.podIPs[]?.ip | select(contains(":"))][0] // "-")"') ||
    fail_check "not checked: the test pods' IPv6 addresses, because the API does not answer" "$RUN_AGAIN" || return 1
  pods=$(among host name "$(running_probes "$1" | pick host name)" <<<"$pods")
  without=$(pick host name address=- <<<"$pods" | paste -sd ' ')
  [[ -z $without ]] || fail_check "a new pod gets no IPv6 address on $without" \
    "turn IPv6 on in the settings of the pod network, with the network in network.ipv6.podSubnet (kubeadm-ha/docs/configure/pod-networks.md#dual-stack)" || return 1
  reach_probes "$pods"
}
