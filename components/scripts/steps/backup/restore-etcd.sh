# Restores one member of an external etcd from a snapshot. The member becomes a cluster of one, which the other members then join.
# MEMBERS has a line `NAME ADDRESS IDENTITY` for each wanted member. FROM is the setting restore.from, which names the snapshot. RESTORE is
# the restore's id. ADOPTED is only set for a cluster that was taken over.
# "The record" is what kubeadm-ha keeps in etcd: the keys kubeadm-ha/cluster (the cluster id), kubeadm-ha/members and kubeadm-ha/restored.
# Uses backup/restore.sh (FETCHED_SNAPSHOT, disarm_former_alarm, is_restored, record_restore, replace_data, took_part).
# Uses etcd/etcd-member.sh (configure_member, install_certificates, last_errors, refuse_another_etcd, start_etcd, stop_external_etcd).
# Uses etcd/etcd-member.sh (write_etcd_record), etcd/etcdctl.sh (etcd_record, etcdctl_at, member_ids, serves).
# Uses host/adoptee.sh (is_former_id), keys/restored-objects.sh (delete_outdated_objects), lib/commands.sh (run_logged).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (flush_to_disk), lib/lib.sh (die, note), lib/members.sh (new_record, wanted_members).
# Uses lib/paths.sh (ETCD_DATA, ETCD_MEMBER), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${ETCD_VERSION:?}" "${ETCD_ENVIRONMENT:?}" "${ETCD_UNIT:?}"
: "${MEMBERS:?}" "${FROM:?}" "${RESTORE:?}" "${ADOPTED:=}" "${CURRENT_CAS:=}" "${HAS_REVOKED:=}"
: "${CURRENT_PROXY_CAS:=}"

main() {
  took_part "$RESTORE" || is_restored "$RESTORE" "$MEMBERS" || restore_member
  record_restore "$RESTORE"
  rm -f "$FETCHED_SNAPSHOT"
}

restore_member() {
  local recorded wanted
  note "restoring etcd"
  stop_external_etcd
  replace_data
  # The snapshot may have objects with old CAs or revoked credentials. CURRENT_CAS and CURRENT_PROXY_CAS (the front proxy's) are only set if
  # the cluster's keys have ever changed, and HAS_REVOKED if credentials were revoked. Without them, nothing is deleted.
  delete_outdated_objects "/opt/etcd/v$ETCD_VERSION/etcd" "$CURRENT_CAS" "$HAS_REVOKED" "$CURRENT_PROXY_CAS"
  chown -R etcd:etcd "$ETCD_DATA"
  install_certificates
  configure_member "$ETCD_VERSION" "$ETCD_ENVIRONMENT" "$ETCD_UNIT"
  start_etcd
  wait_until 300 "etcd" serves "$ADDRESS" || die "etcd does not start with the restored data:
$(last_errors)" "journalctl -u etcd"
  # The snapshot may bring an alarm CORRUPT with it, with which etcd would refuse all writes.
  disarm_former_alarm etcdctl_at "$ADDRESS"
  [[ -z $ADOPTED ]] || write_record_after_adoption
  refuse_another_etcd "$ADDRESS"
  write_if_changed "$ETCD_MEMBER" 0600 "$CLUSTER_ID $(member_ids "$ADDRESS" "$ADDRESS")"
  run_logged systemctl enable etcd
  # The snapshot's record lists the machines of that time, and now gets today's. Otherwise the next run would take a machine that was
  # replaced since the snapshot for one that it still has to replace.
  recorded=$(etcd_record "$ADDRESS" members)
  wanted=$(wanted_members "$recorded" "$MEMBERS")
  write_etcd_record "$ADDRESS" members "$(new_record "$recorded" "$wanted")"
  # The key `restored` says that all is done, so everything else reaches the disk first.
  flush_to_disk
  write_etcd_record "$ADDRESS" restored "$RESTORE"
}

# write_record_after_adoption: writes the record into a restored etcd if its snapshot is older than the cluster's adoption. Such a snapshot
# has no cluster id, or the id that the cluster had under kubeadm-ha 0.1.0 (is_former_id). Any other snapshot is left as it is.
write_record_after_adoption() {
  local id
  id=$(etcd_record "$ADDRESS" cluster)
  if [[ -n $id ]] && ! is_former_id "$id"; then return 0; fi
  write_etcd_record "$ADDRESS" members ""
  write_etcd_record "$ADDRESS" cluster "$CLUSTER_ID"
}
