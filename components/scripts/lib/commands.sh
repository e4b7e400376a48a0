# Runs commands with their output in the step's log, and turns their failures into messages for the user.
# Uses lib/lib.sh (die, note), os/debian-repositories.sh (package_advice).

# Most fixes in messages end with these words. A kubeadm-ha command that runs a step replaces them with its own name.
RUN_AGAIN=${RUN_AGAIN:-"run \`pulumi up\` again"}
ETCD_IS_FULL="etcd is out of space (alarm NOSPACE): follow \"No space left\" in kubeadm-ha/docs/operate/etcd.md (delete what fills it,\
 and run \`kubeadm-ha etcd defragment\`), then $RUN_AGAIN"

# repair_advice HOST...: prints the fix for members of the cluster that `pulumi up` cannot bring back by itself.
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
# which would hide the message, or inside a command substitution whose exit code is not tested.
cannot_check() {
  die "not checked: $1" "$2, then $RUN_AGAIN"
}

# unmask UNIT: undoes `systemctl mask`, after which a unit can neither be enabled nor started.
unmask() {
  [[ ! /etc/systemd/system/$1 -ef /dev/null ]] || run_logged systemctl unmask "$1"
  [[ ! /run/systemd/system/$1 -ef /dev/null ]] || run_logged systemctl unmask --runtime "$1"
}

# run_or_die WHAT FIX COMMAND...: works like run_logged, with a message that explains the failure.
run_or_die() {
  local what=$1 advice=$2 lines said cause
  shift 2
  # The log's length so far tells where this command's output begins.
  lines=$(wc -l <"$LOG")
  if "$@" >>"$LOG" 2>&1; then return; fi
  what=${what:-"\`$(cut -c 1-120 <<<"$*")\` failed"}
  said=$(tail -n "+$((lines + 1))" "$LOG" | error_lines | cut -c 1-400 | sed 's/^/    /')
  if [[ $said =~ "database space exceeded"|NOSPACE ]]; then advice=$ETCD_IS_FULL; fi
  # package_advice prints a cause if it recognizes an error of the package manager.
  cause=$(tail -n "+$((lines + 1))" "$LOG" | package_advice)
  [[ -z $cause ]] || advice="$cause${advice:+. If that was not the reason: $advice}"
  die "$what:
$said" "${advice:+$advice; }the whole output is in $LOG on the host"
}

# error_lines < OUTPUT: picks at most 15 lines of a command's output for a message. It prefers the last lines that are marked as errors,
# then the end of the output, then the lines around the errors. kubeadm's table of system features and the package manager's noise are left
# out.
error_lines() {
  # sed removes colors, empty lines, that table and the noise. In awk, take(i) chooses line i while fewer than 15 are chosen. The order is:
  # the last line, the errors from the last one backward, the last 3 lines (15 without errors), and up to four lines on each side of an
  # error.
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
