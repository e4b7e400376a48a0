# The smoke test of a load balancer, at the end of a run or a maintenance. It checks that the load balancer reaches every API server, and
# that the virtual IP leads to an API server. A "silent" server, from which not even a refusal comes back, counts as a host that is down,
# and only causes a warning.
# SERVERS has a line `NAME ADDRESS` for each API server, and BACKEND is the name of their backend in HAProxy. VIRTUAL_IP may be empty.
# Only virtual-ip.sh reads VRRP_HOSTS, the load balancers that share the virtual IP, and TAKEOVER_SECONDS, keepalived's time to fail over.
# Uses host/first-format.sh (remove_former_check), lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (LOG, die, warn).
# Uses lib/ports.sh (is_silent), lib/wait.sh (wait_for_output, wait_until), load-balancer/backends.sh (ready, server_states).
# Uses load-balancer/virtual-ip.sh (claims_virtual_ip, mac_address_of, start_keepalived, vrrp_peers).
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
  # keepalived now runs with its new configuration. So the health check script that kubeadm-ha 0.1.0 installed can go, if the host has it.
  remove_former_check
  warn_of_silent
}

verify_virtual_ip() {
  local rival
  # An earlier step leaves keepalived stopped if the other load balancers do not know this host yet. By now they all know it.
  systemctl is-active -q keepalived || start_keepalived ||
    die "this load balancer also took the virtual IP $VIRTUAL_IP: it does not receive VRRP packets from the one that has it" \
      "allow IP protocol 112 between the load balancers, then $RUN_AGAIN"
  wait_until 30 "the virtual IP" ready "$VIRTUAL_IP" "$PORT" ||
    die "no API server answers at the virtual IP $VIRTUAL_IP: $(ready "$VIRTUAL_IP" "$PORT" 2>&1)" \
      "journalctl -u keepalived on the load balancers"
  # While the virtual IP moves, two load balancers have it for a moment.
  rival=$(wait_for_output 20 "a single holder of the virtual IP" holds_alone) && return
  # Without a rival, the check itself has failed.
  [[ -n $rival ]] || cannot_check "whether another load balancer has the virtual IP $VIRTUAL_IP, too: $(tail -n 1 "$LOG" | cut -c 1-300)" \
    "make \`ip neighbour\` work on this host"
  die "both this load balancer and $rival have the virtual IP $VIRTUAL_IP: they do not receive each other's VRRP packets" \
    "allow IP protocol 112 between the load balancers, then $RUN_AGAIN"
}

# holds_alone: fails if both this host and a peer have the virtual IP, and prints that peer. If it cannot tell, it fails without output.
holds_alone() {
  local own interface peer mac claims
  own=$(ip -4 -oneline address show to "$VIRTUAL_IP") || return 1
  # A host without the virtual IP has no rival. Otherwise, the second word of ip's line is the interface that has the address.
  [[ -n $own ]] || return 0
  read -r _ interface _ <<<"$own"
  for peer in $(vrrp_peers); do
    mac=$(mac_address_of "$peer" "$interface") || return 1
    # A peer that is down has no MAC address.
    [[ -n $mac ]] || continue
    claims=$(claims_virtual_ip "$mac" "$interface") || return 1
    [[ $claims == yes ]] || continue
    echo "$peer"
    return 1
  done
}

# all_up: succeeds if HAProxy reports every API server as UP, except the silent servers.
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

# all_ready: succeeds if every API server is ready, except the silent servers.
all_ready() {
  local address
  while read -r _ address; do
    ready "$address" 6443 || is_silent "$address" 6443 || return 1
  done <<<"${SERVERS%$'\n'}"
}

# each_ready: prints a line for each API server, with its name and either "ready" or the reason why it is not.
each_ready() {
  local name address
  while read -r name address; do
    printf '%s %s\n' "$name" "$(ready "$address" 6443 2>&1 && printf ready)"
  done <<<"${SERVERS%$'\n'}"
}
