# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks the network: the test pods reach each other with full-size
# packets, DNS learns of a new Service, and that Service works. An argument NAMES has the names of nodes, a line each.
# In names, "probe" means a test pod, and not a liveness or readiness probe. PROBE is the name of the test pods' DaemonSet, and
# PROBE_SERVICE is the new Service. PROBES is a table of the test pods, whose layout `test-pod` begins with `node state address pod`:
# - `pick test-pod address node=w1 <<<"$PROBES"` prints the address of the test pod on w1.
# - `among test-pod node 'w1 w2' <<<"$PROBES"` prints the whole lines of the test pods on w1 and w2.
# `fail_check TEXT FIX` sets FAULT and FIX for the caller's message, and fail_with_write_error sets them from kubectl's error in the file
# ANSWER. Both always fail, so `COMMAND || fail_check ... || return 1` returns whenever COMMAND fails.
# Uses api/kube.sh (kube), api/test-objects.sh (PROBE, probe_labels), lib/fault.sh (FAULT), lib/lib.sh (LOG, as_number).
# Uses lib/records.sh (among, pick), lib/wait.sh (wait_until), network/pod-networks.sh (NETWORK_DAEMONS, NETWORK_POD_LISTS).
# Uses node/node-test-pod.sh (pod_process).
# Uses smoke-test/cluster-smoke-test.sh (ANSWER, CHECK_SECONDS, all_pass, fail_check, fail_with_write_error).
# Uses smoke-test/test-pods.sh (probes_are), smoke-test/user-policies.sh (REFUSAL, REFUSAL_FIX, skip_check).
# Reads the parameters DNS_ADDRESS, DNS_DOMAIN, DUAL_STACK, POD_NETWORK_HELP.

