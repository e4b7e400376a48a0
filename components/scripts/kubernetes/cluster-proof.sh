# What it means that a cluster works: a write is accepted, a controller acts on it, the scheduler places the pods, they start, and they
# reach each other with full-size packets, a new Service and DNS. As in node-proof.sh, a proof that fails sets FAULT; FIX says what to do.

PROBE=kubeadm-ha-verify
# How long each part of a proof may take. A new leader needs up to 20 s, and a component that has crashed waits before it starts again.
PATIENCE=120
# How long a restarted pod must stay up before it counts as working.
HOLD_SECONDS=10
# The API server that a proof asks. Default: any, through the load balancer.
PROVEN_SERVER=''
# Nodes without room for a test pod.
FULL=''
FIX=''
# What the API has answered to the last write.
ANSWER=/run/kubeadm-ha/answer

# require_cluster_works NAMES: of the nodes, a line each. Those that are down are left out. The test pods stay if the proof fails.
require_cluster_works() {
  if [[ $POD_NETWORK == none ]]; then
    note "no pod network is configured: pods are placed, and not started"
    { prove_controllers '{}' && prove_kubelets "$1"; } || cluster_fails
  else
    prove_cluster "$1" || cluster_fails
  fi
  remove_probes
}

warn_of_full_nodes() {
  [[ -z $FULL ]] || warn "no room for a test pod, and so not verified: ${FULL//$'\n'/ }" "raise kubernetes.kubelet: { maxPods }, or add a worker"
}

# If the API has failed meanwhile, that is the error.
cluster_fails() {
  require_endpoint
  die "$FAULT" "$FIX"
}

require_endpoint() {
  wait_until 30 "the load balancer" api_answers "$ENDPOINT" /readyz ||
    die "the API does not answer through the load balancer at $ENDPOINT" "check the load balancer's journal, and the API servers"
}

# through_api_server ADDRESS PROOF...: runs a proof through the API server at this address, and not through the load balancer.
through_api_server() {
  local PROVEN_SERVER=$1
  "${@:2}"
}

# proof_kube ARGUMENTS...: `kube` for the requests that prove an API server. Reading the nodes' states and cleaning up may use any.
proof_kube() {
  kube ${PROVEN_SERVER:+"--server=https://$PROVEN_SERVER:6443"} "$@"
}

# hold_since BEGIN: returns when HOLD_SECONDS have passed since this value of SECONDS. The caller then checks that its pods still run.
hold_since() {
  while ((SECONDS - $1 < HOLD_SECONDS)); do sleep 1; done
}

# cluster_fault TEXT FIX
cluster_fault() {
  FIX=$2
  fault "$1"
}

# prove_cluster NAMES [NODE]: with NODE, only this one gets a test pod.
prove_cluster() {
  local readiness
  remove_probes
  create_probe_service || return 1
  # Each kubelet connects to the new Service, which shows that Services work from every node.
  readiness=$(jq -n --arg host "$PROBE_SERVICE_ADDRESS" '{readinessProbe: {tcpSocket: {host: $host, port: 53}, periodSeconds: 1}}')
  prove_controllers "$readiness" "${2:-}" && prove_pods "$1" && prove_kubelets "$1" && prove_pod_network "$1" &&
    prove_dns && prove_services "$1"
}

# create_probe_service: another one for the pods of the cluster's DNS. Sets its name and address: those of the DNS itself, if that is the
# user's own.
create_probe_service() {
  local dns created
  PROBE_SERVICE=kubernetes.default PROBE_SERVICE_ADDRESS=$DNS_ADDRESS
  dns=$(kube -n kube-system get service kube-dns --ignore-not-found -o json 2>"$ANSWER") || write_fault || return 1
  [[ $(jq '.spec.selector | length' <<<"$dns") -gt 0 ]] || return 0
  created=$(jq --arg app "$PROBE" '{apiVersion, kind, metadata: {generateName: "\($app)-", labels: {app: $app}},
    spec: {selector: .spec.selector, ports: [.spec.ports[] | select(.port == 53) | del(.nodePort)]}}' <<<"$dns" |
    kube -n kube-system create -o 'jsonpath={.metadata.name}.kube-system {.spec.clusterIP}' -f - 2>"$ANSWER") || write_fault || return 1
  read -r PROBE_SERVICE PROBE_SERVICE_ADDRESS <<<"$created"
}

