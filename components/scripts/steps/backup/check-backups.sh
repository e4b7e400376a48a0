# Warns if the newest backup of etcd is three times INTERVAL_HOURS old or older, and repeats the warnings of this host's last backup. It
# runs after the cluster has passed its smoke test. MEMBERS has a line `NAME ADDRESS` for each host with an etcd member.
# Uses backup/upgrade-snapshots.sh (clean_up_upgrade_snapshots), etcd/etcdctl.sh (healthy_member).
# Uses etcd/snapshots.sh (BACKUP_WARNINGS, backup_records, newest_record), lib/lib.sh (as_number, not_checked, warn).
: "${HOST_NAME:?}" "${MEMBERS:?}" "${INTERVAL_HOURS:?}"

main() {
  local asked records newest age
  # The timer's backup has nobody to show its warnings to, so it keeps them in this file.
  [[ ! -f $BACKUP_WARNINGS ]] || cat "$BACKUP_WARNINGS"
  if ! asked=$(healthy_member "$MEMBERS"); then
    not_checked "the age of etcd's newest backup, because no member answers" "\`kubeadm-ha status\` shows etcd and its backups"
    return
  fi
  clean_up_upgrade_snapshots "$asked"
  # Each member records its last backup in etcd. `newest` gets `SECONDS NAME` of the newest record that is not dated in the future.
  records=$(backup_records "$asked")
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