# dns_service: prints the Service of the cluster's DNS as JSON, if kube-system has one. kubeadm puts it at DNS_ADDRESS, but other installers
# choose another address and name. The kubelets' setting clusterDNS is no help, because it may be the address of a cache on the node.
dns_service() {
  # Among the Services with port 53 and an address, jq prefers the one at DNS_ADDRESS, then the usual names, then the usual labels.
  kube -n kube-system get services -o json | jq -c --arg address "$DNS_ADDRESS" '
    [.items[] | select(any(.spec.ports[]?; .port == 53) and (.spec.clusterIP // "None") != "None")]
    | first((.[] | select(.spec.clusterIP == $address)), (("kube-dns", "coredns") as $name | .[] | select(.metadata.name == $name)),
      (.[] | select(.metadata.labels["k8s-app"] | IN("kube-dns", "coredns"))))'
}

# create_probe_service: creates a second Service for the DNS pods, so that the checks have a Service that is new. It sets:
# - DNS_ADDRESS to the address of the existing DNS Service;
# - PROBE_SERVICE to the new Service's NAME.NAMESPACE, and PROBE_SERVICE_ADDRESS to its address;
# - PROBE_SERVICE_IPV6 to its second address, with dual stack.
# If the DNS pods are unknown, or an admission policy refuses the Service, nothing is created, and the checks use the existing Service.
create_probe_service() {
  local dns created families='{}' second=''
  [[ -z ${DUAL_STACK:-} ]] || families='{"ipFamilyPolicy": "RequireDualStack"}' second=' {.spec.clusterIPs[1]}'
  dns=$(dns_service 2>"$ANSWER") || fail_with_write_error "a new Service" || return 1
  [[ -z $dns ]] || DNS_ADDRESS=$(jq -r .spec.clusterIP <<<"$dns")
  # These values apply if no new Service can be created.
  PROBE_SERVICE=kubernetes.default PROBE_SERVICE_ADDRESS=$DNS_ADDRESS PROBE_SERVICE_IPV6=''
  # Without a selector, the DNS pods are unknown.
  [[ $(jq '.spec.selector | length' <<<"$dns" | as_number) -gt 0 ]] || return 0
  # jq builds the new Service from the selector and port 53 of the existing one. The API completes its name, which begins with PROBE.
  if created=$(jq --arg app "$PROBE" --argjson labels "$(probe_labels)" --argjson families "$families" '{apiVersion, kind,
    metadata: {generateName: "\($app)-", labels: $labels},
    spec: ({selector: .spec.selector, ports: [.spec.ports[] | select(.port == 53) | del(.nodePort)]} + $families)}' <<<"$dns" |
    kube -n kube-system create -o "jsonpath={.metadata.name}.kube-system {.spec.clusterIP}$second" -f - 2>"$ANSWER"); then
    read -r PROBE_SERVICE PROBE_SERVICE_ADDRESS PROBE_SERVICE_IPV6 <<<"$created"
  else
    # fail_with_write_error always fails, so REFUSAL decides. It sets REFUSAL and REFUSAL_FIX if an admission policy has refused the
    # Service, which only skips the check, with a warning. Without REFUSAL, the smoke test fails.
    fail_with_write_error "a new Service" || [[ -n $REFUSAL ]] || return 1
    skip_check newService "whether DNS and the nodes learn of a new Service, because $FAULT" "$REFUSAL_FIX"
  fi
}

# find_own_probe: sets the array IN_POD to a prefix that runs a command in the network namespace of this node's test pod. Without such a
# pod, the prefix is empty, and commands run on the host.
find_own_probe() {
  local pid
  # pod_process prints a process id of this node's test pod. A pod without an address has `-` in that column, and is skipped.
  pid=$(pod_process "$(pick test-pod pod node="$HOST_NAME" address!=- <<<"$PROBES" | sed -n 1p)") ||
    fail_check "not checked: the pod network, because containerd on $HOST_NAME does not answer" "journalctl -u containerd" || return 1
  IN_POD=()
  [[ -z $pid ]] || IN_POD=(nsenter --target "$pid" --net)
}

# check_pods_answer_pings NAMES: pings the test pods of these nodes from this node's test pod.
check_pods_answer_pings() {
  reach_probes "$(running_probes "$1" | pick test-pod 'node address')"
}

# running_probes NAMES: prints the lines of PROBES (test-pods.sh) for these nodes' test pods that run.
running_probes() {
  among test-pod node "$1" <<<"$PROBES" | among test-pod state 'running ready'
}

# reach_probes LINES: checks that each `NODE ADDRESS` answers a full-size ping, and tells a wrong MTU from a missing route.
reach_probes() {
  local node address
  all_pass "the pod network" answers_full_size "$1" && return
  # all_pass has retried answers_full_size for each line, and left those that still fail in STILL_FAILING. If the first of these pods
  # answers a small ping of 56 bytes, the MTU is at fault.
  read -r node address <<<"$STILL_FAILING"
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
  route=$("${IN_POD[@]}" ip -json route get "$2") || return 1
  mtu=$(jq -r '[.. | .mtu? | values][0] // empty' <<<"$route")
  # The result is capped at 65535 bytes, the size of the largest IP packet.
  [[ -n $mtu ]] || mtu=$("${IN_POD[@]}" ip -json link show "$(jq -r '.[0].dev' <<<"$route")" | jq '[.[0].mtu, 65535] | min') || return 1
  pings "$2" $(($(as_number "$mtu") - headers))
}

# pings ADDRESS BYTES: succeeds if the address answers a ping of this size, which must not be fragmented.
pings() {
  "${IN_POD[@]}" ping -n -q -c 1 -W 2 -M "do" -s "$2" "$1"
}

# check_cluster_dns: checks three things in order. CoreDNS answers at all. It resolves the new Service's name, so it still watches the API.
# It also answers at the new Service's address, so kube-proxy still watches the API too.
check_cluster_dns() {
  local pods="kubectl -n kube-system get pods -l k8s-app=kube-dns -o wide"
  wait_until "$CHECK_SECONDS" "the cluster's DNS" resolves kubernetes.default "$DNS_ADDRESS" ||
    fail_check "CoreDNS at $DNS_ADDRESS does not resolve kubernetes.default.svc.$DNS_DOMAIN" "$pods" || return 1
  wait_until "$CHECK_SECONDS" "the name of a new Service" resolves "$PROBE_SERVICE" "$DNS_ADDRESS" ||
    fail_check "CoreDNS does not learn of a new Service" "kubectl -n kube-system logs -l k8s-app=kube-dns" || return 1
  wait_until "$CHECK_SECONDS" "a new Service" resolves "$PROBE_SERVICE" "$PROBE_SERVICE_ADDRESS" || services_fault "$HOST_NAME"
}

# resolves SERVICE SERVER: succeeds if this DNS server has an address for the Service. The exit code of `host` does not tell, because it
# is also 0 for an answer without an address.
resolves() {
  [[ $("${IN_POD[@]}" host -t A -W 2 "$1.svc.$DNS_DOMAIN." "$2") == *" has address "* ]]
}

# check_service_from_nodes NAMES: waits until these nodes' test pods are Ready. Their readiness probe connects to the new Service, so Ready
# means that the node's kubelet has reached it. A node with no room for a test pod (the state `full`) also passes.
check_service_from_nodes() {
  wait_until "$CHECK_SECONDS" "a new Service on every node" probes_are 'ready full' "$1" || services_fault "${STILL_FAILING//$'\n'/ }"
}

# services_fault NAMES: fails the check because these nodes do not reach the new Service. Here the names are separated by spaces.
services_fault() {
  fail_check "a new Service cannot be reached from $1" \
    "see what kube-proxy logs there (kubectl -n kube-system get pods -l k8s-app=kube-proxy -o wide), and that the node reaches the nodes with CoreDNS"
}
