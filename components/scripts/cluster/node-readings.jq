# Makes the readings about nodes (readings.sh).
# Needs read-lists.jq, node-version.jq, stuck-pods.jq.

# These functions take a Node.
def has_condition($type; $status): any(.status.conditions[]?; .type == $type and .status == $status);
def is_silent: has_condition("Ready"; "Unknown");

# `closedBy` says what keeps new pods off the node.
def node_facts: {name: .metadata.name, version: node_version, ready: has_condition("Ready"; "True")}
  + if is_silent then {silent: true} else {} end
  + if any(.spec.taints[]?; .key == "node.kubernetes.io/out-of-service") then {outOfService: true} else {} end
  + if has_condition("NetworkUnavailable"; "True") then {networkUnavailable: true} else {} end
  + ([.status.conditions[]? | select(.status == "True").type | select(IN("DiskPressure", "MemoryPressure", "PIDPressure"))]
    | if length > 0 then {pressure: .} else {} end)
  + ([(select(.spec.unschedulable) | "cordoned"), (.spec.taints[]? | select(.effect != "PreferNoSchedule") | "taint \(.key)")]
    | if length > 0 then {closedBy: .[0]} else {} end);

# Gives `NODE ADDRESS` for the node's end of flannel's tunnel, which is the first address of its pod subnet. With dual stack, a node has one
# such address for IPv4 and one for IPv6.
def tunnel_ends: select(.metadata.annotations["flannel.alpha.coreos.com/backend-type"] == "vxlan" and .spec.podCIDR)
  | (.spec.podCIDR, (select(.metadata.annotations["flannel.alpha.coreos.com/backend-v6-data"]).spec.podCIDRs[1] | values)) as $subnet
  | "\(.metadata.name) \($subnet | split("/")[0])";

# Takes the Nodes, and gives the reading, a line with the names of the first ten silent nodes, and a line for each end of a tunnel.
def nodes_and_tunnels: {nodes: map(node_facts)}, (map(select(is_silent).metadata.name)[:10] | join(" ")), (.[] | tunnel_ends);

# Takes the pods of the silent nodes.
def stuck_pods: {stuckPods: map(stuck_pod)};

# Takes the PersistentVolumes, and gives the claims of those whose node affinity names exactly one host, each with its node and directory.
def local_claims: {localClaims: map(select(.status.phase == "Bound").spec | {
  name: "\(.claimRef.namespace)/\(.claimRef.name)",
  path: (.local // .hostPath).path,
  node: (.nodeAffinity.required.nodeSelectorTerms | select(length == 1)[0].matchExpressions[]?
    | select(.key == "kubernetes.io/hostname" and .operator == "In").values | select(length == 1)[0])})};

# Takes the events that kubelets write when they start, and gives the ages of each kubelet's last four starts.
def kubelet_starts: {kubeletStarts: group_by(.involvedObject.name)
  | map({key: .[0].involvedObject.name, value: map(.metadata.creationTimestamp | seconds_ago) | sort[:4]}) | from_entries};

# Takes the events which say that Kubernetes has marked a node as not Ready because it did not hear from the kubelet. One event stands for
# its repetitions, too. A kubelet can forge events.
def silences: {silences: map(try {
  node: (.involvedObject.name | strings),
  count: (.series.count // .count // 1 | numbers),
  first: (.metadata.creationTimestamp | seconds_ago),
  last: (.series.lastObservedTime // .lastTimestamp // .metadata.creationTimestamp | seconds_ago)})};

# Takes the requests for serving certificates, and gives the nodes whose kubelets have been asking in vain. A kubelet asks weeks before its
# old certificate expires, and again every 15 minutes. Only the requests of the last 20 minutes count. A kubelet is listed if its newest
# request has no certificate, and one of its requests has waited for more than two minutes.
def unapproved_kubelets: {unapprovedKubelets: (
  map({user: .spec.username, age: (.metadata.creationTimestamp | seconds_ago), issued: (.status.certificate != null)} | select(.age < 1200))
  | group_by(.user)
  | map(select((min_by(.age).issued | not) and any(.[]; .age > 120 and (.issued | not)))[0].user | ltrimstr("system:node:")))};
