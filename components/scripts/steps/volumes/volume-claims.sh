# The part of `kubeadm-ha volumes` that talks to the Kubernetes API, on a control plane node (docs/develop/design.md#moving-a-volume).
# The step runs the function claims_ACTION. A move calls these actions in this order: judge, record, stop, bind, restart, await, forget.
# REQUEST is the action's argument in JSON. It may have `claims` as NAMESPACE/NAME, the target `node`, and the new PersistentVolumes as
# `volumes`. cli/commands/volumes/claims.ts has the types of the requests and the answers.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses api/api-requests.sh (api_get), api/kube.sh (kube), cluster/readings.sh (VOLUME_MOVES).
# Uses lib/commands.sh (RUN_AGAIN, attempt, cannot_check, run_logged), lib/fault.sh (FAULT).
# Uses lib/lib.sh (LOG, WITHOUT_LOCK, as_number, die, warn), lib/lock.sh (take_over_lock, use_lock).
# Uses lib/wait.sh (awaiting, show_progress, wait_until), lib/words.sh (last_error_line), turns/drain.jq (JQ_DRAIN).
# Uses turns/drain.sh (drain_advice, evict_pods), turns/survey.sh (ask_survey, forget_volumes, pages_of, survey, survey_pods_in).
# Uses turns/turn-rules.sh (ready_seconds), volumes/volume-move.jq (JQ_VOLUME_MOVE).
: "${HOST_NAME:?}" "${ACTION:?}" "${REQUEST:?}" "${DRAIN_SECONDS:?}" "${RULES:=}"

RUN_AGAIN="run the command again"
# This annotation marks a PersistentVolume to which a move has given the reclaim policy `Retain`.
RETAINED_FOR_MOVE=kubeadm-ha/retained-for-move
# The actions that only read take no lock. The others take a lock of their own, and show the user what they wait for.
case $ACTION in
  list | judge) export WITHOUT_LOCK=yes ;;
  # A step that still holds this lock has lost its caller.
  *) use_lock volume-claims && take_over_lock && show_progress ;;
esac

main() {
  "claims_$ACTION"
}

# requested JQ-FILTER: prints a part of the request.
requested() {
  jq -rc "$1" <<<"$REQUEST"
}

# ask_about_claims PROGRAM [JQ-OPTION...]: works like ask_survey. The program can also use $request, and the functions of volume-move.jq.
ask_about_claims() {
  ask_survey "$JQ_DRAIN $JQ_VOLUME_MOVE $1" --argjson request "$REQUEST" "${@:2}"
}

# claims_list: prints a line of JSON for each pod with claims, each volume that is tied to a node, each claim, and each move under way.
# `isScratch` marks the claim of an ephemeral volume.
claims_list() {
  {
    survey pods && ask_survey '$cluster.onNode[][] | select(.claims != []) | {pod: {name, claims: ["\(.namespace)/\(.claims[])"],
      application: (.application | short_name), isEnding: (.ending != null), isPending: .pending, isReady: .ready}}' &&
      pages_of /api/v1/persistentvolumes? |
      jq -c '.items[]? | select(.spec.nodeAffinity) | {volume: del(.metadata.managedFields, .status)}' &&
      pages_of /api/v1/persistentvolumeclaims? |
      jq -c '.items[]?.metadata | select(.deletionTimestamp == null)
        | {claim: {uid, isScratch: any(.ownerReferences[]?; .kind == "Pod")}}' &&
      pages_of "$VOLUME_MOVES&" | jq -c '.items[]? | {move: (.data.move | fromjson)}'
  } || die "the Kubernetes API does not list the volumes" "see \`kubeadm-ha status\`, repair the cluster, then $RUN_AGAIN"
}

# claims_judge: prints what the move would do to each application. For each node, it also prints why the claims' pods could not run there.
claims_judge() {
  survey nodes pods volumes owners budgets || cannot_check "which applications use the volumes, so none was stopped" "see that the API answers"
  # The volumes' present node would rule out every other node.
  forget_volumes "$(requested .claims)"
  ask_about_claims 'move_preview($request)'
}

# claims_record: records the move in a ConfigMap. It first tries the new PersistentVolumes in a dry run, because an admission policy that
# refuses them must do so before the old volumes are deleted.
claims_record() {
  local said
  # The trial objects get another name, because the old volumes still exist.
  said=$(requested '{apiVersion: "v1", kind: "List", items: [.volumes[] | .metadata.name += "-trial"]}' | kube create --dry-run=server -f - 2>&1) ||
    die "the API would refuse the PersistentVolume for the target, so nothing was changed: $(last_error_line "$said")" \
      "let the admission policy or the webhook accept it, then $RUN_AGAIN"
  requested '{apiVersion: "v1", kind: "ConfigMap", metadata: {namespace: "kube-system", name, labels: {"kubeadm-ha/volume-move": ""}},
    data: {move: (.move | tojson)}}' | kube create -f - >/dev/null
}

# claims_forget: deletes the record of the move.
claims_forget() {
  kube -n kube-system delete configmap "$(requested .name)" --ignore-not-found >/dev/null
}

# claims_stop: evicts all pods that use the claims.
claims_stop() {
  evict_users all
}

# claims_restart: evicts the pods that have waited for the volume during the move. Such a pod is either on another node than the target,
# or it is pending on the target, where the next try to use the volume would only come in two minutes.
claims_restart() {
  local node
  node=$(requested .node)
  evict_users waiting
  [[ $(kube get node "$node" -o 'jsonpath={.spec.unschedulable}') != true ]] ||
    warn "$node is cordoned, so no new pod starts on the volumes there" "run \`kubectl uncordon $node\`"
}

