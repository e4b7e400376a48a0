# shellcheck disable=SC2034 # etcdctl.sh uses what seems unused here
# Restores one member of an external etcd, which becomes a cluster of one that the others join. MEMBERS lists the wanted members (the layout
# `member` of lib/records.sh). FROM is restore.from, and RESTORE is the restore's id, by which a repeated run sees that the work is done.
# Uses backup/restore.sh (disarm_former_alarm, is_restored, replace_data, took_part).
# Uses etcd/etcd-member.sh (configure_member, install_certificates, last_errors, refuse_another_etcd, start_etcd, stop_external_etcd).
# Uses etcd/etcd-member.sh (write_etcd_record), etcd/etcdctl.sh (etcd_record, etcdctl_at, member_ids, serves).
# Uses host/adoptee.sh (is_former_id), keys/restored-objects.sh (delete_outdated_objects), lib/commands.sh (run_logged).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (flush_to_disk, mark_done), lib/lib.sh (die, note).
# Uses lib/members.sh (new_record, wanted_members), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${ETCD_VERSION:?}" "${ETCD_ENVIRONMENT:?}" "${ETCD_UNIT:?}"
: "${MEMBERS:?}" "${FROM:?}" "${RESTORE:?}" "${ADOPTED:=}" "${CURRENT_CAS:=}" "${HAS_REVOKED:=}"
: "${CURRENT_PROXY_CAS:=}"

main() {
  # The functions of etcdctl.sh look for members in ETCD_HOSTS, and then ask HEALTHY_MEMBER.
  ETCD_HOSTS=$MEMBERS
  took_part "$RESTORE" || is_restored "$RESTORE" || restore_member
  mark_done "$LAST_RESTORE" "$RESTORE"
  rm -f "$FETCHED_SNAPSHOT"
}

restore_member() {
  local recorded
  note "restoring etcd"
  stop_external_etcd
  replace_data
  # If keys have changed or credentials were revoked (these three parameters), the snapshot may have objects that still carry the old ones.
  delete_outdated_objects "/opt/etcd/v$ETCD_VERSION/etcd" "$CURRENT_CAS" "$HAS_REVOKED" "$CURRENT_PROXY_CAS"
  chown -R etcd:etcd "$ETCD_DATA"
  install_certificates
  configure_member
  start_etcd
  wait_until 300 "etcd" serves "$ADDRESS" || die "etcd does not start with the restored data:
$(last_errors)" "journalctl -u etcd"
  HEALTHY_MEMBER=$ADDRESS
  disarm_former_alarm etcdctl_at "$ADDRESS"
  [[ -z $ADOPTED ]] || record_older_snapshot
  # This ends the step if the snapshot's record names another cluster.
  refuse_another_etcd
  write_if_changed "$ETCD_MEMBER" 0600 "$CLUSTER_ID $(member_ids "$ADDRESS")"
  run_logged systemctl enable etcd
  # The record gets today's machines, so that the next check does not take a replacement since the snapshot for a new replacement.
  recorded=$(etcd_record members)
  MEMBERS=$(wanted_members "$recorded")
  write_etcd_record members "$(new_record "$recorded")"
  # The key `restored` says that all is done, so everything else reaches the disk first.
  flush_to_disk
  write_etcd_record restored "$RESTORE"
}

# record_older_snapshot: writes our keys into a restored etcd whose snapshot is older than the cluster's adoption. Such a snapshot has no
# cluster id, or the id that the cluster had under the first format of kubeadm-ha (host/adoptee.sh).
record_older_snapshot() {
  local id
  id=$(etcd_record cluster)
  if [[ -n $id ]] && ! is_former_id "$id"; then return 0; fi
  write_etcd_record members ""
  write_etcd_record cluster "$CLUSTER_ID"
}
