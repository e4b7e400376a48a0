# The host's lock, which lets only one step at a time work on a host, even after a connection was lost.
# Uses lib/commands.sh (RUN_AGAIN), lib/flush.sh (flush_to_disk), lib/lib.sh (LOG, LOG_DIRECTORY, STEP, at_end, die, note).
# Uses lib/wait.sh (wait_until).

HOST_LOCK=/run/kubeadm-ha/lock
LOCK=$HOST_LOCK
TAKE_OVER=no

# use_lock NAME: lets a step that leaves the host's configuration alone take a lock of its own instead of the host's.
use_lock() {
  LOCK=${HOST_LOCK%/*}/$1-lock
}

# take_over_lock: lets take_lock end the step that holds the lock, instead of waiting for it.
take_over_lock() {
  TAKE_OVER=yes
}

# take_lock: waits for the lock. The step's log is opened only afterwards, because an earlier run of the same step may still be writing to
# it. A step with the host's lock only succeeds once its work is on the disk.
take_lock() {
  install -d -m 0700 "$LOG_DIRECTORY" "${LOCK%/*}"
  exec 9<>"$LOCK"
  if [[ $TAKE_OVER == yes ]]; then end_lock_holder; fi
  flock -w 600 9 || die "another step has been running on this host for ten minutes" \
    "wait until it ends (journalctl -t kubeadm-ha shows it), then $RUN_AGAIN"
  printf '%s\n' "$$" >"$LOCK"
  [[ $LOCK != "$HOST_LOCK" ]] || at_end flush_to_disk
  LOG=$LOG_DIRECTORY/$STEP.log
  : >"$LOG"
}

# end_lock_holder: ends the step that holds the lock. Its children end with it, because `timeout`, which runs each step, leads a
# process group of its own.
end_lock_holder() {
  local holder group
  flock -n 9 && return
  holder=$(<"$LOCK")
  group=$(ps -o pgid= -p "${holder:-0}" | tr -d ' ') || return 0
  note "ending the step of process $holder, which still runs"
  kill -TERM -- "-$group" 2>>"$LOG" || return 0
  wait_until 20 "the old step to end" flock -n 9 || kill -KILL -- "-$group" 2>>"$LOG" || true
}
