# Creates a snapshot of etcd from the member on this host, and sends it to the backup repository if the stack has one. systemd runs it
# (schedule-backups), and so does `kubeadm-ha backup`. Prints the snapshot's name.
# Uses backup/repository.sh (forget_old_copies, has_repository, open_repository, send_to_repository), etcd/etcdctl.sh (etcdctl_at, serves).
# Uses etcd/snapshots.sh (BACKUP_WARNINGS, GET_ETCDUTL, SNAPSHOTS, backup_warning, can_restore, create_snapshot, load_backup_settings).
# Uses etcd/snapshots.sh (taken_snapshot), lib/lib.sh (LOG, die), lib/lock.sh (use_lock), lib/schedule.sh (await_synchronized_clock).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ADDRESS:?}"

# A backup has its own lock, so that a long backup does not delay other steps.
use_lock backup

main() {
  local name
  load_backup_settings || die "backups are disabled" "set backup.enabled: true in the stack file, and run \`pulumi up\`"
  await_synchronized_clock
  # After a boot, systemd makes up for a missed backup before etcd serves. INVOCATION_ID is only set if systemd has started this step.
  if [[ -n ${INVOCATION_ID:-} ]]; then wait_until 150 "the etcd member" serves "$ADDRESS" || true; fi
  serves "$ADDRESS" || die "the etcd member on this host does not serve: no snapshot was created" \
    "see that etcd is healthy (kubeadm-ha/docs/operate/operations.md, \"Is the cluster healthy?\")"
  rm -f "$BACKUP_WARNINGS"
  create_snapshot "$ADDRESS"
  name=$(taken_snapshot)
  can_restore || backup_warning "this host has no etcdutl: only the snapshot's checksum was checked, and a restore needs etcdutl" "$GET_ETCDUTL"
  if has_repository; then
    open_repository create
    send_to_repository etcd "$SNAPSHOTS" "$name"
  fi
  # The backup's time and name are noted in etcd, for check-backups and `kubeadm-ha status`. If a full etcd refuses that, the backup is
  # still good.
  etcdctl_at "$ADDRESS" put "kubeadm-ha/backup/$HOST_NAME" "$(date +%s) $name" >>"$LOG" 2>&1 || true
  if has_repository; then forget_old_copies etcd --prune; fi
  printf '%s\n' "$name"
}
