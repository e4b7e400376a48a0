# Waits for a condition with a time limit, and reports long waits.
# Uses lib/lib.sh (LOG, as_number, note, print_text).

SHOWS_PROGRESS=''
# The last text of `awaiting`, which is not repeated, and its time. -7 allows the first text after three seconds.
AWAITED='' AWAITED_AT=-7

# wait_until SECONDS WHAT COMMAND...: repeats the command until it succeeds, and fails when the time is up. WHAT names the wait in the log.
wait_until() {
  local limit=$1 what=$2 begin=$SECONDS
  shift 2
  until "$@" >>"$LOG" 2>&1; do
    ((SECONDS - begin < $(as_number "$limit"))) || return 1
    sleep 0.3
  done
  waited "$begin" "$what"
}

# wait_for_output SECONDS WHAT COMMAND...: works like wait_until, but prints the output of the last try, even if that has failed.
wait_for_output() {
  local limit=$1 what=$2 begin=$SECONDS output
  shift 2
  until output=$("$@" 2>>"$LOG"); do
    ((SECONDS - begin < $(as_number "$limit"))) || { printf %s "$output" && return 1; }
    sleep 0.3
  done
  waited "$begin" "$what"
  printf %s "$output"
}

# waited BEGIN WHAT: notes in the log how long a wait took, if that was two seconds or more. BEGIN is an earlier value of SECONDS.
waited() {
  local seconds=$((SECONDS - ${1//[^0-9]/}))
  ((seconds < 2)) || note "waited $seconds s for $2"
}

# show_progress: turns `awaiting` on.
show_progress() {
  SHOWS_PROGRESS=yes
}

# awaiting TEXT: tells the user what the step waits for, after show_progress: on standard error, and at most every ten seconds. It
# prints in a subshell, so that writing to a broken SSH connection only ends that subshell, and not the step.
awaiting() {
  [[ -n $SHOWS_PROGRESS && $1 != "$AWAITED" ]] && ((SECONDS >= AWAITED_AT + 10)) || return 0
  AWAITED=$1 AWAITED_AT=$SECONDS
  (print_text "waiting for ${1:0:600}" >&2) || true
}
