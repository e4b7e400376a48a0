# The smoke test of the cluster. This file has the order of its checks, and what they share:
# - A write is accepted, a controller acts on it, and the scheduler places test pods ("probes") that start (test-pods.sh).
# - API servers reach the kubelets (kubelet-smoke-test.sh).
# - Pods reach each other, DNS and a new Service (network-smoke-test.sh), with dual stack also by IPv6 (ipv6-smoke-test.sh).
# - A NetworkPolicy is enforced, where the pod network does that (policy-smoke-test.sh).
# A check that fails sets FAULT to the reason, and FIX to what the user should do. A check is skipped if one of the user's policies prevents
# it: a NetworkPolicy, or admission control that refuses the test's objects (user-policies.sh). An argument NAMES lists nodes, one a line.
# Uses api/kube.sh (api_answers, kube), api/nodes.sh (nodes_down), lib/commands.sh (ETCD_IS_FULL), lib/fault.sh (FAULT, fault).
# Uses lib/lib.sh (as_number, die, note), lib/records.sh (except), lib/wait.sh (wait_until).
# Uses smoke-test/ipv6-smoke-test.sh (check_dual_stack), smoke-test/kubelet-smoke-test.sh (check_kubelets_answer).
# Uses smoke-test/network-smoke-test.sh (check_cluster_dns, check_pods_answer_pings, check_service_from_nodes, create_probe_service).
# Uses smoke-test/network-smoke-test.sh (find_own_probe), smoke-test/policy-smoke-test.sh (check_policy_is_enforced).
# Uses smoke-test/test-pods.sh (check_pods_are_placed, check_pods_start, remove_probes).
# Uses smoke-test/user-policies.sh (EXEMPT_PROBES, REFUSAL, REFUSAL_FIX, SKIPPED_CHECKS, admission_fault, check_or_skip_if_blocked).
# Uses smoke-test/user-policies.sh (let_probes_through, skip_check).
# Reads the parameters DUAL_STACK, ENDPOINT, POD_NETWORK.

# How many seconds each wait of a check may take. The limit allows for the election of a new leader, which takes up to 20 s, and for the
# pause before a crashed component starts again.
CHECK_SECONDS=120
# How long a restarted pod must stay up before it counts as working.
HOLD_SECONDS=10
# The address of the API server that the checks ask. If it is empty, they go through the load balancer. See through_api_server.
TESTED_SERVER=''
FIX=''
# This file has the API's error for the last write.
ANSWER=/run/kubeadm-ha/answer

# require_cluster_works NAMES: runs the smoke test for these nodes, and ends the step if it fails. Nodes that are down are left out. The
# test pods stay after a failure, so that the user can inspect them.
require_cluster_works() {
  if [[ $POD_NETWORK == none ]]; then
    note "no pod network is configured: pods are placed, and not started"
    # Without a pod network, only the controller manager, the scheduler and the kubelets are checked. '' stands for no Service address.
    check_pods_are_placed '' || skip_pod_checks_if_refused || die_of_failed_check
    check_kubelets_answer "$1" || die_of_failed_check
  else
    smoke_test_cluster "$1" || die_of_failed_check
    # POD_NETWORK is `enforcing` if the network enforces NetworkPolicy.
    if [[ $POD_NETWORK == enforcing ]]; then check_policy_is_enforced "$1" || die_of_failed_check; fi
  fi
  remove_probes
}

# die_of_failed_check: ends the step with FAULT and FIX. If the API has failed meanwhile, that is reported instead.
die_of_failed_check() {
  require_endpoint
  die "$FAULT" "$FIX"
}

require_endpoint() {
  wait_until 30 "the load balancer" api_answers "$ENDPOINT" /readyz ||
    die "the API does not answer through the load balancer at $ENDPOINT" "check the load balancer's journal, and the API servers"
}

# through_api_server ADDRESS CHECK...: runs a check through the API server at this address, and not through the load balancer.
through_api_server() {
  local TESTED_SERVER=$1
  "${@:2}"
}

# kube_at_tested_server ARGUMENTS...: runs kubectl against TESTED_SERVER, if that is set. Requests that are no part of a check, such as
# reading the nodes' states and cleaning up, use plain `kube` instead.
kube_at_tested_server() {
  kube ${TESTED_SERVER:+"--server=https://$TESTED_SERVER:6443"} "$@"
}

# await_hold_seconds BEGIN: waits until HOLD_SECONDS have passed since BEGIN, an earlier value of bash's SECONDS. The caller then checks
# that its restarted pods still run.
await_hold_seconds() {
  while ((SECONDS - $(as_number "$1") < HOLD_SECONDS)); do sleep 1; done
}

# fail_check TEXT FIX: sets FAULT and FIX, and fails.
fail_check() {
  FIX=$2
  fault "$1"
}

