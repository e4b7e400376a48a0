# A turn is the one way to disturb a node that runs pods (docs/develop/design.md#turns). begin_turn checks that the applications can do
# without the node, and moves their pods. Then the caller works on the node, and end_turn waits until the applications have recovered. The
# promise is that an application with several replicas always keeps a Ready pod.
# Both functions run on a control plane node, because a kubelet sees no pods of other nodes. They read these variables:
# - CALLER: the command that takes the turn, such as `pulumi up`.
# - RULES: the rules for turns from `kubernetes.rollout`, in JSON (`TurnRules` of components/render/turns/rules.ts).
# - BEFORE_NODE and AFTER_NODE: the user's commands that run before and after a turn.
# An application is the pods of one owner, such as a Deployment. A turn's "record" is an annotation of the Node (turn-record.sh), which
# outlives an interruption. judgement.jq makes the decisions: its function `judge` says what a turn does to each application.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses api/cluster-record.sh (cluster_record), api/kube.sh (kube), api/leases.sh (can_end_pods, readiness_of).
# Uses host/maintenance.sh (json_list), lib/commands.sh (RUN_AGAIN, attempt, cannot_check), lib/fault.sh (FAULT).
# Uses lib/lib.sh (LOG, as_number, die, note, warn), lib/lock.sh (take_over_lock, use_lock).
# Uses lib/wait.sh (awaiting, show_progress, wait_until, waited), lib/words.sh (first_lines, in_one_line).
# Uses turns/drain.sh (await_detached_volumes, drain_advice, evict_pods), turns/survey.sh (ask_survey, survey).
# Uses turns/turn-record.sh (RETURNED_FILTER, change_turn, close_turn, patch_turn, read_turn, return_node).
# Uses turns/user-commands.sh (parse_user_commands, run_user_commands).
# Reads the parameters AFTER_NODE, BEFORE_NODE, CALLER, DRAIN_SECONDS, KUBELET, REBOOTS, RULES.

# This lock makes sure that turns which begin at the same time are checked one after the other.
TURNS_LOCK=/run/kubeadm-ha/turns-lock

# For this many seconds at the start of a drain, some pods are evicted first, and the others are held back:
# - Pods whose PodDisruptionBudget allows no eviction go before single replicas, because such a replica may be the operator that moves them.
#   The replicas must not wait forever: Longhorn's budget, for example, only allows an eviction when the pods that use its volumes are gone.
# - Pods of a higher priority go before an application's replicas, because they may preempt its replicas on other nodes.
HEAD_START_SECONDS=30

# rule NAME DEFAULT: prints a field of RULES, or the default.
rule() {
  if [[ ${RULES:-} == *"\"$1\":"* ]]; then jq -r --arg name "$1" '.[$name]' <<<"$RULES"; else printf '%s' "$2"; fi
}

# is_emergency: succeeds if RULES puts speed before the applications, as for a forced removal.
is_emergency() {
  [[ $(rule emergency false) == true ]]
}

