# Compares an external etcd with the stack file, before any member joins. It runs on one etcd host, which need not be a member yet.
# It refuses a change that would cost etcd its quorum, and removes the members whose machines were replaced. A member that the stack file
# has dropped is only removed here if it is down. Otherwise it leaves later in the run, when the API servers no longer use it.
# The step prints the time, and the names of the dropped members.
#
# There are three lists, each with a line for each member:
# - MEMBERS and WANTED have the members that the stack file wants (lib/members.sh).
# - RECORD has the members that kubeadm-ha has recorded. It is stored in etcd, so it needs no Kubernetes API, and is in every snapshot.
# - ETCD-MEMBERS is etcd's own list, or a part of that list.
# Uses backup/upgrade-snapshots.sh (snapshot_before_version).
# Uses etcd/etcd-member.sh (await_healthy_member, die_without_majority, refuse_another_etcd, refuse_unknown_etcd_members).
# Uses etcd/etcd-member.sh (write_etcd_record), etcd/etcd-upgrade.sh (make_etcd_ready_for, release_before_upgrade, running_versions).
# Uses etcd/etcdctl.sh (etcd_members, etcd_record, host_of, serves), etcd/remove-members.sh (refuse_majority_loss, remove_etcd_member).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (die).
# Uses lib/members.sh (IF_SAME_MACHINE, new_record, recorded_address, removed_members, replaced_members, staying_members, wanted_members).
# Uses lib/records.sh (except, pick), lib/versions.sh (lowest_etcd_before, minor_of, older).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ETCD_VERSION:?}" "${KUBERNETES_VERSION:?}" "${MEMBERS:?}" "${INTERMEDIATE_ETCD:=}" "${REMOVED:=}"

main() {
  local asked recorded wanted members leaving replaced removed
  asked=$(await_healthy_member "$MEMBERS") || die_without_majority "$MEMBERS"
  refuse_another_etcd "$asked"
  refuse_unknown_etcd_members "$asked" "$(pick member name <<<"$MEMBERS") $REMOVED"
  refuse_unsafe_etcd_version "$asked"
  snapshot_before_kubernetes_change "$asked"
  # `recorded` is our record, and `members` is etcd's own list. `replaced` names the members whose machine differs from the recorded one,
  # and `removed` the members that the stack file has dropped. `leaving` is etcd's list without the members that stay.
  recorded=$(etcd_record "$asked" members)
  wanted=$(wanted_members "$recorded" "$MEMBERS")
  members=$(etcd_members "$asked")
  replaced=$(replaced_members "$recorded" "$wanted")
  removed=$(removed_members "$recorded" "$wanted" | pick member name)
  # The members that stay are taken out by name, because one of them may have the address of a member that leaves.
  leaving=$(except etcd name "$(staying_members "$recorded" "$wanted")" <<<"$members")
  refuse_running_machines "$replaced" "$recorded" "$leaving"
  # shellcheck disable=SC2046 # a list of ids
  refuse_majority_loss "$asked" "$replaced" $(etcd_ids_of "$replaced $removed" "$recorded" "$(pick etcd line learner=false <<<"$leaving")")
  remove_learners "$asked" "$members"
  remove_named_members "$asked" "$replaced" "$recorded" "$leaving"
  remove_named_members "$asked" "$(not_serving "$removed" "$recorded")" "$recorded" "$leaving"
  record_etcd_members "$asked" "$recorded" "$wanted"
  make_etcd_ready_for "$asked" "$ETCD_VERSION"
  # The time changes this step's output, which makes the step reconcile-etcd-members run after each check. That is needed when a failed run
  # has removed members, and the user has then reverted the stack file.
  printf '%(%s)T%s' -1 "${removed:+ ${removed//$'\n'/ }}"
}

# etcd_ids_of NAMES RECORD ETCD-MEMBERS: prints the ids in etcd that belong to these recorded names. They are found by their peer URL,
# because a member that has never started has no name.
etcd_ids_of() {
  local name
  for name in $1; do
    pick etcd id peer="https://$(recorded_address "$name" "$2"):2380" <<<"$3"
  done
}

