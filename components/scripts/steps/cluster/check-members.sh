# Compares the stack file with the running cluster before any node joins or is updated. The step refuses what would break the cluster, and
# removes what replaced machines have left in it. It runs on one control plane node, which need not have joined yet, and prints the time.
# The parameter MEMBERS lists the nodes of the stack file. lib/members.sh explains the arguments RECORD and WANTED.
# Uses api/cluster-record.sh (cluster_record, unconfirmed_members, write_cluster_record), api/kube.sh (kube).
# Uses api/leases.sh (has_running_kubelet), api/nodes.sh (delete_node), cluster/check-network.sh (check_network).
# Uses cluster/check-pod-security.sh (check_pod_security, warn_of_pods_after_restore), cluster/check-upgrade.sh (check_upgrade).
# Uses control-plane/existing-members.sh (require_existing_majority), etcd/etcdctl.sh (etcd_members, healthy_member, leaving_ids, serves).
# Uses etcd/remove-members.sh (refuse_majority_loss, remove_members_at), etcd/snapshots.sh (BACKUP_SETTINGS_FILE, snapshot_before).
# Uses etcd/stacked-etcd.sh (die_without_stacked_member, stacked_hosts), keys/cluster-keys.sh (grant_access), lib/commands.sh (RUN_AGAIN).
# Uses lib/lib.sh (die, note).
# Uses lib/members.sh (IF_SAME_MACHINE, new_record, recorded_address, refuse_unknown_members, removed_members, replaced_members).
# Uses lib/members.sh (staying_members, superseded_members, wanted_members), lib/records.sh (among, except, index_by_name, pick).
# Uses lib/wait.sh (wait_for_output), smoke-test/kubelet-smoke-test.sh (allow_node_smoke_tests), turns/leaving-volumes.sh (check_volumes).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${SETTINGS:?}" "${MEMBERS:?}" "${ETCD_TOPOLOGY:?}"
: "${KUBERNETES_VERSION:?}" "${KUBEADM_CONFIG:?}" "${IGNORED_CHECKS?}" "${NETWORK_PLUGIN:?}" "${OTHER_NETWORKS?}" "${CILIUM_SETTINGS?}"
: "${EXEMPT_NAMESPACES:=}" "${ONLY_POD_SECURITY:=}" "${CREDENTIALS:=}" "${ACCESS_RBAC:=}" "${INTERMEDIATE_ETCD:=}"
: "${ETCD_ENDPOINTS:=}" "${ETCD_PREFIX:=}" "${ROLLBACK_FROM:=}" "${REMOVED:=}"

main() {
  # After a restore, the step runs once more with this parameter, only to warn of pods that Pod Security would refuse.
  if [[ -n $ONLY_POD_SECURITY ]]; then
    warn_of_pods_after_restore
    return
  fi
  local id recorded wanted
  id=$(wait_for_output 60 "the API" cluster_record clusterId) || die "the Kubernetes API does not answer through the load balancer" \
    "bring back the load balancer and enough control plane nodes for etcd's quorum, then $RUN_AGAIN; if they are lost: kubeadm-ha/docs/repair/disaster-recovery.md"
  [[ $id == "$CLUSTER_ID" ]] || die "another cluster answers at the endpoint (id $id)" \
    "see that the endpoint leads to this stack's load balancer; no node was changed"
  # CREDENTIALS is the setting `keys.credentials`, which the user raises to revoke the stack's kubeconfig. The new role binding
  # (ACCESS_RBAC) comes first, so that no failed check can hold up a revocation.
  grant_access "$CREDENTIALS" "$ACCESS_RBAC"
  refuse_changed_settings
  check_network
  check_pod_security
  recorded=$(cluster_record members)
  wanted=$(wanted_members "$recorded" "$MEMBERS")
  check_and_remove_leaving "$recorded" "$wanted"
  # The upgrade is checked only now, so that machines that this run replaces or removes are no obstacles.
  check_upgrade
  snapshot_before_second_member "$recorded" "$wanted"
  record_members "$recorded" "$wanted"
  # A rollback may restore a snapshot that lacks a worker. That worker needs the rights for its smoke test before `verify` grants them.
  [[ -z $ROLLBACK_FROM ]] || allow_node_smoke_tests
  confirm_members "$recorded"
  # Later steps depend on this output, so a new time makes them run again after each check. They must, because a run that failed may have
  # removed members that are wanted again.
  printf '%(%s)T' -1
}

