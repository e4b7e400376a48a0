# The smoke test of the cluster. This file has the order of its checks, and what they share:
# - A write is accepted, a controller acts on it, and the scheduler places test pods ("probes") that start (test-pods.sh).
# - API servers reach the kubelets (kubelet-smoke-test.sh).
# - Pods reach each other, DNS and a new Service (network-smoke-test.sh), with dual stack also by IPv6 (ipv6-smoke-test.sh).
# - A NetworkPolicy is enforced, where the pod network does that (policy-smoke-test.sh).
# A check that fails sets FAULT to the reason, and FIX to what the user should do. A check that one of the user's policies prevents is
# skipped (user-policies.sh). An argument NAMES has the names of nodes, a line each.
# Uses cluster/cluster.sh (nodes_down), lib/lib.sh (as_number, die, note), lib/records.sh (except), lib/wait.sh (wait_until).
# Uses node/node-smoke-test.sh (fault), node/node.sh (api_answers, kube), smoke-test/ipv6-smoke-test.sh (prove_ipv6).
# Uses smoke-test/kubelet-smoke-test.sh (prove_kubelets).
# Uses smoke-test/network-smoke-test.sh (create_probe_service, find_own_probe, prove_dns, prove_pod_network, prove_services).
# Uses smoke-test/policy-smoke-test.sh (prove_policy), smoke-test/test-pods.sh (prove_controllers, prove_pods, remove_probes).
# Uses smoke-test/user-policies.sh (admission_fault, leave_out, let_probes_through, unless_blocked).

# How many seconds each wait of a check may take. A new leader needs up to 20 s, and a component that has crashed waits before it starts
# again.
PATIENCE=120
# How long a restarted pod must stay up before it counts as working.
HOLD_SECONDS=10
# The address of the API server that the checks ask. If it is empty, they go through the load balancer. See through_api_server.
PROVEN_SERVER=''
FIX=''
# This file has the API's error for the last write.
ANSWER=/run/kubeadm-ha/answer

# require_cluster_works NAMES: runs the smoke test for these nodes, and ends the step if it fails. Nodes that are down are left out. The
# test pods stay after a failure, so that the user can inspect them.
require_cluster_works() {
  if [[ $POD_NETWORK == none ]]; then
    note "no pod network is configured: pods are placed, and not started"
    # Without a pod network, only the controller manager, the scheduler and the kubelets are checked.
    prove_controllers '' || leave_out_pods || cluster_fails
    prove_kubelets "$1" || cluster_fails
  else
    prove_cluster "$1" || cluster_fails
    # POD_NETWORK is `enforcing` if the network enforces NetworkPolicy.
    if [[ $POD_NETWORK == enforcing ]]; then prove_policy "$1" || cluster_fails; fi
  fi
  remove_probes
}

# cluster_fails: ends the step with FAULT and FIX. If the API has failed meanwhile, that is reported instead.
cluster_fails() {
  require_endpoint
  die "$FAULT" "$FIX"
}

require_endpoint() {
  wait_until 30 "the load balancer" api_answers "$ENDPOINT" /readyz ||
    die "the API does not answer through the load balancer at $ENDPOINT" "check the load balancer's journal, and the API servers"
}

# through_api_server ADDRESS CHECK...: runs a check through the API server at this address, and not through the load balancer.
through_api_server() {
  local PROVEN_SERVER=$1
  "${@:2}"
}

# proof_kube ARGUMENTS...: runs `kube` against PROVEN_SERVER, if that is set. Reading the nodes' states and cleaning up may use any API
# server.
proof_kube() {
  kube ${PROVEN_SERVER:+"--server=https://$PROVEN_SERVER:6443"} "$@"
}

# hold_since BEGIN: returns when HOLD_SECONDS have passed since this value of SECONDS. The caller then checks that its pods still run.
hold_since() {
  while ((SECONDS - $(as_number "$1") < HOLD_SECONDS)); do sleep 1; done
}

# cluster_fault TEXT FIX: sets FAULT and FIX, and fails.
cluster_fault() {
  FIX=$2
  fault "$1"
}

