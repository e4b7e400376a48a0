# shellcheck disable=SC2034 # etcdctl.sh uses what seems unused here
# Warns if the newest backup of etcd is three times INTERVAL_HOURS old or older, and repeats the warnings of this host's last backup. It
# runs after the cluster has passed its smoke test. MEMBERS has a line `NAME ADDRESS` for each host with an etcd member.
# Uses backup/upgrade-snapshots.sh (clean_up_upgrade_snapshots), etcd/etcdctl.sh (find_healthy_member).
# Uses etcd/snapshots.sh (BACKUP_WARNINGS, backup_records, newest_record), lib/lib.sh (as_number, not_checked, warn).
: "${HOST_NAME:?}" "${MEMBERS:?}" "${INTERVAL_HOURS:?}"

main() {
  local records newest age
  # The timer's backup has nobody to show its warnings to, so it keeps them in this file.
  [[ ! -f $BACKUP_WARNINGS ]] || cat "$BACKUP_WARNINGS"
  # find_healthy_member looks among ETCD_HOSTS, and sets HEALTHY_MEMBER to the address of a member that serves.
  ETCD_HOSTS=$MEMBERS
  if ! find_healthy_member; then
    not_checked "the age of etcd's newest backup, because no member answers" "\`kubeadm-ha status\` shows etcd and its backups"
    return
  fi
  # Each minor upgrade takes a snapshot first, which is not deleted with the old backups. Now that the cluster works, this host's
  # snapshots of upgrades to versions older than the running one are deleted.
  clean_up_upgrade_snapshots
  # Each member records its last backup in etcd. `newest` gets `SECONDS NAME` of the newest record that is not dated in the future.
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
