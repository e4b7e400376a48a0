# Reads and deletes the cluster's Nodes.
# Uses api/kube.sh (kube), lib/columns.jq (JQ_COLUMNS), lib/commands.sh (RUN_AGAIN, run_or_die), lib/records.sh (pick).

# A kubelet can store any text as its version. VERSION_OF_NODE defines the jq function `node_version`, which returns a Node's version if
# that looks like v1.36.4, and otherwise NO_VERSION.
NO_VERSION=none
VERSION_OF_NODE='def node_version: .status.nodeInfo.kubeletVersion // ""
  | if test("\\Av[0-9](\\.(0|[1-9][0-9]{0,3})){2}([-+][0-9A-Za-z.+_-]{1,64})?\\z") then . else "'$NO_VERSION'" end;'

# node_versions: prints `NAME VERSION` for each Node (the layout `node-version` of lib/records.sh). The versions begin with a v.
node_versions() {
  kube get nodes -o json | jq -r "$VERSION_OF_NODE"' .items[] | "\(.metadata.name) \(node_version)"'
}

# delete_node NAME: deletes the Node. Without a time limit, kubectl would wait for a week until the Node's finalizers are gone.
delete_node() {
  run_or_die "the Node $1 could not be deleted" \
    "if \`kubectl get node $1 -o yaml\` shows finalizers, repair their controller or remove them; then $RUN_AGAIN" \
    kube delete node "$1" --ignore-not-found --timeout=60s
}

# node_states: prints `NAME READY` (the layout `node-state`) for each Node. READY should be True, False or Unknown, but a kubelet can store
# any text there. So the jq function as_word, which JQ_COLUMNS defines, replaces spaces and line breaks that would add a column or a line.
node_states() {
  kube get nodes -o json | jq -r "$JQ_COLUMNS"'.items[]
    | "\(.metadata.name) \([.status.conditions[]? | select(.type == "Ready").status][0] // "" | as_word)"'
}

# nodes_down: prints the names of the nodes that are down, which are those whose condition Ready is Unknown.
nodes_down() {
  node_states | pick node-state name ready=Unknown
}
