# Removes the routes and routing rules that flannel, Cilium or Calico leave behind, when a node is reset or torn down. Routes that disappear
# with their interfaces need no work here. A pod network is recognized by its directory in /run, which lasts until a reboot, as its routes
# do. Without that directory, routes that look the same belong to the host, and stay. An argument FAMILY is -4 or -6.
# Uses lib/commands.sh (attempt), lib/lib.sh (LOG).

remove_routes() {
  local family
  remove_flannel_routes
  for family in -4 -6; do
    [[ ! -d /run/cilium ]] || remove_cilium_routes "$family"
    [[ ! -d /run/calico ]] || remove_calico_routes "$family"
  done
}

# remove_flannel_routes: deletes all routes that lead into flannel's pod subnet. `root` selects a network with all its subnets.
remove_flannel_routes() {
  local network
  network=$(sed -n 's/^FLANNEL_NETWORK=//p' /run/flannel/subnet.env 2>>"$LOG") || true
  [[ -z $network ]] || attempt ip -4 route flush root "$network"
  network=$(sed -n 's/^FLANNEL_IPV6_NETWORK=//p' /run/flannel/subnet.env 2>>"$LOG") || true
  [[ -z $network ]] || attempt ip -6 route flush root "$network"
}

# remove_cilium_routes FAMILY: undoes Cilium's changes to the routing rules, and deletes its routes.
remove_cilium_routes() {
  restore_local_rule "$1"
  # Cilium's proxy has the tables 2004 and 2005, behind rules with the priorities 9 and 10.
  remove_routing_rules "$1" '^(9|10):.* fwmark .* lookup 200[45]\>'
  # With native routing, Cilium's routes to other nodes' pods have the protocol `kernel`, like the kernel's own routes. Only Cilium's have a
  # gateway (`via`).
  delete_routes "$1" kernel ' via '
}

# restore_local_rule FAMILY: restores the rule `lookup local`, by which a host finds its own addresses. Cilium has moved that rule from
# priority 0 to 100. A host without the rule is cut off, so Cilium's rule is only deleted when another one exists. A host with VRFs has a
# rule of its own at a later priority, and gets none at 0.
restore_local_rule() {
  ip "$1" -details rule show 2>>"$LOG" | grep -E '^100:\sfrom all lookup local proto kernel' >/dev/null || return 0
  # The new rule has the protocol `kernel`, because systemd-networkd deletes the rules of other protocols.
  has_own_local_rule "$1" || attempt ip "$1" rule add priority 0 table local protocol kernel
  if has_own_local_rule "$1"; then attempt ip "$1" rule delete priority 100 table local protocol kernel; fi
}

# has_own_local_rule FAMILY: succeeds if the host has a rule `lookup local` besides Cilium's at priority 100.
has_own_local_rule() {
  ip "$1" rule show | grep -v '^100:' | grep -E ':\sfrom all lookup local\s*$' >/dev/null
}

# remove_calico_routes FAMILY: deletes the routes of Calico's own protocol, 80, and those of its routing daemon, BIRD.
remove_calico_routes() {
  local protocol protocols=(80) block
  # Calico's BIRD has ended with its pod. A BIRD that still runs is the host's, and the host may depend on its routes.
  pgrep -x 'bird6?' >/dev/null || protocols+=(bird)
  for protocol in "${protocols[@]}"; do
    # Calico has a blackhole route for each of the node's address blocks, and gives tunl0 an address from one of these blocks. The kernel
    # does not let tunl0 be deleted, so the loop removes that address.
    for block in $(ip "$1" route show type blackhole protocol "$protocol" 2>>"$LOG" | cut -d ' ' -f 2 || true); do
      ip "$1" address flush dev tunl0 to "$block" 2>>"$LOG" || true
    done
    delete_routes "$1" "$protocol" .
  done
  # This rule leads to Calico's WireGuard.
  remove_routing_rules "$1" '^99:\snot from all fwmark .* lookup [0-9]+'
}

# delete_routes FAMILY PROTOCOL PATTERN: deletes the routes of the main table whose lines match, but never a default route. sed cuts each
# line down to the route's destination.
delete_routes() {
  local network
  while read -r network; do
    attempt ip "$1" route flush exact "$network" protocol "$2"
  done < <(ip "$1" -oneline route show protocol "$2" 2>>"$LOG" | grep -E "$3" | sed -E 's/^(blackhole|unreachable) //; s/ .*//; /^default$/d' || true)
}

# remove_routing_rules FAMILY PATTERN: removes the rules whose lines match, and empties their tables. sed cuts each line down to the
# rule's priority and table.
remove_routing_rules() {
  local priority table
  while read -r priority table; do
    # A table without routes may not exist.
    ip "$1" route flush table "$table" 2>>"$LOG" || true
    attempt ip "$1" rule delete priority "$priority" table "$table"
  done < <(ip "$1" rule show 2>>"$LOG" | grep -E "$2" | sed -E 's/:.* lookup ([0-9]+).*/ \1/' || true)
}