# may_interrupt_advice APPLICATIONS: prints how the user can allow an interruption of these applications, which are separated by spaces.
may_interrupt_advice() {
  if [[ $CALLER == 'pulumi up' ]]; then
    printf 'set kubernetes.rollout.mayInterrupt: [%s]' "${1// /, }"
  else
    local names=${1// /,}
    # The names are quoted if they have a character that a shell acts on. jq 1.6 leaves these characters unencoded in an owner's name.
    [[ $names != *[\!\*\'\(\)]* ]] || names=${names@Q}
    printf 'add --may-interrupt %s' "$names"
  fi
}

# describe_turn KIND NODE...: prints the JSON that the functions below take as TURN. judgement.jq explains its fields. The caller may set:
# - KUBELET: the JSON of the kubelet's new settings that decide which pods it accepts, by their resources and their sysctls.
# - REBOOTS: `true` if the host may go down after a drain.
describe_turn() {
  local before=''
  [[ $1 != pods ]] || before=$(old_key_cutoff_time)
  printf '{"kind":"%s","nodes":%s,"kubelet":%s,"reboots":%s,"podsBefore":"%s"}' \
    "$1" "$(json_list "$(printf '%s\n' "${@:2}")")" "${KUBELET:-null}" "${REBOOTS:-false}" "$before"
}

# old_key_cutoff_time: prints the cutoff time that a rotation of keys has left in the cluster's record, or nothing. Pods that started before
# that time may still depend on an old key.
old_key_cutoff_time() {
  cluster_record keys | jq -Rr 'fromjson? | .podsBefore // empty'
}

# begin_turn NODE KIND [READINESS]: fails the step unless the applications can do without the node, and moves the pods that must leave.
# It sets TURN_BEGUN to `yes` if end_turn has to follow. READINESS is the Node's condition Ready, if the caller has read it. KIND is:
# - restart: the kubelet restarts, and the pods usually stay.
# - drain: the pods leave, and the node takes pods again afterwards.
# - remove: the pods leave, and so does the node.
# - pods: the pods that started with an old key are restarted.
begin_turn() {
  local node=$1 kind=$2 turn ready VERDICT
  TURN_BEGUN=no
  # In an emergency, a restart is not checked at all. The record tells the node's smoke test that the kubelet may end pods.
  if [[ $kind == restart ]] && is_emergency; then
    attempt patch_turn "$node" '. + {kind: "restart", by: $by, since: (now | floor), emergency: true}' --arg by "$CALLER"
    TURN_BEGUN=yes
    return
  fi
  ready=${3-$(readiness_of "$node")} || cannot_check "what $node runs, so it was not touched" "see that the API answers"
  # There is no turn if the Node does not exist (`ready` is empty), and none for the restart of a node that is not Ready.
  if [[ -z $ready || ($kind == restart && $ready != True) ]]; then return 0; fi
  # A syntax error in the user's commands fails the step here, before the node is touched.
  if ! is_emergency; then
    parse_user_commands "${BEFORE_NODE:-}" beforeNode "$node"
    parse_user_commands "${AFTER_NODE:-}" afterNode "$node"
  fi
  turn=$(describe_turn "$kind" "$node")
  # A kubelet that does not work cannot end pods. A removal then needs no turn. Any other turn gets the field `dead`, and moves nothing.
  # Such a node is being repaired, so the user's commands (user-commands.sh) do not hold it up.
  if [[ $kind != restart ]] && ! can_end_pods "$node"; then
    [[ $kind != remove ]] || return 0
    turn=${turn%\}}',"dead":true}'
  elif [[ -n ${BEFORE_NODE:-} ]] && ! is_emergency && ! is_resumed "$node" "$kind"; then
    # The applications are checked before the user's commands run, and again below, because the commands may take long.
    await_clearance "$turn"
    run_user_commands "$BEFORE_NODE" beforeNode "$node" "$kind"
  fi
  await_clearance "$turn" open_turn "$node"
  TURN_BEGUN=yes
  if [[ $turn == *'"dead":true'* ]]; then
    warn "$node is not drained, because its kubelet does not work; its pods end without an eviction, and no PodDisruptionBudget is asked" \
      "if that is not what you want, stop this command, and repair the kubelet first"
    return
  fi
  warn_of_pauses "$node"
  # A drain or a removal always evicts. Other kinds only do if VERDICT, which await_clearance has set, has pods to move.
  if [[ $kind == drain || $kind == remove || $VERDICT == *'"moves":true'* ]]; then move_pods "$node" "$turn"; fi
  [[ $kind != drain ]] || change_turn "$node" '. + {drained: true}'
}

# is_resumed NODE KIND: succeeds if an earlier, interrupted turn of this kind and this CALLER has cordoned the node. The commands of
# BEFORE_NODE passed then. They are not repeated, because they might not pass now.
is_resumed() {
  read_turn "$1" | jq -e --arg kind "$2" --arg by "$CALLER" '.cordon and .kind == $kind and .by == $by' >/dev/null
}

# await_clearance TURN [COMMAND...]: waits until no application blocks the turn, and sets VERDICT to the turn's plan (line 6 of judge_turn).
# It only waits if the end of another turn or a starting pod may help. Otherwise, or when the time is up, it fails the step.
# Once the turn is clear, COMMAND runs while TURNS_LOCK is still held, so no other turn is checked in between.
await_clearance() {
  local begin=$SECONDS limit state blocked waivable fixes other_turns previous_other_turns='' reasons
  limit=$((DRAIN_SECONDS + $(rule readySeconds 600 | as_number)))
  install -d -m 0700 "${TURNS_LOCK%/*}"
  while :; do
    exec 8>"$TURNS_LOCK"
    flock 8
    judge_turn "$1"
    # This splits the lines of judge_turn into variables, in the order that is listed there. VERDICT only keeps the line with the plan.
    { read -r state && read -r blocked && read -r waivable && read -r fixes && read -r other_turns && read -r VERDICT && reasons=$(cat); } <<<"$VERDICT"
    if [[ $state == clear ]]; then "${@:2}"; fi
    exec 8>&-
    [[ $state != clear ]] || return 0
    # The time limit starts again whenever the list of other turns changes.
    if [[ $other_turns != "$previous_other_turns" ]]; then begin=$SECONDS previous_other_turns=$other_turns; fi
    ((SECONDS - begin < limit)) || state=stop
    [[ $state == wait ]] ||
      die "$(jq -r '.nodes | join(", ")' <<<"$1") cannot be taken out of service now, and no pod there was touched:"$'\n'"$(first_lines "$reasons")" \
        "${other_turns:+let the turn of $other_turns end, or if it was interrupted, \`kubectl uncordon\` that node; or }${fixes:+$fixes; }$(interruption_advice "$waivable")then $RUN_AGAIN"
    awaiting "${other_turns:+the turn of $other_turns, or }another Ready pod of ${blocked// /, }"
    sleep 2
  done
}

# interruption_advice APPLICATIONS: prints what helps these applications, if there are any.
interruption_advice() {
  [[ -z $1 ]] || printf 'give each application a Ready pod on another node, or a node that takes its pods; or accept the interruption: %s; ' "$(may_interrupt_advice "$1")"
}

# judge_turn TURN: sets VERDICT to these lines:
# 1. clear, wait or stop
# 2. the applications that block the turn
# 3. those blocking applications for which no particular fix is known, so that the user is offered to accept an interruption
# 4. the particular fixes
# 5. the other nodes that have a turn now
# 6. the plan in JSON: `moves` (pods must be evicted), `cordons` (the Node is cordoned), `unguarded` (the applications that may be
#    interrupted), `pauses` (the texts for a warning) and `record` (turn-record.sh)
# 7. and the following lines: why each application blocks
judge_turn() {
  # survey reads these kinds of objects from the API, and ask_survey runs a jq program on them.
  wait_until 60 "the API" survey nodes pods volumes owners budgets ||
    cannot_check "which applications run on the nodes, so none was touched" "see that the API answers"
  # `judge` gives an object for each affected application. In it, `evict` has the pods to evict now, and `awaits` those that must be gone.
  # `holds` means that the application depends on its pods here, so they cannot all go at once. If it is `excused`, it may be interrupted.
  VERDICT=$(ask_survey 'judge($turn) as $all | ($all | map(select(.effect == "blocks"))) as $blocked
    | (($turn.dead | not) and any($all[]; .evict != [] or .holds or .awaits != [])) as $moves
    | if $blocked == [] then "clear" elif all($blocked[]; .mayClear) then "wait" else "stop" end,
      ($blocked, ($blocked | map(select(.fix | not))) | map(.application) | join(" ")),
      ([$blocked[].fix | values] | unique | join("; ")),
      (busy_nodes($turn) | map("\(.name) (\(.turn.by))") | join(", ")),
      {$moves, unguarded: [$all[] | select(.excused).id],
        pauses: [$all[] | select(.effect == "pauses" or .effect == "ends") | "the \(.kind) \(.application) \(.effect) (\(.why))"],
        cordons: (($turn | is_drain) or ($moves and all($all[]; .cordons))),
        record: ({kind: $turn.kind, ready: ready_counts($turn.nodes[0])}
          + if $turn | is_drain then {} else {disturbs: [pods_of($turn)[] | select(.disturbed).uid]} end
          + if $turn.kind != "restart" then {} else
            {undrainable: [judge($turn + {kind: "drain", unplanned: true})[] | select(.holds or .effect == "blocks").application]} end)},
      ($blocked[] | "    the \(.kind) \(.application): \(.why)")' --argjson turn "$1")
}

# open_turn NODE: writes the `record` of VERDICT into the Node, and cordons the Node if the turn needs that.
# The field `cordon` says whether a turn has cordoned the Node. It stays false if the user had cordoned the Node before ($cordoned), so
# that the end of the turn leaves the user's cordon alone.
open_turn() {
  change_turn "$1" '$verdict.record + {by: $by, since: (now | floor), cordon: (.cordon or ($verdict.cordons and ($cordoned | not)))}' \
    --argjson verdict "$VERDICT" --arg by "$CALLER"
}

# warn_of_pauses NODE: names the applications that the turn interrupts, such as those with a single replica.
warn_of_pauses() {
  local pauses
  [[ $VERDICT != *'"pauses":[]'* ]] || return 0
  pauses=$(jq -r '.pauses[]' <<<"$VERDICT")
  warn "in the turn of $1, $(in_one_line "$pauses")" "an application keeps running if it has two replicas, and two nodes that take them"
}

# move_pods NODE TURN: evicts the pods. If they do not leave, or if the step is ended meanwhile, return_node uncordons the node.
move_pods() {
  # choose_pods reads and updates MOVING_TURN and NAMESPACES. If the step is ended, `die` calls the function in AFTER_FAILURE.
  local MOVING_TURN NAMESPACES='' MOVED_NODE=$1 AFTER_FAILURE=return_moved_node HEAD_START_ENDS=$((SECONDS + HEAD_START_SECONDS))
  MOVING_TURN=$(jq -c --argjson verdict "$VERDICT" '. + {unguarded: $verdict.unguarded}' <<<"$2")
  note "draining $1"
  if evict_pods "$1" choose_pods; then
    [[ $2 != *'"kind":"'@(drain|remove)* ]] || await_detached_volumes "$1"
  elif is_emergency; then
    warn "going on, as this is an emergency: $(in_one_line "$FAULT")" "look after these pods when the emergency is over"
  else
    AFTER_FAILURE='' return_node "$1"
    die "$FAULT" "$(drain_advice)"
  fi
}

# return_moved_node: does what return_node does, but in a single attempt, because the step is ending.
return_moved_node() {
  patch_turn "$MOVED_NODE" "$RETURNED_FILTER"
}

# choose_pods: decides which pods evict_pods (drain.sh) may evict in its next round. It sets CHOSEN to a line for each remaining pod:
# `STATE NAMESPACE NAME UID [REASON]`, where STATE is `evict`, `held` (it must stay for now) or `ending` (it is terminating).
# Pods that appear after its first call are not awaited, because a pod that tolerates the cordon may come back again and again.
choose_pods() {
  local answer
  survey nodes pods || return 1
  # jq prints the updated turn, then the namespaces that the next survey must read, then the lines for CHOSEN. The turn remembers the pods
  # of the first call (`evicts`), and the applications whose budgets allowed no eviction then (`first`).
  # $early is 1 during HEAD_START_SECONDS. $others_first and $preempting implement the two head starts that are described there.
  # An application is `guarded` if it must keep a Ready pod, and `pauses` if it will have none for a while. judge_turn explains the rest.
  answer=$(ask_survey 'judge($turn) as $all | ($turn.first // [$all[] | select(.budgets != []).id]) as $first
    | ($early == 1 and any($all[]; .awaits != [] and (.id | IN($first[])))) as $others_first
    | (if $early == 1 then $all | preempting_priority else null end) as $preempting
    | ($turn + {$first, evicts: (($turn.evicts // [$all[].awaits[].uid]) + [$all[].evict[]] | unique)}),
      ([$all[] | select(.awaits != [] or .holds).id | split("/")[0]] | unique | join(" ")),
      ($all[] | . as $app | .awaits + if .holds then .ready else [] end | unique_by(.uid)[] | "\(.namespace) \(.name) \(.uid)" as $pod
        | if .ending then "ending \($pod) has \(.grace) s to end"
          elif $others_first and $app.effect == "pauses" and ($app.id | IN($first[]) | not) then "held \($pod) goes after the pods with a budget"
          elif $app.guarded and .ready and .priority < $preempting then "held \($pod) goes after the pods with a higher priority"
          elif .uid | IN($app.evict[]) then "evict \($pod)"
          else "held \($pod) may be the last Ready pod of \($app.application), until another one is Ready elsewhere" end)' \
    --argjson turn "$MOVING_TURN" --argjson early $((SECONDS < HEAD_START_ENDS))) || return 1
  { read -r MOVING_TURN && read -r NAMESPACES && CHOSEN=$(cat); } <<<"$answer"$'\n'
}

# end_turn NODE KIND: uncordons the node, unless it is being removed, and waits for the applications and for the user's commands.
end_turn() {
  [[ $2 == remove ]] || return_node "$1"
  if ! is_emergency; then
    await_applications "$1"
    run_user_commands "${AFTER_NODE:-}" afterNode "$1" "$2"
  fi
  [[ $2 == remove ]] || close_turn "$1"
}

# await_applications NODE: waits until each application that had a Ready pod on the node has as many Ready pods as before the turn.
await_applications() {
  local begin=$SECONDS limit LAGGING=''
  limit=$(rule readySeconds 600 | as_number)
  until find_lagging_applications "$1" 2>>"$LOG" && [[ -z $LAGGING ]]; do
    # If LAGGING is empty inside the loop, the API has not answered.
    if [[ -z $LAGGING ]] && ((SECONDS - begin >= limit)); then
      cannot_check "whether the applications of $1 are Ready again" "see that the API answers"
    fi
    ((SECONDS - begin < limit)) || die "$limit s after the turn of $1, these applications are not as Ready as before:
$(first_lines "    ${LAGGING//$'\n'/$'\n'    }")" "\`kubectl describe pod\` shows why, and a pod that keeps crashing does not count; repair them, or raise\
 kubernetes.rollout.readySeconds, or accept that the next nodes may take their last Ready pods:\
 $(may_interrupt_advice "$(cut -d : -f 1 <<<"$LAGGING" | paste -sd ' ')"); then $RUN_AGAIN, which goes on here; the next nodes were not changed"
    awaiting "applications after the turn of $1: $(in_one_line "${LAGGING:-the API does not list the pods}")"
    sleep 2
  done
  waited "$begin" "the applications of $1"
}

# find_lagging_applications NODE: sets LAGGING to a line for each application that has fewer Ready pods than before the turn.
find_lagging_applications() {
  local found id counts before ready stuck replicas wanted lines=()
  # The volumes and the owners are read only once. The volumes only explain why a pod does not start, so they are not read until an earlier
  # call has found a lagging application.
  if [[ -n $LAGGING && ! -v 'SURVEY[volumes]' ]]; then survey volumes || return 1; fi
  [[ -v 'SURVEY[owners]' ]] || survey owners || return 1
  survey nodes pods || return 1
  # `behind` (recovery.jq) lists the applications with fewer Ready pods than the turn has recorded. An id is NAMESPACE/KIND/NAME.
  found=$(ask_survey 'behind($node) | "\(.id) \(.before) \(.ready) \(.stuck)"' --arg node "$1") || return 1
  while read -ra counts; do
    ((${#counts[@]} > 0)) || continue
    id=${counts[0]} before=$(as_number "${counts[1]}") ready=$(as_number "${counts[2]}") stuck=$(as_number "${counts[3]}")
    # An application that was scaled down meanwhile need not reach its earlier count, and nobody waits for pods that cannot start (`stuck`).
    replicas=$(wanted_replicas "$id" | as_number) && [[ $replicas == [0-9]* ]] || replicas=$before
    wanted=$((replicas - stuck < before ? replicas - stuck : before))
    ((ready < wanted)) || continue
    lines+=("${id%%/*}/${id##*/}: $ready of $wanted pods are Ready")
  done <<<"$found"
  LAGGING=$(printf '%s\n' "${lines[@]}")
}

# wanted_replicas APPLICATION: prints how many pods its owner wants now, or nothing if the owner does not say. An owner that is gone wants
# none.
wanted_replicas() {
  local owner
  owner=$(kube -n "${1%%/*}" get "${1#*/}" --ignore-not-found -o json) || return 1
  jq -r 'if . == null or .metadata.deletionTimestamp then 0 else .spec.replicas // .spec.instances // empty end' <<<"${owner:-null}"
}

# use_lock_of_node NODE: makes the step take a lock for this node instead of the host's lock, so that it can run beside the steps for other
# nodes. An earlier holder of that lock has lost its caller.
use_lock_of_node() {
  use_lock "turn-$1"
  take_over_lock
  show_progress
  RUN_AGAIN="run \`$CALLER\` again"
}
