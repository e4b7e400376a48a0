# Moves the pods off a node in its turn, in an order that leaves each application a Ready pod. move-pods.jq decides on that order.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses lib/fault.sh (FAULT), lib/lib.sh (as_number, die, note, warn), lib/words.sh (in_one_line).
# Uses turns/drain.sh (await_detached_volumes, drain_advice, evict_pods), turns/move-pods.jq (JQ_MOVE_PODS).
# Uses turns/survey.sh (ask_survey, survey, survey_pods_in), turns/turn-record.sh (return_node, try_to_return_node).
# Uses turns/turn-rules.sh (is_emergency).

# For this many seconds at the start of a drain, some pods are evicted first, and the others are held back.
HEAD_START_SECONDS=30
# The node that is being drained, for return_moved_node, to which `die` gives no arguments.
MOVED_NODE=''

# move_pods NODE KIND CALLER TURN: evicts the pods. If they do not leave, or if the step is ended meanwhile, it uncordons the node.
move_pods() {
  local node=$1 kind=$2 caller=$3 turn=$4 AFTER_FAILURE=return_moved_node
  MOVED_NODE=$node
  note "draining $node"
  if evict_pods "$node" choose_pods "$turn" $((SECONDS + HEAD_START_SECONDS)); then
    [[ $kind != drain && $kind != remove ]] || await_detached_volumes "$node"
  elif is_emergency; then
    warn "going on, as this is an emergency: $(in_one_line "$FAULT")" "look after these pods when the emergency is over"
  else
    AFTER_FAILURE='' return_node "$node"
    die "$FAULT" "$(drain_advice "$caller")"
  fi
}

return_moved_node() {
  try_to_return_node "$MOVED_NODE"
}

# choose_pods TURN HEAD-START-END MEMORY: the CHOOSER of move_pods. HEAD-START-END is a value of SECONDS. The memory is
# `NAMESPACE,NAMESPACE… TURN`: the namespaces that still have pods to wait for, and the turn as the last round has updated it.
choose_pods() {
  local turn=$1 namespaces='' is_early=false
  [[ -z $3 ]] || namespaces=${3%% *} turn=${3#* }
  survey nodes && survey_pods_in "${namespaces//,/ }" || return 1
  ((SECONDS >= $(as_number "$2"))) || is_early=true
  ask_survey "$JQ_MOVE_PODS"' moving_round($turn; $early)' --argjson turn "$turn" --argjson early "$is_early"
}
