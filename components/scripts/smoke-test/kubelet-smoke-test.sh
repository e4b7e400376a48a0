# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that API servers reach kubelets, as `kubectl logs` and `kubectl
# exec` need it.
# Uses api/cluster-record.sh (cluster_record), api/kube.sh (apply_objects), api/serving-requests.sh (pending_certificate_hint).
# Uses api/test-objects.sh (probe_labels), lib/fault.sh (FAULT), lib/records.sh (pick), node/node-test-pod.sh (NODE_PROBE).
# Uses smoke-test/check-results.sh (fail_check), smoke-test/check-runner.sh (all_pass, kube_at_tested_server).
# Uses smoke-test/smoke-test.jq (JQ_SMOKE_TEST).

# check_kubelets_answer NAMES: checks that an API server reaches the kubelets of these nodes. Nodes that are down are left out.
check_kubelets_answer() {
  local nodes node why
  all_pass "an API server to reach the kubelets" kubelet_answers "$1" && return
  # The first node that was not reached is asked once more, to get its error.
  nodes=$FAULT node=${FAULT%%$'\n'*}
  why="$(kubelet_answers "$node" 2>&1 | tail -n 1 | cut -c 1-400 || true)$(pending_certificate_hint "$node")"
  fail_check "an API server does not reach the kubelet on ${nodes//$'\n'/ }: $why" \
    "journalctl -u kubelet on $node; control planes must reach its port 10250. With serverTLSBootstrap, its request must be approved: kubectl get csr"
}

kubelet_answers() {
  kube_at_tested_server get --raw "/api/v1/nodes/$1/proxy/healthz"
}

# allow_node_smoke_tests: lets each node read the logs of its test pod, which are empty. By reading them, a worker checks that an API server
# reaches its kubelet (node/node-test-pod.sh).
allow_node_smoke_tests() {
  local rules
  # The label `app` is left out, because what has it is deleted after each smoke test.
  rules=$(cluster_record members | pick member name |
    jq -Rn --arg pod "$NODE_PROBE" --argjson labels "$(probe_labels)" "$JQ_SMOKE_TEST"' [inputs] | probe_log_rights($pod; $labels | del(.app))')
  apply_objects "$rules"
}
