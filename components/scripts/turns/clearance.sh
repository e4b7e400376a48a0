# Decides whether a turn may begin: whether the applications can do without its nodes now.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses api/cluster-record.sh (cluster_record), lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (as_number, die).
# Uses lib/wait.sh (awaiting, wait_until), lib/words.sh (first_lines), turns/drain.sh (longest_turn_seconds).
# Uses turns/survey.sh (ask_survey, survey), turns/turn-rules.sh (may_interrupt_advice), turns/verdict.jq (JQ_VERDICT).
# Reads the parameters KUBELET, REBOOTS.

# This lock makes sure that turns which begin at the same time are checked one after the other.
TURNS_LOCK=/run/kubeadm-ha/turns-lock

# describe_turn KIND NODE...: prints the JSON that other functions take as TURN. judgement.jq explains its fields. Two are parameters:
# - KUBELET: the JSON of the kubelet's new settings that decide which pods it accepts, by their resources and their sysctls.
# - REBOOTS: `true` if the host may go down after a drain.
describe_turn() {
  local before=''
  [[ $1 != pods ]] || before=$(old_key_cutoff_time)
  printf '%s\n' "${@:2}" | jq -Rnc --arg kind "$1" --argjson kubelet "${KUBELET:-null}" --argjson reboots "${REBOOTS:-false}" \
    --arg podsBefore "$before" '{$kind, nodes: [inputs], $kubelet, $reboots, $podsBefore}'
}

# old_key_cutoff_time: prints the cutoff time that a rotation of keys has left in the cluster's record, or nothing. Pods that started before
# that time may still depend on an old key.
old_key_cutoff_time() {
  cluster_record keys | jq -Rr 'fromjson? | .podsBefore // empty'
}

# await_clearance TURN CALLER [COMMAND...]: waits until no application blocks the turn. It only waits if the end of another turn or a
# starting pod may help. Otherwise, or when the time is up, it fails the step.
# Once the turn is clear, COMMAND runs with the verdict as its last argument. No other turn is checked until it ends or calls unlock_turns.
await_clearance() {
  local turn=$1 caller=$2 begin=$SECONDS limit verdict state other_turns previous_other_turns=''
  limit=$(longest_turn_seconds | as_number)
  install -d -m 0700 "${TURNS_LOCK%/*}"
  while :; do
    lock_turns
    wait_until 60 "the API" survey nodes pods volumes owners budgets ||
      cannot_check "which applications run on the nodes, so none was touched" "see that the API answers"
    verdict=$(judge_turn "$turn")
    state=$(jq -r .state <<<"$verdict")
    if [[ $state == clear ]] && (($# > 2)); then "${@:3}" "$verdict"; fi
    unlock_turns
    [[ $state != clear ]] || return 0
    other_turns=$(jq -r .otherTurns <<<"$verdict")
    # The time limit starts again whenever the list of other turns changes.
    if [[ $other_turns != "$previous_other_turns" ]]; then begin=$SECONDS previous_other_turns=$other_turns; fi
    if [[ $state != wait ]] || ((SECONDS - begin >= limit)); then refuse_turn "$turn" "$caller" "$verdict"; fi
    awaiting "${other_turns:+the turn of $other_turns, or }another Ready pod of $(jq -r .blocking <<<"$verdict")"
    sleep 2
  done
}

lock_turns() {
  exec 8>"$TURNS_LOCK"
  flock 8
}

unlock_turns() {
  exec 8>&-
}

# judge_turn TURN: prints the verdict on the turn, by the last survey. It is JSON, whose fields verdict.jq explains.
judge_turn() {
  ask_survey "$JQ_VERDICT"' verdict($turn)' --argjson turn "$1"
}

# refuse_turn TURN CALLER VERDICT: ends the step, and says why the applications block the turn, and what helps.
refuse_turn() {
  local turn=$1 caller=$2 verdict=$3 other_turns fixes waivable advice=''
  other_turns=$(jq -r .otherTurns <<<"$verdict")
  fixes=$(jq -r .fixes <<<"$verdict")
  waivable=$(jq -r .waivable <<<"$verdict")
  [[ -z $other_turns ]] || advice+="let the turn of $other_turns end, or if it was interrupted, \`kubectl uncordon\` that node; or "
  [[ -z $fixes ]] || advice+="$fixes; "
  [[ -z $waivable ]] || advice+="give each application a Ready pod on another node, or a node that takes its pods;\
 or accept the interruption: $(may_interrupt_advice "$caller" "$waivable"); "
  die "$(jq -r '.nodes | join(", ")' <<<"$turn") cannot be taken out of service now, and no pod there was touched:
$(first_lines "$(jq -r '"    \(.reasons[])"' <<<"$verdict")")" "${advice}then $RUN_AGAIN"
}
