# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that the control plane does its work: a DaemonSet of test pods
# ("probes") is accepted, its pods are created and placed, and they start. PROBE is the DaemonSet's name.
# The functions report through these globals:
# - FAULT and FIX: the message of a failed check, and its advice. fail_check sets both, and returns 1.
# - FAILED: the control plane component that is to blame.
# - REFUSAL: the reason that admission (a webhook, a quota or another policy) has given for refusing the test pods; otherwise empty.
# - PROBES: the table of the test pods (see read_probes). `pick`, `among` and `except` filter such tables by column (lib/records.sh).
# - STILL_FAILING: the nodes that have not passed the present check yet, one per line.
# Uses api/kube.sh (kube), api/test-objects.sh (ADMISSION_REFUSES, PROBE, PROBE_SIZES, probe_daemon, probe_pod, refusal_in).
# Uses lib/columns.jq (JQ_COLUMNS), lib/commands.sh (attempt), lib/lib.sh (LOG, warn), lib/records.sh (among, except, pick).
# Uses lib/wait.sh (wait_until), node/node-test-pod.sh (sandbox_image).
# Uses smoke-test/cluster-smoke-test.sh (ANSWER, CHECK_SECONDS, drop_down_nodes, fail_check, fail_with_write_error, kube_at_tested_server).
# Uses smoke-test/user-policies.sh (REFUSAL, admission_fault, failed_creation).

# shellcheck disable=SC2153 # test-objects.sh sets PROBE.
# The nodes that have no room for a test pod.
FULL=''

# check_pods_are_placed ADDRESS [NODE]: creates the test pods, on all nodes or only on NODE, and waits until the scheduler has placed them.
# If ADDRESS is not empty, the pods also test the DNS at that address. If admission refuses such pods, they are created without the DNS
# test, and TARGET_REFUSAL has the reason. PROBE_TARGET is set to the address that the pods test in the end, or is empty if they test none.
check_pods_are_placed() {
  local size
  TARGET_REFUSAL=''
  # A "size" is a way to set the pods' resource requests and limits, since policies differ in what they accept. The loops try each size with
  # the address, and then each size without. Any failure but a refusal by admission (the pattern ADMISSION_REFUSES) ends the search.
  for PROBE_TARGET in ${1:+"$1"} ''; do
    for size in $PROBE_SIZES; do
      create_probes "$size" "${2:-}" && break 2
      [[ $REFUSAL =~ $ADMISSION_REFUSES ]] || return 1
      [[ -z $PROBE_TARGET ]] || TARGET_REFUSAL=$REFUSAL
    done
  done
  # If REFUSAL is still set, admission has refused every attempt.
  [[ -z $REFUSAL ]] || return 1
  FAILED=kube-scheduler
  wait_until "$CHECK_SECONDS" "the scheduler" probes_are_placed ||
    fail_check "the scheduler places no new pod" "kubectl -n kube-system logs -l component=$FAILED"
}

