# Prints what etcd's members say of themselves, for `kubeadm-ha etcd members` (cli/commands/etcd/members.ts). Without quorum etcd does not
# list its members, but each still reports its status. MEMBERS has a line `NAME ADDRESS` for each host with an etcd member.
# Uses etcd/etcdctl.sh (etcd_members, etcd_metric, etcdctl_at, healthy_member, limit_etcdctl, quota_of, require_etcdctl, serves).
# Uses lib/lib.sh (LOG, WITHOUT_LOCK), lib/records.sh (pick).
: "${HOST_NAME:?}" "${MEMBERS:?}"

# The step only reads, so it does not take the host's lock.
export WITHOUT_LOCK=yes
limit_etcdctl 5

main() {
  local asked listed='' address
  require_etcdctl
  if asked=$(healthy_member "$MEMBERS"); then listed=$(etcd_members "$asked" 2>>"$LOG") || true; fi
  pick etcd 'id name peer learner' <<<"$listed" | sed 's/^/member /'
  # Every address that the stack file or etcd knows is asked, all at the same time.
  for address in $( (pick host address <<<"$MEMBERS" && pick etcd peer <<<"$listed" | sed 's|^https://||; s|[:,].*||') | sort -u); do
    report_member "$address" &
  done
  wait
}

# report_member ADDRESS: prints `status ADDRESS HEALTH QUOTA USED-BYTES FIELDS...`, or nothing if the member does not answer.
report_member() {
  local status health=unhealthy quota used
  status=$(etcdctl_at "$1" endpoint status -w fields 2>>"$LOG") || return 0
  if serves "$1"; then health=healthy; fi
  quota=$(quota_of "$1")
  # The bytes in use come from the member's metrics, because the status of etcdctl 3.5 does not have them.
  used=$(etcd_metric "$1" etcd_mvcc_db_total_size_in_use_in_bytes)
  printf 'status %s %s %s %s %s\n' "$1" "$health" "${quota:--}" "${used:--}" "${status//$'\n'/$'\t'}"
}
