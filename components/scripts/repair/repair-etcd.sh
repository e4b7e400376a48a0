# shellcheck disable=SC2153 # ADDRESS is a parameter of repair.sh
# The remedies of `kubeadm-ha repair` for etcd. The step steps/repair.sh calls repair_NAME for each remedy that the command has chosen.
# repair_etcd "puts aside" this member's data: it moves them into another directory instead of deleting them. The member then joins again.
# That is only safe while the other members' data are right, which guard_etcd checks first.
# ADDRESS and ROLE are this host's. MEMBERS has a line `NAME ADDRESS` for each host with an etcd member. A member "serves" if it answers a
# read that needs quorum.
# Uses control-plane/join-control-plane.sh (return_to_etcd), control-plane/static-pods.sh (stop_stacked_etcd).
# Uses etcd/etcd-member.sh (stop_external_etcd).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, find_healthy_member, hand_over_leadership, host_of, leads, majority_without, member_ids).
# Uses etcd/etcdctl.sh (own_membership, serves), etcd/snapshots.sh (member_revision), lib/commands.sh (RUN_AGAIN, attempt, run_logged).
# Uses lib/lib.sh (die), lib/paths.sh (COMPLETE_DATA, ETCD_DATA, MANIFESTS, STOPPED_MANIFESTS), lib/ports.sh (tcp_open).
# Uses lib/records.sh (pick), lib/wait.sh (wait_until), node/node-baseline.sh (BASELINE_COPIES), repair/aside.sh (put_aside, refuse_mounts).
# Uses repair/diagnose-etcd.sh (is_reported_corrupt).
# Reads the parameters MEMBERS.

# guard_etcd: ends the step unless the other members have quorum without this one, and agree on their data.
guard_etcd() {
  local id
  # The data cannot be moved if their directory has a mount point.
  refuse_mounts "$ETCD_DATA/member"
  # find_healthy_member looks in ETCD_HOSTS for a member other than this one that serves, and sets HEALTHY_MEMBER to its address.
  ETCD_HOSTS=$MEMBERS
  find_healthy_member "$ADDRESS" || die "no other etcd member has quorum; no data were put aside" "$RUN_AGAIN, which then names the newest data"
  id=$(member_ids "$ADDRESS")
  # majority_without also sets NEEDED, VOTERS and LEFT. If etcd no longer lists this member, `none` stands for its id.
  majority_without "${id:-none}" ||
    die "etcd would lose its quorum: it needs $NEEDED of $VOTERS members, and only $LEFT others work; no data were put aside" \
      "first bring the other members back, as \`kubeadm-ha status\` says, then $RUN_AGAIN"
  wait_until 30 "the other members' hashes" others_agree ||
    die "the other etcd members do not agree on their data, so this member may have the last good copy; no data were put aside:
$HASHES" "restore a snapshot, or the member that is right (kubeadm-ha/docs/repair/disaster-recovery.md)"
}

# others_agree: succeeds if the other voters that serve have the same hash of their data at one revision. It sets HASHES for a message. A
# compaction between two requests can make the hashes differ, so the caller repeats this.
others_agree() {
  local revision name address hash hashes=()
  HASHES=''
  revision=$(member_revision "$HEALTHY_MEMBER") || return 1
  # The loop reads the name and peer URL of each member that is not a learner.
  while read -r name address; do
    address=$(host_of "$address")
    if [[ $address == "$ADDRESS" ]] || ! serves "$address"; then continue; fi
    hash=$(ETCDCTL_SECONDS=120 etcdctl_at "$address" --command-timeout=2m endpoint hashkv --rev "$revision" | awk -F ', ' '{ print $2 }') || true
    HASHES+=${HASHES:+$'\n'}"    $name has the hash ${hash:-(no answer)} at revision $revision"
    hashes+=("${hash:-none of $name}")
  done < <(etcd_members | pick etcd 'name peer' learner=false)
  # After `sort -u`, exactly one number must be left. A member that has not answered has added a text, and so fails this test.
  [[ $(printf '%s\n' "${hashes[@]}" | sort -u) == +([0-9]) ]]
}

# repair_etcd: stops the member, and puts its data aside. A stacked member joins again here, and an external member in the step join-etcd.
repair_etcd() {
  local was_corrupt=no
  if is_reported_corrupt; then was_corrupt=yes; fi
  # A running learner is a member that has begun to join again. It only needs time to get the data, so it is not stopped.
  if ! is_running_learner; then
    if serves "$ADDRESS"; then hand_over_leadership "$(member_ids "$ADDRESS")" "$ADDRESS"; fi
    if [[ $ROLE == etcd ]]; then stop_external_etcd; else stop_stacked_etcd; fi
    put_aside "$ETCD_DATA" "$ETCD_DATA/member"
    # etcd's alarm CORRUPT stays after the member's data are gone, and etcd refuses all writes until the alarm is disarmed.
    [[ $was_corrupt == no ]] || run_logged etcdctl_at "$HEALTHY_MEMBER" alarm disarm
  fi
  [[ $ROLE == control-plane ]] || return 0
  # The join needs etcd's manifest, which stop_stacked_etcd has moved from MANIFESTS to STOPPED_MANIFESTS. If neither has it, it is taken
  # from BASELINE_COPIES, which has the files of the last successful update.
  [[ -s $STOPPED_MANIFESTS/etcd.yaml || -f $MANIFESTS/etcd.yaml ]] || run_logged cp "$BASELINE_COPIES$MANIFESTS/etcd.yaml" "$STOPPED_MANIFESTS/"
  return_to_etcd
  # This file marks the data as those of a member that has joined.
  : >"$COMPLETE_DATA"
}

is_running_learner() {
  [[ $(own_membership "$(member_ids "$ADDRESS")") == learner ]] && tcp_open "$ADDRESS" 2379
}

# repair_leadership: moves the leadership away from this member, after a bug of etcd has made other members forget that it is a voter
# (etcd/voters.sh). Those members answer no read while it leads, so their health is unknown. Every other voter is tried as the new leader.
repair_leadership() {
  local id
  HEALTHY_MEMBER=$ADDRESS
  for id in $(etcd_members | pick etcd id learner=false peer!="https://$ADDRESS:2380"); do
    # A member that has forgotten this one does not answer it, so etcdctl may fail although the move has worked. Only `leads` counts.
    if leads "$ADDRESS"; then attempt etcdctl_at "$ADDRESS" move-leader "$id"; fi
  done
  ! leads "$ADDRESS" || die "no other etcd member takes the leadership" "bring the others back, as \`kubeadm-ha status\` says, then $RUN_AGAIN"
  ETCD_HOSTS=$MEMBERS
  # The leadership has moved, so the repair has succeeded even if this wait runs out.
  wait_until 30 "etcd's new leader" majority_serves_without_this_member || true
}

majority_serves_without_this_member() {
  find_healthy_member "$ADDRESS" && majority_without "$(member_ids "$ADDRESS")"
}