# check_and_remove_leaving RECORD WANTED: ends the step unless the cluster can do without the machines that leave it. It then removes those
# that would be in the way of a join.
check_and_remove_leaving() {
  local recorded=$1 wanted=$2 replaced removed superseded unconfirmed leaving name
  # `removed` has recorded lines. `replaced`, `superseded` and `leaving` have names.
  replaced=$(replaced_members "$recorded" "$wanted")
  removed=$(removed_members "$recorded" "$wanted")
  superseded=$(superseded_members "$recorded" "$wanted")
  leaving=$replaced$'\n'$(pick member name <<<"$removed")
  # A restored snapshot brings back members that have left long ago. The step reconcile-members tells those from unknown members.
  if [[ -n $removed ]]; then
    unconfirmed=$(unconfirmed_members)
    refuse_unknown_members "$removed" "$REMOVED $unconfirmed"
  fi
  refuse_changed_ipv6 "$recorded" "$wanted"
  # An external etcd's members are checked on its own hosts (check-etcd-members).
  if [[ $ETCD_TOPOLOGY == stacked ]]; then
    check_stacked_etcd "$recorded" "$wanted" "$leaving"
  elif [[ -n $ETCD_ENDPOINTS ]]; then
    check_existing_etcd "$recorded" "$leaving"
  fi
  warn_of_lost_volumes "$recorded" "$replaced" "$superseded"
  for name in $replaced $superseded; do remove_old_machine "$name" "$recorded" "$wanted"; done
  if [[ $ETCD_TOPOLOGY == stacked ]]; then remove_dead_members "$(except member name "$superseded" <<<"$removed")" "$wanted"; fi
}

# warn_of_lost_volumes RECORD REPLACED SUPERSEDED: warns of the local volumes that are gone with these members' machines.
warn_of_lost_volumes() {
  local name lost=$3
  # A machine that only has another address keeps its disks.
  for name in $2; do is_same_machine "$name" "$1" || lost+=$'\n'$name; done
  # All nodes that leave here are lost already.
  [[ -z $lost ]] || check_volumes "$lost" "$lost"
}

# check_existing_etcd RECORD NAMES: ends the step if the user's etcd would lose its quorum without these leaving nodes. Members of that etcd
# may run on the nodes. The teardown stops those that are pods, and the user may delete the machines afterwards.
check_existing_etcd() {
  local leaving
  leaving=$(among member name "$2" <<<"$1")
  [[ -n $leaving ]] || return 0
  require_existing_majority "$(pick member name <<<"$leaving" | paste -sd ' ')" "$(pick member address <<<"$leaving" | paste -sd ' ')" no
}

