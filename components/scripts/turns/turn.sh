# A turn is the one way to disturb a node that runs pods (docs/develop/design.md#turns). begin_turn checks that the applications can do
# without the node, and moves their pods. Then the caller works on the node, and end_turn waits until the applications have recovered. The
# promise is that an application with several replicas always keeps a Ready pod.
# Both functions run on a control plane node, because a kubelet sees no pods of other nodes. BEFORE_NODE and AFTER_NODE are the user's
# commands that run before and after a turn. The argument CALLER is the command that takes the turn, such as `pulumi up`, and KIND is:
# - restart: the kubelet restarts, and the pods usually stay.
# - drain: the pods leave, and the node takes pods again afterwards.
# - remove: the pods leave, and so does the node.
# - pods: the pods that started with an old key are restarted.
# Uses api/leases.sh (can_end_pods, readiness_of), lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (warn).
# Uses lib/lock.sh (take_over_lock, use_lock), lib/wait.sh (show_progress), lib/words.sh (in_one_line).
# Uses turns/clearance.sh (await_clearance, describe_turn, unlock_turns), turns/move-pods.sh (move_pods).
# Uses turns/recovery.sh (await_applications).
# Uses turns/turn-record.sh (close_turn, is_resumed, open_turn, record_drained, record_emergency, return_node).
# Uses turns/turn-rules.sh (is_emergency), turns/user-commands.sh (parse_user_commands, run_user_commands).
# Reads the parameters AFTER_NODE, BEFORE_NODE.

# needs_turn NODE KIND [READINESS]: succeeds if begin_turn and end_turn must frame the work on the node. READINESS is the Node's condition
# Ready, if the caller has read it.
needs_turn() {
  local node=$1 kind=$2 ready
  if [[ $kind == restart ]] && is_emergency; then return 0; fi
  ready=${3-$(readiness_of "$node")} || cannot_check "what $node runs, so it was not touched" "see that the API answers"
  # `ready` is empty if the Node does not exist.
  [[ -n $ready ]] || return 1
  case $kind in
    restart) [[ $ready == True ]] ;;
    remove) can_end_pods "$node" ;;
  esac
}

# begin_turn NODE KIND CALLER: fails the step unless the applications can do without the node, and moves the pods that must leave.
begin_turn() {
  local node=$1 kind=$2 caller=$3 turn
  if ! is_emergency; then
    # A syntax error in the user's commands fails the step here, before the node is touched.
    parse_user_commands "${BEFORE_NODE:-}" beforeNode "$node"
    parse_user_commands "${AFTER_NODE:-}" afterNode "$node"
  elif [[ $kind == restart ]]; then
    # In an emergency, a restart is not checked at all.
    record_emergency "$node" "$caller"
    return
  fi
  turn=$(describe_turn "$kind" "$node")
  # A node whose kubelet does not work is being repaired, so the user's commands do not hold it up.
  if [[ $kind == drain || $kind == pods ]] && ! can_end_pods "$node"; then
    await_clearance "$(jq -c '. + {dead: true}' <<<"$turn")" "$caller" open_turn "$node" "$caller"
    warn "$node is not drained, because its kubelet does not work; its pods end without an eviction, and no PodDisruptionBudget is asked" \
      "if that is not what you want, stop this command, and repair the kubelet first"
    return
  fi
  # The commands are not repeated in a resumed turn: they have passed before, and might not pass now.
  if [[ -n ${BEFORE_NODE:-} ]] && ! is_emergency && ! is_resumed "$node" "$kind" "$caller"; then
    # The applications are checked before the user's commands run, and again below, because the commands may take long.
    await_clearance "$turn" "$caller"
    run_user_commands "$BEFORE_NODE" beforeNode "$node" "$kind"
  fi
  await_clearance "$turn" "$caller" take_turn "$node" "$kind" "$caller"
}

# take_turn NODE KIND CALLER VERDICT: does what the verdict (verdict.jq) has planned for a turn that is clear.
take_turn() {
  local node=$1 kind=$2 caller=$3 verdict=$4 pauses drain
  open_turn "$node" "$caller" "$verdict"
  unlock_turns
  pauses=$(jq -r '.pauses[]' <<<"$verdict")
  [[ -z $pauses ]] || warn "in the turn of $node, $(in_one_line "$pauses")" \
    "an application keeps running if it has two replicas, and two nodes that take them"
  drain=$(jq -c '.drain | values' <<<"$verdict")
  [[ -z $drain ]] || move_pods "$node" "$kind" "$caller" "$drain"
  [[ $kind != drain ]] || record_drained "$node"
}

# end_turn NODE KIND CALLER: uncordons the node, unless it is being removed, and waits for the applications and for the user's commands.
end_turn() {
  local node=$1 kind=$2 caller=$3
  [[ $kind == remove ]] || return_node "$node"
  if ! is_emergency; then
    await_applications "$node" "$caller"
    run_user_commands "${AFTER_NODE:-}" afterNode "$node" "$kind"
  fi
  [[ $kind == remove ]] || close_turn "$node"
}

# use_lock_of_node NODE CALLER: makes the step take a lock for this node instead of the host's lock, so that it can run beside the steps
# for other nodes. An earlier holder of that lock has lost its caller.
use_lock_of_node() {
  use_lock "turn-$1"
  take_over_lock
  show_progress
  RUN_AGAIN="run \`$2\` again"
}