# prove_cluster NAMES [NODE]: runs all checks but that of NetworkPolicy. With NODE, only that node gets a test pod.
prove_cluster() {
  # PREVENTED collects the checks that are left out because of a user's policy.
  PREVENTED=()
  remove_probes
  create_probe_service || return 1
  # Each kubelet connects to the new Service, which shows that Services work from every node.
  if ! { prove_controllers "$PROBE_SERVICE_ADDRESS" "${2:-}" && prove_pods "$1"; }; then leave_out_pods || return 1; fi
  prove_kubelets "$1" || return 1
  # Without test pods, none of the remaining checks can run.
  [[ -z ${PREVENTED[pods]:-} ]] || return 0
  let_probes_through || return 1
  find_own_probe || return 1
  # The third argument chooses the user's NetworkPolicies that may explain a failure: BLOCKING those that can block the test pods, and `dns`
  # those that select CoreDNS.
  unless_blocked podNetwork "whether pods reach each other" "$BLOCKING" prove_pod_network "$1" || return 1
  unless_blocked dns "the cluster's DNS" "$BLOCKING|dns" prove_dns || return 1
  [[ -z ${DUAL_STACK:-} ]] || prove_ipv6 "$1" || return 1
  # PROBES_TRY is empty if admission has only accepted test pods whose kubelets do not connect to the Service.
  if [[ -n $PROBES_TRY ]]; then
    unless_blocked services "whether every node reaches a Service" dns prove_services "$1"
  else
    leave_out services "whether every node reaches a Service, because admission refuses test pods that try it: $FORMER_REFUSAL" \
      "$EXEMPT_PROBES; Pod Security only allows that at the level privileged"
  fi
}

# leave_out_pods: follows a failed check of the test pods. It only succeeds if admission has refused the pods.
leave_out_pods() {
  [[ -n $REFUSAL ]] || return 1
  leave_out pods "the scheduler, new pods, the pod network, DNS and Services, because $FAULT" "$REFUSAL_FIX"
}

# write_fault WHAT: fails after the API has refused to write WHAT, with the text of ANSWER as the fault.
write_fault() {
  local advice="see what the API server logs: /var/log/pods/kube-system_kube-apiserver-*"
  # admission_fault succeeds if admission has refused the write, and has then set FAULT itself.
  if admission_fault "$1" "$(<"$ANSWER")"; then return 1; fi
  if [[ $(<"$ANSWER") =~ "database space exceeded"|NOSPACE ]]; then advice=$ETCD_IS_FULL; fi
  cluster_fault "the API does not accept a write: $(tail -n 1 "$ANSWER" | cut -c 1-400)" "$advice"
}

# drop_down_nodes: removes the nodes that are down from BEHIND, the lines that a check still waits for. Kubernetes needs most of a
# minute to notice such a node, so the API is asked at most every five seconds.
drop_down_nodes() {
  [[ -n $BEHIND ]] || return 0
  if ((SECONDS >= ${DOWN_UNTIL:-0})); then DOWN_NODES=$(nodes_down || true) DOWN_UNTIL=$((SECONDS + 5)); fi
  BEHIND=$(except host name "$DOWN_NODES" <<<"$BEHIND")
}

# all_pass WHAT CHECK LINES: waits until the check has succeeded for each line, whose words are its arguments. A line begins with a node's
# name. Sets BEHIND to the lines for which it still fails.
all_pass() {
  BEHIND=$3
  wait_until $((PATIENCE / 2)) "$1" none_is_behind "$2"
}

# none_is_behind CHECK: runs the check for the lines in BEHIND, 16 at a time, and leaves there those for which it fails.
none_is_behind() {
  local words count=0
  drop_down_nodes
  BEHIND=$({
    while read -ra words; do
      ((${#words[@]} > 0)) || continue
      { "$1" "${words[@]}" >&2 </dev/null || printf '%s\n' "${words[*]}"; } &
      ((++count % 16)) || wait
    done
    wait
  } <<<"$BEHIND" | sort)
  [[ -z $BEHIND ]]
}
