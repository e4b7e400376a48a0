# Gives the Nodes the labels and taints of the stack file, and drains and removes the nodes that have left it, with their stacked etcd
# members. The step runs after the joins, on one control plane node, and prints warnings. It reads these parameters:
# - NODES has a line `name uid labels taints` for each wanted node. A `-` means no labels, no taints, or as the uid that it has not joined.
# - CONTROL_PLANES has a line `name schedulable` or `name dedicated` for each control plane node.
# - NODES_IN_MAINTENANCE names the nodes in maintenance, and LOST_HOSTS those that were given up with `gone: true`.
# - REMOVED names the nodes that the user has taken out of the stack file.
# - ONLY_METADATA is set by `kubeadm-ha repair`, and keeps the step from removing nodes.
# Uses api/cluster-record.sh (cluster_record, unconfirmed_members), api/leases.sh (has_running_kubelet).
# Uses api/nodes.sh (node_states, nodes_down), cluster/node-annotations.sh (annotation_is, read_annotations).
# Uses cluster/node-metadata.sh (apply_metadata, set_scheduling), cluster/node-removal.sh (TURN_CALLER, remove_nodes).
# Uses cluster/pools.sh (record_pools), cluster/spread-coredns.sh (spread_coredns), lib/commands.sh (RUN_AGAIN, repair_advice).
# Uses lib/lib.sh (die), lib/members.sh (refuse_unknown_members, removed_members), lib/records.sh (among, except, index_by_name, pick).
# Uses lib/wait.sh (show_progress), network/cilium.sh (has_own_cilium, wait_for_cilium), turns/leaving-volumes.sh (check_volumes).
# Uses turns/turn-record.sh (TURN, close_turn).
: "${HOST_NAME:?}" "${NODES:?}" "${CONTROL_PLANES:?}" "${ETCD_TOPOLOGY:?}" "${DRAIN_SECONDS:?}"
: "${WORKERS_AT_ONCE:=}" "${NODES_IN_MAINTENANCE:=}" "${POOLS:=}" "${LOST_HOSTS:=}" "${RULES:=}" "${BEFORE_NODE:=}" "${AFTER_NODE:=}"
: "${ONLY_METADATA:=}" "${REMOVED:=}"

show_progress

main() {
  local registered joined joined_names
  registered=$(node_states | pick node-state name)
  refuse_missing_nodes "$registered"
  joined=$(among node-metadata name "$registered" <<<"$NODES" | pick node-metadata line uid!=-)
  joined_names=$(pick node-metadata name <<<"$joined")
  read_annotations
  reconcile_nodes "$joined"
  record_pools "$joined_names"
  [[ -z $ONLY_METADATA ]] || return 0
  # Nodes are removed only now, when the others have the labels and taints with which they accept the drained pods.
  remove_unwanted_nodes "$registered"
  # Spreading CoreDNS starts a pod, so the step first waits for Cilium's agents on all nodes that are up. If the wait fails, the step goes
  # on, and the smoke test reports why.
  if has_own_cilium; then wait_for_cilium nodes_down || true; fi
  spread_coredns "$joined_names" "$(pick node-metadata name taints=- <<<"$NODES")"
}

# refuse_missing_nodes REGISTERED: ends the step if a wanted node has joined, but is not among these Nodes. Either somebody has deleted it,
# or a failed run has removed it and the user has put its entry back. A node in maintenance passes, because it joins again when that ends.
refuse_missing_nodes() {
  local registered=$1 missing
  mapfile -t missing < <(except node-metadata name "$registered $NODES_IN_MAINTENANCE" <<<"$NODES" | pick node-metadata name uid!=-)
  ((${#missing[@]} == 0)) || die "these hosts have no Node in the cluster: ${missing[*]}" \
    "if a host is down, set \`maintenance: true\` in its entry (\`gone: true\` if it is permanently lost), and $RUN_AGAIN;\
 for those that are up, $(repair_advice "${missing[@]}")"
}

# reconcile_nodes LINES: gives the Nodes of these lines of NODES their labels and taints, and closes their abandoned turns.
reconcile_nodes() {
  local name labels taints
  local -A scheduling_of=()
  index_by_name scheduling_of scheduling scheduling "$CONTROL_PLANES"
  while read -r name labels taints; do
    # `#-` turns the `-` for "none" into an empty list.
    apply_metadata "$name" label "${labels#-}"
    apply_metadata "$name" taint "${taints#-}"
    [[ -z ${scheduling_of[$name]:-} ]] || set_scheduling "$name" "${scheduling_of[$name]}" "$labels"
    if [[ -z $ONLY_METADATA ]] && has_abandoned_turn "$name"; then close_turn "$name"; fi
  done < <(pick node-metadata 'name labels taints' <<<"$1")
}

# has_abandoned_turn NODE: succeeds if an interrupted `pulumi up` has left the node cordoned, for a change that the stack file no longer
# has. The annotation TURN records an open turn, and the command that began it. A node in maintenance does not count.
has_abandoned_turn() {
  annotation_is "$1" "$TURN" "$TURN_CALLER" && [[ " $NODES_IN_MAINTENANCE " != *" $1 "* ]]
}

# remove_unwanted_nodes REGISTERED: removes the recorded nodes that the stack file no longer has. A Node that somebody else has joined is
# not in the record, and stays.
remove_unwanted_nodes() {
  local registered=$1 recorded only_in_record from_snapshot forced
  recorded=$(cluster_record members)
  only_in_record=$(removed_members "$recorded" "$NODES")
  [[ -n $only_in_record ]] || return 0
  from_snapshot=$(unconfirmed_members)
  # Applications and volumes cannot block the removal of lost hosts, or of a restored snapshot's nodes, which may have left long ago.
  forced="$LOST_HOSTS $(xargs <<<"$from_snapshot")"
  refuse_unsafe_removal "$only_in_record" "$from_snapshot" "$forced"
  remove_nodes "$only_in_record" "$forced" "$registered"
}

# refuse_unsafe_removal RECORD-LINES FROM-SNAPSHOT FORCED: ends the step if Pulumi's state does not know one of these nodes, or if they have
# the only copy of a volume. The last two arguments are names.
refuse_unsafe_removal() {
  local members=$1 from_snapshot=$2 forced=$3 name
  refuse_unknown_members "$members" "$REMOVED $from_snapshot"
  # A node that had left before a restore was erased or lost. If its kubelet runs, it is a member that the state does not know.
  for name in $(among member name "$from_snapshot" <<<"$members" | except member name "$REMOVED $LOST_HOSTS" | pick member name); do
    if has_running_kubelet "$name"; then refuse_unknown_members "$(pick member line name="$name" <<<"$members")" ''; fi
  done
  check_volumes "$(pick member name <<<"$members")" "$(among member name "$forced" <<<"$members" | pick member name)"
}
