# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that the control plane does its work: a DaemonSet of test pods
# ("probes") is accepted, its pods are created and placed, and they start. The later checks use these pods.
# Uses api/kube.sh (ERROR_FILE, kube, with_final_errors).
# Uses api/test-objects.sh (ADMISSION_REFUSES, PROBE, PROBE_SIZES, probe_daemon, probe_labels, probe_pod, refusal_in).
# Uses lib/columns.jq (JQ_COLUMNS), lib/commands.sh (attempt), lib/fault.sh (FAULT, fault), lib/lib.sh (LOG, warn).
# Uses lib/records.sh (among, except, pick), lib/wait.sh (wait_until), node/node-test-pod.sh (pod_process, sandbox_image).
# Uses smoke-test/admission-faults.sh (EXEMPT_PROBES, fail_if_admission_is_cause, fail_with_write_error, failed_creation).
# Uses smoke-test/check-results.sh (fail_check, skip_check, skip_if_refused).
# Uses smoke-test/check-runner.sh (CHECK_SECONDS, are_all_down, kube_at_tested_server), smoke-test/smoke-test.jq (JQ_SMOKE_TEST).

# shellcheck disable=SC2153 # test-objects.sh sets PROBE.
# The label `run` of the present test pods, which tells them from those of an earlier test.
PROBE_RUN=''
# The test pods as they were read last, in the layout `test-pod` (test_pod_line in smoke-test.jq).
PROBES=''
# Admission's answer, if it has refused all test pods that connect to an address.
TARGET_REFUSAL=''
# The nodes that have no room for a test pod.
FULL=''
# A process of this node's test pod, if it has one.
OWN_PROBE_PID=''

# check_pods_are_placed [NODE [ADDRESS]]: creates the test pods, on all nodes or only on NODE, and waits until the scheduler has placed
# them. With ADDRESS, the pods also test the DNS at that address, unless admission refuses such pods.
check_pods_are_placed() {
  create_admitted_probes "${1:-}" "${2:-}" || return 1
  wait_until "$CHECK_SECONDS" "the scheduler" probes_are_placed ||
    fail_check "the scheduler places no new pod" "kubectl -n kube-system logs -l component=kube-scheduler"
}

# create_admitted_probes NODE ADDRESS: tries each of PROBE_SIZES with the address, and then each without, since policies differ in what
# they accept. Any failure but a refusal by admission ends the search.
create_admitted_probes() {
  local target size refusal=''
  for target in ${2:+"$2"} ''; do
    TARGET_REFUSAL=$refusal
    for size in $PROBE_SIZES; do
      with_final_errors "$ADMISSION_REFUSES" create_probes "$1" "$target" "$size" && return
      refusal=$(refusal_in "$(<"$ERROR_FILE")") || return 1
    done
  done
  return 1
}

# create_probes NODE ADDRESS SIZE: creates the DaemonSet, and succeeds when it has a pod. Otherwise ERROR_FILE has the error of the API or
# the controller. Admission checks the DaemonSet at once, and a pod when the controller creates it.
create_probes() {
  local pod
  PROBE_RUN=$(date +%s%N) PROBES=''
  pod=$(probe_pod "$(sandbox_image)" "$3" "$2" | jq --arg node "$1" 'if $node == "" then . else
    .affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms =
      [{matchFields: [{key: "metadata.name", operator: "In", values: [$node]}]}] end')
  {
    kube_at_tested_server -n kube-system delete daemonset "$PROBE" --ignore-not-found --wait=false &&
      probe_daemon "$PROBE_RUN" "$pod" | kube_at_tested_server -n kube-system apply -f -
  } >>"$LOG" 2>"$ERROR_FILE" || fail_with_write_error "the test pods" "$(<"$ERROR_FILE")" || return 1
  wait_until "$CHECK_SECONDS" "the controller manager" probes_exist_or_are_refused || true
  [[ -z $PROBES ]] || return 0
  failed_creation "kube-system/$PROBE" >"$ERROR_FILE"
  fail_if_admission_is_cause "the test pods" "$(<"$ERROR_FILE")" || return 1
  fail_check "the controller manager creates no pod for a new DaemonSet" \
    "kubectl -n kube-system describe daemonset $PROBE; kubectl -n kube-system logs -l component=kube-controller-manager"
}

# component_to_blame FAULT: prints the static pod that has caused this fault of check_pods_are_placed.
component_to_blame() {
  case $1 in
    "the scheduler "*) echo kube-scheduler ;;
    "the controller manager "*) echo kube-controller-manager ;;
    *) echo kube-apiserver ;;
  esac
}

