# Drains a node for its conversion, if the other control planes serve. It runs on a control plane.
: "${HOST_NAME:?}" "${NODE:?}" "${API_SERVERS?}" "${DRAIN_SECONDS:?}"
# shellcheck disable=SC2034 # kube reads it.
ADMIN_CONF=/etc/kubernetes/admin.conf

main() {
  local found before=schedulable
  await_api_servers "$API_SERVERS"
  found=$(kube get node "$NODE" -o "jsonpath={.spec.unschedulable},{.metadata.annotations.$CONVERTING}")
  [[ $found != true,* ]] || before=cordoned
  # An earlier run may have cordoned the node.
  [[ $found == true,?* ]] || run_logged kube annotate --overwrite node "$NODE" "$CONVERTING=$before"
  drain "$NODE"
}
