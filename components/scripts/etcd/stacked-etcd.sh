# Finds a member of a stacked etcd.
# Uses api/cluster-record.sh (cluster_record), etcd/etcdctl.sh (find_healthy_member), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die).
# Uses lib/records.sh (pick).
# Reads the parameters MEMBERS.

# find_stacked_etcd [EXCEPT-ADDRESS]: sets HEALTHY_MEMBER to the address of a control plane node whose etcd serves, or ends the step. It
# tries the nodes in the cluster's record, and those that the stack file wants (the step's parameter MEMBERS).
find_stacked_etcd() {
  # find_healthy_member tries the hosts in ETCD_HOSTS, a line `NAME ADDRESS` each. awk drops the duplicates.
  ETCD_HOSTS=$(printf '%s\n' "$(cluster_record members)" "${MEMBERS:-}" |
    pick member 'name address' role=control-plane | awk '!seen[$0]++')
  find_healthy_member "${1:-}" || die "etcd has no quorum, or no member can be reached" \
    "start the other control planes, then $RUN_AGAIN"
}
