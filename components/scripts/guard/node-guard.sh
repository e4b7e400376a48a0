# A small service on a load balancer that forwards ports to the nodes. It closes the connections to a node that has died, so that their
# clients connect again and get another node (docs/develop/design.md#the-guards). It blocks nothing, because HAProxy and nginx both pass
# over a dead node by themselves. HAProxy's own options would not do: `tcp-ut` would also end an upload whose application reads nothing for
# ten seconds, and `shutdown-sessions` would end the requests that a stopping Traefik still answers.
# Like guard.sh, this is a program of its own without `set -e`, because it must outlive every failed command. SERVERS has a line
# `NAME ADDRESS` for each node, and the load balancer runs as CLIENT_USER.
# Uses guard/close-connections.sh (close_connections).
: "${CLIENT_USER:?}" "${SERVERS:?}" "${PORTS:?}" "${SILENT_SECONDS:?}"

# Nothing listens on the port of the discard protocol, so a living node refuses a connection at once, and no application sees the check.
CLOSED_PORT=9
# These maps have, for each node's address: its name, and when it last answered.
declare -A NAMES=() HEARD=()

while read -r name address; do NAMES[$address]=$name HEARD[$address]=$SECONDS; done <<<"${SERVERS%$'\n'}"
CLIENT_UID=$(id -u "$CLIENT_USER") || exit

main() {
  local pause
  while true; do
    # The pause runs beside the checks, so a quick round takes one second in all.
    sleep 1 &
    pause=$!
    ask_nodes
    wait "$pause"
  done
}

# ask_nodes: checks all nodes once. This host checks itself too: if not even that is answered, the host is too busy to tell who is dead.
ask_nodes() {
  local addresses=(127.0.0.1 "${!NAMES[@]}") answered address heard
  answered=$'\n'$(answering 1 "${addresses[@]/%/:$CLOSED_PORT}")
  for address in "${!NAMES[@]}"; do
    heard=${HEARD[$address]}
    if [[ $answered == *$'\n'"$address:"* || $answered != *$'\n'127.0.0.1:* ]]; then
      HEARD[$address]=$SECONDS
    elif ((SECONDS - ${heard//[^0-9]/} >= ${SILENT_SECONDS//[^0-9]/})); then
      # The time starts again, so a node that stays silent is only examined every SILENT_SECONDS.
      HEARD[$address]=$SECONDS
      close_if_dead "$address" &
    fi
  done
}

# close_if_dead ADDRESS: closes the node's connections unless one of the ports in use still answers, because a firewall may drop the check
# of CLOSED_PORT. Each port is asked several times, because a node port may lead to a pod on another node that has died.
close_if_dead() {
  local port target targets=() again=() _
  for port in $PORTS; do [[ -z $(ss -Hnt state established dst "$1:$port") ]] || targets+=("$1:$port"); done
  [[ ${#targets[@]} != 0 && -z $(answering 2 "${targets[@]}") ]] || return 0
  for _ in {1..8}; do again+=("${targets[@]}"); done
  [[ -z $(answering 1 "${again[@]}") ]] || return 0
  echo "${NAMES[$1]} does not answer: closing the connections to it"
  for target in "${targets[@]}"; do close_connections "$target"; done
}

# answering SECONDS ADDRESS:PORT...: prints the targets that accept or refuse a connection in that time. curl is not used, because it cannot
# tell a refusal from a missing route.
answering() {
  # shellcheck disable=SC2016 # The inner shell expands these.
  LC_ALL=C timeout "$1" bash -c 'for target; do
      { said=$({ : <>"/dev/tcp/${target/://}"; } 2>&1) || [[ $said == *refused* ]] && echo "$target"; } &
    done
    wait' - "${@:2}"
}
