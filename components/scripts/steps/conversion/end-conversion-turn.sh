# Puts the node NODE back into service after `kubeadm-ha convert` has changed it, once it and all API servers are ready. That ends the
# node's turn (turns/turn.sh). The step runs on a control plane node.
# KIND is the kind of turn, such as `drain`. end_turn reads RULES, which say in JSON what a turn may do to the user's applications.
# Uses api/kube.sh (ADMIN_CONF), api/leases.sh (node_ready), conversion/conversion.sh (await_api_servers), lib/commands.sh (RUN_AGAIN).
# Uses lib/lib.sh (die), lib/wait.sh (show_progress, wait_until), turns/turn.sh (end_turn).
: "${HOST_NAME:?}" "${NODE:?}" "${KIND:?}" "${API_SERVERS:?}" "${RULES:=}"
# shellcheck disable=SC2034 # The shared scripts read them.
ADMIN_CONF=/etc/kubernetes/admin.conf
show_progress

main() {
  await_api_servers "$API_SERVERS"
  wait_until 120 "$NODE to be Ready" node_ready "$NODE" || die "$NODE is not Ready" "see \`kubectl describe node $NODE\`, then $RUN_AGAIN"
  end_turn "$NODE" "$KIND" 'kubeadm-ha convert'
}
