# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks the network: the test pods ("probes") reach each other with
# full-size packets, DNS follows the API, and a new Service works. An argument NAMES has the names of nodes, a line each.
# Uses lib/lib.sh (as_number), lib/records.sh (among, pick), lib/wait.sh (wait_until), node/node-smoke-test.sh (pod_process).
# Uses node/node.sh (kube), smoke-test/cluster-smoke-test.sh (all_pass, fail_check, fail_with_write_error).
# Uses smoke-test/test-objects.sh (probe_labels), smoke-test/test-pods.sh (probes_are), smoke-test/user-policies.sh (skip_check).

# dns_service: prints the Service of the cluster's DNS, if kube-system has one. kubeadm's Service is at DNS_ADDRESS, but other installers
# choose another address and name. The kubelets' clusterDNS does not tell, because it may be a cache on the node.
dns_service() {
  # Among the Services with port 53 and an address, jq prefers the one at DNS_ADDRESS, then the usual names, then the usual labels.
  kube -n kube-system get services -o json | jq -c --arg address "$DNS_ADDRESS" '
    [.items[] | select(any(.spec.ports[]?; .port == 53) and (.spec.clusterIP // "None") != "None")]
    | first((.[] | select(.spec.clusterIP == $address)), (("kube-dns", "coredns") as $name | .[] | select(.metadata.name == $name)),
      (.[] | select(.metadata.labels["k8s-app"] | IN("kube-dns", "coredns"))))'
}

# create_probe_service: creates a second Service for the pods of the cluster's DNS, and sets DNS_ADDRESS, PROBE_SERVICE and
# PROBE_SERVICE_ADDRESS. If those pods are unknown, or admission refuses the Service, nothing is created, and the checks ask the existing
# Service. With dual stack the new Service has both families, and PROBE_SERVICE_IPV6 is its second address.
create_probe_service() {
  local dns created families='{}' second=''
  [[ -z ${DUAL_STACK:-} ]] || families='{"ipFamilyPolicy": "RequireDualStack"}' second=' {.spec.clusterIPs[1]}'
  # fail_with_write_error turns the error in the file ANSWER into FAULT, and always fails. It sets REFUSAL if admission is the reason.
  dns=$(dns_service 2>"$ANSWER") || fail_with_write_error "a new Service" || return 1
  [[ -z $dns ]] || DNS_ADDRESS=$(jq -r .spec.clusterIP <<<"$dns")
  # These values apply if no new Service can be created.
  PROBE_SERVICE=kubernetes.default PROBE_SERVICE_ADDRESS=$DNS_ADDRESS PROBE_SERVICE_IPV6=''
  [[ $(jq '.spec.selector | length' <<<"$dns" | as_number) -gt 0 ]] || return 0
  if created=$(jq --arg app "$PROBE" --argjson labels "$(probe_labels)" --argjson families "$families" '{apiVersion, kind,
    metadata: {generateName: "\($app)-", labels: $labels},
    spec: ({selector: .spec.selector, ports: [.spec.ports[] | select(.port == 53) | del(.nodePort)]} + $families)}' <<<"$dns" |
    kube -n kube-system create -o "jsonpath={.metadata.name}.kube-system {.spec.clusterIP}$second" -f - 2>"$ANSWER"); then
    read -r PROBE_SERVICE PROBE_SERVICE_ADDRESS PROBE_SERVICE_IPV6 <<<"$created"
  else
    fail_with_write_error "a new Service" || [[ -n $REFUSAL ]] || return 1
    skip_check newService "whether DNS and the nodes learn of a new Service, because $FAULT" "$REFUSAL_FIX"
  fi
}

# find_own_probe: sets IN_POD to the words that run a command in the network of this node's test pod. Without such a pod, commands run on
# the host.
find_own_probe() {
  local pid
  # `pick` selects the names of this node's test pods that have an address.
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
  # STILL_FAILING has the lines that have failed. The first one gets a ping of the default size, 56 bytes.
  read -r node address <<<"$STILL_FAILING"
  if pings "$address" 56 >>"$LOG" 2>&1; then
    fail_check "full-size packets do not get from $HOST_NAME to the pod $address on $node and back; small ones do" \
      "the network between the hosts has a smaller MTU than their interfaces: correct that, or set network.cni.mtu"
  else
    fail_check "the pod $address on $node cannot be reached from $HOST_NAME (ping)" \
      "restart the pod network on $node, which restores its routes$(restart_command "$node"); if that does not help, do the same on $HOST_NAME, and then $POD_NETWORK_HELP"
  fi
}

# restart_command NODE: prints a colon and the command that deletes the pod network's pod on that node, if kubeadm-ha knows the network.
restart_command() {
  local i daemon selector
  for i in "${!NETWORK_DAEMONS[@]}"; do
    # The two arrays have, for each known network, NAMESPACE/DAEMONSET and a path that ends in `labelSelector=SELECTOR`.
    daemon=${NETWORK_DAEMONS[i]} selector=${NETWORK_POD_LISTS[i]#*=}
    [[ -n $(kube -n "${daemon%/*}" get daemonset "${daemon#*/}" --ignore-not-found -o name 2>>"$LOG" || true) ]] || continue
    printf ': %s' "\`kubectl -n ${daemon%/*} delete pod -l ${selector//%3D/=} --field-selector spec.nodeName=$1\`"
    return
  done
}

# answers_full_size NODE ADDRESS: pings with the largest packet that the MTU allows. A route may have a smaller MTU than its interface. The
# headers of IP and ICMP have 28 bytes, or 48 with IPv6.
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

# check_cluster_dns: if the name of the new Service resolves, the DNS still follows the API. If the Service's address answers, kube-proxy
# does, too.
check_cluster_dns() {
  local pods="kubectl -n kube-system get pods -l k8s-app=kube-dns -o wide"
  wait_until "$CHECK_SECONDS" "the cluster's DNS" resolves kubernetes.default "$DNS_ADDRESS" ||
    fail_check "CoreDNS at $DNS_ADDRESS does not resolve kubernetes.default.svc.$DNS_DOMAIN" "$pods" || return 1
  wait_until "$CHECK_SECONDS" "the name of a new Service" resolves "$PROBE_SERVICE" "$DNS_ADDRESS" ||
    fail_check "CoreDNS does not learn of a new Service" "kubectl -n kube-system logs -l k8s-app=kube-dns" || return 1
  wait_until "$CHECK_SECONDS" "a new Service" resolves "$PROBE_SERVICE" "$PROBE_SERVICE_ADDRESS" || services_fault "$HOST_NAME"
}

# resolves SERVICE SERVER: reads what `host` prints, because it also succeeds if the answer has no address.
resolves() {
  [[ $("${IN_POD[@]}" host -t A -W 2 "$1.svc.$DNS_DOMAIN." "$2") == *" has address "* ]]
}

# check_service_from_nodes NAMES: waits until the test pods are Ready, which means that their kubelets have reached the new Service.
check_service_from_nodes() {
  wait_until "$CHECK_SECONDS" "a new Service on every node" probes_are 'ready full' "$1" || services_fault "${STILL_FAILING//$'\n'/ }"
}

# services_fault NAMES: fails with the fault that these nodes do not reach the new Service.
services_fault() {
  fail_check "a new Service cannot be reached from $1" \
    "see what kube-proxy logs there (kubectl -n kube-system get pods -l k8s-app=kube-proxy -o wide), and that the node reaches the nodes with CoreDNS"
}
