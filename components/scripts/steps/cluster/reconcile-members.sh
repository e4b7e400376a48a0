# Gives the Nodes the labels and taints of the stack file, and drains and removes the nodes that have left it, with their stacked etcd
# members. The step runs after the joins, on one control plane node, and prints warnings. Its parameters are these:
# - NODES has a line `name uid labels taints` for each wanted node. A `-` means no labels, no taints, or as the uid that it has not joined.
# - CONTROL_PLANES has a line `name schedulable` or `name dedicated` for each control plane node.
# - POOLS has a line `name limit workers…` for each pool of workers. The limit says how many of them may be drained at once.
# - NODES_IN_MAINTENANCE names the nodes in maintenance, and LOST_HOSTS those that were given up with `gone: true`.
# - REMOVED names the nodes that the user has taken out of the stack file.
# - ONLY_METADATA is set by `kubeadm-ha repair`, and keeps the step from removing nodes.
# Uses api/cluster-record.sh (cluster_record, unconfirmed_members, write_cluster_record), api/kube.sh (kube).
# Uses api/leases.sh (has_running_kubelet), api/nodes.sh (delete_node, node_states, nodes_down), cluster/node-dns.sh (NODE_DNS_LABEL).
# Uses control-plane/join-control-plane.sh (CONTROL_PLANE_TAINT, EXCLUDING_LABEL, mark_node_dedicated), etcd/etcdctl.sh (healthy_member).
# Uses etcd/remove-members.sh (remove_members_at), etcd/stacked-etcd.sh (die_without_stacked_member, stacked_hosts).
# Uses lib/columns.jq (JQ_COLUMNS), lib/commands.sh (RUN_AGAIN, repair_advice, run_logged), lib/lib.sh (LOG, as_number, die, note).
# Uses lib/members.sh (refuse_unknown_members, removed_members), lib/records.sh (among, except, index_by_name, pick).
# Uses lib/wait.sh (show_progress, wait_until), network/cilium.sh (has_own_cilium, wait_for_cilium).
# Uses turns/clearance.sh (await_clearance, describe_turn), turns/leaving-volumes.sh (check_volumes), turns/turn-record.jq (JQ_TURN_RECORD).
# Uses turns/turn-record.sh (TURN, close_turn, cordon_node, return_node), turns/turn-rules.sh (with_emergency).
# Uses turns/turn.sh (begin_turn, end_turn, needs_turn).
: "${HOST_NAME:?}" "${NODES:?}" "${CONTROL_PLANES:?}" "${ETCD_TOPOLOGY:?}" "${DRAIN_SECONDS:?}"
: "${WORKERS_AT_ONCE:=}" "${NODES_IN_MAINTENANCE:=}" "${POOLS:=}" "${LOST_HOSTS:=}" "${RULES:=}" "${BEFORE_NODE:=}" "${AFTER_NODE:=}"
: "${ONLY_METADATA:=}" "${REMOVED:=}"

# The command that the records of turns name.
CALLER='pulumi up'
show_progress
# This annotation has a worker's pool and that pool's limit, as `POOL LIMIT`. It is needed when the stack file no longer has the worker.
IN_POOL=kubeadm-ha/pool

# The names of all Nodes in the cluster.
REGISTERED=''
# Our annotations of the Nodes, each under `NODE KEY`. Of the annotation TURN, this only has the command that began the turn.
declare -gA ANNOTATIONS=()
# The nodes that are cordoned for their removal, and still exist.
declare -gA LEAVING=()
# The nodes whose applications and volumes cannot block their removal: lost hosts, and nodes of a restored snapshot, which may have left
# long ago.
FORCED_REMOVALS=''

