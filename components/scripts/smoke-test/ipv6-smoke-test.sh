# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks IPv6 in a cluster with dual stack. It follows the checks of
# network-smoke-test.sh, and uses the same test pods and Service, which are called probes in names. An argument NAMES has the names of
# nodes, a line each. `fail_check TEXT FIX` keeps both texts for the report, and fails without ending the step.
# Uses api/kube.sh (kube), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die), lib/records.sh (among, except, pick), lib/wait.sh (wait_until).
# Uses smoke-test/cluster-smoke-test.sh (CHECK_SECONDS, fail_check, kube_at_tested_server).
# Uses smoke-test/network-smoke-test.sh (reach_probes, running_probes), smoke-test/user-policies.sh (check_or_skip_if_blocked, skip_check).
# Reads the parameters DNS_DOMAIN.

# verify_ipv6_nodes NAMES: ends the step unless each Node has an IPv6 address. A kubelet only reports the address while its host has it.
verify_ipv6_nodes() {
  wait_until 60 "the Nodes' IPv6 addresses" nodes_have_ipv6 "$1" || die "these Nodes have no IPv6 address: ${STILL_FAILING//$'\n'/ }" \
    "see that each host has its \`ipv6Address\`, and that --node-ip in /var/lib/kubelet/kubeadm-flags.env has both addresses; journalctl -u kubelet"
}

# nodes_have_ipv6 NAMES: succeeds if all these Nodes have an IPv6 address, and otherwise lists the others in STILL_FAILING.
nodes_have_ipv6() {
  local found
  STILL_FAILING=$1
  found=$(kube get nodes -o json |
    jq -r '.items[] | select(any(.status.addresses[]?; .type == "InternalIP" and (.address | contains(":")))).metadata.name') || return 1
  # `except` selects the NAMES that are not in `found`. Here and below, `host name` means the first column of a list (lib/records.sh).
  STILL_FAILING=$(except host name "$found" <<<"$1")
  [[ -z $STILL_FAILING ]]
}

# check_dual_stack NAMES: checks that pods reach each other and a Service by IPv6, unless a user's policy blocks that.
check_dual_stack() {
  # The arguments are the check's name, its text for a warning, a pattern, and the command. A failed check only counts as skipped if the
  # user has a policy that the pattern selects. BLOCKING selects the policies that can block the test pods, and `dns` those for CoreDNS.
  check_or_skip_if_blocked ipv6PodNetwork "whether pods reach each other by IPv6" "$BLOCKING" check_ipv6_pods "$1" || return 1
  # PROBE_SERVICE_IPV6 is the IPv6 address of the test Service, which leads to CoreDNS. It is empty if that Service could not be created.
  if [[ -n $PROBE_SERVICE_IPV6 ]]; then
    check_or_skip_if_blocked ipv6Service "whether a Service answers by IPv6" "$BLOCKING|dns" check_ipv6_service
  else
    skip_check ipv6Service "whether a Service answers by IPv6, because no test Service for the pods of the cluster's DNS could be created" \
      "try a Service of your own with \`ipFamilyPolicy: RequireDualStack\`"
  fi
}

# check_ipv6_pods NAMES: checks that the test pods of these nodes have an IPv6 address, and pings them there.
check_ipv6_pods() {
  local pods without
  # `pods` gets a line `NODE ADDRESS` for each test pod, with `-` if the pod has no IPv6 address. PROBE_RUN labels this test's pods.
  pods=$(kube_at_tested_server -n kube-system get pods -l "run=$PROBE_RUN" -o json |
    jq -r '.items[] | "\(.spec.nodeName) \([.status.podIPs[]?.ip | select(contains(":"))][0] // "-")"') ||
    fail_check "not checked: the test pods' IPv6 addresses, because the API does not answer" "$RUN_AGAIN" || return 1
  # `among` keeps a line only if its node is in NAMES and has a running test pod. `pick` then finds the nodes whose address is `-`.
  pods=$(among host name "$(running_probes "$1" | pick test-pod node)" <<<"$pods")
  without=$(pick host name address=- <<<"$pods" | paste -sd ' ')
  [[ -z $without ]] || fail_check "a new pod gets no IPv6 address on $without" \
    "turn IPv6 on in the settings of the pod network, with the network in network.ipv6.podSubnet (kubeadm-ha/docs/configure/pod-networks.md#dual-stack)" || return 1
  reach_probes "$pods"
}

# check_ipv6_service: asks the test Service, at its IPv6 address, for its own AAAA record. An answer shows two things: the address leads to
# CoreDNS, and DNS knows the Service's IPv6 address.
check_ipv6_service() {
  wait_until "$CHECK_SECONDS" "a new Service by IPv6" resolves_by_ipv6 ||
    fail_check "a new Service does not answer a pod on $HOST_NAME at its IPv6 address, $PROBE_SERVICE_IPV6" \
      "see what kube-proxy or the pod network logs there, and that CoreDNS listens on IPv6"
}

resolves_by_ipv6() {
  # IN_POD runs the command in the network of this node's test pod. The last argument is the DNS server to ask.
  [[ $("${IN_POD[@]}" host -t AAAA -W 2 "$PROBE_SERVICE.svc.$DNS_DOMAIN." "$PROBE_SERVICE_IPV6") == *" has IPv6 address "* ]]
}
