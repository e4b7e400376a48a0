# Lets a converted node take pods again, unless the user had cordoned it. It runs on a control plane.
: "${HOST_NAME:?}" "${NODE:?}" "${API_SERVERS:?}"
# shellcheck disable=SC2034 # kube reads it.
ADMIN_CONF=/etc/kubernetes/admin.conf

main() {
  local before
  await_api_servers "$API_SERVERS"
  wait_until 120 "$NODE to be Ready" node_ready "$NODE" || die "$NODE is not Ready" "see \`kubectl describe node $NODE\`, then $RUN_AGAIN"
  before=$(kube get node "$NODE" -o "jsonpath={.metadata.annotations.$CONVERTING}")
  [[ $before != schedulable ]] || run_logged kube uncordon "$NODE"
  run_logged kube annotate node "$NODE" "$CONVERTING-"
}
