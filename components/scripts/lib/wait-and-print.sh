# Waits for a command whose output the caller needs. wait_until alone would send that output to the log.
# Uses lib/wait.sh (wait_until).

# What the last attempt has printed.
LAST_OUTPUT=''

# wait_and_print SECONDS WHAT COMMAND...: is like wait_until, but prints the output of the last attempt, whether that has succeeded or not.
wait_and_print() {
  local code=0
  wait_until "$1" "$2" keep_output "${@:3}" || code=$?
  printf '%s' "$LAST_OUTPUT"
  return "$code"
}

keep_output() {
  LAST_OUTPUT=$("$@")
}
