# A small service on a load balancer that forwards ports to the nodes. It closes the connections to a node that has died, so that their
# clients connect again and get another node (docs/develop/design.md#the-guards). New connections need no help, because HAProxy and nginx
# skip a dead node by themselves.
# HAProxy's own options for this would also end healthy connections. `tcp-ut` would end an upload whose application reads nothing for ten
# seconds. `shutdown-sessions` would end the requests that the ingress controller, Traefik, still answers while it stops.
# This is a program of its own without `set -e`, because it must outlive every failed command. SERVERS has a line `NAME ADDRESS` for each
# node, and PORTS has the forwarded node ports. A node is suspect after SILENT_SECONDS without an answer. The load balancer runs as
# CLIENT_USER.
# Uses guard/close-connections.sh (close_connections).
: "${CLIENT_USER:?}" "${SERVERS:?}" "${PORTS:?}" "${SILENT_SECONDS:?}"

# The check connects to this port, on which nothing listens. A living node refuses at once, which counts as an answer, and no
# application sees the check.
CLOSED_PORT=9
# These maps have, for each node's address: its name (NAMES), and when it last answered (HEARD), by bash's clock SECONDS.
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

# ask_nodes: checks all nodes once. The host also checks itself, at 127.0.0.1. If not even that check is answered, the host is too busy to
# tell who is dead, and all nodes count as heard.
ask_nodes() {
  local addresses=(127.0.0.1 "${!NAMES[@]}") answered address heard
  # The expansion appends `:CLOSED_PORT` to each address. The newline in front lets the patterns below match the start of any line.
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

# close_if_dead ADDRESS: closes the connections to a suspect node, unless one of the ports with open connections still answers. This second
# check is needed because a firewall may drop the packets for CLOSED_PORT.
close_if_dead() {
  local port target targets=() again=() _
  for port in $PORTS; do [[ -z $(ss -Hnt state established dst "$1:$port") ]] || targets+=("$1:$port"); done
  [[ ${#targets[@]} != 0 && -z $(answering 2 "${targets[@]}") ]] || return 0
  # A node port may lead to a pod on another node, which may be the dead one. So each port gets eight more tries, in parallel.
  for _ in {1..8}; do again+=("${targets[@]}"); done
  [[ -z $(answering 1 "${again[@]}") ]] || return 0
  echo "${NAMES[$1]} does not answer: closing the connections to it"
  for target in "${targets[@]}"; do close_connections "$CLIENT_UID" "$target"; done
}

# answering SECONDS ADDRESS:PORT...: prints the targets that accept or refuse a connection in that time. It tries all in parallel, with
# bash's /dev/tcp. curl is not used, because it cannot tell a refusal from a missing route.
answering() {
  # shellcheck disable=SC2016 # The inner shell expands these.
  LC_ALL=C timeout "$1" bash -c 'for target; do
      { said=$({ : <>"/dev/tcp/${target/://}"; } 2>&1) || [[ $said == *refused* ]] && echo "$target"; } &
    done
    wait' - "${@:2}"
}
