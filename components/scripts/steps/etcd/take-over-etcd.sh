# Takes the place of init-etcd when a running external etcd is adopted. It takes a snapshot, and writes our record into etcd: the keys
# kubeadm-ha/cluster, with the cluster id, and kubeadm-ha/members, which check-etcd-members fills later. It never starts or stops a member;
# join-etcd takes each member over. MEMBERS has a line `NAME ADDRESS` for each wanted member.
# Uses etcd/etcd-member.sh (await_healthy_member, die_without_majority, refuse_alarms, refuse_another_etcd, stored_member_id).
# Uses etcd/etcd-member.sh (write_etcd_record), etcd/etcdctl.sh (etcd_members, etcd_record, peer_urls).
# Uses etcd/snapshots.sh (snapshot_before_takeover), host/adoptee.sh (is_former_id), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die, note).
# Uses lib/records.sh (except, pick).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${MEMBERS:?}"

main() {
  local asked id
  if [[ -n $(stored_member_id) ]]; then
    note "already taken over: this host is a member"
    return
  fi
  asked=$(await_healthy_member "$MEMBERS") || die_without_majority "$MEMBERS"
  id=$(etcd_record "$asked" cluster)
  # is_former_id recognizes the record of kubeadm-ha 0.1.0. That record identifies machines in another way, and so is replaced.
  if [[ -n $id ]] && ! is_former_id "$id"; then
    refuse_another_etcd "$asked"
    note "already taken over: etcd has the record"
    return
  fi
  refuse_alarms "$asked"
  refuse_other_members "$asked"
  snapshot_before_takeover "$asked"
  write_etcd_record "$asked" members ""
  # The cluster's id is written last, because it says that everything before it is done.
  write_etcd_record "$asked" cluster "$CLUSTER_ID"
  note "taken over"
}

# refuse_other_members ASKED: ends the step if etcd has a learner, which later steps would remove, or a member that the stack file lacks.
refuse_other_members() {
  local members others
  members=$(etcd_members "$1")
  others=$({
    except etcd peer "$(pick host address <<<"$MEMBERS" | peer_urls)" <<<"$members"
    pick etcd line learner=true <<<"$members"
  } | pick etcd peer | sort -u | paste -sd ' ')
  [[ -z $others ]] || die "etcd has learners, or members that are not in the stack file: $others; etcd was not changed" \
    "remove them with \`etcdctl member remove\`, then $RUN_AGAIN"
}
