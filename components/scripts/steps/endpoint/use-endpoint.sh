# Points this node's kubeconfigs at the cluster's new endpoint, and restarts the components whose kubeconfig has changed. The pods'
# containers keep running. On a control plane node, only the administrator's kubeconfigs need the endpoint. The kubelet, the controller
# manager and the scheduler get the node's own API server, as with newer releases of kubeadm. But if `failover: fast` has pointed the
# kubelet and the controller manager at the load balancer, these two get the new endpoint.
# Uses control-plane/control-plane-servers.sh (move_to_endpoint), lib/lib.sh (AFTER_FAILURE, note).
# Uses node/servers.sh (move_node, uses_endpoint), node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ROLE:?}" "${ADDRESS:?}" "${ENDPOINT:?}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed

main() {
  if uses_endpoint "$ENDPOINT"; then return; fi
  note "moving to $ENDPOINT"
  move_node move_to_endpoint
}