write_fault() {
  local advice="see what the API server logs: /var/log/pods/kube-system_kube-apiserver-*"
  if [[ $(<"$ANSWER") =~ "database space exceeded"|NOSPACE ]]; then advice=$ETCD_IS_FULL; fi
  cluster_fault "the API does not accept a write: $(tail -n 1 "$ANSWER" | cut -c 1-400)" "$advice"
}

# prove_controllers CONTAINER [NODE]: creates the test pods, with further fields of their container. Sets FAILED to the component that
# does not do its part.
prove_controllers() {
  PROBE_RUN=$(date +%s%N) FAILED=kube-apiserver
  {
    proof_kube -n kube-system delete daemonset "$PROBE" --ignore-not-found --wait=false &&
      probe_daemon "$@" | proof_kube -n kube-system apply -f -
  } >>"$LOG" 2>"$ANSWER" || write_fault || return 1
  FAILED=kube-controller-manager
  wait_until "$PATIENCE" "the controller manager" probes_exist || cluster_fault "the controller manager creates no pod for a new DaemonSet" \
    "kubectl -n kube-system describe daemonset $PROBE; kubectl -n kube-system logs -l component=$FAILED" || return 1
  FAILED=kube-scheduler
  wait_until "$PATIENCE" "the scheduler" probes_are_placed ||
    cluster_fault "the scheduler places no new pod" "kubectl -n kube-system logs -l component=$FAILED"
}

# probe_daemon CONTAINER [NODE]: the label `run` tells its pods from those of an earlier proof, which may still be ending.
probe_daemon() {
  probe_pod "$(sandbox_image)" | jq --arg app "$PROBE" --arg run "$PROBE_RUN" --argjson more "$1" --arg node "${2:-}" '
    {app: $app, run: $run} as $labels | .containers[0] += $more
    | if $node == "" then . else .affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms =
      [{matchFields: [{key: "metadata.name", operator: "In", values: [$node]}]}] end
    | {apiVersion: "apps/v1", kind: "DaemonSet", metadata: {name: $app, labels: {app: $app}},
      spec: {selector: {matchLabels: $labels}, template: {metadata: {labels: $labels}, spec: .}}}'
}

remove_probes() {
  attempt kube -n kube-system delete daemonsets,services -l "app=$PROBE" --wait=false
}

