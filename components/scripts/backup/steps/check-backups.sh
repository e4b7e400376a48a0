# shellcheck disable=SC2034 # etcdctl.sh uses what seems unused here
# Warns if the newest backup of etcd is older than three intervals, and repeats the warnings of this host's last backup. Every run that
# verifies the cluster runs this step, so it also deletes the snapshots that earlier upgrades have kept. MEMBERS has a line `NAME ADDRESS`
# for each host with an etcd member.
# Uses backup/snapshots.sh (backup_records, newest_record), backup/upgrade-snapshots.sh (settle_upgrade_snapshots).
# Uses etcd/etcdctl.sh (find_healthy_member), lib/lib.sh (as_number, not_checked, warn).
: "${HOST_NAME:?}" "${MEMBERS:?}" "${INTERVAL_HOURS:?}"

main() {
  local records newest age
  [[ ! -f $BACKUP_WARNINGS ]] || cat "$BACKUP_WARNINGS"
  ETCD_HOSTS=$MEMBERS
  if ! find_healthy_member; then
    not_checked "the age of etcd's newest backup, because no member answers" "\`kubeadm-ha status\` shows etcd and its backups"
    return
  fi
  settle_upgrade_snapshots
  records=$(backup_records "$HEALTHY_MEMBER")
  newest=$(newest_record <<<"$records")
  if [[ -n $records && -z $newest ]]; then
    not_checked "the age of etcd's newest backup, because all backups have a date in the future" \
      "\`kubeadm-ha status\` shows which clock is wrong"
    return
  elif [[ -z $newest ]]; then
    warn "etcd has no backup" "journalctl -u kubeadm-ha-backup on an etcd member says why; \`kubeadm-ha backup\` creates one now"
    return
  fi
  age=$((($(date +%s) - $(as_number "${newest%% *}")) / 3600))
  ((age < 3 * INTERVAL_HOURS)) || warn "the newest backup of etcd is $age hours old: ${newest#* }" \
    "journalctl -u kubeadm-ha-backup on the etcd members says why; \`kubeadm-ha backup\` creates one now"
}
