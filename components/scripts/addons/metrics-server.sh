# The checks of metrics-server in the step apply-manifests. Before the step applies the manifest, the cluster must have no other
# metrics-server. Afterwards, ours must serve metrics.
# Uses addons/manifests.jq (JQ_MANIFESTS), addons/manifests.sh (installed_objects), api/kube.sh (kube), api/nodes.sh (node_states).
# Uses lib/commands.sh (RUN_AGAIN), lib/fault.sh (FAULT, fault), lib/lib.sh (LOG, die, warn), lib/records.sh (except, pick).
# Uses lib/wait.sh (wait_until).

METRICS_API=v1beta1.metrics.k8s.io
# metrics-server's pods may take this long to pull their image, and to read the kubelets twice.
METRICS_SECONDS=300

# refuse_other_metrics_server OBJECTS: ends the step if somebody else has installed the APIService or the Deployment among these objects
# (JSON lines). Only one program can serve the metrics API. And if we changed somebody else's objects, we could not undo that.
refuse_other_metrics_server() {
  local other
  other=$(installed_objects "$(jq -c 'select(.kind | IN("APIService", "Deployment"))' <<<"$1")" |
    jq -r "$JQ_MANIFESTS"' select(object_owner | not) | "\(.kind) \(.metadata.name)"' | paste -sd ,)
  [[ -z $other ]] || die "the cluster has another metrics-server (${other//,/, }); nothing was changed" \
    "remove it in the way that it was installed, or set metricsServer: false, then $RUN_AGAIN"
}

# require_metrics: ends the step unless metrics-server serves metrics. A single node without metrics is only a warning, because the node may
# be in maintenance, and lack its serving certificate.
require_metrics() {
  local ready
  ready=$(node_states | pick node-state name ready=True)
  if [[ -z $ready ]]; then
    warn "no node is Ready, so metrics-server was not verified" "install a pod network, then try \`kubectl top nodes\`"
    return
  fi
  wait_until "$METRICS_SECONDS" metrics-server serves_metrics || die "metrics-server serves no metrics:
$(metrics_server_state | cut -c 1-400 | sed 's/^/    /')" \
    "nodes must be able to pull its image, its pods must reach port 10250 of all nodes, and control planes must reach its Service; then $RUN_AGAIN"
  wait_until 60 "the metrics of every node" has_metrics_of "$ready" ||
    warn "no metrics of: $(paste -sd ' ' <<<"$FAULT")" "kubectl -n kube-system logs -l k8s-app=metrics-server"
}

# serves_metrics: succeeds if the Deployment is rolled out, and at least one node has metrics. Before the rollout has ended, a pod of an
# earlier manifest might answer.
serves_metrics() {
  kube -n kube-system get deployment metrics-server -o json | jq -e '.metadata.generation as $wanted | .status
    | .observedGeneration == $wanted and .updatedReplicas == .replicas and .availableReplicas > 0' && [[ -n $(nodes_with_metrics) ]]
}

# nodes_with_metrics: prints the nodes that /apis/metrics.k8s.io/v1beta1/nodes lists.
nodes_with_metrics() {
  kube get --raw "/apis/${METRICS_API#*.}/${METRICS_API%%.*}/nodes" | jq -r '.items[].metadata.name'
}

# has_metrics_of NAMES: succeeds if all these nodes have metrics. Otherwise FAULT has the others.
has_metrics_of() {
  local lacking
  lacking=$(except host name "$(nodes_with_metrics || true)" <<<"$1")
  [[ -z $lacking ]] || fault "$lacking"
}

# metrics_server_state: prints hints for the error message: the APIService's conditions, why the pods wait, and their last two errors.
metrics_server_state() {
  local columns=':.metadata.name,:.status.phase,:.status.containerStatuses[*].state.waiting.message'
  columns+=',:.status.conditions[?(@.reason=="Unschedulable")].message'
  {
    kube get apiservice "$METRICS_API" -o 'jsonpath={.status.conditions[*].message}{"\n"}' || true
    kube -n kube-system get pods -l k8s-app=metrics-server --no-headers -o "custom-columns=$columns" | sed 's/ *<none>//g' || true
    kube -n kube-system logs -l k8s-app=metrics-server --tail=100 | grep -E '^[EF][0-9]{4} |^panic|^Error' | tail -n 2 || true
  } 2>>"$LOG"
}
