# Ends the turn of NODE: lets the node take pods again, and waits for its applications (turn.sh). The step runs on a control plane node.
# TURN_BEGUN is `no` if begin-turn has left the node alone, for example because the API did not answer. It is also `no` if a run has
# failed during the node's turn, and the user has since reverted the settings, asked for a restore, or put the node in maintenance.
# With `no`, a turn of an earlier run may still be open, because a turn is an annotation of the Node. The step then only closes that turn:
# it deletes the annotation and lifts the turn's cordon, but waits for no application, and does not run AFTER_NODE.
# Uses api/leases.sh (readiness_of), lib/lib.sh (LOG), turns/turn-record.sh (close_turn), turns/turn.sh (end_turn, use_lock_of_node).
: "${HOST_NAME:?}" "${NODE:?}" "${KIND:?}" "${CALLER:?}" "${TURN_BEGUN:?}" "${RULES:=}" "${AFTER_NODE:=}"

use_lock_of_node "$NODE" "$CALLER"

main() {
  # The kind is `none` if the plan has no turn for this node.
  [[ $KIND != none ]] || return 0
  if [[ $TURN_BEGUN == yes ]]; then
    end_turn "$NODE" "$KIND" "$CALLER"
  # This only tests whether the API answers. Without the API, the step does nothing.
  elif readiness_of "$NODE" >>"$LOG" 2>&1; then
    close_turn "$NODE"
  fi
}