# evict_users all|waiting: evicts all pods that use the claims now, or those that wait for the volume. Pods that replace them stay.
evict_users() {
  evict_pods "the volume $(requested '.claims[0]')" choose_users "$1" "$(namespace_of_claims)" || die "$FAULT" \
    "if a pod's node has died, run \`kubeadm-ha out-of-service\` for that node; $(drain_advice 'kubeadm-ha volumes')"
}

namespace_of_claims() {
  requested '.claims[0] | split("/")[0]'
}

# choose_users all|waiting NAMESPACE MEMORY: the CHOOSER of evict_users.
choose_users() {
  survey_pods_in "$2" && ask_about_claims 'users_round($request; $which; $memory)' --arg which "$1" --argjson memory "${3:-null}"
}

# claims_bind: points the PersistentVolumes at the target node, and waits until their claims are bound again.
claims_bind() {
  local volumes volume
  mapfile -t volumes < <(requested '.volumes[]')
  for volume in "${volumes[@]}"; do replace_volume "$volume"; done
  for volume in "${volumes[@]}"; do await_claim "$volume" "$(requested .node)"; done
}

# replace_volume VOLUME-JSON: deletes the PersistentVolume and creates it again, because its node affinity cannot be changed (the feature
# gate `MutablePVNodeAffinity` is alpha). If the step is interrupted in between, the move's ConfigMap still has the object.
# Before the deletion, the old object gets the reclaim policy `Retain`, so that the provisioner keeps the volume's directory.
replace_volume() {
  local name existing wanted=$1
  name=$(jq -r .metadata.name <<<"$wanted")
  existing=$(kube get pv "$name" --ignore-not-found -o json)
  if [[ -n $existing ]]; then
    # If the user has set `Retain` during the move, the new object keeps it. Our own `Retain` has the annotation RETAINED_FOR_MOVE.
    wanted=$(jq -c --argjson existing "$existing" --arg key "$RETAINED_FOR_MOVE" '
      def is_retained_by_user: .spec.persistentVolumeReclaimPolicy == "Retain" and (.metadata.annotations[$key] | not);
      del(.metadata.annotations[$key])
      | if $existing | is_retained_by_user then .spec.persistentVolumeReclaimPolicy = "Retain" else . end' <<<"$wanted")
    if is_at_target "$existing" "$wanted"; then
      # The volume need not be replaced. It only gets the wanted reclaim policy, and loses our annotation.
      run_logged kube patch pv "$name" --type merge -p "$(jq -c --arg key "$RETAINED_FOR_MOVE" \
        '{metadata: {annotations: {($key): null}}, spec: (.spec | {persistentVolumeReclaimPolicy})}' <<<"$wanted")"
      return
    fi
    [[ $(jq -r .spec.persistentVolumeReclaimPolicy <<<"$existing") == Retain ]] || run_logged kube patch pv "$name" --type merge \
      -p "$(jq -nc --arg key "$RETAINED_FOR_MOVE" \
        '{metadata: {annotations: {($key): "yes"}}, spec: {persistentVolumeReclaimPolicy: "Retain"}}')"
    run_logged kube delete pv "$name" --wait=false
    # The finalizers would hold the deletion up. This may fail, because an object without finalizers is gone already.
    attempt kube patch pv "$name" --type merge -p '{"metadata":{"finalizers":null}}'
  fi
  run_logged kube create -f - <<<"$wanted"
}

# is_at_target EXISTING-JSON WANTED-JSON: succeeds if the volume has the wanted node and path already, and is not being deleted.
is_at_target() {
  jq -e --argjson existing "$1" 'def place: .spec | [.nodeAffinity, .local];
    place == ($existing | place) and $existing.metadata.deletionTimestamp == null' <<<"$2" >/dev/null
}

# await_claim VOLUME-JSON NODE: waits until the volume's claim is bound again. The claim was `Lost` while its volume did not exist. Changing
# the claim's annotation makes Kubernetes' volume controller look at the claim at once.
await_claim() {
  local name namespace claim
  read -r name namespace claim < <(jq -r '"\(.metadata.name) \(.spec.claimRef | "\(.namespace) \(.name)")"' <<<"$1")
  wait_until 60 "the volume $name" is_settled "/api/v1/persistentvolumes/$name" || true
  attempt kube -n "$namespace" annotate pvc "$claim" --overwrite "volume.kubernetes.io/selected-node=$2"
  wait_until 60 "the claim $namespace/$claim" is_settled "/api/v1/namespaces/$namespace/persistentvolumeclaims/$claim" ||
    die "Kubernetes has not bound the claim $namespace/$claim again" "see in \`kubeadm-ha status\` that a controller manager runs, then $RUN_AGAIN"
}

# is_settled PATH: succeeds if the volume or claim at this API path is Bound or Released, or if the user has deleted it. `answer` is the
# object's JSON, or else the error for a deleted object.
is_settled() {
  local answer
  answer=$(api_get "$1" 2>&1) || [[ $answer == *'(NotFound)'* ]] || return 1
  [[ $answer != '{'* || $(jq -r .status.phase <<<"$answer") == @(Bound|Released) ]]
}

# claims_await: waits until enough pods with these claims run on the node, and until enough of them are Ready.
claims_await() {
  local namespace limit begin=$SECONDS lacking='the API does not list the pods'
  namespace=$(namespace_of_claims) limit=$(ready_seconds | as_number)
  while :; do
    if survey_pods_in "$namespace" 2>>"$LOG"; then lacking=$(ask_about_claims 'what_lacks($request)'); fi
    [[ -n $lacking ]] || return 0
    ((SECONDS - begin < limit)) || die "$limit s after the move, $lacking" "\`kubectl describe pod\` shows why"
    awaiting "the application on $(requested .node): $lacking"
    sleep 0.5
  done
}