# smoke_test_cluster NAMES [NODE]: runs all checks but that of NetworkPolicy. With NODE, only that node gets a test pod.
smoke_test_cluster() {
  # SKIPPED_CHECKS has an entry for each check that a user's policy has prevented, under a key such as `pods` or `dns`.
  SKIPPED_CHECKS=()
  remove_probes
  create_probe_service || return 1
  # The test pods get the address of the new Service. Their kubelets connect to it, which shows that Services work from every node.
  if ! { check_pods_are_placed "$PROBE_SERVICE_ADDRESS" "${2:-}" && check_pods_start "$1"; }; then skip_pod_checks_if_refused || return 1; fi
  check_kubelets_answer "$1" || return 1
  # Without test pods, none of the remaining checks can run.
  [[ -z ${SKIPPED_CHECKS[pods]:-} ]] || return 0
  # If the user's NetworkPolicies select the test pods, this adds a policy that allows those pods everything.
  let_probes_through || return 1
  # The checks below run their commands in the network of this node's test pod, if the node has one.
  find_own_probe || return 1
  # A failed check counts as skipped if one of the user's NetworkPolicies may explain the failure. The third argument says which policies
  # may: BLOCKING (from let_probes_through) stands for those that can still block the test pods, and `dns` for those that select CoreDNS.
  check_or_skip_if_blocked podNetwork "whether pods reach each other" "$BLOCKING" check_pods_answer_pings "$1" || return 1
  check_or_skip_if_blocked dns "the cluster's DNS" "$BLOCKING|dns" check_cluster_dns || return 1
  [[ -z ${DUAL_STACK:-} ]] || check_dual_stack "$1" || return 1
  # PROBE_TARGET is empty if admission has refused the test pods that connect to the Service, and has only accepted pods that do not.
  if [[ -n $PROBE_TARGET ]]; then
    check_or_skip_if_blocked services "whether every node reaches a Service" dns check_service_from_nodes "$1"
  else
    skip_check services "whether every node reaches a Service, because admission refuses test pods that try it: $TARGET_REFUSAL" \
      "$EXEMPT_PROBES; Pod Security only allows that at the level privileged"
  fi
}

# skip_pod_checks_if_refused: is called after a failed check of the test pods. If admission has refused the pods, which sets REFUSAL, it
# records that all checks with pods are skipped. Otherwise it fails.
skip_pod_checks_if_refused() {
  [[ -n $REFUSAL ]] || return 1
  skip_check pods "the scheduler, new pods, the pod network, DNS and Services, because $FAULT" "$REFUSAL_FIX"
}

# fail_with_write_error WHAT: fails after the API has refused to write WHAT, with the text of ANSWER as the fault.
fail_with_write_error() {
  local advice="see what the API server logs: /var/log/pods/kube-system_kube-apiserver-*"
  # admission_fault succeeds if admission has refused the write, and has then set FAULT itself.
  if admission_fault "$1" "$(<"$ANSWER")"; then return 1; fi
  if [[ $(<"$ANSWER") =~ "database space exceeded"|NOSPACE ]]; then advice=$ETCD_IS_FULL; fi
  fail_check "the API does not accept a write: $(tail -n 1 "$ANSWER" | cut -c 1-400)" "$advice"
}

# drop_down_nodes: removes the lines of the nodes that are down from STILL_FAILING (see all_pass). The API is asked at most every five
# seconds, because Kubernetes needs most of a minute to notice such a node anyway. DOWN_NODES keeps the answer until the time DOWN_UNTIL.
drop_down_nodes() {
  [[ -n $STILL_FAILING ]] || return 0
  if ((SECONDS >= ${DOWN_UNTIL:-0})); then DOWN_NODES=$(nodes_down || true) DOWN_UNTIL=$((SECONDS + 5)); fi
  STILL_FAILING=$(except host name "$DOWN_NODES" <<<"$STILL_FAILING")
}

# all_pass WHAT CHECK LINES: waits until the function CHECK has succeeded for each line. A line has the arguments for CHECK, and begins with
# a node's name. WHAT names the wait in messages. Afterwards, STILL_FAILING has the lines for which CHECK still fails.
all_pass() {
  STILL_FAILING=$3
  wait_until $((CHECK_SECONDS / 2)) "$1" all_pass_now "$2"
}

# all_pass_now CHECK: runs the check for the lines in STILL_FAILING, 16 at a time, and leaves there those for which it fails.
all_pass_now() {
  local words count=0
  drop_down_nodes
  STILL_FAILING=$({
    while read -ra words; do
      ((${#words[@]} > 0)) || continue
      { "$1" "${words[@]}" >&2 </dev/null || printf '%s\n' "${words[*]}"; } &
      ((++count % 16)) || wait
    done
    wait
  } <<<"$STILL_FAILING" | sort)
  [[ -z $STILL_FAILING ]]
}
