# Takes a "survey": a snapshot of the cluster, from which the .jq files of this directory decide whether a node can be taken out of service.
# The API sends a list in pages. Each page is reduced to the needed fields at once, because a large cluster's pods take a hundred megabytes.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses api/api-requests.sh (api_get), api/test-objects.sh (PROBE), turns/budgets.jq (JQ_BUDGETS), turns/health.jq (JQ_HEALTH).
# Uses turns/judgement.jq (JQ_JUDGEMENT), turns/placement.jq (JQ_PLACEMENT), turns/recovery.jq (JQ_RECOVERY).
# Uses turns/selectors.jq (JQ_SELECTORS), turns/survey.jq (JQ_SURVEY), turns/turn-record.jq (JQ_TURN_RECORD).
# Uses turns/turn-rules.sh (TURN_RULES).

# The lists that were read last, each with a line of JSON for each object, as the functions *_entry of survey.jq make it.
declare -gA SURVEY=()
# What stands before each program that ask_survey runs. The files that read $cluster must come after its definition.
JQ_OF_TURNS="$JQ_SURVEY $JQ_SELECTORS $JQ_PLACEMENT ([inputs] | indexed_cluster) as \$cluster |
  $JQ_HEALTH $JQ_BUDGETS $JQ_JUDGEMENT $JQ_RECOVERY"

# ask_survey PROGRAM [JQ-OPTION...]: runs a program of jq, which can use the survey as $cluster, and the rules for turns as $rules.
ask_survey() {
  TZ=UTC jq -nrc "${@:2}" --argjson rules "$TURN_RULES" "$JQ_OF_TURNS $1" <<<"${SURVEY[*]}"
}

# survey LIST...: reads these lists, each of which is `nodes`, `pods`, `volumes`, `owners` (Deployments, StatefulSets and DaemonSets) or
# `budgets` (PodDisruptionBudgets). The other lists stay as they were. It fails if the API does not answer.
survey() {
  local list found
  for list; do
    found=$("entries_of_$list") || return 1
    SURVEY[$list]=$found
  done
}

# survey_once LIST: reads the list, unless it has been read before.
survey_once() {
  [[ -n ${SURVEY[$1]+read} ]] || survey "$1"
}

# survey_pods_in NAMESPACES: reads the list `pods` for a caller that only needs those of these namespaces, or all if it names none. Each
# namespace takes a request of its own, so all pods are also read if there are more than three.
survey_pods_in() {
  local namespaces namespace found
  read -ra namespaces <<<"$1"
  if ((${#namespaces[@]} < 1 || ${#namespaces[@]} > 3)); then namespaces=(''); fi
  found=$(for namespace in "${namespaces[@]}"; do entries_of_pods "$namespace" || exit 1; done) || return 1
  SURVEY['pods']=$found
}

# assume_nodes NODES: adds a JSON list of nodes that are about to join. They count as Ready, because they can take pods.
assume_nodes() {
  SURVEY['assumed']=$(jq -c '.[]? | {node: (. + {ready: true, cordoned: false})}' <<<"$1")
}

# forget_volumes CLAIMS: drops the volumes of a JSON list of claims, so that they tie no pod to a node.
forget_volumes() {
  SURVEY['volumes']=$(jq -c --argjson claims "$1" 'select(.volume.claim | IN($claims[]) | not)' <<<"${SURVEY['volumes']}")
}

entries_of_nodes() {
  pages_of /api/v1/nodes? | jq -c "$JQ_TURN_RECORD $JQ_SURVEY"' .items[]? | node_entry(turn)'
}

# entries_of_pods [NAMESPACE]: leaves out the pods that have succeeded or failed.
entries_of_pods() {
  pages_of "/api/v1${1:+/namespaces/$1}/pods?fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&" |
    jq -c --arg probe "$PROBE" "$JQ_SURVEY"' .items[]? | pod_entry($probe)'
}

entries_of_volumes() {
  pages_of /api/v1/persistentvolumes? | jq -c "$JQ_SURVEY"' .items[]? | volume_entry'
}

entries_of_owners() {
  local kind
  for kind in Deployment StatefulSet DaemonSet; do
    pages_of "/apis/apps/v1/${kind,,}s?" | jq -c --arg kind "$kind" "$JQ_SURVEY"' .items[]? | owner_entry($kind)' || return 1
  done
}

entries_of_budgets() {
  pages_of /apis/policy/v1/poddisruptionbudgets? | jq -c "$JQ_SURVEY"' .items[]? | budget_entry'
}

# pages_of PATH: prints each page of a list. PATH ends in `?` or `&`, because a query is appended. Before its items, a page has the field
# `continue`: the token for the next page, in Base64.
# Exception for pages_of: to find the token, jq would have to parse each page a second time, which is most of a large survey's work.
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
