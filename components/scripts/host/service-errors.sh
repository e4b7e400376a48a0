# Picks the line of a service's journal that explains its failure.
# Uses lib/lib.sh (LOG).

# The journal only counts from this time on, in seconds since 1970. At first, that is the start of the step.
printf -v WATCHED_SINCE '%(%s)T' -1

ignore_earlier_errors() {
  printf -v WATCHED_SINCE '%(%s)T' -1
}

# recent_journal SERVICE: prints the messages that count.
recent_journal() {
  journalctl -u "$1" --since "@$WATCHED_SINCE" -n 2000 -o cat --no-pager 2>>"$LOG"
}

# kubelet_error [ABOUT]: prints why the kubelet has ended, or else its last error. An error that contains ABOUT counts like such a reason.
kubelet_error() {
  # klog begins an error with E and the date, as in E0104, and a fatal error with F.
  last_line kubelet "${1:+^E.*$1|}command failed|Failed to start |^panic|^F[0-9]{4} " '^E[0-9]{4} '
}

containerd_error() {
  last_line containerd '^containerd: |^panic|failed to load plugin.*cri' 'level=(error|fatal)'
}

# last_line SERVICE PATTERN...: prints the last line of its journal that matches, for the first pattern that matches any.
last_line() {
  local journal pattern line
  journal=$(recent_journal "$1") || true
  for pattern in "${@:2}"; do
    line=$(grep -E "$pattern" <<<"$journal" | tail -n 1 | cut -c 1-500) || true
    [[ -z $line ]] || break
  done
  printf '%s' "${line:-it has reported no error}"
}
