# For `failover: fast`, points this control plane node's kubelet and controller manager at the load balancer (FAILOVER_SERVER), once all
# control plane nodes have the stack's version. If FAILOVER_SERVER is empty, the two components return to the node's own API server. A
# component only restarts if its server changes. To "move" a component is to change the server in its kubeconfig.
# Uses control-plane/failover-server.sh (CHOSEN_SERVER_FILE, allowed_server, record_server, uses_server).
# Uses control-plane/static-pods.sh (end_containers), lib/commands.sh (RUN_AGAIN), lib/flush.sh (end_work), lib/lib.sh (AFTER_FAILURE, die).
# Uses lib/wait.sh (wait_until), node/servers.sh (MOVING_FILE, move_component, move_node, trusted_api_answers).
# Uses node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${KUBERNETES_VERSION:?}" "${CONTROL_PLANES:?}" "${FAILOVER_SERVER:=}"

# The step runs in a turn, which may have cordoned the node (turns/turn.sh).
# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed
# The HOST:PORT to which the components move.
NEW_SERVER=''

main() {
  # CHOSEN_SERVER_FILE exists while the node has `failover: fast`. Without the setting and the file, there is nothing to take back.
  [[ -n $FAILOVER_SERVER || -f $CHOSEN_SERVER_FILE ]] || return 0
  # allowed_server chooses this node's own API server instead while another control plane node has an older version.
  NEW_SERVER=$(allowed_server "${FAILOVER_SERVER:-$ADDRESS:6443}" "$CONTROL_PLANES")
  wait_until 60 "the API at $NEW_SERVER" trusted_api_answers "$NEW_SERVER" ||
    die "the Kubernetes API does not answer this host at $NEW_SERVER; its kubelet was not changed" "see \`kubeadm-ha status\`, then $RUN_AGAIN"
  record_server "$NEW_SERVER"
  move_node move_to_new_server
  [[ -n $FAILOVER_SERVER ]] || end_work "$CHOSEN_SERVER_FILE"
}

move_to_new_server() {
  local name
  for name in kubelet controller-manager; do uses_server "$name" "$NEW_SERVER" || move_component "$name" "$NEW_SERVER"; done
  # MOVING_FILE lists the components that were moved, in this run or in an interrupted one, and have not restarted yet. The kubelet starts
  # the controller manager again when its container ends.
  if grep -qsx controller-manager "$MOVING_FILE"; then end_containers kube-controller-manager; fi
}