# refuse_unsafe_etcd_version ASKED: ends the step if etcd cannot change to ETCD_VERSION. etcd can neither be downgraded nor skip a minor
# version, and some releases only upgrade from a late patch release.
refuse_unsafe_etcd_version() {
  local running lowest highest
  running=$(running_versions "$1")
  [[ -n $running ]] || cannot_check "whether etcd can change to $ETCD_VERSION, because no member reports its version" \
    "see that enough of its members are healthy for quorum"
  lowest=$(head -n 1 <<<"$running") highest=$(tail -n 1 <<<"$running")
  if older "$ETCD_VERSION" "$highest"; then
    die "etcd runs $highest and the stack file wants $ETCD_VERSION: etcd cannot be downgraded" \
      "set etcd.version to $highest or newer; nothing was changed"
  fi
  local wanted_minor running_minor
  wanted_minor=$(minor_of "$ETCD_VERSION") running_minor=$(minor_of "$lowest")
  ((wanted_minor <= running_minor + 1)) ||
    die "etcd runs $lowest and the stack file wants $ETCD_VERSION: etcd upgrades one minor version at a time" \
      "set etcd.version to a 3.$((running_minor + 1)) first; nothing was changed"
  # The upgrade starts from the oldest running release, or from INTERMEDIATE_ETCD, a later patch release that this run may install first.
  if ((wanted_minor != running_minor)) && older "$(release_before_upgrade "$lowest")" "$(lowest_etcd_before "$wanted_minor")"; then
    die "etcd runs $lowest: upgrades to 3.$wanted_minor are safe from $(lowest_etcd_before "$wanted_minor") on (etcd's upgrade guide)" \
      "set etcd.version to the newest 3.$running_minor first; nothing was changed"
  fi
}

# snapshot_before_kubernetes_change ASKED: runs in this step because, with an external etcd, an etcd host must take that snapshot.
snapshot_before_kubernetes_change() {
  local recorded
  recorded=$(etcd_record "$1" version)
  [[ $recorded != "$KUBERNETES_VERSION" ]] || return 0
  # A new cluster has recorded neither a version nor members, and needs no snapshot.
  [[ -z $recorded$(etcd_record "$1" members) ]] || snapshot_before_version "$1" "$recorded"
  write_etcd_record "$1" version "$KUBERNETES_VERSION"
}

# refuse_running_machines NAMES RECORD ETCD-MEMBERS: ends the step if the old machine of one of these replaced members still serves.
refuse_running_machines() {
  local name client
  for name in $1; do
    client=$(pick etcd client peer="https://$(recorded_address "$name" "$2"):2380" learner=false <<<"$3")
    # A member without a client URL has never started.
    [[ -n $client && $client != - ]] || continue
    ! serves "$(host_of "$client")" ||
      die "the old machine of $name still runs, and the stack file now has another one under this name" \
        "switch the old machine off (or stop its etcd), then $RUN_AGAIN; $IF_SAME_MACHINE"
  done
}

# remove_learners ASKED ETCD-MEMBERS: removes all learners. No member joins during this step, so each is left from an interrupted join.
remove_learners() {
  local id name
  while read -r id name; do
    remove_etcd_member "$1" "$id" "$name, a learner"
  done < <(pick etcd 'id name' learner=true <<<"$2")
}

# not_serving NAMES RECORD: prints the names whose member does not serve. Such members must leave first, because no member can join while
# etcd waits for them.
not_serving() {
  local name
  for name in $1; do serves "$(recorded_address "$name" "$2")" || printf '%s\n' "$name"; done
}

# remove_named_members ASKED NAMES RECORD ETCD-MEMBERS: removes the etcd members that belong to these recorded names.
remove_named_members() {
  local asked=$1 names=$2 recorded=$3 leaving=$4 name id members
  for name in $names; do
    for id in $(etcd_ids_of "$name" "$recorded" "$leaving"); do
      # The list is read again, because remove_learners may already have removed this member.
      members=$(etcd_members "$asked")
      if [[ -n $(pick etcd id id="$id" <<<"$members") ]]; then remove_etcd_member "$asked" "$id" "$name"; fi
    done
  done
}

# record_etcd_members ASKED RECORD WANTED: writes the new record, if it differs.
record_etcd_members() {
  local members
  members=$(new_record "$2" "$3")
  [[ $members == "$2" ]] || write_etcd_record "$1" members "$members"
}
