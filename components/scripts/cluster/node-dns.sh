# Applies the parts of `failover: fast` that lie in kube-system: a CoreDNS pod on each node, the DNS Service's preference for that pod, and
# the environment of kube-proxy. The step `addons` calls this file. kubeadm replaces its objects whole, so each run sets our fields again.
# We set them by server-side apply, as the field manager FAILOVER_MANAGER. Applying an object without fields thus removes only our fields.
# An argument VARIABLES has lines NAME=VALUE, the environment that kube-proxy and CoreDNS get as clients of the API. It is empty
# without `failover: fast`. NODE_DNS is not empty if each node also gets its own CoreDNS pod.
# Uses api/kube.sh (kube), cluster/node-dns.jq (JQ_NODE_DNS), lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (die, warn).
# Uses smoke-test/service-smoke-test.sh (dns_service), turns/selectors.jq (JQ_SELECTORS).
# Reads the parameters NODE_DNS.

NODE_DNS_NAME=coredns-on-node
NODE_DNS_LABEL=kubeadm-ha/dns
FAILOVER_MANAGER=kubeadm-ha-failover

# failover_objects: prints a JSON list of the objects in kube-system that `failover: fast` may concern.
failover_objects() {
  kube -n kube-system get daemonsets,deployments,services,poddisruptionbudgets --show-managed-fields -o json
}

# failover_object KIND NAME < LIST: prints this object of the list, or nothing.
failover_object() {
  jq -c --arg kind "$1" --arg name "$2" '.items[]? | select(.kind == $kind and .metadata.name == $name)'
}

# remove_unwanted_failover VARIABLES: removes what the stack file no longer asks for. This must precede a rollback to Kubernetes 1.33,
# which refuses every change of a Service that has `trafficDistribution: PreferSameNode`.
remove_unwanted_failover() {
  local objects unwanted
  [[ -z $NODE_DNS ]] || return 0
  objects=$(failover_objects)
  # The nodes get no DNS of their own, so the Service loses our fields. kube-proxy only loses them if `failover: fast` is off altogether.
  # `unwanted` has these objects with nothing but their names, so applying it removes our fields. Our own DaemonSet is deleted below.
  unwanted=$(jq -c --arg manager "$FAILOVER_MANAGER" --arg environment "$1" --arg daemon "$NODE_DNS_NAME" '.items[]?
    | select(any(.metadata.managedFields[]?; .manager == $manager) and .metadata.name != $daemon and (.kind == "Service" or $environment == ""))
    | {apiVersion, kind, metadata: (.metadata | {name, namespace})}' <<<"$objects")
  [[ -z $unwanted ]] || apply_failover_fields "$unwanted"
  [[ -z $(failover_object DaemonSet "$NODE_DNS_NAME" <<<"$objects") ]] ||
    run_logged kube -n kube-system delete daemonset "$NODE_DNS_NAME" --ignore-not-found
}

# apply_failover VARIABLES: sets our fields. Call it after kubeadm has changed kube-proxy and CoreDNS.
apply_failover() {
  local objects environment
  [[ -n $1 ]] || return 0
  objects=$(failover_objects)
  environment=$(jq -Rnc '[inputs | split("=") | {name: .[0], value: .[1]}]' <<<"$1")
  [[ -z $(failover_object DaemonSet kube-proxy <<<"$objects") ]] ||
    apply_failover_fields "$(jq -nc --argjson env "$environment" '{apiVersion: "apps/v1",
      kind: "DaemonSet", metadata: {name: "kube-proxy"}, spec: {template: {spec: {containers: [{name: "kube-proxy", $env}]}}}}')"
  [[ -z $NODE_DNS ]] || apply_node_dns "$environment" "$objects"
}

# apply_node_dns ENVIRONMENT OBJECTS: applies a DaemonSet of CoreDNS, and lets the DNS Service prefer the pod on the client's node.
# ENVIRONMENT is a container's `env` in JSON, and OBJECTS is the list of failover_objects.
apply_node_dns() {
  local deployment service obstacle
  deployment=$(failover_object Deployment coredns <<<"$2")
  service=$(dns_service | jq -r .metadata.name)
  if [[ -z $deployment || -z $service ]]; then
    warn "the nodes get no DNS server of their own, because kube-system has no Deployment coredns with a Service" \
      "give your DNS a pod on each node, and its Service \`trafficDistribution: PreferSameNode\`"
    return
  fi
  obstacle=$(jq -r --argjson deployment "$deployment" "$JQ_SELECTORS$JQ_NODE_DNS"' node_dns_obstacle($deployment.spec.template)' <<<"$2")
  [[ -z $obstacle ]] || die "the nodes cannot get a DNS server of their own, because $obstacle" \
    "change that (kubeadm-ha/docs/configure/failover.md#dns-on-each-node), or remove \`failover\` from the stack file; then $RUN_AGAIN"
  apply_failover_fields "$(jq -c --arg name "$NODE_DNS_NAME" --arg key "$NODE_DNS_LABEL" --argjson env "$1" "$JQ_SELECTORS$JQ_NODE_DNS"'
    node_dns_daemon($name; $key; $env)' <<<"$deployment")"
  apply_failover_fields "$(jq -nc --arg name "$service" '{apiVersion: "v1", kind: "Service", metadata: {$name},
    spec: {trafficDistribution: "PreferSameNode"}}')"
}

apply_failover_fields() {
  run_logged kube -n kube-system apply --server-side --force-conflicts "--field-manager=$FAILOVER_MANAGER" -f - <<<"$1"
}
