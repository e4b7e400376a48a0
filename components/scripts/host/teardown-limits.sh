# Gives each part of a teardown or of a reset a time limit, and collects what had to stay on the host.
# Uses lib/lib.sh (as_number, die, note).

# This list describes each thing that could not be removed.
LEFTOVERS=()
# The step has waited this many seconds for the parts that it gave up.
LOST_SECONDS=0
# This file has the leftovers that a teardown has already reported since the last boot.
REPORTED_LEFTOVERS=/run/kubeadm-ha/leftovers

# within SECONDS WHAT COMMAND...: runs a part of the work. If it fails, the step ends. If it takes too long, it is killed, WHAT becomes a
# leftover, TIMED_OUT is `yes`, and the step continues. WHAT is empty if a later part does the same work, or looks at the result.
# A limit on a whole part, and not on single programs, also covers the shell's own tests of files, which hang at a dead mount too.
#
# `timeout` would wait for a process in uninterruptible sleep. So the part runs in a subshell that nobody waits for, and that holds neither
# the host's lock (descriptor 9) nor the SSH connection's output. Only two of its variables come back: LEFTOVERS, and FOLDERS, the
# directories to remove at the end (teardown-folders.sh). Parts cannot be nested.
# Do not call this function in a condition or before `||`, which would switch `set -e` off in the part.
within() {
  local limit pipe part output status=0
  limit=$(shortened_limit "$1" | as_number)
  # The part prints its output, a NUL, its two arrays as assignments, and another NUL. So `read` succeeds if the part has succeeded, ends
  # with 1 if the part has failed, and with more than 128 after the time limit.
  exec {pipe}< <(
    exec </dev/null 2>&1 9>&-
    "${@:3}"
    printf '\0%s\0' "FOLDERS=(${FOLDERS[*]@Q}) LEFTOVERS=(${LEFTOVERS[*]@Q})"
  )
  part=$!
  IFS= read -t "$limit" -rd '' -u "$pipe" output || status=$?
  TIMED_OUT=no
  case $status in
    0)
      printf %s "$output" >&2
      read -rd '' -u "$pipe" output
      eval "$output"
      ;;
    1)
      # A part that has called `die` has its message in the output.
      [[ -n $output ]] || die "\`${*:3:3}\` has ended without a message"
      printf %s "$output" >&2
      exit 1
      ;;
    *)
      kill_tree "$part"
      note "\`${*:3:3}\` has not ended in $limit s; continuing"
      # shellcheck disable=SC2034 # Callers read it.
      TIMED_OUT=yes
      LOST_SECONDS=$((LOST_SECONDS + limit))
      [[ -z $2 ]] || LEFTOVERS+=("$2")
      ;;
  esac
  exec {pipe}<&-
}

# shortened_limit SECONDS: prints a part's time limit. One fault blocks several parts, so the parts with a limit of up to 60 s share one
# minute of waiting, but each gets at least 10 s. After 45 lost seconds, 60 becomes 15. A longer limit is for slow work, and stays.
shortened_limit() {
  local limit left=$((60 - LOST_SECONDS))
  limit=$(as_number "$1")
  ((left >= 10)) || left=10
  if ((limit <= 60 && limit > left)); then limit=$left; fi
  echo "$limit"
}

# kill_tree PID: kills a process and its descendants. It is stopped first, so that it starts no further command.
kill_tree() {
  local child
  kill -STOP "$1" 2>/dev/null || return 0
  for child in $(pgrep -P "$1" || true); do kill_tree "$child"; done
  kill -KILL "$1" 2>/dev/null || true
}

# unreported_leftovers: prints the LEFTOVERS that no teardown has reported since the last boot, one a line.
unreported_leftovers() {
  local leftover
  for leftover in "${LEFTOVERS[@]}"; do grep -qsxF -- "$leftover" "$REPORTED_LEFTOVERS" || printf '%s\n' "$leftover"; done
}

# report_leftovers: ends the teardown if it has new leftovers, because Pulumi only keeps the output of a deletion that fails. A warning
# would not do: a terminal erases the plugin's status lines at the end, and `pulumi destroy` runs no hooks. The teardown does not fail twice
# for the same leftovers, so a host that cannot be rebooted does not stay in the stack forever.
report_leftovers() {
  local new
  new=$(unreported_leftovers)
  [[ -n $new ]] || return 0
  printf '%s\n' "$new" >>"$REPORTED_LEFTOVERS"
  die "this had to stay on the host:$(printf '\n    %s' "${LEFTOVERS[@]}")" \
    "reboot the host, then repeat the command, which removes the rest. Without a reboot, that command leaves what still hangs, and succeeds"
}
