# Predicts what it would do to the running cluster's applications and volumes if nodes were drained or restarted (their "turns"). The step
# changes nothing, and needs no installed scripts. QUESTION is `TurnQuestion` of cli/shared/turns/preview.ts in JSON, and the answer is
# `TurnPreview`.
# Uses lib/lib.sh (WITHOUT_LOCK, die), turns/clearance.sh (old_key_cutoff_time), turns/preview.jq (JQ_PREVIEW).
# Uses turns/survey.sh (ask_survey, assume_nodes, survey).
: "${HOST_NAME:?}" "${QUESTION:?}" "${RULES:=}"

export WITHOUT_LOCK=yes

main() {
  local before lists=(nodes pods volumes owners budgets)
  # A question without turns only asks which turns have not ended.
  if jq -e '. == {turns: []}' <<<"$QUESTION" >/dev/null; then lists=(nodes); fi
  { survey "${lists[@]}" && before=$(old_key_cutoff_time); } ||
    die "the Kubernetes API does not list the cluster's pods" "see \`kubeadm-ha status\`, repair the cluster, then try again"
  assume_nodes "$(jq -c .joining <<<"$QUESTION")"
  # In a large cluster, the question is too long for an argument.
  # shellcheck disable=SC2016 # These variables are jq's.
  ask_survey "$JQ_PREVIEW"' $question[0] | preview($before)' --slurpfile question <(printf '%s' "$QUESTION") --arg before "$before"
}
