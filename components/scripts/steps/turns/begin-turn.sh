# Begins the turn of NODE: checks that the applications can do without the node, and moves the pods that must leave (turn.sh). The step runs
# on a control plane node. Besides warnings, it prints `begun` if the step end-turn has something to do. If the API does not answer, the
# step warns and succeeds, because the work on the node may be just what repairs the API.
# Uses api/leases.sh (readiness_of), lib/lib.sh (not_checked), lib/wait.sh (wait_until).
# Uses turns/turn.sh (begin_turn, needs_turn, use_lock_of_node).
: "${HOST_NAME:?}" "${NODE:?}" "${KIND:?}" "${CALLER:?}" "${DRAIN_SECONDS:?}" "${RULES:=}" "${KUBELET:=}" "${REBOOTS:=}" "${BEFORE_NODE:=}" "${AFTER_NODE:=}"

use_lock_of_node "$NODE" "$CALLER"
# The Node's condition Ready. read_readiness cannot print it, because it runs in wait_until.
READINESS=''

main() {
  # The kind is `none` if the plan has no turn for this node.
  [[ $KIND != none ]] || return 0
  if ! wait_until 30 "the API" read_readiness; then
    not_checked "what the turn of $NODE does to its pods, because the API does not answer" "look after the applications on $NODE when the API is back"
    return
  fi
  needs_turn "$NODE" "$KIND" "$READINESS" || return 0
  begin_turn "$NODE" "$KIND" "$CALLER"
  echo begun
}

read_readiness() {
  READINESS=$(readiness_of "$NODE")
}
