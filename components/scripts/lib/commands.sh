# Runs commands with their output in the step's log (the file LOG), and turns their failures into messages for the user.
# A message says what is wrong, and then gives a fix: what the user should do.
# Uses lib/lib.sh (LOG, die, note).

# Exception for RUN_AGAIN: most fixes end with these words, and a step that a command runs instead of Pulumi names that command here.
RUN_AGAIN=${RUN_AGAIN:-"run \`pulumi up\` again"}
ETCD_IS_FULL="etcd is out of space (alarm NOSPACE): follow \"No space left\" in kubeadm-ha/docs/operate/etcd.md (delete what fills it,\
 and run \`kubeadm-ha etcd defragment\`), then $RUN_AGAIN"
# These patterns say how an error of the package manager begins, and which of its lines explain nothing.
PACKAGE_ERROR='E: |dpkg: error'
PACKAGE_NOISE='^ +- (SHA|MD5|Filesize)'
CAUSE_FINDER=finds_no_cause

# find_causes_with FUNCTION: lets this function read the output of a command that has failed. What it prints becomes the first fix.
find_causes_with() {
  CAUSE_FINDER=$1
}

finds_no_cause() {
  cat >/dev/null
}

# repair_advice HOST...: prints the fix for hosts that `pulumi up` cannot bring back by itself, such as
# "run `kubeadm-ha repair cp1`, `kubeadm-ha repair cp2`, then run `pulumi up` again".
repair_advice() {
  printf 'run %sthen %s' "$(printf "\`kubeadm-ha repair %s\`, " "$@")" "$RUN_AGAIN"
}

# run_logged COMMAND...: runs the command. If the command fails, the step ends with the errors from its output.
run_logged() {
  run_or_die "" "" "$@"
}

# attempt COMMAND...: runs the command. If the command fails, the step notes that and continues.
attempt() {
  "$@" >>"$LOG" 2>&1 || note "\`${*:1:3}\` failed; continuing"
}

# cannot_check WHAT FIX: ends the step, because a check that protects data or the API could not run. Do not call this inside wait_until,
# which would hide the message. Inside $(…) it only ends the subshell, so the caller must test the exit code.
cannot_check() {
  die "not checked: $1" "$2, then $RUN_AGAIN"
}

# unmask UNIT: undoes `systemctl mask`, after which a unit can neither be enabled nor started.
unmask() {
  # A masked unit is a link to /dev/null: in /etc, or in /run if it is only masked until the next boot.
  [[ ! /etc/systemd/system/$1 -ef /dev/null ]] || run_logged systemctl unmask "$1"
  [[ ! /run/systemd/system/$1 -ef /dev/null ]] || run_logged systemctl unmask --runtime "$1"
}

# run_or_die WHAT FIX COMMAND...: runs the command. If it fails, the step ends with WHAT, the errors from the command's output, and FIX.
# Both texts may be empty. WHAT then names the command.
run_or_die() {
  local what=$1 advice=$2 lines said cause
  shift 2
  # The log's length so far tells where this command's output begins.
  lines=$(wc -l <"$LOG")
  if "$@" >>"$LOG" 2>&1; then return; fi
  what=${what:-"\`$(cut -c 1-120 <<<"$*")\` failed"}
  said=$(tail -n "+$((lines + 1))" "$LOG" | error_lines | cut -c 1-400 | sed 's/^/    /')
  # Any command that writes to the API fails if etcd is full. The caller's fix would not help then.
  if [[ $said =~ "database space exceeded"|NOSPACE ]]; then advice=$ETCD_IS_FULL; fi
  cause=$(tail -n "+$((lines + 1))" "$LOG" | "$CAUSE_FINDER")
  [[ -z $cause ]] || advice="$cause${advice:+. If that was not the reason: $advice}"
  die "$what:
$said" "${advice:+$advice; }the whole output is in $LOG on the host"
}

# error_lines < OUTPUT: picks at most 15 lines of a command's output for a message, and prints them in their original order. It chooses:
#   1. the last line
#   2. the lines that look like errors, from the last one backward
#   3. the last 3 lines, or the last 15 if there is no error
#   4. up to four lines on each side of each error
error_lines() {
  # sed removes colors, empty lines, kubeadm's table of system features, and apt's lines that explain nothing (PACKAGE_NOISE).
  # PACKAGE_ERROR matches the errors of apt and dpkg. In awk, take(i) chooses line i while fewer than 15 are chosen, and `errors` has the
  # numbers of the n lines with errors.
  sed -E 's/\x1b\[[0-9;]*[A-Za-z]//g; /^$|^(OS|KERNEL_VERSION|(CGROUPS|CONFIG)_\w+): /d' | sed -E "/$PACKAGE_NOISE/d" |
    awk -v package_error="^[ \t]*($PACKAGE_ERROR)" '
    function take(i) { if (i in line && !(i in taken) && count++ < 15) taken[i] }
    { line[NR] = $0 }
    /^[ \t]*(\[(ERROR|ALERT)|[Ee]rror[: ]|[Ff]atal|panic:)/ || $0 ~ package_error { errors[++n] = NR }
    END {
      take(NR)
      for (e = n; e; e--) take(errors[e])
      for (i = 1; i < (n ? 3 : 15); i++) take(NR - i)
      for (i = 1; i < 5; i++) for (e = n; e; e--) { take(errors[e] + i); take(errors[e] - i) }
      for (i = 1; i <= NR; i++) if (i in taken) print line[i]
    }'
}
