# Lets a node drain itself. Usually a control plane node has already drained it in its turn (turn.sh), and nothing is to do. That is not so
# if a rollback or a restore gives the node no turn, or if only the node itself finds out that a change needs a drain.
# Uses api/kube.sh (kube), api/leases.sh (can_end_pods), lib/commands.sh (RUN_AGAIN, cannot_check), lib/fault.sh (FAULT).
# Uses lib/lib.sh (LOG, die, note), turns/drain.jq (JQ_DRAIN), turns/drain.sh (await_detached_volumes, drain_advice, evict_pods).
# Uses turns/turn-record.sh (cordon_node, read_turn, return_this_node).

# is_drained: succeeds if a turn has drained this node.
is_drained() {
  [[ $(read_turn "$HOST_NAME" 2>>"$LOG" | jq .drained) == true ]]
}

# drain_this_node [CALLER]: drains this node, unless it is drained. CALLER is the command that does so, by default `pulumi up`.
drain_this_node() {
  local caller=${1:-pulumi up} interrupted
  if is_drained; then return; fi
  # A turn that only expected a restart has recorded, as `undrainable`, the applications that a drain would interrupt.
  interrupted=$(read_turn "$HOST_NAME" | jq -r '.undrainable // [] | join(", ")') ||
    cannot_check "whether $HOST_NAME can be drained" "see that the API answers"
  if [[ -n $interrupted ]]; then
    return_this_node
    die "this change needs a drain, which these applications cannot take now: $interrupted" \
      "give each a Ready pod on another node, repair its other pods, and let its PodDisruptionBudget allow an eviction;\
 or add them to kubernetes.rollout.mayInterrupt; then $RUN_AGAIN"
  fi
  cordon_node "$HOST_NAME" drain "$caller"
  # A kubelet that does not work cannot end pods, so a drain would never finish. The caller goes on without one, and may repair the kubelet.
  can_end_pods "$HOST_NAME" || return 0
  note "draining $HOST_NAME"
  if ! evict_pods "$HOST_NAME" choose_own_pods; then
    return_this_node
    die "$FAULT" "$(drain_advice "$caller")"
  fi
  await_detached_volumes "$HOST_NAME"
}

# choose_own_pods MEMORY: the CHOOSER of drain_this_node.
choose_own_pods() {
  kube get pods -A --field-selector "spec.nodeName=$HOST_NAME" -o json |
    TZ=UTC jq -erc --argjson memory "${1:-null}" "$JQ_DRAIN"' own_pods_round($memory)'
}