# skip_pod_checks_if_refused: after a failed check of the test pods, skips all checks with pods if admission is the cause, or else fails.
skip_pod_checks_if_refused() {
  skip_if_refused pods "the scheduler, new pods, the pod network, DNS and Services"
}

# skip_services_if_refused: skips the check of Services if admission has only accepted test pods that connect to none, or else fails.
skip_services_if_refused() {
  [[ -n $TARGET_REFUSAL ]] || return 1
  skip_check services "whether every node reaches a Service, because admission refuses test pods that try it: $TARGET_REFUSAL" \
    "$EXEMPT_PROBES; Pod Security only allows that at the level privileged"
}

probes_exist_or_are_refused() {
  probes_exist || refusal_in "$(failed_creation "kube-system/$PROBE")"
}

remove_probes() {
  attempt kube -n kube-system delete daemonsets,services,networkpolicies -l "app=$PROBE" --wait=false
}

present_probe_labels() {
  probe_labels "$PROBE_RUN"
}

# list_probes: prints the present test pods in JSON.
list_probes() {
  kube_at_tested_server -n kube-system get pods -l "run=$PROBE_RUN" -o json
}

read_probes() {
  PROBES=$(list_probes | jq -r "$JQ_COLUMNS$JQ_SMOKE_TEST"' .items[] | test_pod_line | as_line')
}

probes_exist() {
  read_probes && [[ -n $PROBES ]]
}

probes_are_placed() {
  probes_exist && [[ -z $(pick test-pod pod state=waiting <<<"$PROBES") ]]
}

# probes_are STATES NAMES: succeeds if the test pod of each named node has one of these states. Otherwise FAULT has the other nodes. Nodes
# that are down do not count.
probes_are() {
  read_probes || fault "$2" || return 1
  are_all_down "$(except host name "$(among test-pod state "$1" <<<"$PROBES" | pick test-pod node)" <<<"$2")"
}

# check_pods_start NAMES: waits until a test pod runs on each of these nodes that has room.
check_pods_start() {
  local failing
  if ! wait_until "$CHECK_SECONDS" "a pod on every node" probes_are 'running ready full' "$1"; then
    failing=$FAULT
    # Admission can only be the reason if the failing nodes have no pod at all, as when a quota has admitted only the first pods.
    if [[ -z $(among test-pod node "$failing" <<<"$PROBES") ]]; then
      fail_if_admission_is_cause "the test pods of ${failing//$'\n'/ }" "$(failed_creation "kube-system/$PROBE")" || return 1
    fi
    fail_check "a pod cannot start on every node:
$(describe_failing_probes "$failing")" "kubectl -n kube-system describe pods -l app=$PROBE (left there for you to inspect)" || return 1
  fi
  FULL=$(pick test-pod node state=full <<<"$PROBES")
}

# describe_failing_probes NAMES: prints why the test pods of the first five of these nodes do not start. The last warning about a pod has
# the error of the kubelet or the pod network.
describe_failing_probes() {
  local node pod why
  for node in $(head -n 5 <<<"$1"); do
    read -r pod why <<<"$(pick test-pod 'pod obstacle' node="$node" <<<"$PROBES" | grep . || echo "- has no pod")"
    why+=" $(kube -n kube-system get events --field-selector "involvedObject.name=$pod,type=Warning" \
      -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}' 2>>"$LOG" | tail -n 1 | cut -c 1-400 || true)"
    printf '    %s: %s\n' "$node" "${why% }"
  done
}

warn_of_full_nodes() {
  [[ -z $FULL ]] || warn "no room for a test pod, and so not verified: ${FULL//$'\n'/ }" "raise kubernetes.kubelet: { maxPods }, or add a worker"
}

# running_probes NAMES: prints `NODE ADDRESS` for these nodes' test pods that run.
running_probes() {
  among test-pod node "$1" <<<"$PROBES" | among test-pod state 'running ready' | pick test-pod 'node address'
}

# find_own_probe: looks for this node's test pod, for in_own_probe. A pod without an address does not count.
find_own_probe() {
  OWN_PROBE_PID=$(pod_process "$(pick test-pod pod node="$HOST_NAME" address!=- <<<"$PROBES" | sed -n 1p)") ||
    fail_check "not checked: the pod network, because containerd on $HOST_NAME does not answer" "journalctl -u containerd"
}

has_own_probe() {
  [[ -n $OWN_PROBE_PID ]]
}

# in_own_probe COMMAND...: runs the command in the network namespace of this node's test pod, or on the host if there is no such pod.
in_own_probe() {
  if has_own_probe; then nsenter --target "$OWN_PROBE_PID" --net "$@"; else "$@"; fi
}
