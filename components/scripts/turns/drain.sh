# Drains a node by evicting its pods. `kubectl drain` is not used: it cannot hold a pod back, and gives up at some refusals. With a
# kubelet's credential, it also fails when a pod has gone. `kube` runs kubectl as the administrator, or on a worker as the kubelet.
# Uses api/api-requests.sh (api_get), api/kube.sh (FINAL_ERRORS, kube), api/leases.sh (can_end_pods).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check), lib/fault.sh (FAULT, fault), lib/lib.sh (LOG, die, note).
# Uses lib/wait.sh (awaiting, wait_until), lib/words.sh (first_lines, in_one_line, last_error_line), turns/selectors.jq (JQ_SELECTORS).
# Uses turns/turn-record.sh (cordon_node, read_turn, return_this_node).
# Reads the parameters CALLER, DRAIN_SECONDS.

# The setting from which DRAIN_SECONDS comes, for messages.
DRAIN_SETTING=kubernetes.rollout.drainSeconds

# evict_pods NODE CHOOSER: evicts pods until none is left, and retries each refusal. After DRAIN_SECONDS it fails, with the reason in FAULT.
# CHOOSER names a function that decides about the pods. In each round, it sets CHOSEN to a line for each remaining pod:
# `STATE NAMESPACE NAME UID WHY-IT-IS-STILL-THERE`. The states are:
# - `evict`: the pod is evicted now.
# - `ending`: the pod is terminating.
# - `held`: the pod must stay for now, for example as an application's last Ready pod.
evict_pods() {
  local chooser=$2 begin=$SECONDS state namespace name uid why left='' CHOSEN
  while :; do
    if "$chooser" 2>>"$LOG"; then
      [[ -n $CHOSEN ]] || return 0
      left=''
      while read -r state namespace name uid why; do
        [[ $state != evict ]] || why=$(evict "$namespace" "$name" "$uid")
        left+="    $namespace/$name: $why"$'\n'
      done <<<"$CHOSEN"
    else
      # `left` lists the remaining pods for messages. If the chooser fails, the list of the previous round is kept.
      left=${left:-$'    the API does not list the pods\n'}
    fi
    # When the time is up, `fault` stores the text in FAULT and fails, so the function returns 1.
    ((SECONDS - begin < DRAIN_SECONDS)) || fault "$1 could not be drained in $DRAIN_SECONDS s:"$'\n'"$(first_lines "${left%$'\n'}")" || return 1
    awaiting "the drain of $1: $(in_one_line "$left")"
    sleep 1
  done
}

# evict NAMESPACE POD UID: asks for the pod's eviction, and prints the result. The UID protects a StatefulSet's next pod, which has the same
# name.
evict() {
  local said request='{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"'$2'"},"deleteOptions":{"preconditions":{"uid":"'$3'"}}}'
  # FINAL_ERRORS is the pattern of errors that `kube` does not retry, and `.` matches them all. evict_pods has its own retries.
  if said=$(FINAL_ERRORS=. kube create --raw "/api/v1/namespaces/$1/pods/$2/eviction" -f - <<<"$request" 2>&1); then
    note "evicted $1/$2"
    printf 'is ending'
  elif [[ $said == *'disruption budget'* ]]; then
    printf 'the eviction is refused by the PodDisruptionBudget %s' "$(budgets_of "$1" "$2" 2>>"$LOG" || printf 'of this pod')"
  else
    printf 'the eviction is refused: %s' "$(last_error_line "$said")"
  fi
}

# budgets_of NAMESPACE POD: prints the names of the budgets that select the pod. kubectl leaves them out of the API's refusal.
budgets_of() {
  { api_get "/api/v1/namespaces/$1/pods/$2" && api_get "/apis/policy/v1/namespaces/$1/poddisruptionbudgets"; } |
    jq -ejs "$JQ_SELECTORS"' .[0].metadata.labels as $labels | [.[1].items[]? | select(.spec.selector | selects($labels)).metadata.name]
      | select(length > 0) | join(" and ")'
}

