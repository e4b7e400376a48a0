# Begins the turn of a node for its conversion (turn.sh), if the other control planes serve. It runs on a control plane.
# Uses conversion/conversion.sh (await_api_servers), turns/turn.sh (begin_turn).
: "${HOST_NAME:?}" "${NODE:?}" "${KIND:?}" "${API_SERVERS?}" "${DRAIN_SECONDS:?}" "${RULES:=}"
# shellcheck disable=SC2034 # The shared scripts read them.
ADMIN_CONF=/etc/kubernetes/admin.conf SHOWS_PROGRESS=yes

main() {
  await_api_servers "$API_SERVERS"
  begin_turn "$NODE" "$KIND"
}
