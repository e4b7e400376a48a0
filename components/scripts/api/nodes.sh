# Reads and deletes the cluster's Nodes.
# Uses api/kube.sh (kube), api/node-version.jq (JQ_NODE_VERSION), lib/columns.jq (JQ_COLUMNS), lib/commands.sh (RUN_AGAIN, run_or_die).
# Uses lib/records.sh (pick).

# What node-version.jq gives in place of an invalid version.
NO_VERSION=none

# node_versions: prints `NAME VERSION` for each Node (the layout `node-version` of lib/records.sh). The versions begin with a v.
node_versions() {
  kube get nodes -o json | jq -r "$JQ_NODE_VERSION"' .items[] | "\(.metadata.name) \(node_version)"'
}

# delete_node NAME: deletes the Node. Without a time limit, kubectl would wait for a week until the Node's finalizers are gone.
delete_node() {
  run_or_die "the Node $1 could not be deleted" \
    "if \`kubectl get node $1 -o yaml\` shows finalizers, repair their controller or remove them; then $RUN_AGAIN" \
    kube delete node "$1" --ignore-not-found --timeout=60s
}

# node_states: prints `NAME READY` (the layout `node-state`) for each Node. READY should be True, False or Unknown, but a kubelet can store
# any text there.
node_states() {
  kube get nodes -o json | jq -r "$JQ_COLUMNS"'.items[]
    | "\(.metadata.name) \([.status.conditions[]? | select(.type == "Ready").status][0] // "" | as_word)"'
}

# nodes_down: prints the names of the nodes that are down, which are those whose condition Ready is Unknown.
nodes_down() {
  node_states | pick node-state name ready=Unknown
}
