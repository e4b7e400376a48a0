# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that API servers reach kubelets, as `kubectl logs` and `kubectl
# exec` need it.
# Uses api/cluster-record.sh (cluster_record), api/kube.sh (apply_objects), api/serving-requests.sh (pending_certificate_hint).
# Uses api/test-objects.sh (PROBE_LABELS), lib/records.sh (pick), node/node-test-pod.sh (NODE_PROBE).
# Uses smoke-test/cluster-smoke-test.sh (all_pass, fail_check, kube_at_tested_server).

# check_kubelets_answer NAMES: checks that an API server reaches the kubelets of these nodes. Nodes that are down are left out.
check_kubelets_answer() {
  local node why
  # If the wait fails, STILL_FAILING has the nodes that were not reached. The first is asked once more, to get its error.
  all_pass "an API server to reach the kubelets" kubelet_answers "$1" && return
  node=${STILL_FAILING%%$'\n'*}
  why="$(kubelet_answers "$node" 2>&1 | tail -n 1 | cut -c 1-400 || true)$(pending_certificate_hint "$node")"
  fail_check "an API server does not reach the kubelet on ${STILL_FAILING//$'\n'/ }: $why" \
    "journalctl -u kubelet on $node; control planes must reach its port 10250. With serverTLSBootstrap, its request must be approved: kubectl get csr"
}

kubelet_answers() {
  kube_at_tested_server get --raw "/api/v1/nodes/$1/proxy/healthz"
}

# allow_node_smoke_tests: lets each node read the logs of its test pod, which are empty. By reading them, a worker checks that an API server
# reaches its kubelet (node/node-smoke-test.sh).
allow_node_smoke_tests() {
  local rules
  # A node's test pod is a static pod, so it is named NODE_PROBE-NODE. The Role names the pods of all recorded members.
  rules=$(cluster_record members | pick member name | jq -Rn --arg pod "$NODE_PROBE" --argjson labels "{$PROBE_LABELS}" '
    "rbac.authorization.k8s.io" as $group | "kubeadm-ha:probe" as $name
    | ({kind: "Role", rules: [{apiGroups: [""], resources: ["pods/log"], verbs: ["get"],
        resourceNames: ([$pod] + [inputs | "\($pod)-\(.)"])}]},
      {kind: "RoleBinding", roleRef: {apiGroup: $group, kind: "Role", name: $name},
        subjects: [{apiGroup: $group, kind: "Group", name: "system:nodes"}]})
    + {apiVersion: "\($group)/v1", metadata: {name: $name, namespace: "kube-system", labels: $labels}}')
  apply_objects "$rules"
}
