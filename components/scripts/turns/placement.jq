# Predicts on which nodes a pod may run, and which pods a kubelet rejects when it restarts. judgement.jq needs both before a node is taken
# out of service. The pods and nodes are those of survey.jq, and the functions need selectors.jq. They know cordons, taints, selectors and
# volumes. Whether another node has room only shows when a pod is moved.

# Unless a comment says otherwise, a function takes a pod. A pod is bound to its node if it belongs to a DaemonSet, or is a static pod.
def is_node_bound: .role == "daemon" or .role == "static";
def tolerates($taint): any(.wants.tolerations[]; ((.effect // "") == "" or .effect == $taint.effect)
  and if .operator == "Exists" then (.key // "") == "" or .key == $taint.key else .key == $taint.key and (.value // "") == ($taint.value // "") end);
def tolerates_cordon: tolerates({key: "node.kubernetes.io/unschedulable", effect: "NoSchedule"});
def untolerated_taints($node): $node.taints[] as $taint | select(tolerates($taint) | not) | $taint;

# What the labels of a node lack for this pod, in words.
def missing_labels($node): (.wants.selector // empty | to_entries[] | select($node.labels[.key] != .value) | "the label \(.key)=\(.value)"),
  (.wants.terms // empty | select(matches($node) | not)
    | "the labels that its node affinity requires (\([.[] | .matchExpressions[]?, .matchFields[]? | .key] | unique | join(", ")))");

# Does the node suit this pod, once the node is Ready and uncordoned? Kubernetes' own taints are ignored, because they go with such states.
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
def can_move_to($nodes): . as $pod | any(candidates($nodes); . as $node | $pod | can_start_on($node));

# Turns a quantity of Kubernetes, such as 500m or 2Gi, into a number.
def amount: tostring | first((capture("^(?<number>[0-9.]+(?:[eE][-+]?[0-9]+)?)(?<unit>[a-zA-Z]*)$") | (.number | tonumber) * ({"": 1, n: 1e-9, u: 1e-6,
  m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, Ki: 1024, Mi: 1048576, Gi: 1073741824, Ti: 1099511627776, Pi: 1125899906842624}[.unit] // 0)), 0);

# How much of a resource this pod requests: the sum of its containers' requests, or its largest init container's request if that is more. A
# request of the whole pod takes the place of both.
def requested($resource): if $resource == "pods" then 1 else (.overhead[$resource] // 0 | amount) + ((.podRequests[$resource] | values | amount)
  // ([([.requests[][$resource] | values | amount] | add // 0), (.initRequests[][$resource] | values | amount)] | max)) end;

# Counts the CPUs in a list such as 0-1,4.
def cpuset_size: split(",") | map(split("-") | map(tonumber) | last - first + 1) | add;

# Takes a KubeletConfiguration, and gives the threshold for evictions by this signal, which may be a percentage of $total. The defaults here
# and below are the kubelet's.
def eviction_threshold($signal; $total): (.evictionHard // {"memory.available": "100Mi", "nodefs.available": "10%"})[$signal] | strings
  | if endswith("%") then (.[:-1] | tonumber) * $total / 100 else . end;

# Takes a node's capacity, and gives what is left of one resource without the kubelet's reservations and its threshold for evictions.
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

# Takes a node, and gives the resources of which it would have less than today. The factor 0.9999 ignores differences from rounding. A
# kubelet that reserves more than the node has exits, and rejects nothing. The node's smoke test needs room for one pod.
def shrunk_room($kubelet): .allocatable as $today | .capacity | allocatable($kubelet)
  | select(all(.[]; . >= 0)) // {} | with_entries(select(.value < ($today[.key] | amount) * 0.9999)) | if .pods then .pods -= 1 else . end;

# Takes a node's pods, and gives {UID: scarce resource} for those without room. The room is handed out to one pod after the other: first to
# the pods that cannot be moved, and then to the oldest. `left` is what remains, and -1e-6 allows for errors of rounding.
def crowded_out($room): if $room == {} then {} else
  reduce (sort_by((is_node_bound | not), .created)[] | select(.ending | not)) as $pod ({left: $room, out: {}};
    (.left | with_entries(.key as $resource | .value -= ($pod | requested($resource)))) as $left
    | first(($left | to_entries[] | select(.value < -1e-6).key), null) as $short
    | if $short then .out[$pod.uid] = $short else .left = $left end) | .out end;

def lack_of_room($resource): "\(.node) would have no room for it (\($resource))";

# Why the kubelet of a node would or might end this pod when the kubelet starts, or null.
def rejection($node; $kubelet; $crowded): first(
  "\($node.name) no longer has \(missing_labels($node))",
  (untolerated_taints($node) | select(.effect == "NoExecute") | "\($node.name) has the taint \(.key)"),
  lack_of_room($crowded[.uid] | values),
  (.sysctls[] as $name | $kubelet.droppedSysctls[]? | select(. == $name or (endswith("*") and (.[:-1] as $prefix | $name | startswith($prefix))))
    | "the sysctl \($name) would be forbidden"),
  (.initRequests[] | keys[] | select(contains("/")) | "the kubelet may fail to give its init container the device \(.) again"),
  null);
