# Removes members from a stacked or an external etcd, without costing it its quorum. refuse_majority_loss checks all removals of a run in
# advance, and remove_etcd_member checks each one again just before it happens.
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, is_learner, leaving_ids).
# Uses etcd/quorum.sh (all_serve, can_shrink, describe_shortage, has_quorum, judge_voters, poll_voters, quorum_in, voters_in).
# Uses etcd/release-member.sh (hand_over_leadership), etcd/snapshots.sh (snapshot_before), lib/commands.sh (RUN_AGAIN).
# Uses lib/lib.sh (LOG, die, note), lib/ports.sh (tcp_open), lib/records.sh (among, pick), lib/wait.sh (wait_for_output, wait_until).

# refuse_majority_loss ASKED REPLACED ID...: ends the step if etcd would have no quorum without these voters. REPLACED names the members
# whose machines this run replaces.
refuse_majority_loss() {
  local asked=$1 replaced=$2 poll voters needed names advice
  shift 2
  if (($# == 0)) || poll=$(judge_voters has_quorum "$asked" "$@"); then return; fi
  voters=$(voters_in "$poll") needed=$(quorum_in "$poll")
  ((voters > 0)) || die "the etcd member at $asked stopped answering" "$RUN_AGAIN"
  # Members that keep serving until each is removed can leave one at a time. The quorum then shrinks with each removal, so it is enough that
  # one voter stays: a user can go back from three members to one. A replaced machine rules that out, because its member may be down.
  if [[ -z $replaced ]] && ((voters > $#)) && all_serve "$(poll_voters "$asked")"; then return; fi
  names=$(etcd_members "$asked" | among etcd id "$*" | pick etcd name | paste -sd,)
  if ((voters - $# >= needed)); then
    # Enough members would stay, but some of them are down.
    advice="bring the other members back, then $RUN_AGAIN"
  elif ((voters > needed)); then
    advice="put the entries back as they were, and replace or remove at most $((voters - needed)) of these hosts in each run"
  else
    advice="put the entries back as they were, and first add hosts until etcd has three members"
  fi
  die "$(describe_shortage "$poll" "without $names")" "$advice; no member was removed"
}

# remove_members_at ASKED ADDRESS NAME [STAYING]: removes every member with this address, unless its name is in the list STAYING. NAME is
# for messages. A leader that still runs first hands over its leadership.
remove_members_at() {
  local asked=$1 address=$2 name=$3 id ids
  ids=$(leaving_ids "$asked" "${4:-}" "$address")
  for id in $ids; do
    if tcp_open "$address" 2379; then hand_over_leadership "$asked" "$id" "$address"; fi
    remove_etcd_member "$asked" "$id" "$name"
  done
}

# remove_etcd_member ASKED ID NAME: removes the member, unless that would cost etcd its quorum. Before a voter goes, it takes a snapshot.
remove_etcd_member() {
  local asked=$1 id=$2 name=$3 poll
  poll=$(wait_for_output 60 "quorum without $name" removable "$asked" "$id") ||
    die "$(describe_shortage "$poll" "without $name")" "bring the others back first, then $RUN_AGAIN"
  is_learner "$asked" "$id" || snapshot_before "$asked" "the removal of $name"
  note "removing the etcd member $name ($id)"
  # etcd refuses this until the other members have been connected for five seconds.
  wait_until 60 "etcd to remove $name" member_removed "$asked" "$id" ||
    die "etcd does not remove the member $name: $(tail -n 1 "$LOG" | cut -c 1-300)" "check etcd's logs on its members"
}

# removable ASKED ID: succeeds if etcd has quorum after this member's removal. For a voter, it prints the poll.
removable() {
  is_learner "$1" "$2" || judge_voters can_shrink "$1" "$2"
}

# member_removed ASKED ID: tries to remove the member, and succeeds if it is gone, even if etcdctl has failed. After an election, for
# example, etcd may carry out a request that it did not confirm in time.
member_removed() {
  local left
  if etcdctl_at "$1" member remove "$2"; then return; fi
  left=$(etcd_members "$1") && [[ -n $left && -z $(pick etcd id id="$2" <<<"$left") ]]
}
