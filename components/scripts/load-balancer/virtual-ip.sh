# keepalived's virtual IP: starting the service, and finding out which machine has the address.

# start_keepalived: fails, and stops keepalived again, if it takes the virtual IP from another load balancer. That happens when it does
# not receive the other's VRRP packets.
start_keepalived() {
  local elsewhere=no
  if tcp_open "$VIRTUAL_IP" "$PORT"; then elsewhere=yes; fi
  run_logged systemctl restart keepalived
  # The additional seconds are for keepalived's check, which must pass twice first.
  if [[ $elsewhere == yes ]] && wait_until $((TAKEOVER_SECONDS + 4)) "the virtual IP" has_address "$VIRTUAL_IP"; then
    run_logged systemctl stop keepalived
    return 1
  fi
}

# vrrp_peers: prints the addresses of the other load balancers, one a line.
vrrp_peers() {
  local name address
  while read -r name address; do
    [[ -z $name || $name == "$HOST_NAME" ]] || printf '%s\n' "$address"
  done <<<"$VRRP_HOSTS"
}

# link_address ADDRESS [own]: prints the MAC address of another machine that answers for this address on INTERFACE, if there is one.
# `own` says that this host has the address, too.
link_address() {
  # This host's neighbour cache may be out of date.
  run_logged ip -4 neighbour flush to "$1" dev "$INTERFACE"
  if [[ ${2:-} == own ]]; then
    # A connection to its own address would not leave this host, so the kernel is told to ask the network.
    run_logged ip -4 neighbour replace "$1" dev "$INTERFACE" use
    sleep 1
  else
    tcp_open "$1" "$PORT" || true
  fi
  ip -4 neighbour show to "$1" dev "$INTERFACE" | awk '$2 == "lladdr" { print $3 }'
}
