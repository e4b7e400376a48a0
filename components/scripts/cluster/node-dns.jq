# Functions for the CoreDNS pod on each node (node-dns.sh).
# Needs selectors.jq.

# Takes the Deployment coredns, and gives a DaemonSet with copies of its pods: with its image, its Corefile and the user's edits. They get
# the label $key and the variables $env, but a variable that the user has set wins. They lose their rules of placement.
# In an update, each node keeps its old pod until the new pod is Ready. All nodes update at once, so a node that is down delays no other.
def node_dns_daemon($name; $key; $env): .spec.template
  | .metadata = {labels: (.metadata.labels + {($key): "on-node"})}
  | .spec |= (del(.affinity, .topologySpreadConstraints, .priority) + {nodeSelector: {"kubernetes.io/os": "linux"},
    tolerations: [{operator: "Exists"}], priorityClassName: "system-node-critical"})
  | .spec.containers[0].env |= (. // [] | map(.name) as $own | ($env | map(select(.name | IN($own[]) | not))) + .)
  | {apiVersion: "apps/v1", kind: "DaemonSet", metadata: {$name, labels: .metadata.labels},
    spec: {selector: {matchLabels: {($key): "on-node"}}, updateStrategy: {rollingUpdate: {maxSurge: "100%", maxUnavailable: 0}}, template: .}};

# Takes a list of kube-system's objects. The DaemonSet's pods get the labels of $pod, CoreDNS's template, so rules that select those labels
# apply to them too. This gives the first rule that would then do harm, or nothing.
def node_dns_obstacle($pod): first(
  (select($pod.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution)
    | "the Deployment coredns requires an anti-affinity, with which its pods would find no node any more"),
  (.items[]? | select(.kind == "PodDisruptionBudget" and (.spec.minAvailable | type) != "number")
    | select(.spec.selector | selects($pod.metadata.labels))
    | "the PodDisruptionBudget \(.metadata.name) has no number as its minAvailable, and would then block every drain"));
