# Starts keepalived safely, and finds out which machine has the virtual IP, for the steps that configure and verify a load balancer.
# Uses lib/commands.sh (run_logged), lib/ports.sh (has_address, tcp_open), lib/wait.sh (wait_until).
# Reads the parameters PORT, TAKEOVER_SECONDS, VIRTUAL_IP, VRRP_HOSTS.

# start_keepalived: starts keepalived. It fails, and stops keepalived again, if this host takes the virtual IP from another load balancer.
# That happens when this host does not receive the other's VRRP packets.
start_keepalived() {
  local elsewhere=no
  if tcp_open "$VIRTUAL_IP" "$PORT"; then elsewhere=yes; fi
  run_logged systemctl restart keepalived
  # keepalived takes the address after TAKEOVER_SECONDS without a packet from its holder. The additional seconds are for its check, which
  # must pass twice first. Here a wait that succeeds is the bad case.
  if [[ $elsewhere == yes ]] && wait_until $((TAKEOVER_SECONDS + 4)) "the virtual IP" has_address "$VIRTUAL_IP"; then
    run_logged systemctl stop keepalived
    return 1
  fi
}

# vrrp_peers: prints the addresses of the other load balancers, one a line. VRRP_HOSTS has `NAME ADDRESS` for each, this host included.
vrrp_peers() {
  local name address
  while read -r name address; do
    [[ -z $name || $name == "$HOST_NAME" ]] || printf '%s\n' "$address"
  done <<<"$VRRP_HOSTS"
}

# mac_address_of ADDRESS INTERFACE: prints the MAC address of another machine that answers for this address, if there is one. It fails if
# it cannot ask.
mac_address_of() {
  # This host's neighbour cache may be out of date.
  ip -4 neighbour flush to "$1" dev "$2" >/dev/null || return 1
  # The connection only serves to make the kernel ask by ARP.
  tcp_open "$1" "$PORT" || true
  ip -4 neighbour show to "$1" dev "$2" | awk '$2 == "lladdr" { print $3 }'
}

# claims_virtual_ip MAC-ADDRESS INTERFACE: prints `yes` if that machine answers an ARP request for the virtual IP. Fails if it cannot ask.
# This host may have the virtual IP too, so a connection would not leave the host. Instead, a neighbor entry in the state `probe` makes the
# kernel send the request to that MAC address. An answer turns the entry REACHABLE.
claims_virtual_ip() {
  local entry
  ip -4 neighbour replace "$VIRTUAL_IP" dev "$2" lladdr "$1" nud probe >/dev/null || return 1
  sleep 1
  entry=$(ip -4 neighbour show to "$VIRTUAL_IP" dev "$2") || return 1
  ip -4 neighbour flush to "$VIRTUAL_IP" dev "$2" >/dev/null || return 1
  [[ $entry != *"lladdr $1 REACHABLE"* ]] || echo yes
}
