# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that DNS learns of a new Service, and that this Service works.
# Uses api/kube.sh (ERROR_FILE, kube), api/test-objects.sh (PROBE, probe_labels), lib/fault.sh (FAULT), lib/lib.sh (as_number).
# Uses lib/wait.sh (wait_until), smoke-test/admission-faults.sh (fail_with_write_error).
# Uses smoke-test/check-results.sh (fail_check, skip_check, skip_if_refused), smoke-test/check-runner.sh (CHECK_SECONDS).
# Uses smoke-test/test-pods.sh (check_pods_are_placed, in_own_probe, probes_are).
# Reads the parameters DNS_ADDRESS, DNS_DOMAIN.

# The address of the cluster's existing DNS Service.
DNS_SERVER=''
# The new Service's NAME.NAMESPACE, its address, and with dual stack its second address.
PROBE_SERVICE='' PROBE_SERVICE_ADDRESS='' PROBE_SERVICE_IPV6=''

# dns_service: prints the Service of the cluster's DNS as JSON, if kube-system has one. kubeadm puts it at DNS_ADDRESS, but other installers
# choose another address and name. The kubelets' setting clusterDNS is no help, because it may be the address of a cache on the node.
dns_service() {
  # Among the Services with port 53 and an address, jq prefers the one at DNS_ADDRESS, then the usual names, then the usual labels.
  kube -n kube-system get services -o json | jq -c --arg address "$DNS_ADDRESS" '
    [.items[] | select(any(.spec.ports[]?; .port == 53) and (.spec.clusterIP // "None") != "None")]
    | first((.[] | select(.spec.clusterIP == $address)), (("kube-dns", "coredns") as $name | .[] | select(.metadata.name == $name)),
      (.[] | select(.metadata.labels["k8s-app"] | IN("kube-dns", "coredns"))))'
}

# create_probe_service DUAL-STACK: creates a second Service for the DNS pods, so that the checks have a Service that is new. If the DNS
# pods are unknown, or an admission policy refuses the Service, nothing is created, and the checks use the existing Service.
create_probe_service() {
  local dns created families='{}' second=''
  [[ -z $1 ]] || families='{"ipFamilyPolicy": "RequireDualStack"}' second=' {.spec.clusterIPs[1]}'
  dns=$(dns_service 2>"$ERROR_FILE") || fail_with_write_error "a new Service" "$(<"$ERROR_FILE")" || return 1
  DNS_SERVER=$DNS_ADDRESS
  [[ -z $dns ]] || DNS_SERVER=$(jq -r .spec.clusterIP <<<"$dns")
  # These values apply if no new Service can be created.
  PROBE_SERVICE=kubernetes.default PROBE_SERVICE_ADDRESS=$DNS_SERVER PROBE_SERVICE_IPV6=''
  # Without a selector, the DNS pods are unknown.
  [[ $(jq '.spec.selector | length' <<<"$dns" | as_number) -gt 0 ]] || return 0
  # jq builds the new Service from the selector and port 53 of the existing one. The API completes its name, which begins with PROBE.
  if created=$(jq --arg app "$PROBE" --argjson labels "$(probe_labels)" --argjson families "$families" '{apiVersion, kind,
    metadata: {generateName: "\($app)-", labels: $labels},
    spec: ({selector: .spec.selector, ports: [.spec.ports[] | select(.port == 53) | del(.nodePort)]} + $families)}' <<<"$dns" |
    kube -n kube-system create -o "jsonpath={.metadata.name}.kube-system {.spec.clusterIP}$second" -f - 2>"$ERROR_FILE"); then
    read -r PROBE_SERVICE PROBE_SERVICE_ADDRESS PROBE_SERVICE_IPV6 <<<"$created"
  else
    fail_with_write_error "a new Service" "$(<"$ERROR_FILE")" || skip_if_refused newService "whether DNS and the nodes learn of a new Service"
  fi
}

# place_probes_for_service NODE: creates test pods whose kubelets connect to the new Service, which shows that Services work from every
# node. An empty NODE means all nodes.
place_probes_for_service() {
  check_pods_are_placed "$1" "$PROBE_SERVICE_ADDRESS"
}

# check_cluster_dns: checks three things in order. CoreDNS answers at all. It resolves the new Service's name, so it still watches the API.
# It also answers at the new Service's address, so kube-proxy still watches the API too.
check_cluster_dns() {
  local pods="kubectl -n kube-system get pods -l k8s-app=kube-dns -o wide"
  wait_until "$CHECK_SECONDS" "the cluster's DNS" cluster_dns_answers ||
    fail_check "CoreDNS at $DNS_SERVER does not resolve kubernetes.default.svc.$DNS_DOMAIN" "$pods" || return 1
  wait_until "$CHECK_SECONDS" "the name of a new Service" resolves "$PROBE_SERVICE" "$DNS_SERVER" ||
    fail_check "CoreDNS does not learn of a new Service" "kubectl -n kube-system logs -l k8s-app=kube-dns" || return 1
  wait_until "$CHECK_SECONDS" "a new Service" resolves "$PROBE_SERVICE" "$PROBE_SERVICE_ADDRESS" || services_fault "$HOST_NAME"
}

cluster_dns_answers() {
  resolves kubernetes.default "$DNS_SERVER"
}

# resolves SERVICE SERVER: succeeds if this DNS server has an address for the Service. The exit code of `host` does not tell, because it
# is also 0 for an answer without an address.
resolves() {
  [[ $(in_own_probe host -t A -W 2 "$1.svc.$DNS_DOMAIN." "$2") == *" has address "* ]]
}

# check_service_from_nodes NAMES: waits until these nodes' test pods are Ready. Their readiness probe connects to the new Service, so Ready
# means that the node's kubelet has reached it. A node with no room for a test pod (the state `full`) also passes.
check_service_from_nodes() {
  wait_until "$CHECK_SECONDS" "a new Service on every node" probes_are 'ready full' "$1" || services_fault "$FAULT"
}

# services_fault NAMES: fails the check because these nodes do not reach the new Service.
services_fault() {
  fail_check "a new Service cannot be reached from ${1//$'\n'/ }" \
    "see what kube-proxy logs there (kubectl -n kube-system get pods -l k8s-app=kube-proxy -o wide), and that the node reaches the nodes with CoreDNS"
}

# skip_ipv6_service_if_missing: skips check_ipv6_service if the new Service could not be created. Otherwise it fails.
skip_ipv6_service_if_missing() {
  [[ -z $PROBE_SERVICE_IPV6 ]] || return 1
  skip_check ipv6Service "whether a Service answers by IPv6, because no test Service for the pods of the cluster's DNS could be created" \
    "try a Service of your own with \`ipFamilyPolicy: RequireDualStack\`"
}

# check_ipv6_service: asks the test Service, at its IPv6 address, for its own AAAA record. An answer shows two things: the address leads to
# CoreDNS, and DNS knows the Service's IPv6 address.
check_ipv6_service() {
  wait_until "$CHECK_SECONDS" "a new Service by IPv6" resolves_by_ipv6 ||
    fail_check "a new Service does not answer a pod on $HOST_NAME at its IPv6 address, $PROBE_SERVICE_IPV6" \
      "see what kube-proxy or the pod network logs there, and that CoreDNS listens on IPv6"
}

resolves_by_ipv6() {
  [[ $(in_own_probe host -t AAAA -W 2 "$PROBE_SERVICE.svc.$DNS_DOMAIN." "$PROBE_SERVICE_IPV6") == *" has IPv6 address "* ]]
}
