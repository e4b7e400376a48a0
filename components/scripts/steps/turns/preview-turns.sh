# Predicts what it would do to the running cluster's applications and volumes if nodes were drained or restarted (their "turns"). The step
# changes nothing, and needs no installed scripts. QUESTION is `TurnQuestion` of cli/shared/turns/preview.ts in JSON, and the answer is
# `TurnPreview`.
# Uses lib/lib.sh (WITHOUT_LOCK, die), turns/survey.sh (SURVEY, ask_survey, survey), turns/turn.sh (old_key_cutoff_time).
: "${HOST_NAME:?}" "${QUESTION:?}" "${RULES:=}"

export WITHOUT_LOCK=yes

main() {
  local before lists=(nodes pods volumes owners budgets)
  # A question without turns only asks which turns have not ended.
  [[ $QUESTION != '{"turns":[]}' ]] || lists=(nodes)
  # `survey` reads these lists from the API. A pod that started before the cutoff time, if there is one, may have an old key.
  { survey "${lists[@]}" && before=$(old_key_cutoff_time); } ||
    die "the Kubernetes API does not list the cluster's pods" "see \`kubeadm-ha status\`, repair the cluster, then try again"
  # The question is too long for an argument in a large cluster, so it becomes an entry of the survey, which jq reads from standard input.
  # Nodes that are about to join are added as Ready nodes, because they can take pods.
  # shellcheck disable=SC2034 # ask_survey reads it.
  SURVEY['question']=$(jq -c '{question: .}, (.joining[]? | {node: (. + {ready: true, cordoned: false})})' <<<"$QUESTION")
  # `judge` and `volumes_only_on` are in judgement.jq. An obstacle that waiting may remove is shown as `waits`.
  # shellcheck disable=SC2016 # These variables are jq's.
  ask_survey '$cluster.question as $question | ($question.leaving // []) as $leaving | ($question.lost // []) as $lost | {
    turns: [$question.turns[] | . as $turn | {nodes, kind, applications: [
      judge(. + {podsBefore: $before})[] | select(.effect != "none")
        | {application, kind, effect: (if .effect == "blocks" and .mayClear then "waits" else .effect end), why, fix, pods, budgets} | del(.why, .fix | nulls)]}],
    volumes: [volumes_only_on($leaving + $lost)[] | {claim, volume, nodes, effect: (if is_written_off($lost) then "lost" else "blocks" end)}],
    unfinished: [$cluster.nodes[] | select(.turn) | {node: .name, by: .turn.by}]}' --arg before "$before"
}
