# Takes the node NODE out of service before `kubeadm-ha convert` changes it, if the other API servers are ready. That begins the node's turn
# (turns/turn.sh), and end-conversion-turn ends it. The step runs on a control plane node.
# KIND is the kind of turn, such as `drain`. DRAIN_SECONDS and RULES, the user's rules for applications, are for begin_turn.
# Uses api/kube.sh (ADMIN_CONF), conversion/conversion.sh (await_api_servers), lib/wait.sh (show_progress).
# Uses turns/turn.sh (begin_turn, needs_turn).
: "${HOST_NAME:?}" "${NODE:?}" "${KIND:?}" "${API_SERVERS?}" "${DRAIN_SECONDS:?}" "${RULES:=}"
# shellcheck disable=SC2034 # The shared scripts read them.
ADMIN_CONF=/etc/kubernetes/admin.conf
show_progress

main() {
  await_api_servers "$API_SERVERS"
  if needs_turn "$NODE" "$KIND"; then begin_turn "$NODE" "$KIND" 'kubeadm-ha convert'; fi
}
