# Sends what only Pulumi has to the backup repository: the stack's state and the stack file, which have their secrets encrypted.
# `kubeadm-ha backup` runs it, and so does `pulumi up`, without the stack file.
# Uses backup/repository.sh (forget_old_copies, has_repository, open_repository, send_to_repository).
# Uses etcd/snapshots.sh (load_backup_settings), lib/files.sh (write_if_changed), lib/lib.sh (die), lib/lock.sh (use_lock).
: "${HOST_NAME:?}" "${STACK:?}" "${STATE_EXPORT:?}" "${STACK_FILE:=}"

# The step takes the backups' lock instead of the host's, so that a slow repository does not delay other steps.
use_lock backup

main() {
  local folder=/run/kubeadm-ha/stack name
  if ! load_backup_settings || ! has_repository; then
    die "there is no backup repository" "set backup.repository in the stack file, and run \`pulumi up\`"
  fi
  name=$(date -u +%Y%m%dT%H%M%SZ)-$STACK
  trap 'rm -rf /run/kubeadm-ha/stack' EXIT
  install -d -m 0700 "$folder"
  write_if_changed "$folder/$name-state.json" 0600 "$STATE_EXPORT"
  open_repository create
  send_to_repository stack "$folder" "$name-state.json"
  if [[ -n $STACK_FILE ]]; then
    write_if_changed "$folder/$name-stack-file.yaml" 0600 "$STACK_FILE"
    send_to_repository stack "$folder" "$name-stack-file.yaml"
    # A run deletes nothing, or its states would in time displace the last stack file. The newest state serves all snapshots, because it
    # has every key that has ever encrypted Secrets.
    forget_old_copies stack
  fi
  printf '%s\n' "$name"
}
