# Ends the turn of NODE: lets the node take pods again, and waits for its applications (turn.sh). The step runs on a control plane node.
# TURN_BEGUN is `no` if begin-turn has left the node alone, or if a repair takes the place of the turn's work. Then the step only closes a
# turn that is still open, and waits for nothing.
# Uses node/leases.sh (readiness_of), turns/turn-record.sh (close_turn), turns/turn.sh (end_turn, use_lock_of_node).
: "${HOST_NAME:?}" "${NODE:?}" "${KIND:?}" "${CALLER:?}" "${TURN_BEGUN:?}" "${RULES:=}" "${AFTER_NODE:=}"

# The step gets a lock for NODE only, so that the turns of several nodes can run on this host at once.
use_lock_of_node "$NODE"

main() {
  # The kind is `none` if the plan has no turn for this node.
  [[ $KIND != none ]] || return 0
  if [[ $TURN_BEGUN == yes ]]; then
    end_turn "$NODE" "$KIND"
  # This only tests whether the API answers. Without the API, the step does nothing.
  elif readiness_of "$NODE" >>"$LOG" 2>&1; then
    close_turn "$NODE"
  fi
}
