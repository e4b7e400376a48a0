# Drains a node by evicting its pods. `kubectl drain` is not used: it cannot hold a pod back, and gives up at some refusals. With a
# kubelet's credential, it also fails when a pod has gone.
# Uses api/api-requests.sh (api_get), api/kube.sh (kube, with_final_errors), lib/commands.sh (RUN_AGAIN), lib/fault.sh (FAULT, fault).
# Uses lib/json.sh (json_object), lib/lib.sh (LOG, as_number, note), lib/wait.sh (awaiting, wait_until).
# Uses lib/words.sh (first_lines, in_one_line, last_error_line), turns/selectors.jq (JQ_SELECTORS), turns/turn-rules.sh (ready_seconds).
# Reads the parameters DRAIN_SECONDS.

# evict_pods SUBJECT CHOOSER...: evicts pods until none is left, and retries each refusal. After DRAIN_SECONDS it fails, with the reason in
# FAULT. SUBJECT names what is drained. In each round, the command CHOOSER decides about the pods. The first line that it prints is its
# "memory", which it gets as its last argument in the next round; in the first round that argument is empty. Then it prints a line
# `STATE NAMESPACE NAME UID WHY-IT-IS-STILL-THERE` for each remaining pod. The states are:
# - `evict`: the pod is evicted now.
# - `ending`: the pod is terminating.
# - `held`: the pod must stay for now, for example as an application's last Ready pod.
evict_pods() {
  local begin=$SECONDS chosen memory='' state namespace name uid why left=''
  while :; do
    if chosen=$("${@:2}" "$memory" 2>>"$LOG"); then
      [[ $chosen == *$'\n'* ]] || return 0
      memory=${chosen%%$'\n'*} left=''
      while read -r state namespace name uid why; do
        [[ $state != evict ]] || why=$(evict "$namespace" "$name" "$uid")
        left+="    $namespace/$name: $why"$'\n'
      done <<<"${chosen#*$'\n'}"
    else
      # `left` lists the remaining pods for messages. If the chooser fails, the list of the previous round is kept.
      left=${left:-$'    the API does not list the pods\n'}
    fi
    ((SECONDS - begin < DRAIN_SECONDS)) || fault "$1 could not be drained in $DRAIN_SECONDS s:"$'\n'"$(first_lines "${left%$'\n'}")" || return 1
    awaiting "the drain of $1: $(in_one_line "$left")"
    sleep 1
  done
}

# evict NAMESPACE POD UID: asks for the pod's eviction, and prints the result. The UID protects a StatefulSet's next pod, which has the same
# name.
evict() {
  local said request
  # jq is too slow to start for each pod.
  request=$(json_object apiVersion=policy/v1 kind=Eviction metadata:="$(json_object name="$2")" \
    deleteOptions:="$(json_object preconditions:="$(json_object uid="$3")")")
  # FINAL_ERRORS is the pattern of errors that `kube` does not retry, and `.` matches them all. evict_pods has its own retries.
  if said=$(with_final_errors . kube create --raw "/api/v1/namespaces/$1/pods/$2/eviction" -f - <<<"$request" 2>&1); then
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

# longest_turn_seconds: prints how long a turn may take to drain its node, and to wait for the applications.
longest_turn_seconds() {
  echo $((DRAIN_SECONDS + $(ready_seconds | as_number)))
}

# drain_advice CALLER: prints what helps against the FAULT of evict_pods.
drain_advice() {
  local setting=kubernetes.rollout.drainSeconds
  [[ $1 != 'kubeadm-ha convert' ]] || setting=--drain-seconds
  [[ $FAULT != *PodDisruptionBudget* ]] || printf 'let these pods run elsewhere (more replicas, other nodes), or delete their PodDisruptionBudget for now; '
  [[ $FAULT != *'is refused: '* ]] || printf 'see why the policy or the webhook refuses; '
  [[ $FAULT != *'last Ready pod'* ]] || printf 'see why the pod that was moved is not Ready (kubectl describe pod); '
  printf 'if more time helps, raise %s; then %s' "$setting" "$RUN_AGAIN"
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
