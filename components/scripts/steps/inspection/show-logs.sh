# Prints logs for `kubeadm-ha logs`. With FOLLOW=yes it goes on until its standard input ends, which shows that the connection is closed.
# JOURNAL has options of journalctl, and LOG_FILES has glob patterns of files. Both are separated by spaces, and may be empty.
# LAST_LINES is a number or `all`. If SINCE_SECONDS is given, older lines are left out.
# Uses inspection/log-files.sh (WITHOUT_STREAM, log_lines).
: "${HOST_NAME:?}" "${JOURNAL?}" "${LOG_FILES?}" "${LAST_LINES:?}" "${SINCE_SECONDS?}" "${FOLLOW:?}"

main() {
  local pattern patterns
  read -ra patterns <<<"$LOG_FILES"
  if [[ -z $JOURNAL && -z $(existing_logs) ]]; then
    printf '%s: there is no such log yet (%s)\n' "$HOST_NAME" "$LOG_FILES" >&2
    [[ $FOLLOW == yes ]] || return 1
  fi
  for pattern in "${patterns[@]}"; do log_lines "$pattern" "$LAST_LINES" "$SINCE_SECONDS"; done
  if [[ $FOLLOW == yes ]]; then
    follow_logs
  elif [[ -n $JOURNAL ]]; then
    (show_journal)
  fi
}

# existing_logs: prints the files that match LOG_FILES now. The variable is unquoted, so that the shell expands its patterns.
existing_logs() {
  local file
  for file in $LOG_FILES; do [[ ! -f $file ]] || printf '%s\n' "$file"; done
}

# show_journal [OPTION]: replaces the calling subshell with journalctl, so that killing the subshell ends journalctl.
show_journal() {
  # shellcheck disable=SC2086 # a list of options
  exec journalctl --no-pager --no-hostname --output=short-iso $JOURNAL "--lines=$LAST_LINES" \
    ${SINCE_SECONDS:+"--since=-${SINCE_SECONDS}s"} "$@"
}

# follow_logs: prints new lines until standard input ends. Each log has a "reader" in the background: journalctl or tail. The function looks
# for new files every second, because each start of a container writes another file.
follow_logs() {
  local file from=0 readers=()
  local -A followed=()
  if [[ -n $JOURNAL ]]; then
    show_journal --follow </dev/null &
    readers+=($!)
  fi
  while true; do
    for file in $(existing_logs); do
      [[ -z ${followed[$file]:-} ]] || continue
      followed[$file]=yes
      tail -n "$from" -F -- "$file" </dev/null 2>/dev/null > >(sed -uE "$WITHOUT_STREAM") &
      readers+=($!)
    done
    # The files that were there at first are followed from their end. A file that appears later is printed from its first line.
    from=+1
    read -r -t 1 _
    # An exit code above 128 means that the second has passed, and so that standard input is still open.
    (($? > 128)) || break
    # A reader ends when nobody takes the output any more, and then the loop ends too.
    (($(jobs -rp | wc -l) == ${#readers[@]})) || break
  done
  kill "${readers[@]}" 2>/dev/null || true
}
