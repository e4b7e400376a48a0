# Lets systemd create backups on this host at the times of CALENDAR, or never if that is empty. The first backup starts now, so that a
# mistake in the backups' settings shows at once. An earlier step has written those settings together with the certificates.
# Uses lib/commands.sh (run_logged), lib/lib.sh (LOG, not_checked, warn), lib/schedule.sh (schedule, unschedule), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CALENDAR?}"

SERVICE=kubeadm-ha-backup

main() {
  local said
  if [[ -z $CALENDAR ]]; then
    unschedule backup
    return
  fi
  schedule backup "$CALENDAR" "HOST_NAME=$HOST_NAME
ADDRESS=$ADDRESS"
  run_logged systemctl start --no-block "$SERVICE"
  # A large backup, or one over a slow connection, takes longer, and continues after this step.
  if ! wait_until 180 "the first backup" first_backup_ended; then
    not_checked "whether the first backup succeeds, because it still runs after three minutes" "look for it later: \`kubeadm-ha backup list\`"
    return
  fi
  [[ $(systemctl show -p Result --value "$SERVICE") != success ]] || return 0
  # A step that fails prints `HOST: backup: WHAT`, perhaps more lines, and `  fix: ADVICE`. The warning repeats both parts from the journal.
  said=$(journalctl -u "$SERVICE" -n 20 -o cat --no-pager 2>>"$LOG" | sed -n "/^$HOST_NAME: backup: /,/^  fix: /p" | tail -n 20)
  warn "the first backup failed: $(sed "1s/^$HOST_NAME: backup: //; /^  fix: /d" <<<"$said" | xargs -d '\n' | tr -s ' ')" \
    "$(sed -n 's/^  fix: //p' <<<"$said" | tail -n 1); the next one is created at its usual time"
}

first_backup_ended() {
  [[ $(systemctl show -p ActiveState --value "$SERVICE") != activating ]]
}
