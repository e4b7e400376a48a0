# keepalived runs this program every second, and gives the virtual IP up when it fails (docs/develop/design.md#the-virtual-ip). It needs no
# API server, because there is none before the cluster is initialized. It is a program of its own, without the shared scripts.
# `checkProgram` in bundle.ts puts the settings in front of it. The service KIND answers HEALTH_REQUEST at HEALTH_PORT, and serves the API
# at PORT. PEERS has the addresses of the other load balancers. Without them, nobody can take VIRTUAL_IP, and the network is not checked.
# Uses load-balancer/check-link.sh (LINK_VERDICT, check_link, has_good_link, is_own_address).
: "${KIND:?}" "${HEALTH_PORT:?}" "${HEALTH_REQUEST?}" "${PEERS:=}" "${ADDRESS:=}" "${VIRTUAL_IP:=}"
: "${PORT:=}" "${API_SERVERS:=}" "${PINGED:=}"

main() {
  case ${1:-} in
    # The caller sets a shorter time limit.
    once) service_answers 60 ;;
    link) one_at_a_time link check_link "$VIRTUAL_IP" "$PEERS" "$PINGED" ;;
    balancer) one_at_a_time balancer check_service_and_network ;;
    # Before 2.3.3, keepalived has no socket for VRRP (protocol 0x70) after its interface was created again, and only a reload opens one.
    socket) grep -q ':0070 ' /proc/net/raw || systemctl reload --no-block keepalived ;;
    *) if [[ -z $PEERS ]]; then check_service; else check_service_and_network; fi ;;
  esac
}

# one_at_a_time NAME COMMAND...: runs the command, or returns its last exit code while it still runs. keepalived 2.2.7 logs that it skips a
# check which has not ended, but starts it all the same. On an overloaded host, dozens would pile up, and keep it overloaded.
one_at_a_time() {
  local code=0
  # Without the file, the command runs all the same.
  if exec 5<>"${LINK_VERDICT%/*}/$1" && ! flock -n 5; then
    read -r -u 5 code
  else
    "${@:2}" || code=1
    echo "$code" >&5
  fi
  [[ $code != 1 ]]
}

# check_service: makes up to three attempts within half a second, so that a quick restart does not fail the check.
check_service() {
  local pause
  for pause in 0.25 0.25 0; do
    service_answers 2 2>/dev/null
    case $? in
      0) return 0 ;;
      142) return 1 ;;
    esac
    sleep "$pause"
  done
  return 1
}

# service_answers SECONDS: succeeds if the service sends "ok", and fails with read's code 142 if it is silent for that long. A service that
# only waits for the CPU gets up to ten times as long.
service_answers() (
  local line='' timeouts=''
  exec 3<>/dev/tcp/127.0.0.1/"$HEALTH_PORT" || exit 1
  printf '%b' "$HEALTH_REQUEST" >&3
  until [[ $line == ok ]]; do
    read -r -u 3 -t "$1" line && continue
    [[ $? == 142 ]] || exit 1
    timeouts+=x
    # The answer may arrive while this host looks at the processes.
    if ((${#timeouts} == 10)) || ! { is_runnable || read -t 0 -u 3; }; then exit 142; fi
  done
)

# is_runnable: succeeds if a thread of the service's workers runs or waits for a CPU, which a frozen one does not. In
# `stat`, the state and the parent's id follow the name.
is_runnable() {
  local master
  read -r master <"/run/$KIND.pid" && grep -qsF ") R $master " /proc/[0-9]*/task/*/stat
}

# A standby without its address or its routes no longer hears the holder, and would take the virtual IP sooner than the next run of this
# program. So the loop looks again at each change, for three quarters of each second. That is soon enough unless the setting
# `advertIntervalMs` is below 150. keepalived's `track_src_ip` does not help (keepalived#1847).
check_service_and_network() {
  exec 4< <(exec timeout 0.75 ip -4 -oneline monitor address route 2>/dev/null)
  check_service || return 1
  holds_in_vain &
  has_route || return 1
  while read -r -u 4; do has_route || return 1; done
  ! wait $!
}

# has_route: succeeds if this host has its own address, and a route from there to a peer.
has_route() {
  local peer
  for peer in $PEERS; do ip -4 route get "$peer" from "$ADDRESS" &>/dev/null && return; done
}

# holds_in_vain: succeeds if this host has the virtual IP and gets no connection to any API server, before and after another load balancer
# gets an answer from one. On a link that loses packets, that happens by chance.
holds_in_vain() {
  is_own_address "$VIRTUAL_IP" && ! reaches_api_server && is_above_zero http_code "$PEERS" "$PORT" && ! reaches_api_server && has_good_link
}

reaches_api_server() {
  is_above_zero num_connects "$API_SERVERS" 6443
}

# is_above_zero FIGURE ADDRESSES PORT: succeeds if this figure of curl is above zero for one of the addresses. No answer is read, so no
# certificate is checked.
is_above_zero() {
  [[ $(curl --disable --silent --insecure --noproxy '*' --parallel --parallel-immediate --max-time 0.5 \
    --output /dev/null --write-out "%{$1}" "https://{${2// /,}}:$3/livez" 2>/dev/null) == *[1-9]* ]]
}
