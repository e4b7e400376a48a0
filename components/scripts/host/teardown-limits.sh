# Gives each part of a teardown or of a reset a time limit, because a part may hang, for example at a dead mount. What a part could not
# remove in time is a "leftover". The leftovers are collected, and reported at the end. Parts also leave directories here,
# which are removed at the end.
# Uses lib/commands.sh (RUN_AGAIN, attempt), lib/lib.sh (as_number, die, note).

# This list describes each thing that could not be removed.
LEFTOVERS=()
# The directories to remove at the end, if they are empty then.
FOLDERS=()
# Whether the last part has timed out.
TIMED_OUT=no
# The seconds that this step has spent, in total, on parts that timed out.
LOST_SECONDS=0
# This file has the leftovers that a teardown has already reported since the last boot.
REPORTED_LEFTOVERS=/run/kubeadm-ha/leftovers

# within SECONDS WHAT COMMAND...: runs the command as one part of the work.
# - If the part fails, the step ends.
# - If the part takes too long, it is killed, and the step continues. WHAT, such as "the guard of etcd", becomes a leftover. Callers leave
#   WHAT empty if a later part repeats the work, or checks its result.
# The limit is on a whole part, and not on single programs, because even the shell's own `[[ -e PATH ]]` hangs at a dead mount.
#
# `timeout` is no use here: it would wait for a process in uninterruptible sleep. So the part runs in a subshell that nobody waits for.
# The subshell may outlive the step, so it must hold neither the host's lock (descriptor 9) nor the SSH connection's output. Only two
# variables come back from it: LEFTOVERS and FOLDERS. Parts cannot be nested.
# Do not call this function in a condition or before `||`, which would switch `set -e` off in the part.
within() {
  local limit pipe part output status=0
  limit=$(shortened_limit "$1" | as_number)
  # A part that succeeds prints its output, a NUL, assignments for the two arrays, and another NUL. The first `read` waits for the first
  # NUL. So its exit code is 0 if the part has succeeded, 1 if the part has ended without a NUL, and above 128 after the time limit.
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
      # The part has failed. If it has called `die`, the output has its message. `${*:3:3}` is the command's first three words.
      [[ -n $output ]] || die "\`${*:3:3}\` has ended without a message"
      printf %s "$output" >&2
      exit 1
      ;;
    *)
      kill_tree "$part"
      note "\`${*:3:3}\` has not ended in $limit s; continuing"
      TIMED_OUT=yes
      LOST_SECONDS=$((LOST_SECONDS + limit))
      [[ -z $2 ]] || add_leftover "$2"
      ;;
  esac
  exec {pipe}<&-
}

has_timed_out() {
  [[ $TIMED_OUT == yes ]]
}

# shortened_limit SECONDS: prints a part's actual time limit. One fault often blocks several parts, whose waits would add up. So a limit of
# up to 60 s is cut to what LOST_SECONDS leaves of one minute, but not below 10 s. For example, after 45 lost seconds 60 becomes 15.
# A limit above 60 s is meant for slow work, and is never cut.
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

# remove_at_end DIRECTORY...: leaves these directories to remove_folders. Inner ones must come first.
remove_at_end() {
  FOLDERS+=("$@")
}

# remove_folders: removes the empty FOLDERS. A mount point cannot be removed, so it gets the owner and the mode of a new file system.
remove_folders() {
  local folder
  for folder in "${FOLDERS[@]}"; do
    [[ -d $folder && -z $(ls -A "$folder") ]] || continue
    rmdir "$folder" 2>/dev/null || attempt install -d -m 0755 -o root -g root "$folder"
  done
  # The package manager deletes /opt together with the last package that has files there, so the directory is created again.
  mkdir -p /opt
}

# add_leftover WHAT: records something that stays on the host, such as "the packages".
add_leftover() {
  LEFTOVERS+=("$1")
}

# unreported_leftovers: prints the LEFTOVERS that no teardown has reported since the last boot, one a line.
unreported_leftovers() {
  local leftover
  for leftover in "${LEFTOVERS[@]}"; do grep -qsxF -- "$leftover" "$REPORTED_LEFTOVERS" || printf '%s\n' "$leftover"; done
}

# report_leftovers: makes the teardown fail if it has new leftovers. A warning would not reach the user: Pulumi only keeps the output of a
# deletion that fails. It erases the status lines of a successful one, and `pulumi destroy` runs no hooks that could print the warning.
# The teardown does not fail twice for the same leftovers. So a host that cannot be rebooted does not stay in the stack forever.
report_leftovers() {
  local new
  new=$(unreported_leftovers)
  [[ -n $new ]] || return 0
  printf '%s\n' "$new" >>"$REPORTED_LEFTOVERS"
  die "this had to stay on the host:$(printf '\n    %s' "${LEFTOVERS[@]}")" \
    "reboot the host, then repeat the command, which removes the rest. Without a reboot, that command leaves what still hangs, and succeeds"
}

note_leftovers() {
  if ((${#LEFTOVERS[@]} == 0)); then note "clean"; else note "ended, and has left: $(printf '%s; ' "${LEFTOVERS[@]}")"; fi
}

# refuse_leftovers: ends the step if something could not be removed. Unlike a teardown, a reset must be complete, because the host is used
# again.
refuse_leftovers() {
  ((${#LEFTOVERS[@]} == 0)) ||
    die "this host cannot be reset, because this stays:$(printf '\n    %s' "${LEFTOVERS[@]}")" "reboot the host, then $RUN_AGAIN"
}