main() {
  local name labels taints
  local -A scheduling_of=()
  REGISTERED=$(node_states | pick node-state name)
  refuse_missing_nodes
  read_annotations
  index_by_name scheduling_of scheduling scheduling "$CONTROL_PLANES"
  while read -r name labels taints; do
    # `#-` turns the `-` for "none" into an empty list.
    apply_metadata "$name" label "${labels#-}"
    apply_metadata "$name" taint "${taints#-}"
    [[ -z ${scheduling_of[$name]:-} ]] || set_scheduling "$name" "${scheduling_of[$name]}" "$labels"
    if [[ -z $ONLY_METADATA ]] && has_abandoned_turn "$name"; then close_turn "$name"; fi
  done < <(joined_nodes | pick node-metadata 'name labels taints')
  record_pools
  [[ -z $ONLY_METADATA ]] || return 0
  # Nodes are removed only now, when the others have the labels and taints with which they accept the drained pods.
  remove_unwanted_nodes
  # Spreading CoreDNS starts a pod, so the step first waits for Cilium's agents on all nodes that are up. If the wait fails, the step goes
  # on, and the smoke test reports why.
  if has_own_cilium; then wait_for_cilium nodes_down || true; fi
  spread_coredns
}

# has_abandoned_turn NODE: succeeds if an interrupted `pulumi up` has left the node cordoned, for a change that the stack file no longer
# has. The annotation TURN records an open turn, and the command that began it. A node in maintenance does not count.
has_abandoned_turn() {
  [[ ${ANNOTATIONS["$1 $TURN"]:-} == "$CALLER" && " $NODES_IN_MAINTENANCE " != *" $1 "* ]]
}

# joined_nodes: prints the lines of the wanted nodes that have joined, and have a Node.
joined_nodes() {
  among node-metadata name "$REGISTERED" <<<"$NODES" | pick node-metadata line uid!=-
}

