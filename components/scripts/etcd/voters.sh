# Works around a bug of etcd 3.6. A checkpoint (raft's snapshot file) lists the voters, the members that count for the quorum. etcd 3.6 can
# save a checkpoint that lacks a voter. After its next start, the member ignores that voter for good, although `member list` shows it
# (docs/develop/design.md#lost-voters). Each planned stop of a member checks for lost voters first, and `kubeadm-ha status` reports them.
# "The member" is the one on this host, at ADDRESS.
# Uses etcd/checkpoint.jq (JQ_CHECKPOINT), etcd/etcd-upgrade.sh (reach_first_checkpoint, write_empty_entries).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, host_of, status_field), lib/commands.sh (RUN_AGAIN, cannot_check).
# Uses lib/lib.sh (LOG, die, note), lib/paths.sh (ETCD_DATA), lib/records.sh (pick), lib/wait.sh (wait_until, waited).

# correct_checkpoint ASKED: makes the member save a new checkpoint if its newest one has wrong voters. That helps because a running member
# knows the right voters, unless it has started from a wrong checkpoint. If it takes too long, this gives up silently, and lost_voters still
# finds the fault.
correct_checkpoint() {
  local former begin=$SECONDS
  can_lose_voters || return 0
  # A young cluster has no checkpoint yet. This writes empty entries until it has one.
  reach_first_checkpoint "$1"
  [[ -n $(lost_voters) ]] || return 0
  note "writing empty entries, because etcd's last checkpoint has wrong voters"
  former=$(newest_checkpoint)
  # etcd saves a checkpoint after a number of entries, so entries are written until there is a new one, for at most ten minutes.
  while [[ $(newest_checkpoint) == "$former" ]] && ((SECONDS - begin < 600)); do
    wait_until 20 "etcd's HTTP API" write_empty_entries "$1" 1000 || break
  done
  waited "$begin" "etcd's checkpoint"
}

# refuse_lost_voters HOSTS: ends the step if the member would start with wrong voters.
refuse_lost_voters() {
  local lost name
  lost=$(lost_voters) || cannot_check "the voters in etcd's checkpoint $(newest_checkpoint); etcd was not restarted" \
    "if that file is damaged, run \`kubeadm-ha repair $HOST_NAME --put-aside etcd\`"
  [[ -n $lost ]] || return 0
  name=$(pick host name address="${lost%%$'\n'*}" <<<"$1")
  die "etcd has lost the voter on ${name:-$lost}, so a restart of the member on $HOST_NAME could cost its quorum; etcd was not restarted" \
    "run \`kubeadm-ha repair ${name:-HOST}\`, then $RUN_AGAIN"
}

# lost_voters: prints the addresses of the members that must join again to correct this member's voters. For a voter that the checkpoint
# lacks, that is the voter's address. If the checkpoint still has a removed voter, it is this host's own address. This needs no quorum.
lost_voters() {
  local checkpoint differences members kind id peer
  checkpoint=$(newest_checkpoint)
  if [[ -z $checkpoint ]] || ! can_lose_voters; then return 0; fi
  # od prints the file's bytes as numbers. checkpoint.jq turns them into lines `lost ID`, for a voter that the checkpoint lacks, and
  # `removed ID`, for a voter that it should no longer have.
  differences=$(od -An -v -tu1 "$checkpoint" | jq -rs "$JQ_CHECKPOINT differences" 2>>"$LOG") || return 1
  [[ -n $differences ]] || return 0
  # This asks the member itself. `--consistency=s` (serializable) lets it answer without a quorum.
  members=$(etcd_members "$ADDRESS" --consistency=s 2>>"$LOG") || return 1
  while read -r kind id; do
    # This looks up the voter's peer URL. If etcd no longer lists the id, the voter has joined again since the checkpoint, and is not lost.
    peer=$(pick etcd peer id="$id" <<<"$members")
    if [[ $kind == removed ]]; then echo "$ADDRESS"; elif [[ -n $peer ]]; then printf '%s\n' "$(host_of "$peer")"; fi
  done <<<"$differences" | sort -u
}

# can_lose_voters: succeeds if the member runs etcd 3.6. etcd 3.5 saves no wrong checkpoints, and 3.7 takes the voters from its database.
can_lose_voters() {
  [[ $(etcdctl_at "$ADDRESS" endpoint status -w fields 2>>"$LOG" | status_field Version) == 3.6.* ]]
}

# newest_checkpoint: prints the newest checkpoint's path, or nothing. The names sort by age: they have raft's term and index, zero-padded.
newest_checkpoint() {
  local files=("$ETCD_DATA"/member/snap/*.snap)
  [[ ! -f ${files[-1]} ]] || printf '%s' "${files[-1]}"
}
