# Takes a "survey": a snapshot of the cluster, from which the .jq files of this directory decide whether a node can be taken out of service.
# `survey` fills the array SURVEY, and ask_survey queries it. SURVEY has five lists, each with a line of JSON for each object: nodes, pods,
# volumes, owners (Deployments, StatefulSets and DaemonSets) and budgets (PodDisruptionBudgets).
# The API sends a list in pages. Each page is reduced to the needed fields at once, because a large cluster's pods take a hundred megabytes.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses api/api-requests.sh (api_get), api/test-objects.sh (PROBE), turns/budgets.jq (JQ_BUDGETS), turns/health.jq (JQ_HEALTH).
# Uses turns/judgement.jq (JQ_JUDGEMENT), turns/placement.jq (JQ_PLACEMENT), turns/recovery.jq (JQ_RECOVERY).
# Uses turns/selectors.jq (JQ_SELECTORS), turns/survey.jq (JQ_SURVEY), turns/turn-record.sh (TURN_OF_NODE).
# Reads the parameters RULES.

declare -gA SURVEY=()

# survey LIST...: reads these lists, each of which is `nodes`, `pods`, `volumes`, `owners` or `budgets`. The other lists stay as they were.
# It fails if the API does not answer. If the caller's NAMESPACES has up to three names, only the pods of those namespaces are read.
survey() {
  local list found
  for list; do
    found=$("survey_$list") || return 1
    SURVEY[$list]=$found
  done
}

# Each function survey_LIST prints one list. A filter of survey.jq, such as `node_entry`, reduces each object to the needed fields.
# The jq function `turn` gives the record of a Node's turn (turn-record.sh).
survey_nodes() {
  survey_list /api/v1/nodes? 'node_entry(turn)'
}

# survey_pods: reads the pods that have neither succeeded nor failed, except those of the smoke test, whose label is $probe.
survey_pods() {
  local namespaces prefix prefixes=('') query='pods?fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&'
  read -ra namespaces <<<"${NAMESPACES:-}"
  # With one to three namespaces, each gets a request of its own, with a prefix such as /namespaces/shop.
  if ((${#namespaces[@]} >= 1 && ${#namespaces[@]} <= 3)); then prefixes=("${namespaces[@]/#//namespaces/}"); fi
  for prefix in "${prefixes[@]}"; do survey_list "/api/v1$prefix/$query" 'pod_entry($probe)' || return 1; done
}

survey_volumes() {
  survey_list /api/v1/persistentvolumes? volume_entry
}

survey_owners() {
  local kind
  for kind in Deployment StatefulSet DaemonSet; do survey_list "/apis/apps/v1/${kind,,}s?" "owner_entry(\"$kind\")" || return 1; done
}

survey_budgets() {
  survey_list /apis/policy/v1/poddisruptionbudgets? budget_entry
}

# survey_list PATH FILTER: prints what a filter of survey.jq makes of each item. PATH ends in `?` or `&`, because a query is appended.
# JQ_SURVEY has the text of survey.jq, and TURN_OF_NODE defines `turn`.
survey_list() {
  pages_of "$1" | jq -c --arg probe "$PROBE" "$TURN_OF_NODE $JQ_SURVEY .items[]? | $2"
}

# pages_of PATH: prints each page of a list. Before its items, a page has the field `continue`: the token for the next page, in Base64.
pages_of() {
  local page head next=''
  while :; do
    page=$(api_get "$1limit=500${next:+&continue=$next}") || return 1
    printf '%s\n' "$page"
    # Only the page's beginning is searched, so that no item's text is taken for the token.
    head=${page:0:4096}
    [[ ${head%%\"items\"*} =~ \"continue\":\ *\"([^\"]+) ]] || return 0
    next=${BASH_REMATCH[1]//+/%2B}
  done
}

# ask_survey FILTER [JQ-OPTION...]: runs a jq filter. The filter can use the functions of the .jq files, the survey as $cluster, and RULES
# (the rules for turns, see turn.sh) as $rules. Each variable JQ_NAME has the text of NAME.jq. The files that read $cluster must come after
# its definition.
ask_survey() {
  TZ=UTC jq -nrc "${@:2}" --argjson rules "${RULES:-null}" \
    "$JQ_SURVEY $JQ_SELECTORS $JQ_PLACEMENT ([inputs] | indexed_cluster) as \$cluster | $JQ_HEALTH $JQ_BUDGETS $JQ_JUDGEMENT $JQ_RECOVERY $1" <<<"${SURVEY[*]}"
}