# refuse_changed_settings: ends the step if a setting has changed that is fixed at the cluster's creation. SETTINGS has the stack file's
# values as lines `key=value`, and the cluster's record has the original values.
refuse_changed_settings() {
  local recorded line key was moving='' changed=()
  recorded=$(cluster_record settings)
  while IFS= read -r line; do
    key=${line%%=*}
    was=$(sed -n "s|^$key=||p" <<<"$recorded")
    [[ $was == "${line#*=}" ]] || changed+=("$key is ${was:-unset} in the cluster, ${line#*=} in the stack file")
  done <<<"${SETTINGS%$'\n'}"
  # The keys network.ipv6.* only exist with dual stack. The loop above misses their removal, because they are then not in SETTINGS.
  while IFS='=' read -r key was; do
    [[ $key != network.ipv6.* || $SETTINGS == *"$key="* ]] || changed+=("$key is $was in the cluster, unset in the stack file")
  done <<<"$recorded"
  if [[ ${changed[*]} == *"endpoint is "* ]]; then moving="; the endpoint can change with formerLoadBalancer (kubeadm-ha/docs/operate/endpoint.md)"; fi
  ((${#changed[@]} == 0)) || die "these settings cannot change in a running cluster: $(printf '\n    %s' "${changed[@]}")" \
    "revert them, or create a new cluster$moving"
}

# refuse_changed_ipv6 RECORD WANTED: ends the step if a machine that has a Node would get another IPv6 address. A kubelet gets its
# addresses when it joins.
refuse_changed_ipv6() {
  local name address node
  local -A recorded_ipv6=()
  index_by_name recorded_ipv6 member ipv6 "$(among member name "$(staying_members "$1" "$2")" <<<"$1")"
  while read -r name address; do
    [[ ${recorded_ipv6[$name]:-$address} != "$address" ]] || continue
    node=$(kube get node "$name" --ignore-not-found -o name)
    [[ -z $node ]] || die "$name is a member with the IPv6 address ${recorded_ipv6[$name]}, and the stack file has $address" \
      "revert its \`ipv6Address\`, or let it leave the cluster and join again (kubeadm-ha/docs/configure/pod-networks.md#dual-stack)"
  done < <(pick member 'name ipv6' ipv6!= <<<"$2")
}

# check_stacked_etcd RECORD WANTED NAMES: ends the step if etcd would lose its quorum without these leaving nodes.
check_stacked_etcd() {
  local recorded=$1 wanted=$2 addresses asked leaving voters
  mapfile -t addresses < <(among member name "$3" <<<"$recorded" | pick member address role=control-plane)
  ((${#addresses[@]} > 0)) || return 0
  asked=$(healthy_member "$(stacked_hosts "$wanted")") || die_without_stacked_member
  leaving=$(leaving_ids "$asked" "$(staying_members "$recorded" "$wanted")" "${addresses[@]}")
  voters=$(etcd_members "$asked" | among etcd id "$leaving" | pick etcd id learner=false)
  # shellcheck disable=SC2086 # a list of ids
  refuse_majority_loss "$asked" "$(replaced_members "$recorded" "$wanted")" $voters
}

# remove_old_machine NAME RECORD WANTED: removes the Node and the etcd member of a machine whose name or address now belongs to another.
# Otherwise kubeadm would take that etcd member for the new machine's, which has no data.
remove_old_machine() {
  local name=$1 recorded=$2 wanted=$3 address role unconfirmed staying hosts asked
  address=$(recorded_address "$name" "$recorded")
  role=$(pick member role name="$name" <<<"$recorded")
  # An unconfirmed member is only known from a restored snapshot. Its machine may have been replaced after the snapshot was taken. It is
  # then the new machine that renews the Node's lease, so a running kubelet is no reason to refuse.
  unconfirmed=$(unconfirmed_members)
  grep -qxF "$name" <<<"$unconfirmed" || refuse_running_machine "$name" "$recorded" "$wanted"
  note "$name was replaced: removing what the old machine left in the cluster"
  if [[ $role == control-plane && $ETCD_TOPOLOGY == stacked ]]; then
    staying=$(staying_members "$recorded" "$wanted")
    hosts=$(stacked_hosts "$wanted")
    # To look for an old member, any member may be asked: after a restore, the only one may be the new machine's, at this same address. The
    # removal then needs a member at another address.
    asked=$(healthy_member "$hosts") || die_without_stacked_member
    if [[ -n $(leaving_ids "$asked" "$staying" "$address") ]]; then
      asked=$(healthy_member "$hosts" "$address") || die_without_stacked_member
      remove_members_at "$asked" "$address" "$name" "$staying"
    fi
  fi
  delete_node "$name"
}

# is_same_machine NAME RECORD: succeeds if only the machine's address has changed. An identity is MACHINE-ID/ADDRESS/GENERATION.
is_same_machine() {
  local before now
  before=$(pick member identity name="$1" <<<"$2")
  now=$(pick member identity name="$1" <<<"$MEMBERS")
  # The machine id and the generation must be equal, and the id must be known.
  [[ ${now%%/*} != unknown && ${now%%/*}/${now##*/} == "${before%%/*}/${before##*/}" ]]
}

# remove_dead_members RECORD-LINES WANTED: takes the removed control plane nodes that are down out of etcd before the joins. etcd accepts
# no new member while a voter is not connected, or while there is a learner. A member that still serves leaves after the joins.
remove_dead_members() {
  local asked name address
  while read -r name address; do
    asked=$(healthy_member "$(stacked_hosts "$2")" "$address") || die_without_stacked_member
    serves "$address" || remove_members_at "$asked" "$address" "$name"
  done < <(pick member 'name address' role=control-plane <<<"$1")
}

# refuse_running_machine NAME RECORD WANTED: ends the step if the old machine's kubelet still renews its Node's lease.
refuse_running_machine() {
  has_running_kubelet "$1" || return 0
  if [[ -z $(pick member name name="$1" <<<"$3") ]]; then
    die "$1 still runs, and the stack file now has another machine at its address" "switch $1 off, then $RUN_AGAIN"
  elif is_same_machine "$1" "$2"; then
    die "$1 is a member with another address than in the stack file" \
      "revert \`address\`, or follow kubeadm-ha/docs/operate/endpoint.md#changing-ip-addresses, which keeps the machine's data"
  else
    die "the old machine of $1 still runs, and the stack file now has another one under this name" \
      "switch the old machine off, then $RUN_AGAIN; $IF_SAME_MACHINE"
  fi
}

# snapshot_before_second_member RECORD WANTED: takes a snapshot before etcd grows from one member to two. Two members need both for their
# quorum, so a second member that fails can take the cluster down.
snapshot_before_second_member() {
  local had wanted asked
  had=$(pick member name role=control-plane <<<"$1" | wc -l)
  wanted=$(pick member name role=control-plane <<<"$2" | wc -l)
  [[ $ETCD_TOPOLOGY == stacked && -s $BACKUP_SETTINGS_FILE ]] && ((had == 1 && wanted > 1)) || return 0
  asked=$(healthy_member "$(stacked_hosts "$2")") || die_without_stacked_member
  snapshot_before "$asked" "a second member joins"
}

# record_members RECORD WANTED: writes the new record, if it differs.
record_members() {
  local members
  members=$(new_record "$1" "$2")
  [[ $members == "$1" ]] || write_cluster_record members "$members"
}

# confirm_members RECORD: updates the list of unconfirmed members, which are only known from a restored snapshot. A member leaves the list
# once this step has seen its machine's identity. A host in maintenance has the identity `-`, and stays on the list.
confirm_members() {
  local before left
  before=$(unconfirmed_members)
  [[ -n $before ]] || return 0
  left=$(among member name "$before" <<<"$1" | except member name "$(pick member name identity!=- <<<"$MEMBERS")" | pick member name)
  [[ $left == "$before" ]] || write_cluster_record unconfirmed "$left"
}
