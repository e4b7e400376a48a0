# The part of the preflight that looks for routes, in all routing tables, which collide with the host's own network or with the cluster's.
# Uses lib/lib.sh (as_number), preflight/peers.sh (own_interface), preflight/preflight-findings.sh (finding, is_prepared_or_adoptee).

# report_hidden_network ADDRESS: reports a new host whose packets to the network of its address take a detour. Fails otherwise.
report_hidden_network() {
  local network first
  ! is_prepared_or_adoptee || return 1
  network=$(attached_network "$1" "$(own_interface)")
  [[ $network == */* ]] || return 1
  # One of the network's first two addresses stands for all.
  first=${network%/*}
  first=${first%.*}.$(($(as_number "${first##*.}") + 1))
  [[ $first != "$1" ]] || first=${first%.*}.$(($(as_number "${first##*.}") + 1))
  report_detour "$1" "$first"
}

# report_detour ADDRESS PEER: reports if PEER is in the network of ADDRESS, and a route, such as a VPN's, leads elsewhere. Fails otherwise.
report_detour() {
  local network device source route
  network=$(attached_network "$2" "$(own_interface)")
  [[ -n $network && $(ip -4 route get "$2" 2>/dev/null) =~ ^[0-9].*\ dev\ ([^ ]+).*\ src\ ([0-9.]+) ]] || return 1
  device=${BASH_REMATCH[1]} source=${BASH_REMATCH[2]}
  # A second card in the same network is no detour.
  [[ $source != "$1" && -z $(attached_network "$2" "$device") ]] || return 1
  route=$(ip -4 -oneline route get fibmatch "$2")
  finding "has a route, probably a VPN's, that hides its own network $network: ${route% }; take that network out of the routes of $device (Tailscale: tailscale set --accept-routes=false), or if the route has a table of its own, run this at every boot: ip rule add to $network priority 2500 lookup main"
}

# attached_network ADDRESS INTERFACE: prints the network of one of the interface's own addresses that contains ADDRESS, if there is one.
attached_network() {
  [[ -z $2 ]] || ip -4 route show match "$1" dev "$2" protocol kernel scope link | awk '!found++ { print $1 }'
}

# colliding_route -4|-6 SUBNET SERVICES: prints the first route within SUBNET, or else one around it in another table than the main one,
# which the kernel would ask before the routes to pods. A route to exactly the network SERVICES is skipped, because a host without a
# default route needs it (docs/start/topologies.md).
colliding_route() {
  {
    ip "$1" -oneline route show table all root "$2"
    ip "$1" -oneline route show table all match "$2" | awk '/ table / && !/(^| )default /'
  } | awk -v services="$3" '$1 != services && $1 != "throw" && !/ table local / && !found++'
}

# diverting_route ADDRESS: prints the default route of another table than the main one, such as that to a VPN's exit node, if it would
# also get the packets for a pod with this address. wg-quick's rule with suppress_prefixlength lets the routes to pods come first.
diverting_route() {
  [[ $(ip -4 rule 2>/dev/null) != *"lookup main suppress_prefixlength"* ]] || return 0
  ip -4 -oneline route get fibmatch "$1" 2>/dev/null | grep '^default .* table ' || true
}
