# Predicts on which nodes a pod may run, and which pods a kubelet rejects when it restarts. judgement.jq needs both before a node is taken
# out of service. The prediction covers cordons, taints, selectors and volumes. It does not check whether another node has room for a pod.
#
# Pods and nodes have the short form that survey.jq gives them. A pod's `wants` has what it requires of a node: `selector`, `tolerations`,
# the `terms` of its node affinity, and its `volumes`, each with the `terms` of its own node affinity. `matches($node)` (selectors.jq)
# takes such terms, and is true if any of them fits the node. jq's `values` drops a null. Unless a comment says otherwise, a function's
# input is a pod.
# Needs selectors.jq.

# A pod is bound to its node if it belongs to a DaemonSet, or is a static pod.
def is_node_bound: .role == "daemon" or .role == "static";
# Kubernetes' rule for tolerations: an empty effect matches every effect, and `Exists` with an empty key matches every key.
def tolerates($taint): any(.wants.tolerations[]; ((.effect // "") == "" or .effect == $taint.effect)
  and if .operator == "Exists" then (.key // "") == "" or .key == $taint.key else .key == $taint.key and (.value // "") == ($taint.value // "") end);
def tolerates_cordon: tolerates({key: "node.kubernetes.io/unschedulable", effect: "NoSchedule"});
def untolerated_taints($node): $node.taints[] as $taint | select(tolerates($taint) | not) | $taint;

# Gives a phrase for each label that the pod requires and the node lacks, such as "the label disk=ssd".
def missing_labels($node): (.wants.selector // empty | to_entries[] | select($node.labels[.key] != .value) | "the label \(.key)=\(.value)"),
  (.wants.terms // empty | select(matches($node) | not)
    | "the labels that its node affinity requires (\([.[] | .matchExpressions[]?, .matchFields[]? | .key] | unique | join(", ")))");

# Would the node suit this pod if the node were Ready and uncordoned? Kubernetes' own taints are ignored, because they reflect such states.
def suits($node): all(.wants.volumes[]?; .terms | matches($node)) and [missing_labels($node)] == []
  and all(untolerated_taints($node); .effect == "PreferNoSchedule" or (.key | startswith("node.kubernetes.io/")));

# Can this pod start on the node now?
def can_start_on($node): $node.ready and suits($node) and (($node.cordoned | not) or tolerates_cordon);

# The nodes that are worth checking for this pod. Most volumes with an affinity name their hosts, which saves checking all other nodes.
def candidates($nodes): (.wants.volumes[0].terms // []) as $terms | "kubernetes.io/hostname" as $key
  | [$terms[].matchExpressions[0] | select(.key == $key and .operator == "In").values] as $named
  # All nodes are candidates unless every term of the first volume's affinity begins with a list of hosts.
  | if $terms == [] or ($named | length) < ($terms | length) then $nodes[]
    else ($named | add | map({(.): true}) | add) as $hosts | $nodes[] | select($hosts[.labels[$key] // ""]) end;
# Can this pod start now on any of these nodes?
def can_move_to($nodes): . as $pod | any(candidates($nodes); . as $node | $pod | can_start_on($node));

# Turns a quantity of Kubernetes, such as 500m or 2Gi, into a number. Anything else gives 0.
def amount: tostring | first((capture("^(?<number>[0-9.]+(?:[eE][-+]?[0-9]+)?)(?<unit>[a-zA-Z]*)$") | (.number | tonumber) * ({"": 1, n: 1e-9, u: 1e-6,
  m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, Ki: 1024, Mi: 1048576, Gi: 1073741824, Ti: 1099511627776, Pi: 1125899906842624}[.unit] // 0)), 0);

# How much of a resource this pod requests: the sum of its containers' requests, or its largest init container's request if that is more. A
# request of the whole pod (`podRequests`) takes the place of both. The pod's overhead is added. Of the resource `pods`, each pod takes 1.
def requested($resource): if $resource == "pods" then 1 else (.overhead[$resource] // 0 | amount) + ((.podRequests[$resource] | values | amount)
  // ([([.requests[][$resource] | values | amount] | add // 0), (.initRequests[][$resource] | values | amount)] | max)) end;

# Counts the CPUs in a list such as 0-1,4.
def cpuset_size: split(",") | map(split("-") | map(tonumber) | last - first + 1) | add;

# Takes a KubeletConfiguration, and gives the amount below which the kubelet evicts pods. $signal is a key of evictionHard, such as
# memory.available. A percentage is taken of $total. The defaults here and in `allocatable` are the kubelet's.
def eviction_threshold($signal; $total): (.evictionHard // {"memory.available": "100Mi", "nodefs.available": "10%"})[$signal] | strings
  | if endswith("%") then (.[:-1] | tonumber) * $total / 100 else . end;

# Takes a node's capacity, and gives one resource's amount minus the reservations and the eviction threshold in $kubelet. Here and below,
# $kubelet is the KubeletConfiguration with which the kubelet will restart.
def unreserved($kubelet; $resource; $signal): (.[$resource] | amount) as $total
  | [$kubelet | .kubeReserved[$resource], .systemReserved[$resource], eviction_threshold($signal; $total) | values | amount] as $reserved
  | $total - ($reserved | add // 0);

# Takes a node's capacity, and gives what is left for pods under a KubeletConfiguration.
def allocatable($kubelet): (.cpu | amount) as $cpus
  | ([to_entries[] | select(.key | startswith("hugepages-")).value | amount] | add // 0) as $huge_pages
  | {pods: ([($kubelet.maxPods | numbers | select(. > 0)) // 110, ($kubelet.podsPerCore | numbers | select(. > 0) * $cpus)] | min),
    cpu: (($kubelet.reservedSystemCPUs | strings | select(. != "") | $cpus - cpuset_size) // unreserved($kubelet; "cpu"; "")),
    memory: (unreserved($kubelet; "memory"; "memory.available") - $huge_pages),
    "ephemeral-storage": unreserved($kubelet; "ephemeral-storage"; "nodefs.available")};

# Takes a node, and gives {resource: new amount} for the resources of which it would have less than today.
# - The result is empty if any amount is negative. Such a kubelet reserves more than the node has, so it exits, and rejects no pod.
# - The factor 0.9999 ignores differences from rounding.
# - One is subtracted from `pods`, because the node's smoke test needs room for its pod.
def shrunk_room($kubelet): .allocatable as $today | .capacity | allocatable($kubelet)
  | select(all(.[]; . >= 0)) // {} | with_entries(select(.value < ($today[.key] | amount) * 0.9999)) | if .pods then .pods -= 1 else . end;

# Takes a node's pods, and gives {UID: scarce resource} for the pods that no longer fit into $room, the result of shrunk_room. The room is
# handed out to one pod after the other: first to the pods that are bound to the node, and then to the oldest. Pods that are being deleted
# (`ending`) are skipped. `left` is the remaining room, `out` collects the result, and -1e-6 allows for errors of rounding.
def crowded_out($room): if $room == {} then {} else
  reduce (sort_by((is_node_bound | not), .created)[] | select(.ending | not)) as $pod ({left: $room, out: {}};
    (.left | with_entries(.key as $resource | .value -= ($pod | requested($resource)))) as $left
    | first(($left | to_entries[] | select(.value < -1e-6).key), null) as $short
    | if $short then .out[$pod.uid] = $short else .left = $left end) | .out end;

def lack_of_room($resource): "\(.node) would have no room for it (\($resource))";

# Gives the first reason why the node's kubelet would or might end this pod when the kubelet starts, or null. $crowded is the result of
# crowded_out. We add `droppedSysctls` to $kubelet: the entries of allowedUnsafeSysctls that the new settings no longer have.
# A resource with a slash in its name, such as nvidia.com/gpu, is a device.
def rejection($node; $kubelet; $crowded): first(
  "\($node.name) no longer has \(missing_labels($node))",
  (untolerated_taints($node) | select(.effect == "NoExecute") | "\($node.name) has the taint \(.key)"),
  lack_of_room($crowded[.uid] | values),
  (.sysctls[] as $name | $kubelet.droppedSysctls[]? | select(. == $name or (endswith("*") and (.[:-1] as $prefix | $name | startswith($prefix))))
    | "the sysctl \($name) would be forbidden"),
  (.initRequests[] | keys[] | select(contains("/")) | "the kubelet may fail to give its init container the device \(.) again"),
  null);
