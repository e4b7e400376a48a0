# Applies the parts of `failover: fast` that lie in kube-system: a CoreDNS pod on each node, the DNS Service's preference for that pod, and
# the environment of kube-proxy. The step `addons` calls this file. kubeadm replaces its objects whole, so each run sets our fields again.
# We set them by server-side apply, as the field manager FAILOVER_MANAGER. Applying an object without fields thus removes only our fields.
# shellcheck disable=SC2016 # These variables are jq's.
# CLIENT_ENVIRONMENT has lines NAME=VALUE, the environment variables that kube-proxy and CoreDNS get as clients of the API. It is empty
# without `failover: fast`. NODE_DNS is not empty if each node also gets its own CoreDNS pod.
# Uses api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (die, warn), smoke-test/network-smoke-test.sh (dns_service).
# Uses turns/selectors.jq (JQ_SELECTORS).
# Reads the parameters CLIENT_ENVIRONMENT, NODE_DNS.

NODE_DNS_NAME=coredns-on-node
NODE_DNS_LABEL=kubeadm-ha/dns
FAILOVER_MANAGER=kubeadm-ha-failover

# read_failover_objects: reads kube-system's DaemonSets, Deployments, Services and PodDisruptionBudgets into FAILOVER_OBJECTS, a JSON list.
read_failover_objects() {
  FAILOVER_OBJECTS=$(kube -n kube-system get daemonsets,deployments,services,poddisruptionbudgets --show-managed-fields -o json)
}

# failover_object KIND NAME: prints this object of FAILOVER_OBJECTS, or nothing.
failover_object() {
  jq -c --arg kind "$1" --arg name "$2" '.items[]? | select(.kind == $kind and .metadata.name == $name)' <<<"$FAILOVER_OBJECTS"
}

# remove_unwanted_failover: removes what the stack file no longer asks for. This must precede a rollback to Kubernetes 1.33, which refuses
# every change of a Service that has `trafficDistribution: PreferSameNode`.
remove_unwanted_failover() {
  local unwanted
  [[ -z $NODE_DNS ]] || return 0
  read_failover_objects
  # The nodes get no DNS of their own, so the Service loses our fields. kube-proxy only loses them if `failover: fast` is off altogether.
  # `unwanted` has these objects with nothing but their names, so applying it removes our fields. Our own DaemonSet is deleted below.
  unwanted=$(jq -c --arg manager "$FAILOVER_MANAGER" --arg environment "$CLIENT_ENVIRONMENT" --arg daemon "$NODE_DNS_NAME" '.items[]?
    | select(any(.metadata.managedFields[]?; .manager == $manager) and .metadata.name != $daemon and (.kind == "Service" or $environment == ""))
    | {apiVersion, kind, metadata: (.metadata | {name, namespace})}' <<<"$FAILOVER_OBJECTS")
  [[ -z $unwanted ]] || apply_failover_fields "$unwanted"
  [[ $FAILOVER_OBJECTS != *"\"$NODE_DNS_NAME\""* ]] || run_logged kube -n kube-system delete daemonset "$NODE_DNS_NAME" --ignore-not-found
}

# apply_failover: sets our fields. Call it after kubeadm has changed kube-proxy and CoreDNS.
apply_failover() {
  local environment
  [[ -n $CLIENT_ENVIRONMENT ]] || return 0
  read_failover_objects
  environment=$(jq -Rnc '[inputs | split("=") | {name: .[0], value: .[1]}]' <<<"$CLIENT_ENVIRONMENT")
  [[ -z $(failover_object DaemonSet kube-proxy) ]] || apply_failover_fields "$(jq -nc --argjson env "$environment" '{apiVersion: "apps/v1",
    kind: "DaemonSet", metadata: {name: "kube-proxy"}, spec: {template: {spec: {containers: [{name: "kube-proxy", $env}]}}}}')"
  [[ -z $NODE_DNS ]] || apply_node_dns "$environment"
}

# apply_node_dns ENVIRONMENT: applies a DaemonSet of CoreDNS, and lets the DNS Service prefer the pod on the client's node. ENVIRONMENT is
# a container's `env` in JSON. The pods are copies of those of the Deployment coredns, with its image, its Corefile and the user's edits.
# In an update, each node keeps its old pod until the new pod is Ready. All nodes update at once, so a node that is down delays no other.
apply_node_dns() {
  local deployment service obstacle
  deployment=$(failover_object Deployment coredns)
  service=$(dns_service | jq -r .metadata.name)
  if [[ -z $deployment || -z $service ]]; then
    warn "the nodes get no DNS server of their own, because kube-system has no Deployment coredns with a Service" \
      "give your DNS a pod on each node, and its Service \`trafficDistribution: PreferSameNode\`"
    return
  fi
  obstacle=$(node_dns_obstacle "$deployment")
  [[ -z $obstacle ]] || die "the nodes cannot get a DNS server of their own, because $obstacle" \
    "change that (kubeadm-ha/docs/configure/failover.md#dns-on-each-node), or remove \`failover\` from the stack file; then $RUN_AGAIN"
  # The copy loses its rules of placement, so that it runs on every node. A variable that the user has set wins over ours.
  apply_failover_fields "$(jq -c --arg name "$NODE_DNS_NAME" --arg key "$NODE_DNS_LABEL" --argjson env "$1" '.spec.template
    | .metadata = {labels: (.metadata.labels + {($key): "on-node"})}
    | .spec |= (del(.affinity, .topologySpreadConstraints, .priority) + {nodeSelector: {"kubernetes.io/os": "linux"},
      tolerations: [{operator: "Exists"}], priorityClassName: "system-node-critical"})
    | .spec.containers[0].env |= (. // [] | map(.name) as $own | ($env | map(select(.name | IN($own[]) | not))) + .)
    | {apiVersion: "apps/v1", kind: "DaemonSet", metadata: {$name, labels: .metadata.labels}, spec: {selector: {matchLabels: {($key): "on-node"}},
      updateStrategy: {rollingUpdate: {maxSurge: "100%", maxUnavailable: 0}}, template: .}}' <<<"$deployment")"
  apply_failover_fields "$(jq -nc --arg name "$service" '{apiVersion: "v1", kind: "Service", metadata: {$name},
    spec: {trafficDistribution: "PreferSameNode"}}')"
}

# node_dns_obstacle DEPLOYMENT: the DaemonSet's pods get CoreDNS's labels, so rules that select those labels apply to them too. This prints
# which rule would then do harm, or nothing. DEPLOYMENT is the Deployment coredns in JSON.
# JQ_SELECTORS defines `selects`, which tests whether a label selector matches these labels.
node_dns_obstacle() {
  jq -r --argjson pod "$(jq -c .spec.template <<<"$1")" "$JQ_SELECTORS"'first(
    (select($pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution)
      | "the Deployment coredns requires an anti-affinity, with which its pods would find no node any more"),
    (.items[]? | select(.kind == "PodDisruptionBudget" and (.spec.minAvailable | type) != "number" and (.spec.selector | selects($pod.metadata.labels)))
      | "the PodDisruptionBudget \(.metadata.name) has no number as its minAvailable, and would then block every drain"))' <<<"$FAILOVER_OBJECTS"
}

apply_failover_fields() {
  run_logged kube -n kube-system apply --server-side --force-conflicts "--field-manager=$FAILOVER_MANAGER" -f - <<<"$1"
}
