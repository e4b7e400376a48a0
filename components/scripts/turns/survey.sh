# Reads what the judgement of a turn needs into SURVEY: under each list's name, a line of JSON for each node, pod, volume, owner and budget. Lists come in pages,
# and each page is cut down at once, because the pods of a large cluster have a hundred megabytes.
# shellcheck disable=SC2016 # These variables are jq's.

declare -gA SURVEY=()

# Since when a pod's oldest container runs, if the pod has a token for the API.
TOKEN_SINCE='def token_since: if any(.spec.volumes[]?.projected.sources[]?; .serviceAccountToken)
  then [.status.containerStatuses[]?.state.running.startedAt | values] | min else null end;'

SURVEY_NODE='{node: {name: .metadata.name, labels: (.metadata.labels // {}), taints: (.spec.taints // []), cordoned: (.spec.unschedulable == true),
  ready: any(.status.conditions[]?; .type == "Ready" and .status == "True"), capacity: .status.capacity, allocatable: .status.allocatable,
  minor: (.status.nodeInfo.kubeletVersion // "" | split(".")[1] // "0" | tonumber), turn: turn}}'

# An application is named NAMESPACE/KIND.GROUP/NAME after the owner of its pods, and a Deployment after itself. A pod's `role` is `static`,
# `daemon`, `bare` without an owner, `task` if it runs only once, and otherwise `replica`. The API accepts any text as an owner's kind and name,
# so they are percent-encoded: an application is one word in lines, messages and options.
SURVEY_POD='.metadata as $meta | .spec as $spec | select($meta.labels["app.kubernetes.io/name"] != $probe or $meta.namespace != "kube-system")
  | (first($meta.ownerReferences[]? | select(.controller)) // {kind: "Pod", apiVersion: "v1", name: $meta.name}) as $owner
  | "-\($meta.labels["pod-template-hash"])" as $hash | (first(.status.conditions[]? | select(.type == "Ready")) // {}) as $ready
  | {pod: {namespace: $meta.namespace, name: $meta.name, uid: $meta.uid, labels: $meta.labels, node: $spec.nodeName,
    application: "\($meta.namespace)/\(if $owner.kind == "ReplicaSet" and ($owner.name | endswith($hash))
      then "Deployment.apps/\($owner.name | rtrimstr($hash) | @uri)"
      else "\([$owner.kind] + ($owner.apiVersion | split("/")[:-1]) | join(".") | @uri)/\($owner.name | @uri)" end)",
    role: ({Node: "static", DaemonSet: "daemon", Pod: "bare"}[$owner.kind] // if ($spec.restartPolicy // "Always") == "Always" then "replica" else "task" end),
    ending: ($meta.deletionTimestamp != null), grace: $spec.terminationGracePeriodSeconds, created: $meta.creationTimestamp,
    ready: ($ready.status == "True"), changed: ($ready.lastTransitionTime // $meta.creationTimestamp),
    unschedulable: ($spec.nodeName == null and any(.status.conditions[]?; .reason == "Unschedulable")),
    probed: ([$spec.containers[] | .readinessProbe // .startupProbe // empty] != []), tokenSince: token_since,
    requests: [($spec.containers[], ($spec.initContainers[]? | select(.restartPolicy == "Always"))).resources.requests, $spec.overhead | values],
    initRequests: [$spec.initContainers[]? | .resources.requests | values], sysctls: [$spec.securityContext.sysctls[]?.name],
    claims: [$spec.volumes[]?.persistentVolumeClaim.claimName | values], scratch: [$spec.volumes[]? | select(.ephemeral).name],
    wants: {selector: $spec.nodeSelector, terms: $spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms,
      tolerations: ($spec.tolerations // [])}}}'

SURVEY_VOLUME='select(.status.phase == "Bound" and .spec.nodeAffinity.required)
  | {volume: {name: .metadata.name, claim: "\(.spec.claimRef.namespace)/\(.spec.claimRef.name)", terms: .spec.nodeAffinity.required.nodeSelectorTerms}}'

SURVEY_OWNER='{owner: {key: "\(.metadata.namespace)/\($list | rtrimstr("List")).apps/\(.metadata.name)", value: .spec.replicas}}'

SURVEY_BUDGET='select(.status.disruptionsAllowed == 0) | {budget: {namespace: .metadata.namespace, name: .metadata.name, selector: .spec.selector}}'

# survey LIST...: each is `nodes`, `pods`, `volumes`, `owners` or `budgets`. The others stay as they were read. It fails if the API does
# not answer. If the caller's NAMESPACES names a few, only their pods are read.
survey() {
  local list found
  for list; do
    found=$("survey_$list") || return 1
    SURVEY[$list]=$found
  done
}

survey_nodes() {
  survey_list /api/v1/nodes? "$SURVEY_NODE"
}

survey_pods() {
  local namespaces prefix prefixes=('') query='pods?fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&'
  read -ra namespaces <<<"${NAMESPACES:-}"
  ((${#namespaces[@]} == 0 || ${#namespaces[@]} > 3)) || prefixes=("${namespaces[@]/#//namespaces/}")
  for prefix in "${prefixes[@]}"; do survey_list "/api/v1$prefix/$query" "$SURVEY_POD" || return 1; done
}

survey_volumes() {
  survey_list /api/v1/persistentvolumes? "$SURVEY_VOLUME"
}

survey_owners() {
  survey_list /apis/apps/v1/deployments? "$SURVEY_OWNER" && survey_list /apis/apps/v1/statefulsets? "$SURVEY_OWNER"
}

survey_budgets() {
  survey_list /apis/policy/v1/poddisruptionbudgets? "$SURVEY_BUDGET"
}

# survey_list PATH FILTER: prints what jq's filter makes of each item.
survey_list() {
  pages_of "$1" | jq -c --arg probe "$PROBE" "$TURN_OF_NODE $TOKEN_SINCE"' .kind as $list | .items[]? | '"$2"
}

# pages_of PATH: prints each page of a list. The API names the next page before the items, with a token in Base64.
pages_of() {
  local page head next=''
  while :; do
    page=$(kube get --raw "$1limit=500${next:+&continue=$next}") || return 1
    printf '%s\n' "$page"
    head=${page:0:4096}
    [[ ${head%%\"items\"*} =~ \"continue\":\ *\"([^\"]+) ]] || return 0
    next=${BASH_REMATCH[1]//+/%2B}
  done
}

# ask_survey FILTER [JQ-OPTION...]: runs a filter that has the functions of placement.sh, and gets the survey as $cluster, and RULES as $rules.
ask_survey() {
  TZ=UTC jq -nrc "${@:2}" --argjson rules "${RULES:-null}" "$SELECTORS $PLACEMENT"'
    def grouped(key): group_by(key) | map({key: (.[0] | key), value: .}) | from_entries;
    ([inputs] | ([.[].volume | values] | INDEX(.claim)) as $volumes
      | [.[].pod | values | if .claims == [] then . else .wants.volumes = [$volumes["\(.namespace)/\(.claims[])"] | values] end] as $pods
      | {nodes: ([.[].node | values] | INDEX(.name)), $volumes, records: [.[].node.turn | values],
        replicas: ([.[].owner | values] | from_entries), budgets: ([.[].budget | values] | grouped(.namespace)),
        onNode: ($pods | grouped(.node // "")), ofApplication: ($pods | grouped(.application)), question: ([.[].question | values][0])}) as $cluster | '"$1" <<<"${SURVEY[*]}"
}