# refuse_missing_nodes: ends the step if a wanted node has joined, but has no Node. Either somebody has deleted it, or a failed run has
# removed it and the user has put its entry back. A node in maintenance passes, because it joins again when its maintenance ends.
refuse_missing_nodes() {
  local missing
  mapfile -t missing < <(except node-metadata name "$REGISTERED $NODES_IN_MAINTENANCE" <<<"$NODES" | pick node-metadata name uid!=-)
  ((${#missing[@]} == 0)) || die "these hosts have no Node in the cluster: ${missing[*]}" \
    "if a host is down, set \`maintenance: true\` in its entry (\`gone: true\` if it is permanently lost), and $RUN_AGAIN;\
 for those that are up, $(repair_advice "${missing[@]}")"
}

# record_pools: gives each wanted node the annotation of its pool, or removes it.
record_pools() {
  local name limit workers worker wanted
  local -A pool_of=()
  while read -r name limit workers; do
    for worker in $workers; do pool_of[$worker]="$name $limit"; done
  done < <(pick pool 'name limit workers' <<<"$POOLS")
  for worker in $(joined_nodes | pick node-metadata name); do
    wanted=${pool_of[$worker]:-}
    [[ $wanted != "${ANNOTATIONS["$worker $IN_POOL"]:-}" ]] || continue
    # kubectl sets an annotation with KEY=VALUE, and removes it with KEY-.
    if [[ -n $wanted ]]; then wanted="=$wanted"; else wanted=-; fi
    run_logged kube annotate node "$worker" --overwrite "$IN_POOL$wanted"
  done
}

# remove_unwanted_nodes: removes the recorded nodes that the stack file no longer has. A Node that somebody else has joined is not in the
# record, and stays.
remove_unwanted_nodes() {
  local recorded removed names unconfirmed name
  recorded=$(cluster_record members)
  removed=$(removed_members "$recorded" "$NODES")
  [[ -n $removed ]] || return 0
  names=$(pick member name <<<"$removed")
  unconfirmed=$(unconfirmed_members)
  refuse_unknown_members "$removed" "$REMOVED $unconfirmed"
  # A node that had left before a restore was erased or lost. If its kubelet runs, it is a member that the state does not know.
  for name in $(among host name "$unconfirmed" <<<"$names" | except host name "$REMOVED $LOST_HOSTS"); do
    if has_running_kubelet "$name"; then refuse_unknown_members "$(pick member line name="$name" <<<"$removed")" ''; fi
  done
  FORCED_REMOVALS="$LOST_HOSTS $(xargs <<<"$unconfirmed")"
  # check_volumes takes the nodes that leave, and those of them that are lost already. The layout `host` also fits a list of names.
  check_volumes "$names" "$(among host name "$FORCED_REMOVALS" <<<"$names")"
  trap uncordon_leaving_nodes EXIT
  cordon_leaving "$(except host name "$FORCED_REMOVALS" <<<"$names" | among host name "$REGISTERED")"
  remove_in_batches "${WORKERS_AT_ONCE:-1}" < <(pick member line role!=control-plane <<<"$removed")
  remove_in_batches 1 < <(pick member line role=control-plane <<<"$removed")
  trap - EXIT
}

# cordon_leaving NAMES: checks that the applications can do without all these nodes, and cordons them at once, so that no pod moves to a
# node that is drained next.
cordon_leaving() {
  local name names
  [[ -n $1 ]] || return 0
  mapfile -t names <<<"$1"
  await_clearance "$(describe_turn remove "${names[@]}")" "$CALLER"
  for name in "${names[@]}"; do
    LEAVING[$name]=yes
    cordon_node "$name" leaving "$CALLER"
  done
}

# uncordon_leaving_nodes: uncordons the leaving nodes that are still there after a failure.
uncordon_leaving_nodes() {
  local name
  for name in "${!LEAVING[@]}"; do (return_node "$name") 2>>"$LOG" || note "$name stays cordoned"; done
}

# remove_in_batches COUNT < RECORD-LINES: removes the nodes in batches of at most COUNT nodes, with no more of a pool than the pool allows.
remove_in_batches() {
  local waiting batch
  waiting=$(cat)
  while [[ -n $waiting ]]; do
    batch=$(pick member name <<<"$waiting" | next_batch "$1")
    remove_together "$(among member name "$batch" <<<"$waiting")" </dev/null
    waiting=$(except member name "$batch" <<<"$waiting")
  done
}

# next_batch COUNT < NAMES: prints the first names that fit into one batch. A pool that has left the stack file keeps its last limit.
next_batch() {
  local name pool limit size=0
  local -A limit_of=() taken=()
  index_by_name limit_of pool limit "$POOLS"
  while read -r name; do
    ((size < $(as_number "$1"))) || continue
    # The annotation is `POOL LIMIT`, where the limit `-` means none. A kubelet can write its Node's annotations, so only a name and a
    # number may get into the arithmetic.
    if [[ ${ANNOTATIONS["$name $IN_POOL"]:-} =~ ^([a-z0-9-]+)\ ([1-9][0-9]{0,2}|-)$ ]]; then
      pool=${BASH_REMATCH[1]}
      limit=${limit_of[$pool]:-${BASH_REMATCH[2]}}
      [[ $limit == - ]] || (($(as_number "${taken[$pool]:-0}") < $(as_number "$limit"))) || continue
      taken[$pool]=$(($(as_number "${taken[$pool]:-0}") + 1))
    fi
    size=$((size + 1))
    printf '%s\n' "$name"
  done
}

# remove_together RECORD-LINES: drains these nodes at the same time, and removes them.
remove_together() {
  local name address role failed=no
  local -A drains=()
  for name in $(pick member name <<<"$1"); do
    empty_node "$name" &
    drains[$name]=$!
  done
  while read -r name address role; do
    if wait "${drains[$name]}"; then remove_member "$name" "$address" "$role"; else failed=yes; fi
  done <<<"$(pick member 'name address role' <<<"$1")"
  # Each drain that failed has printed its own message.
  [[ $failed == no ]] || exit 1
}

# empty_node NAME: drains the node, in a turn of the kind `remove`. A node of FORCED_REMOVALS is drained too, because it may still run.
# It gets the rule `emergency`, so that its applications cannot block the drain.
empty_node() {
  if [[ " $FORCED_REMOVALS " == *" $1 "* ]]; then with_emergency drain_for_removal "$1"; else drain_for_removal "$1"; fi
}

drain_for_removal() {
  needs_turn "$1" remove || return 0
  begin_turn "$1" remove "$CALLER"
  end_turn "$1" remove "$CALLER"
}

# remove_member NAME ADDRESS ROLE: removes the node from etcd, from Kubernetes and from the cluster's record.
remove_member() {
  local name=$1 asked recorded
  note "removing $name"
  if [[ $3 == control-plane && $ETCD_TOPOLOGY == stacked ]]; then
    asked=$(healthy_member "$(stacked_hosts)" "$2") || die_without_stacked_member
    remove_members_at "$asked" "$2" "$name" "$(pick node-metadata name <<<"$NODES")"
  fi
  delete_node "$name"
  unset 'LEAVING[$name]'
  recorded=$(cluster_record members)
  write_cluster_record members "$(pick member line name!="$name" <<<"$recorded")"
}

# apply_metadata NODE label|taint WANTED: sets the Node's labels or taints as the stack file has them. An annotation records which are ours.
# So a label that has left the stack file is removed, and a label that somebody else has set stays.
apply_metadata() {
  local name=$1 kind=$2 wanted=$3 annotation=kubeadm-ha/$2s before needed arguments
  before=${ANNOTATIONS["$name $annotation"]:-}
  [[ $before != "$wanted" ]] || return 0
  needed=$(metadata_changes "$before" "$wanted" "$kind" | still_needed "$name" "$kind")
  mapfile -t arguments <<<"$needed"
  [[ -z $needed ]] || run_logged kube "$kind" node "$name" --overwrite "${arguments[@]}"
  run_logged kube annotate node "$name" --overwrite "$annotation=$wanted"
}

# read_annotations: fills ANNOTATIONS with one request.
read_annotations() {
  local lines node key value
  # The jq function `turn` gives the checked record of a Node's turn, which replaces the raw annotation. `as_line`
  # (JQ_COLUMNS) keeps a value from beginning another line.
  lines=$(kube get nodes -o json | jq -r --arg turn "$TURN" "$JQ_COLUMNS $JQ_TURN_RECORD"'.items[]
    | "\(.metadata.name) \(.metadata.annotations + {($turn): turn.by} | to_entries[] | select(.key | startswith("kubeadm-ha/")) | "\(.key) \(.value | as_line)")"')
  while read -r node key value; do
    ANNOTATIONS["$node $key"]=$value
  done <<<"$lines"
}

# still_needed NODE label|taint < ARGUMENTS: filters the arguments for `kubectl taint`, which fails at the removal of a taint that is gone
# already. Such removals are dropped. `kubectl label` does not mind them, so for labels all arguments pass.
still_needed() {
  local present
  # This function runs in a pipeline, so `exec` only replaces that subshell.
  [[ $2 == taint ]] || exec cat
  present=$(kube get node "$1" -o 'jsonpath={range .spec.taints[*]}{.key}:{.effect}{"\n"}{end}') || return 1
  # A removal ends in `-`. awk first reads the Node's taints, and then keeps each argument that is no removal, or removes one of those.
  awk 'NR == FNR { present[$0 "-"] = 1; next } !/-$/ || $0 in present' <(printf '%s\n' "$present") -
}

# set_scheduling NODE schedulable|dedicated LABELS: removes or sets the taint and the label (EXCLUDING_LABEL) with which kubeadm keeps pods
# and external load balancers off a control plane node. The label stays if the stack file has it in LABELS. An annotation records what was
# set last. Without the annotation the node is dedicated, as kubeadm has left it.
set_scheduling() {
  local name=$1 scheduling=$2 before present annotation=kubeadm-ha/control-plane
  before=${ANNOTATIONS["$name $annotation"]:-}
  [[ ${before:-dedicated} != "$scheduling" ]] || return 0
  if [[ $scheduling == schedulable ]]; then
    present=$(printf '%s-\n' "$CONTROL_PLANE_TAINT" | still_needed "$name" taint)
    [[ -z $present ]] || run_logged kube taint node "$name" --overwrite "$present"
    [[ ,$3 == *",$EXCLUDING_LABEL="* ]] || run_logged kube label node "$name" --overwrite "$EXCLUDING_LABEL-"
  else
    mark_node_dedicated "$name"
  fi
  run_logged kube annotate node "$name" --overwrite "$annotation=$scheduling"
}

# metadata_changes OLD NEW KIND: prints kubectl's arguments that lead from the old list to the new one: all of the new list, and `key-` for
# what only the old list has. The old list comes from an annotation, which a kubelet can write. So an old entry that is no valid key is left
# out, because kubectl might take it for an option.
metadata_changes() {
  local entry key old
  local -A wanted=()
  for entry in ${2//,/ }; do
    wanted[$(key_of "$entry" "$3")]=1
    printf '%s\n' "$entry"
  done
  IFS=, read -ra old <<<"$1"
  for entry in "${old[@]}"; do
    key=$(key_of "$entry" "$3")
    [[ $key =~ ^[A-Za-z0-9][A-Za-z0-9./_-]*(:[A-Za-z]+)?$ ]] || continue
    [[ -n ${wanted[$key]:-} ]] || printf '%s-\n' "$key"
  done
}

# key_of ENTRY label|taint: prints what identifies the entry: `key` for a label `key=value`, and `key:effect` for `key=value:effect`.
key_of() {
  if [[ $2 == taint ]]; then printf '%s:%s' "${1%%[=:]*}" "${1##*:}"; else printf '%s' "${1%%=*}"; fi
}

# spread_coredns: replaces one of CoreDNS's pods if all are on one node. kubeadm's two replicas are scheduled while there is only one node,
# and without that node the cluster would have no DNS. Only one pod is deleted: its successor avoids the other pod's node, while two new
# pods could share a node again. The DNS pods that run on every node have NODE_DNS_LABEL, and do not count.
spread_coredns() {
  local nodes joined pod list=(kube -n kube-system get pods -l "k8s-app=kube-dns,!$NODE_DNS_LABEL")
  nodes=$("${list[@]}" -o 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sed '/^$/d')
  mapfile -t joined < <(joined_nodes | pick node-metadata name)
  # Nothing is to do unless several pods are placed, all on one node, and the cluster has several nodes.
  [[ $(wc -l <<<"$nodes") -gt 1 && $(sort -u <<<"$nodes" | wc -l) -eq 1 && ${#joined[@]} -gt 1 ]] || return 0
  # If no other node can take the pod yet, the step waits, because nodes that have just joined need a moment to be Ready.
  if ! grep -qvxF -e "$nodes" -e '' <<<"$(ready_untainted_nodes)"; then
    wait_until 60 "the nodes" kube wait --for=condition=Ready --timeout=10s "${joined[@]/#/node/}" || true
  fi
  note "spreading CoreDNS over the nodes"
  pod=$("${list[@]}" -o 'jsonpath={.items[0].metadata.name}')
  run_logged kube -n kube-system delete pod "$pod" --ignore-not-found --wait=false
}

# ready_untainted_nodes: prints the Ready nodes that have no taint in the stack file. CoreDNS tolerates the taint of control plane nodes.
ready_untainted_nodes() {
  { node_states || true; } | among node-state name "$(pick node-metadata name taints=- <<<"$NODES")" | pick node-state name ready=True
}
