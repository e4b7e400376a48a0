# Functions for the cluster's smoke test.

# Takes a test pod, and gives its line `node state address pod obstacle`. The address is `-` until the pod has one. The state is `waiting`
# for the scheduler, `full` if the node has no room, `stuck`, `running` or `ready`. The obstacle is the pod's phase, with Kubernetes'
# reasons and messages. The node comes from the pod's affinity, because a DaemonSet's pod has that before it is scheduled.
def test_pod_line:
  (.status.conditions // [] | map({key: .type, value: .}) | from_entries) as $conditions
  | [.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchFields[0].values[0],
    (if $conditions.Ready.status == "True" then "ready"
      elif .status.phase == "Running" and .status.podIP then "running"
      elif $conditions.PodScheduled.message // "" | test("Too many pods|Insufficient ") then "full"
      elif .spec.nodeName or $conditions.PodScheduled then "stuck"
      else "waiting" end),
    .status.podIP // "-", .metadata.name, .status.phase,
    (.status.reason, .status.containerStatuses[]?.state.waiting.reason, .status.message, $conditions.PodScheduled.message | values)]
  | join(" ");

# Takes the names of nodes, and gives a Role and its binding, with which all nodes may read the logs of these nodes' test pods. Such a pod
# is a static pod, so it is named POD-NODE.
def probe_log_rights($pod; $labels): "rbac.authorization.k8s.io" as $group | "kubeadm-ha:probe" as $name
  | ({kind: "Role", rules: [{apiGroups: [""], resources: ["pods/log"], verbs: ["get"], resourceNames: ([$pod] + map("\($pod)-\(.)"))}]},
    {kind: "RoleBinding", roleRef: {apiGroup: $group, kind: "Role", name: $name},
      subjects: [{apiGroup: $group, kind: "Group", name: "system:nodes"}]})
  + {apiVersion: "\($group)/v1", metadata: {name: $name, namespace: "kube-system", labels: $labels}};

# Takes the labels of the test pods, and gives a NetworkPolicy that allows them `everything`, or only `egress-to-each-other`.
def probe_policy($allowed): {matchLabels: {app, run}} as $pods
  | {everything: {ingress: [{}], egress: [{}]}, "egress-to-each-other": {egress: [{to: [{podSelector: $pods}]}]}}[$allowed] as $rules
  | {apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: {name: .app, labels: del(.run)},
    spec: ({podSelector: $pods, policyTypes: ["Ingress", "Egress"]} + $rules)};

# Takes the spec of a NetworkPolicy, or of one of Cilium's kinds. Does it select a pod of kube-system with these labels and this service
# account? Cilium's selectors can see three more labels, and may have the prefixes `k8s:` and `any:`.
def policy_selects($own; $account):
  ($own + {"io.kubernetes.pod.namespace": "kube-system", "io.cilium.k8s.policy.serviceaccount": $account,
    "io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name": "kube-system"}) as $labels
  | (.podSelector // .endpointSelector) | . != null and all(
    (.matchLabels // {} | to_entries[] | {key, operator: "In", values: [.value]}), .matchExpressions[]?;
    $labels[.key | sub("^(k8s|any)[:.]"; "")] as $value | any(.values[]?; . == $value) as $listed
    | {In: $listed, NotIn: ($listed | not), Exists: ($value != null), DoesNotExist: ($value == null)}[.operator]);

# Takes a policy, and gives its line of NETWORK_POLICIES (user-policies.sh), if it has one. $test are the labels of the test pods.
# An empty rule allows everything in a NetworkPolicy, and nothing in Cilium's kinds. So it only counts as `allows` in the former.
def policy_line($test): .kind as $kind
  | [(.spec, .specs[]?) | values | (select(policy_selects({"k8s-app": "kube-dns"}; "coredns")) | "dns"),
    (select(policy_selects($test; "default")) | "test",
      (select(any(.ingress[]?, .egress[]?; $kind == "NetworkPolicy" or . != {})) | "allows"),
      (select([.ingressDeny[]?, .egressDeny[]?] != []) | "denies"))] as $words
  | select($words != []) | "\($kind)/\(.metadata.name) \($words | unique | join(" "))";