# create_probes SIZE NODE: creates the DaemonSet, and succeeds when it has a pod. Admission checks the DaemonSet at once, and a pod when the
# controller creates it. An empty NODE means all nodes.
create_probes() {
  # shellcheck disable=SC2034 # retry_api reads FINAL_ERRORS, and would otherwise repeat a refused request for 20 s.
  local pod FINAL_ERRORS=$ADMISSION_REFUSES
  # PROBE_RUN is a label that tells these pods from those of an earlier test.
  PROBE_RUN=$(date +%s%N) FAILED=kube-apiserver REFUSAL='' PROBES=''
  pod=$(probe_pod "$(sandbox_image)" "$1" "$PROBE_TARGET" | jq --arg node "$2" 'if $node == "" then . else
    .affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms =
      [{matchFields: [{key: "metadata.name", operator: "In", values: [$node]}]}] end')
  # The file ANSWER gets the API's error, from which fail_with_write_error makes the FAULT.
  {
    kube_at_tested_server -n kube-system delete daemonset "$PROBE" --ignore-not-found --wait=false &&
      probe_daemon "$PROBE_RUN" "$pod" | kube_at_tested_server -n kube-system apply -f -
  } >>"$LOG" 2>"$ANSWER" || fail_with_write_error "the test pods" || return 1
  wait_until "$CHECK_SECONDS" "the controller manager" probes_exist_or_are_refused || true
  [[ -z $PROBES ]] || return 0
  # No pod exists. admission_fault succeeds, and sets FAULT, if the DaemonSet's events show a refusal. Otherwise the controller is to blame.
  if admission_fault "the test pods" "$(failed_creation "kube-system/$PROBE")"; then return 1; fi
  FAILED=kube-controller-manager
  fail_check "the controller manager creates no pod for a new DaemonSet" \
    "kubectl -n kube-system describe daemonset $PROBE; kubectl -n kube-system logs -l component=$FAILED"
}

probes_exist_or_are_refused() {
  probes_exist || refusal_in "$(failed_creation "kube-system/$PROBE")"
}

remove_probes() {
  attempt kube -n kube-system delete daemonsets,services,networkpolicies -l "app=$PROBE" --wait=false
}

# read_probes: sets PROBES to a line `node state address pod obstacle` for each test pod. The address is `-` until the pod has one. The
# state is `waiting` for the scheduler, `full` if the node has no room, `stuck`, `running` or `ready`. The obstacle is the pod's phase, with
# Kubernetes' reasons and messages. JQ_COLUMNS defines as_line, which removes their line breaks.
read_probes() {
  # The node comes from the pod's affinity, because a DaemonSet's pod has that before it is scheduled.
  PROBES=$(kube_at_tested_server -n kube-system get pods -l "run=$PROBE_RUN" -o json | jq -r "$JQ_COLUMNS"'.items[]
    | (.status.conditions // [] | map({key: .type, value: .}) | from_entries) as $conditions
    | [.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchFields[0].values[0],
      (if $conditions.Ready.status == "True" then "ready"
        elif .status.phase == "Running" and .status.podIP then "running"
        elif $conditions.PodScheduled.message // "" | test("Too many pods|Insufficient ") then "full"
        elif .spec.nodeName or $conditions.PodScheduled then "stuck"
        else "waiting" end),
      .status.podIP // "-", .metadata.name, .status.phase,
      (.status.reason, .status.containerStatuses[]?.state.waiting.reason, .status.message, $conditions.PodScheduled.message | values)]
    | join(" ") | as_line')
}

probes_exist() {
  read_probes && [[ -n $PROBES ]]
}

probes_are_placed() {
  # `pick` selects the test pods that still wait for the scheduler.
  probes_exist && [[ -z $(pick test-pod pod state=waiting <<<"$PROBES") ]]
}

# probes_are STATES NAMES: succeeds if the test pod of each named node has one of these states, and lists the other nodes in STILL_FAILING.
# Nodes that are down do not count.
probes_are() {
  read_probes || return 1
  STILL_FAILING=$(except host name "$(among test-pod state "$1" <<<"$PROBES" | pick test-pod node)" <<<"$2")
  drop_down_nodes
  [[ -z $STILL_FAILING ]]
}

# check_pods_start NAMES: waits until a test pod runs on each of these nodes that has room, and lists the full nodes in FULL.
check_pods_start() {
  STILL_FAILING=$1
  if ! wait_until "$CHECK_SECONDS" "a pod on every node" probes_are 'running ready full' "$1"; then
    # Admission can only be the reason if the failing nodes have no pod at all, as when a quota has admitted only the first pods.
    if [[ -z $(among test-pod node "$STILL_FAILING" <<<"$PROBES") ]]; then
      if admission_fault "the test pods of ${STILL_FAILING//$'\n'/ }" "$(failed_creation "kube-system/$PROBE")"; then return 1; fi
    fi
    fail_check "a pod cannot start on every node:
$(describe_failing_probes)" "kubectl -n kube-system describe pods -l app=$PROBE (left there for you to inspect)" || return 1
  fi
  FULL=$(pick test-pod node state=full <<<"$PROBES")
}

# describe_failing_probes: prints why the test pods of the first five nodes in STILL_FAILING do not start. The last warning about a pod has
# the error of the kubelet or the pod network.
describe_failing_probes() {
  local node pod why
  for node in $(head -n 5 <<<"$STILL_FAILING"); do
    read -r pod why <<<"$(pick test-pod 'pod obstacle' node="$node" <<<"$PROBES" | grep . || echo "- has no pod")"
    why+=" $(kube -n kube-system get events --field-selector "involvedObject.name=$pod,type=Warning" \
      -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}' 2>>"$LOG" | tail -n 1 | cut -c 1-400 || true)"
    printf '    %s: %s\n' "$node" "${why% }"
  done
}

warn_of_full_nodes() {
  [[ -z $FULL ]] || warn "no room for a test pod, and so not verified: ${FULL//$'\n'/ }" "raise kubernetes.kubelet: { maxPods }, or add a worker"
}
