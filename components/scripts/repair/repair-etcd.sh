# shellcheck disable=SC2153 # ADDRESS is a parameter of repair.sh
# The remedies of `kubeadm-ha repair` for etcd. An argument HOSTS has a line `NAME ADDRESS` for each host with an etcd member.
# repair_etcd "puts aside" this member's data: it moves them into another directory instead of deleting them. The member then joins again.
# That is only safe while the other members' data are right, which guard_etcd checks first.
# Uses control-plane/join-control-plane.sh (return_to_etcd), control-plane/static-pods.sh (stop_stacked_etcd).
# Uses etcd/etcd-member.sh (stop_external_etcd).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, etcdctl_within, healthy_member, host_of, leads, member_ids, own_membership, serves).
# Uses etcd/quorum.sh (describe_need, has_quorum, judge_voters), etcd/release-member.sh (hand_over_leadership).
# Uses etcd/snapshots.sh (member_revision), lib/commands.sh (RUN_AGAIN, attempt, run_logged), lib/lib.sh (die).
# Uses lib/paths.sh (COMPLETE_DATA, ETCD_DATA, MANIFESTS, STOPPED_MANIFESTS), lib/ports.sh (tcp_open), lib/records.sh (pick).
# Uses lib/wait.sh (wait_for_output, wait_until), node/node-baseline.sh (BASELINE_COPIES), repair/aside.sh (put_aside, refuse_mounts).
# Uses repair/diagnose-etcd.sh (is_reported_corrupt).

# guard_etcd HOSTS: ends the step unless the other members have quorum without this one, and agree on their data.
guard_etcd() {
  local asked id poll hashes
  # The data cannot be moved if their directory has a mount point.
  refuse_mounts "$ETCD_DATA/member"
  asked=$(healthy_member "$1" "$ADDRESS") || die_without_other_member
  id=$(member_ids "$asked" "$ADDRESS")
  # If etcd no longer lists this member, `none` stands for its id.
  poll=$(judge_voters has_quorum "$asked" "${id:-none}") ||
    die "etcd would lose its quorum: $(describe_need "$poll"); no data were put aside" \
      "first bring the other members back, as \`kubeadm-ha status\` says, then $RUN_AGAIN"
  hashes=$(wait_for_output 30 "the other members' hashes" others_agree "$asked") ||
    die "the other etcd members do not agree on their data, so this member may have the last good copy; no data were put aside:
$hashes" "restore a snapshot, or the member that is right (kubeadm-ha/docs/repair/disaster-recovery.md)"
}

die_without_other_member() {
  die "no other etcd member has quorum; no data were put aside" "$RUN_AGAIN, which then names the newest data"
}

# others_agree ASKED: succeeds if the other voters that serve have the same hash of their data at one revision, and prints the hashes. A
# compaction between two requests can make the hashes differ, so the caller repeats this.
others_agree() {
  local revision name address hash hashes=()
  revision=$(member_revision "$1") || return 1
  while read -r name address; do
    address=$(host_of "$address")
    if [[ $address == "$ADDRESS" ]] || ! serves "$address"; then continue; fi
    hash=$(etcdctl_within 120 "$address" --command-timeout=2m endpoint hashkv --rev "$revision" | awk -F ', ' '{ print $2 }') || true
    echo "    $name has the hash ${hash:-(no answer)} at revision $revision"
    hashes+=("${hash:-none of $name}")
  done < <(etcd_members "$1" | pick etcd 'name peer' learner=false)
  # After `sort -u`, exactly one number must be left. A member that has not answered has added a text, and so fails this test.
  [[ $(printf '%s\n' "${hashes[@]}" | sort -u) == +([0-9]) ]]
}

# repair_etcd HOSTS: stops the member, and puts its data aside. A stacked member joins again here, and an external one in join-etcd.
repair_etcd() {
  local asked was_corrupt=no
  asked=$(healthy_member "$1" "$ADDRESS") || die_without_other_member
  if is_reported_corrupt "$asked"; then was_corrupt=yes; fi
  # A running learner is a member that has begun to join again. It only needs time to get the data, so it is not stopped.
  if ! is_running_learner "$asked"; then
    if serves "$ADDRESS"; then hand_over_leadership "$asked" "$(member_ids "$asked" "$ADDRESS")" "$ADDRESS"; fi
    if [[ $ROLE == etcd ]]; then stop_external_etcd; else stop_stacked_etcd; fi
    put_aside "$ETCD_DATA" "$ETCD_DATA/member"
    # etcd's alarm CORRUPT stays after the member's data are gone, and etcd refuses all writes until the alarm is disarmed.
    [[ $was_corrupt == no ]] || run_logged etcdctl_at "$asked" alarm disarm
  fi
  [[ $ROLE == control-plane ]] || return 0
  # The join needs etcd's manifest, which stop_stacked_etcd has moved from MANIFESTS to STOPPED_MANIFESTS. If neither has it, it is taken
  # from BASELINE_COPIES, which has the files of the last successful update.
  [[ -s $STOPPED_MANIFESTS/etcd.yaml || -f $MANIFESTS/etcd.yaml ]] || run_logged cp "$BASELINE_COPIES$MANIFESTS/etcd.yaml" "$STOPPED_MANIFESTS/"
  return_to_etcd
  # This file marks the data as those of a member that has joined.
  : >"$COMPLETE_DATA"
}

# is_running_learner ASKED: succeeds if this host's member is a learner, and listens.
is_running_learner() {
  [[ $(own_membership "$1" "$(member_ids "$1" "$ADDRESS")") == learner ]] && tcp_open "$ADDRESS" 2379
}

# repair_leadership HOSTS: moves the leadership away from this member, after a bug of etcd has made other members forget that it is a voter
# (etcd/voters.sh). Those members answer no read while it leads, so their health is unknown. Every other voter is tried as the new leader.
repair_leadership() {
  local id
  for id in $(etcd_members "$ADDRESS" | pick etcd id learner=false peer!="https://$ADDRESS:2380"); do
    # A member that has forgotten this one does not answer it, so etcdctl may fail although the move has worked. Only `leads` counts.
    if leads "$ADDRESS"; then attempt etcdctl_at "$ADDRESS" move-leader "$id"; fi
  done
  ! leads "$ADDRESS" || die "no other etcd member takes the leadership" "bring the others back, as \`kubeadm-ha status\` says, then $RUN_AGAIN"
  # The leadership has moved, so the repair has succeeded even if this wait runs out.
  wait_until 30 "etcd's new leader" majority_serves_without_this_member "$1" || true
}

# majority_serves_without_this_member HOSTS: succeeds if the other members have quorum.
majority_serves_without_this_member() {
  local asked
  asked=$(healthy_member "$1" "$ADDRESS") && judge_voters has_quorum "$asked" "$(member_ids "$asked" "$ADDRESS")"
}
