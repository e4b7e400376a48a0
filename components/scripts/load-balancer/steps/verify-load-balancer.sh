# The smoke test of a load balancer, at the end of a run or a maintenance: it reaches every API server whose host is up, and the virtual IP
# leads to an API server. SERVERS has a line `NAME ADDRESS` for each API server. BACKEND is their section in HAProxy's statistics.
# VRRP_HOSTS and TAKEOVER_SECONDS are for virtual-ip.sh. A host counts as down if it is silent: not even a refusal comes back.
# Uses host/first-format.sh (remove_former_check), lib/commands.sh (cannot_check), lib/lib.sh (die, warn), lib/ports.sh (is_silent).
# Uses lib/wait.sh (wait_until), load-balancer/backends.sh (ready, server_states).
# Uses load-balancer/virtual-ip.sh (claims_virtual_ip, link_address, start_keepalived, vrrp_peers).
: "${HOST_NAME:?}" "${KIND:?}" "${PORT:?}" "${BACKEND:?}" "${SERVERS:?}" "${VIRTUAL_IP?}"
: "${VRRP_HOSTS?}" "${TAKEOVER_SECONDS?}"

main() {
  case $KIND in
    haproxy)
      wait_until 60 "HAProxy to see every API server" all_up || die "HAProxy does not see every API server up:
$(server_states "$BACKEND" | sed 's/^/    /')" "check the routes and firewalls to them, and the kubelets there"
      ;;
    # nginx does not report the state of its servers, so this host checks them itself.
    nginx)
      wait_until 60 "every API server" all_ready || die "not every API server is ready for this load balancer:
$(each_ready | sed 's/^/    /')" "check the routes and firewalls between them, and the kubelets there (journalctl -u kubelet)"
      ;;
  esac
  wait_until 30 "an answer through $KIND" ready 127.0.0.1 "$PORT" ||
    die "no API server answers through $KIND: $(ready 127.0.0.1 "$PORT" 2>&1)" "journalctl -u $KIND"
  [[ -z $VIRTUAL_IP ]] || verify_virtual_ip
  # keepalived works with its new configuration, so the health check of kubeadm-ha's first format can go, if this host still has it.
  remove_former_check
  warn_of_silent
}

verify_virtual_ip() {
  # keepalived is still stopped if the others did not know this host when it was configured. By now they all do.
  systemctl is-active -q keepalived || start_keepalived ||
    die "this load balancer also took the virtual IP $VIRTUAL_IP: it does not receive VRRP packets from the one that has it" \
      "allow IP protocol 112 between the load balancers, then $RUN_AGAIN"
  wait_until 30 "the virtual IP" ready "$VIRTUAL_IP" "$PORT" ||
    die "no API server answers at the virtual IP $VIRTUAL_IP: $(ready "$VIRTUAL_IP" "$PORT" 2>&1)" \
      "journalctl -u keepalived on the load balancers"
  # While the virtual IP moves, two load balancers have it for a moment.
  wait_until 20 "a single holder of the virtual IP" holds_alone && return
  [[ -n $RIVAL ]] || cannot_check "whether another load balancer has the virtual IP $VIRTUAL_IP, too: $(tail -n 1 "$LOG" | cut -c 1-300)" \
    "make \`ip neighbour\` work on this host"
  die "both this load balancer and $RIVAL have the virtual IP $VIRTUAL_IP: they do not receive each other's VRRP packets" \
    "allow IP protocol 112 between the load balancers, then $RUN_AGAIN"
}

# holds_alone: fails if both this host and a peer have the virtual IP, and sets RIVAL to that peer. It fails without a RIVAL if it cannot
# tell. Other machines do not count, because a load balancer that this run removes keeps the address until the end.
holds_alone() {
  local own peer link claims
  RIVAL=''
  own=$(ip -4 -oneline address show to "$VIRTUAL_IP") || return 1
  [[ -n $own ]] || return 0
  # shellcheck disable=SC2034 # for virtual-ip.sh
  read -r _ INTERFACE _ <<<"$own"
  for peer in $(vrrp_peers); do
    # `link` is the peer's MAC address, at which it is then asked by ARP for the virtual IP.
    link=$(link_address "$peer") || return 1
    # A peer that is down has no MAC address.
    [[ -n $link ]] || continue
    claims=$(claims_virtual_ip "$link") || return 1
    [[ $claims == yes ]] || continue
    RIVAL=$peer
    return 1
  done
}

all_up() {
  local name address states
  states=$(server_states "$BACKEND")
  while read -r name address; do
    grep -qxF "$name UP" <<<"$states" || is_silent "$address" 6443 || return 1
  done <<<"${SERVERS%$'\n'}"
}

warn_of_silent() {
  local name address
  while read -r name address; do
    is_silent "$address" 6443 || continue
    warn "$name ($address) does not answer this load balancer at all" "if it is not down, check the routes and firewalls between them"
  done <<<"${SERVERS%$'\n'}"
}

all_ready() {
  local address
  while read -r _ address; do
    ready "$address" 6443 || is_silent "$address" 6443 || return 1
  done <<<"${SERVERS%$'\n'}"
}

each_ready() {
  local name address
  while read -r name address; do
    printf '%s %s\n' "$name" "$(ready "$address" 6443 2>&1 && printf ready)"
  done <<<"${SERVERS%$'\n'}"
}
