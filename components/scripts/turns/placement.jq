# Where a pod may run, and which pods a kubelet rejects when it starts. The pods and nodes are those of survey.jq. These functions need
# selectors.jq, and know cordons, taints, selectors and volumes. Whether another node has room is only proved by moving a pod.

def is_node_bound: .role == "daemon" or .role == "static";
def tolerates($taint): any(.wants.tolerations[]; ((.effect // "") == "" or .effect == $taint.effect)
  and if .operator == "Exists" then (.key // "") == "" or .key == $taint.key else .key == $taint.key and (.value // "") == ($taint.value // "") end);
def tolerates_cordon: tolerates({key: "node.kubernetes.io/unschedulable", effect: "NoSchedule"});
def untolerated_taints($node): $node.taints[] as $taint | select(tolerates($taint) | not) | $taint;

# What the labels of a node lack for this pod, in words.
def missing_labels($node): (.wants.selector // empty | to_entries[] | select($node.labels[.key] != .value) | "the label \(.key)=\(.value)"),
  (.wants.terms // empty | select(matches($node) | not)
    | "the labels that its node affinity requires (\([.[] | .matchExpressions[]?, .matchFields[]? | .key] | unique | join(", ")))");

# Does the node suit this pod, once the node is Ready and uncordoned?
def suits($node): all(.wants.volumes[]?; .terms | matches($node)) and [missing_labels($node)] == []
  and all(untolerated_taints($node); .effect == "PreferNoSchedule" or (.key | startswith("node.kubernetes.io/")));

# Can this pod start on the node now?
def can_start_on($node): $node.ready and suits($node) and (($node.cordoned | not) or tolerates_cordon);

# The nodes that are worth a look for this pod. Most volumes with an affinity name their hosts, which saves a look at all others.
def candidates($nodes): (.wants.volumes[0].terms // []) as $terms | "kubernetes.io/hostname" as $key
  | [$terms[].matchExpressions[0] | select(.key == $key and .operator == "In").values] as $named
  | if $terms == [] or ($named | length) < ($terms | length) then $nodes[]
    else ($named | add | map({(.): true}) | add) as $hosts | $nodes[] | select($hosts[.labels[$key] // ""]) end;
def can_move_to($nodes): . as $pod | any(candidates($nodes); . as $node | $pod | can_start_on($node));

# The number in a quantity of Kubernetes, such as 500m or 2Gi.
def amount: tostring | first((capture("^(?<number>[0-9.]+(?:[eE][-+]?[0-9]+)?)(?<unit>[a-zA-Z]*)$") | (.number | tonumber) * ({"": 1, n: 1e-9, u: 1e-6,
  m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, Ki: 1024, Mi: 1048576, Gi: 1073741824, Ti: 1099511627776, Pi: 1125899906842624}[.unit] // 0)), 0);

# A request of the whole pod takes the place of its containers' requests.
def requested($resource): if $resource == "pods" then 1 else (.overhead[$resource] // 0 | amount) + ((.podRequests[$resource] | values | amount)
  // ([([.requests[][$resource] | values | amount] | add // 0), (.initRequests[][$resource] | values | amount)] | max)) end;

# What a node with this capacity has for pods under a KubeletConfiguration.
def allocatable($kubelet): . as $capacity
  | def unreserved($resource; $signal): ($capacity[$resource] | amount) as $all | $all - ([$kubelet.kubeReserved[$resource], $kubelet.systemReserved[$resource],
      (($kubelet.evictionHard // {"memory.available": "100Mi", "nodefs.available": "10%"})[$signal] | strings
        | if endswith("%") then (.[:-1] | tonumber) * $all / 100 else . end) | values | amount] | add // 0);
    def cpuset_size: split(",") | map(split("-") | map(tonumber) | last - first + 1) | add;
  {pods: ([($kubelet.maxPods | numbers | select(. > 0)) // 110, ($kubelet.podsPerCore | numbers | select(. > 0) * ($capacity.cpu | amount))] | min),
    cpu: (($kubelet.reservedSystemCPUs | strings | select(. != "") | ($capacity.cpu | amount) - cpuset_size) // unreserved("cpu"; "")),
    memory: (unreserved("memory"; "memory.available") - ([$capacity | to_entries[] | select(.key | startswith("hugepages-")).value | amount] | add // 0)),
    "ephemeral-storage": unreserved("ephemeral-storage"; "nodefs.available")};

# The resources of which this node would have less than today. A kubelet that reserves more than the node has exits, and rejects nothing.
# The smoke test of a node needs room for one pod.
def shrunk_room($kubelet): .allocatable as $today | .capacity | allocatable($kubelet)
  | select(all(.[]; . >= 0)) // {} | with_entries(select(.value < ($today[.key] | amount) * 0.9999)) | if .pods then .pods -= 1 else . end;

# Of these pods of a node, those without room, as the scarce resource by UID. The oldest stay, and before them those that cannot be moved.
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
