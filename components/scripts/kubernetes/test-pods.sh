# The proof that the control plane does its work: a DaemonSet of test pods is accepted, its pods are created and placed, and they start.

# The name of the DaemonSet, and the label `app` of everything that the proofs create.
PROBE=kubeadm-ha-verify
# The nodes that have no room for a test pod.
FULL=''

# prove_controllers CONTAINER [NODE]: creates the test pods. CONTAINER has further fields of their container, in JSON. If the proof fails,
# FAILED is the component that does not do its part.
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

# probe_daemon CONTAINER [NODE]: prints the DaemonSet. The label `run` tells its pods from those of an earlier proof, which may still be
# ending.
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

# read_probes: sets PROBES to a line of the layout `test-pod` for each test pod. The address is - until it has one. The state is `waiting`
# for the scheduler, `full` if its node has no room, `stuck`, `running` or `ready`.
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

# probes_are STATES NAMES: succeeds if the test pod of each node has one of these states. Sets BEHIND to the other nodes.
probes_are() {
  read_probes || return 1
  BEHIND=$(except host name "$(among test-pod state "$1" <<<"$PROBES" | pick test-pod node)" <<<"$2")
  [[ -z $BEHIND ]] || BEHIND=$(without_down "$BEHIND")
  [[ -z $BEHIND ]]
}

prove_pods() {
  BEHIND=$1
  wait_until "$PATIENCE" "a pod on every node" probes_are 'running ready full' "$1" || cluster_fault "a pod cannot start on every node:
$(probes_behind)" "kubectl -n kube-system describe pods -l app=$PROBE (left there for you to inspect)" || return 1
  FULL=$(pick test-pod node state=full <<<"$PROBES")
}

# probes_behind: prints why the test pods of the first five nodes in BEHIND do not start. The last warning about a pod has the error of the
# kubelet or the pod network.
probes_behind() {
  local node pod why
  for node in $(head -n 5 <<<"$BEHIND"); do
    read -r pod why <<<"$(pick test-pod 'pod obstacle' node="$node" <<<"$PROBES" | grep . || echo "- has no pod")"
    why+=" $(kube -n kube-system get events --field-selector "involvedObject.name=$pod,type=Warning" \
      -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}' 2>>"$LOG" | tail -n 1 | cut -c 1-400 || true)"
    printf '    %s: %s\n' "$node" "${why% }"
  done
}

warn_of_full_nodes() {
  [[ -z $FULL ]] || warn "no room for a test pod, and so not verified: ${FULL//$'\n'/ }" "raise kubernetes.kubelet: { maxPods }, or add a worker"
}
