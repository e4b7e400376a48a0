# Waits at the end of a node's turn until the applications have recovered. recovery.jq finds those that have not.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (LOG, as_number, die), lib/wait.sh (awaiting, waited).
# Uses lib/words.sh (first_lines, in_one_line), turns/survey.sh (ask_survey, survey, survey_once).
# Uses turns/turn-rules.sh (may_interrupt_advice, ready_seconds).

# await_applications NODE CALLER: waits until each application that had a Ready pod on the node has as many Ready pods as before the turn.
await_applications() {
  local node=$1 caller=$2 begin=$SECONDS limit found lagging=''
  limit=$(ready_seconds | as_number)
  while :; do
    if { survey_recovery "$lagging" && found=$(lagging_applications "$node"); } 2>>"$LOG"; then
      [[ -n $found ]] || break
      lagging=$found
    fi
    if ((SECONDS - begin >= limit)); then
      [[ -n $lagging ]] || cannot_check "whether the applications of $node are Ready again" "see that the API answers"
      die "$limit s after the turn of $node, these applications are not as Ready as before:
$(first_lines "    ${lagging//$'\n'/$'\n'    }")" "\`kubectl describe pod\` shows why, and a pod that keeps crashing does not count;\
 repair them, or raise kubernetes.rollout.readySeconds, or accept that the next nodes may take their last Ready pods:\
 $(may_interrupt_advice "$caller" "$(cut -d : -f 1 <<<"$lagging" | paste -sd ' ')"); then $RUN_AGAIN, which goes on here;\
 the next nodes were not changed"
    fi
    awaiting "applications after the turn of $node: $(in_one_line "${lagging:-the API does not list the pods}")"
    sleep 2
  done
  waited "$begin" "the applications of $node"
}

# survey_recovery LAGGING: surveys what lagging_applications needs. The volumes only explain why a pod does not start, so they are not read
# until an earlier round has found LAGGING applications.
survey_recovery() {
  [[ -z $1 ]] || survey_once volumes || return 1
  survey_once owners && survey nodes pods
}

# lagging_applications NODE: prints a line for each application that has fewer Ready pods than before the turn, by the last survey.
lagging_applications() {
  local found id counts before ready stuck replicas wanted
  found=$(ask_survey 'behind($node) | "\(.id) \(.before) \(.ready) \(.stuck)"' --arg node "$1") || return 1
  while read -ra counts; do
    ((${#counts[@]} > 0)) || continue
    id=${counts[0]} before=$(as_number "${counts[1]}") ready=$(as_number "${counts[2]}") stuck=$(as_number "${counts[3]}")
    # An application that was scaled down meanwhile need not reach its earlier count, and nobody waits for pods that cannot start (`stuck`).
    replicas=$(wanted_replicas "$id" | as_number) && [[ $replicas == [0-9]* ]] || replicas=$before
    wanted=$((replicas - stuck < before ? replicas - stuck : before))
    ((ready < wanted)) || continue
    # An id is NAMESPACE/KIND/NAME.
    printf '%s\n' "${id%%/*}/${id##*/}: $ready of $wanted pods are Ready"
  done <<<"$found"
}

# wanted_replicas APPLICATION: prints how many pods its owner wants now, or nothing if the owner does not say. An owner that is gone wants
# none.
wanted_replicas() {
  local owner
  owner=$(kube -n "${1%%/*}" get "${1#*/}" --ignore-not-found -o json) || return 1
  jq -r 'if . == null or .metadata.deletionTimestamp then 0 else .spec.replicas // .spec.instances // empty end' <<<"${owner:-null}"
}
