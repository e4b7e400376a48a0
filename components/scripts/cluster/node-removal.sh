# Drains nodes, and removes them from etcd, from Kubernetes and from the cluster's record. Two arguments recur:
# - RECORD-LINES are the nodes' lines in the cluster's record, in the layout `member`.
# - FORCED names the nodes whose applications cannot block their removal, separated by spaces.
# Uses api/cluster-record.sh (cluster_record, write_cluster_record), api/nodes.sh (delete_node), cluster/pools.sh (next_batch).
# Uses etcd/etcdctl.sh (healthy_member), etcd/remove-members.sh (remove_members_at).
# Uses etcd/stacked-etcd.sh (die_without_stacked_member, stacked_hosts), lib/lib.sh (LOG, note), lib/records.sh (among, except, pick).
# Uses turns/clearance.sh (await_clearance, describe_turn), turns/turn-record.sh (cordon_node, return_node).
# Uses turns/turn-rules.sh (with_emergency), turns/turn.sh (begin_turn, end_turn, needs_turn).
# Reads the parameters NODES, WORKERS_AT_ONCE.

# The command that the records of turns name.
TURN_CALLER='pulumi up'
# The nodes that are cordoned for their removal, and still exist.
declare -gA LEAVING=()

# remove_nodes RECORD-LINES FORCED REGISTERED: removes the workers, and then the control plane nodes. REGISTERED names the cluster's Nodes.
remove_nodes() {
  local members=$1 forced=$2 registered=$3
  trap uncordon_leaving_nodes EXIT
  cordon_leaving "$(except member name "$forced" <<<"$members" | among member name "$registered" | pick member name)"
  remove_in_batches "${WORKERS_AT_ONCE:-1}" "$forced" < <(pick member line role!=control-plane <<<"$members")
  remove_in_batches 1 "$forced" < <(pick member line role=control-plane <<<"$members")
  trap - EXIT
}

# cordon_leaving NAMES: checks that the applications can do without all these nodes, and cordons them at once, so that no pod moves to a
# node that is drained next.
cordon_leaving() {
  local name names
  [[ -n $1 ]] || return 0
  mapfile -t names <<<"$1"
  await_clearance "$(describe_turn remove "${names[@]}")" "$TURN_CALLER"
  for name in "${names[@]}"; do
    LEAVING[$name]=yes
    cordon_node "$name" leaving "$TURN_CALLER"
  done
}

# uncordon_leaving_nodes: uncordons the leaving nodes that are still there after a failure.
uncordon_leaving_nodes() {
  local name
  for name in "${!LEAVING[@]}"; do (return_node "$name") 2>>"$LOG" || note "$name stays cordoned"; done
}

# remove_in_batches COUNT FORCED < RECORD-LINES: removes the nodes in batches of at most COUNT, with no more of a pool than the pool allows.
remove_in_batches() {
  local count=$1 forced=$2 waiting batch
  waiting=$(cat)
  while [[ -n $waiting ]]; do
    batch=$(pick member name <<<"$waiting" | next_batch "$count")
    remove_together "$(among member name "$batch" <<<"$waiting")" "$forced" </dev/null
    waiting=$(except member name "$batch" <<<"$waiting")
  done
}

# remove_together RECORD-LINES FORCED: drains these nodes at the same time, and removes them.
remove_together() {
  local members=$1 forced=$2 name address role failed=no
  local -A drains=()
  for name in $(pick member name <<<"$members"); do
    empty_node "$name" "$forced" &
    drains[$name]=$!
  done
  while read -r name address role; do
    if wait "${drains[$name]}"; then remove_member "$name" "$address" "$role"; else failed=yes; fi
  done <<<"$(pick member 'name address role' <<<"$members")"
  # Each drain that failed has printed its own message.
  [[ $failed == no ]] || exit 1
}

# empty_node NAME FORCED: drains the node. A forced node is drained too, because it may still run, but under the rules of an emergency.
empty_node() {
  local name=$1 forced=$2
  if [[ " $forced " == *" $name "* ]]; then with_emergency drain_for_removal "$name"; else drain_for_removal "$name"; fi
}

drain_for_removal() {
  needs_turn "$1" remove || return 0
  move_pods_off "$1"
  await_moved_applications "$1"
}

# A turn of the kind `remove` has these two halves.
move_pods_off() {
  begin_turn "$1" remove "$TURN_CALLER"
}

await_moved_applications() {
  end_turn "$1" remove "$TURN_CALLER"
}

# remove_member NAME ADDRESS ROLE: removes the node from etcd, from Kubernetes and from the cluster's record.
remove_member() {
  local name=$1 address=$2 role=$3 other_member recorded
  note "removing $name"
  if [[ $role == control-plane && $ETCD_TOPOLOGY == stacked ]]; then
    other_member=$(healthy_member "$(stacked_hosts)" "$address") || die_without_stacked_member
    remove_members_at "$other_member" "$address" "$name" "$(pick node-metadata name <<<"$NODES")"
  fi
  delete_node "$name"
  unset 'LEAVING[$name]'
  recorded=$(cluster_record members)
  write_cluster_record members "$(pick member line name!="$name" <<<"$recorded")"
}