# drain_advice: prints what helps against the FAULT of evict_pods. RUN_AGAIN is a text such as "run `pulumi up` again".
drain_advice() {
  [[ $FAULT != *PodDisruptionBudget* ]] || printf 'let these pods run elsewhere (more replicas, other nodes), or delete their PodDisruptionBudget for now; '
  [[ $FAULT != *'is refused: '* ]] || printf 'see why the policy or the webhook refuses; '
  [[ $FAULT != *'last Ready pod'* ]] || printf 'see why the pod that was moved is not Ready (kubectl describe pod); '
  printf 'if more time helps, raise %s; then %s' "$DRAIN_SETTING" "$RUN_AGAIN"
}

# await_detached_volumes NODE: waits until the Node reports no volumes. If the kubelet ends before it has reported that, Kubernetes only
# attaches the volumes elsewhere after six minutes.
await_detached_volumes() {
  wait_until 60 "the volumes of $1 to be detached" has_no_volumes "$1" || note "$1 still has volumes"
}

has_no_volumes() {
  local volumes
  volumes=$(kube get node "$1" -o 'jsonpath={.status.volumesInUse}{.status.volumesAttached}') && [[ -z $volumes ]]
}

# is_drained: succeeds if a turn has drained this node. read_turn prints the turn's record, a JSON annotation of the Node.
is_drained() {
  [[ $(read_turn "$HOST_NAME" 2>>"$LOG") == *'"drained":true'* ]]
}

# drain_this_node: lets a node drain itself. Usually a control plane node has already drained it in its turn (turn.sh), and nothing is to
# do. That is not so if a rollback or a restore gives the node no turn, or if only the node itself finds out that a change needs a drain.
drain_this_node() {
  local interrupted UIDS=null
  if is_drained; then return; fi
  # A turn that only expected a restart has recorded, as `undrainable`, the applications that a drain would interrupt. If there are any,
  # return_this_node lets the node take pods again, and the step fails.
  interrupted=$(read_turn "$HOST_NAME" | jq -r '.undrainable // [] | join(", ")') ||
    cannot_check "whether $HOST_NAME can be drained" "see that the API answers"
  if [[ -n $interrupted ]]; then
    return_this_node
    die "this change needs a drain, which these applications cannot take now: $interrupted" \
      "give each a Ready pod on another node, repair its other pods, and let its PodDisruptionBudget allow an eviction; or add them to kubernetes.rollout.mayInterrupt; then $RUN_AGAIN"
  fi
  cordon_node "$HOST_NAME" drain "${CALLER:-pulumi up}"
  # A kubelet that does not work cannot end pods, so a drain would never finish. The caller goes on without one, and may repair the kubelet.
  can_end_pods "$HOST_NAME" || return 0
  note "draining $HOST_NAME"
  if ! evict_pods "$HOST_NAME" choose_own_pods; then
    return_this_node
    die "$FAULT" "$(drain_advice)"
  fi
  await_detached_volumes "$HOST_NAME"
}

# choose_own_pods: the CHOOSER of drain_this_node. It chooses all unfinished pods, except static pods and those of DaemonSets.
# The first call notes their UIDs in the caller's UIDS. Later calls ignore new pods, because a pod that tolerates the cordon may come back
# again and again.
choose_own_pods() {
  local pods
  pods=$(kube get pods -A --field-selector "spec.nodeName=$HOST_NAME" -o json | jq -ec '[.items[]
    | select(.status.phase != "Succeeded" and .status.phase != "Failed" and all(.metadata.ownerReferences[]?; .kind != "DaemonSet" and .kind != "Node"))
    | .metadata + {grace: .spec.terminationGracePeriodSeconds} | {namespace, name, uid, grace, deletionTimestamp}]') || return 1
  # The first call leaves out a pod that is stuck in Terminating: its grace period ended (deletionTimestamp) more than 300 s ago.
  # Such a pod must not hold up this drain, which may be undoing a failed change.
  [[ $UIDS != null ]] || UIDS=$(TZ=UTC jq -c 'map(select(.deletionTimestamp | . == null or now - fromdate <= 300).uid)' <<<"$pods")
  CHOSEN=$(jq -r --argjson uids "$UIDS" '.[] | select(.uid | IN($uids[]))
    | "\(if .deletionTimestamp then "ending" else "evict" end) \(.namespace) \(.name) \(.uid) has \(.grace) s to end"' <<<"$pods")
}
