# Finds the members of a stacked etcd.
# Uses api/cluster-record.sh (cluster_record), etcd/etcdctl.sh (healthy_member), etcd/quorum.sh (can_restart).
# Uses etcd/release-member.sh (release_member), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die), lib/records.sh (pick).

# stacked_hosts [WANTED]: prints `NAME ADDRESS` for each control plane node in the cluster's record, and in these lines of the stack file.
# shellcheck disable=SC2120 # check-members passes them
stacked_hosts() {
  printf '%s\n' "$(cluster_record members)" "${1:-}" | pick member 'name address' role=control-plane | awk '!seen[$0]++'
}

# die_without_stacked_member: ends the step after healthy_member has found none among stacked_hosts.
die_without_stacked_member() {
  die "etcd has no quorum, or no member can be reached" "start the other control planes, then $RUN_AGAIN"
}

# release_stacked_member: makes it safe to restart this node's member.
release_stacked_member() {
  local excluded_address=$ADDRESS quorum_condition=can_restart hosts other_member
  hosts=$(stacked_hosts)
  other_member=$(healthy_member "$hosts" "$excluded_address") || die_without_stacked_member
  release_member "$other_member" "$hosts" "$quorum_condition"
}
