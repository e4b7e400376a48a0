# Runs the user's own commands that must pass before and after a node's turn: kubernetes.rollout.beforeNode and afterNode.
# The functions share these arguments:
#   COMMANDS  a line of JSON for each command, with its `name`, its script (`run`) and its `timeoutSeconds`
#   SETTING   beforeNode or afterNode, for messages
#   NODE      the name of the node that has its turn
#   KIND      what the turn does: restart, drain, remove or pods; the user's script gets it as DISTURBANCE
# Uses api/kube.sh (ADMIN_CONF), lib/commands.sh (RUN_AGAIN), lib/lib.sh (as_number, die, note), lib/wait.sh (awaiting).
# Uses lib/words.sh (in_one_line).

# parse_user_commands COMMANDS SETTING NODE: ends the step if bash cannot parse one of the commands. config/checks/rules/hooks.ts does the
# same earlier, but the machine that runs Pulumi may have an old bash, or none.
parse_user_commands() {
  local commands command script complaint extglob
  [[ -n $1 ]] || return 0
  mapfile -t commands <<<"$1"
  for command in "${commands[@]}"; do
    script=$(jq -r .run <<<"$command") extglob=+O
    # A script may turn extglob on with `shopt`, but `bash -n` runs nothing. So extglob is on (-O) if the script mentions it, else off (+O).
    [[ $script != *extglob* ]] || extglob=-O
    # bash's messages decide, because its exit code is 0 after an error inside [[ ]]. Warnings and unprintable characters are dropped.
    complaint=$(LC_ALL=C bash --norc "$extglob" extglob -n <<<"$script" 2>&1 | sed -n '/warning: /d; s/^bash: //p' | tr -cd '\n -~') || true
    [[ -z $complaint ]] || die "bash cannot parse the command $(jq -r .name <<<"$command") of kubernetes.rollout.$2, so $3 was not touched: ${complaint%%$'\n'*}" \
      "correct the command; then $RUN_AGAIN"
  done
}

# run_user_commands COMMANDS SETTING NODE KIND: repeats each command until it passes, and ends the step when the command's time is over.
run_user_commands() {
  local commands command
  [[ -n $1 ]] || return 0
  mapfile -t commands <<<"$1"
  for command in "${commands[@]}"; do repeat_user_command "$command" "${@:2}"; done
}

# repeat_user_command JSON SETTING NODE KIND: repeats one command, which is a line of COMMANDS. The script reaches bash through a pipe, so
# `ps` does not show it. Its output goes to a temporary file, and not to the log.
repeat_user_command() {
  local begin=$SECONDS name limit left status said='' output=/run/kubeadm-ha/turn-$3-output
  name=$(jq -r .name <<<"$1")
  limit=$(jq -r .timeoutSeconds <<<"$1" | as_number)
  note "running the command $name of $2 for $3"
  while :; do
    # `left` is the time that remains. An attempt gets at least one second, because `timeout 0` would mean no limit.
    left=$((limit - (SECONDS - begin)))
    # The command runs in the background, because bash would not handle a signal until a foreground command has ended. The trap then kills
    # `timeout`, which passes the signal on to its process group. `9>&-` keeps the command from inheriting the step's lock.
    NODE=$3 DISTURBANCE=$4 KUBECONFIG=$ADMIN_CONF timeout -k 5 $((left > 0 ? left : 1)) \
      bash -e -o pipefail <(jq -r .run <<<"$1") >"$output" 2>&1 9>&- &
    trap 'kill $!' EXIT
    status=0
    wait $! || status=$?
    trap - EXIT
    # `said` describes the failure for messages. An attempt that has run out of time (124) may have printed nothing, so it keeps the
    # description of the attempt before it.
    [[ $status == 124 && -n $said ]] || said="it ends with exit code $status$(tail -n 3 "$output" | cut -c 1-300 | sed 's/^/\n    /' | tr -s '\n')"
    rm -f "$output"
    ((status != 0)) || return 0
    awaiting "your command $name for $3: $(in_one_line "$said")"
    sleep 3
    ((SECONDS - begin < limit)) || die "the command $name of kubernetes.rollout.$2 has not passed for $3 in $limit s: $said" \
      "remove the cause, or correct the command or its timeoutSeconds; then $RUN_AGAIN, which goes on here; the next nodes were not changed"
  done
}