# read_probes: sets PROBES, a line for each test pod: its node, its state, its address or -, its name, and what holds it back. The states
# are waiting (for the scheduler), full (its node), stuck, running and ready.
read_probes() {
  PROBES=$(proof_kube -n kube-system get pods -l "run=$PROBE_RUN" -o json | jq -r '.items[]
    | (.status.conditions // [] | map({key: .type, value: .}) | from_entries) as $is
    | [.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchFields[0].values[0],
      (if $is.Ready.status == "True" then "ready" elif .status.phase == "Running" and .status.podIP then "running"
        elif $is.PodScheduled.message // "" | test("Too many pods") then "full"
        elif .spec.nodeName or $is.PodScheduled then "stuck" else "waiting" end),
      .status.podIP // "-", .metadata.name, .status.phase,
      (.status.reason, .status.containerStatuses[]?.state.waiting.reason, .status.message, $is.PodScheduled.message | values)]
    | join(" ")')
}

probes_exist() {
  read_probes && [[ -n $PROBES ]]
}

probes_are_placed() {
  probes_exist && [[ -z $(pick test-pod pod state=waiting <<<"$PROBES") ]]
}

# probes_are STATES NAMES: sets BEHIND to the nodes whose test pod has none of these states.
probes_are() {
  read_probes || return 1
  BEHIND=$(except host name "$(among test-pod state "$1" <<<"$PROBES" | pick test-pod node)" <<<"$2")
  [[ -z $BEHIND ]] || BEHIND=$(without_down "$BEHIND")
  [[ -z $BEHIND ]]
}

# without_down LINES: those that do not begin with a node that is down. Kubernetes does not know whether such a node is Ready.
without_down() {
  except host name "$(nodes_down || true)" <<<"$1"
}

prove_pods() {
  BEHIND=$1
  wait_until "$PATIENCE" "a pod on every node" probes_are 'running ready full' "$1" || cluster_fault "a pod cannot start on every node:
$(probes_behind)" "kubectl -n kube-system describe pods -l app=$PROBE (left there for you to inspect)" || return 1
  FULL=$(pick test-pod node state=full <<<"$PROBES")
}

# probes_behind: with the last warning about the pod, which has the error of the kubelet or the pod network. Five nodes are enough.
probes_behind() {
  local node pod why
  for node in $(head -n 5 <<<"$BEHIND"); do
    read -r pod why <<<"$(pick test-pod 'pod obstacle' node="$node" <<<"$PROBES" | grep . || echo "- has no pod")"
    why+=" $(kube -n kube-system get events --field-selector "involvedObject.name=$pod,type=Warning" \
      -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}' 2>>"$LOG" | tail -n 1 | cut -c 1-400 || true)"
    printf '    %s: %s\n' "$node" "${why% }"
  done
}

# prove_kubelets NAMES: `kubectl logs` and `exec` go this way.
prove_kubelets() {
  local node
  all_pass "an API server to reach the kubelets" kubelet_answers "$1" && return
  node=${BEHIND%%$'\n'*}
  cluster_fault "an API server does not reach the kubelet on ${BEHIND//$'\n'/ }: $(kubelet_answers "$node" 2>&1 | tail -n 1 | cut -c 1-400)" \
    "journalctl -u kubelet on $node; control planes must reach its port 10250. With serverTLSBootstrap, its request must be approved: kubectl get csr"
}

kubelet_answers() {
  proof_kube get --raw "/api/v1/nodes/$1/proxy/healthz"
}

# all_pass WHAT CHECK LINES: waits until the check succeeds for the words of each line, which begins with a node. BEHIND has those that fail.
all_pass() {
  BEHIND=$3
  wait_until $((PATIENCE / 2)) "$1" none_is_behind "$2"
}

none_is_behind() {
  local words count=0
  BEHIND=$(without_down "$BEHIND" | {
    while read -ra words; do
      { "$1" "${words[@]}" >&2 </dev/null || printf '%s\n' "${words[*]}"; } &
      ((++count % 16)) || wait
    done
    wait
  } | sort)
  [[ -z $BEHIND ]]
}

# prove_pod_network NAMES: from the test pod on this node, or from the host if it has none.
prove_pod_network() {
  local pods pid node address
  local hosts="check that the hosts reach each other as flannel needs it: vxlan by UDP 8472; host-gw in one layer-2 network that forwards\
 pods' addresses; on VMware: ethtool -K INTERFACE tx-checksum-ip-generic off"
  pid=$(pod_process "$(pick test-pod pod node="$HOST_NAME" address!=- <<<"$PROBES" | sed -n 1p)")
  IN_POD=()
  [[ -z $pid ]] || IN_POD=(nsenter --target "$pid" --net)
  pods=$(among test-pod node "$1" <<<"$PROBES" | among test-pod state 'running ready' | pick test-pod 'node address')
  all_pass "the pod network" answers_full_size "$pods" && return
  read -r node address <<<"$BEHIND"
  if pings "$address" 56 >>"$LOG" 2>&1; then
    cluster_fault "full-size packets do not get from $HOST_NAME to the pod $address on $node and back; small ones do" \
      "the network between the hosts has a smaller MTU than their interfaces: correct that, or set network.cni.mtu"
  else
    cluster_fault "the pod $address on $node cannot be reached from $HOST_NAME (ping)" "$hosts"
  fi
}

# pod_process POD: a process of it on this host.
pod_process() {
  [[ -n $1 ]] || return 0
  awk 'NR == FNR { own[$1]; next } $1 in own && $3 == "RUNNING" { print $2; exit }' \
    <(echo && ctr -n k8s.io containers ls -q "labels.\"io.kubernetes.pod.name\"==$1" 2>>"$LOG") <(ctr -n k8s.io tasks ls 2>>"$LOG")
}

# answers_full_size NODE ADDRESS: a route may have a smaller MTU than its interface. The headers of IP and ICMP have 28 bytes.
answers_full_size() {
  local route mtu
  route=$("${IN_POD[@]}" ip -json route get "$2") || return 1
  mtu=$(jq -r '[.. | .mtu? | values][0] // empty' <<<"$route")
  [[ -n $mtu ]] || mtu=$("${IN_POD[@]}" ip -json link show "$(jq -r '.[0].dev' <<<"$route")" | jq '[.[0].mtu, 65535] | min') || return 1
  pings "$2" $((mtu - 28))
}

# pings ADDRESS BYTES: in one packet.
pings() {
  "${IN_POD[@]}" ping -n -q -c 1 -W 2 -M "do" -s "$2" "$1"
}

# The name of the new Service shows that the DNS still follows the API, and its address that Services do.
prove_dns() {
  local pods="kubectl -n kube-system get pods -l k8s-app=kube-dns -o wide"
  wait_until "$PATIENCE" "the cluster's DNS" resolves kubernetes.default "$DNS_ADDRESS" ||
    cluster_fault "CoreDNS at $DNS_ADDRESS does not resolve kubernetes.default.svc.$DNS_DOMAIN" "$pods" || return 1
  wait_until "$PATIENCE" "the name of a new Service" resolves "$PROBE_SERVICE" "$DNS_ADDRESS" ||
    cluster_fault "CoreDNS does not learn of a new Service" "kubectl -n kube-system logs -l k8s-app=kube-dns" || return 1
  wait_until "$PATIENCE" "a new Service" resolves "$PROBE_SERVICE" "$PROBE_SERVICE_ADDRESS" || services_fault "$HOST_NAME"
}

# resolves SERVICE SERVER: `host` also succeeds if the answer has no address.
resolves() {
  [[ $("${IN_POD[@]}" host -t A -W 2 "$1.svc.$DNS_DOMAIN." "$2") == *" has address "* ]]
}

prove_services() {
  wait_until "$PATIENCE" "a new Service on every node" probes_are 'ready full' "$1" || services_fault "${BEHIND//$'\n'/ }"
}

# services_fault NAMES
services_fault() {
  cluster_fault "a new Service cannot be reached from $1" \
    "see what kube-proxy logs there (kubectl -n kube-system get pods -l k8s-app=kube-proxy -o wide), and that the node reaches the nodes with CoreDNS"
}

# allow_node_proofs: a worker reads the logs of its test pod, which are empty, to prove that an API server reaches its kubelet.
allow_node_proofs() {
  local rules
  rules=$(cluster_record members | pick member name | jq -Rn --arg pod "$NODE_PROBE" '"rbac.authorization.k8s.io" as $group | "kubeadm-ha:probe" as $name
    | ({kind: "Role", rules: [{apiGroups: [""], resources: ["pods/log"], verbs: ["get"],
        resourceNames: ([$pod] + [inputs | "\($pod)-\(.)"])}]},
      {kind: "RoleBinding", roleRef: {apiGroup: $group, kind: "Role", name: $name},
        subjects: [{apiGroup: $group, kind: "Group", name: "system:nodes"}]})
    + {apiVersion: "\($group)/v1", metadata: {name: $name, namespace: "kube-system"}}')
  apply_objects "$rules"
}
