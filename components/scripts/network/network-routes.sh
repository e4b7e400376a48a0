# Removes those routes and routing rules of pod networks that do not disappear with their interfaces, when a node is reset or torn down.
# Each network is recognized by its directory in /run, which lasts as long as its routes do. Without that directory, routes that look the
# same belong to the host. An argument FAMILY is -4 or -6.
# Uses lib/commands.sh (attempt).

remove_routes() {
  local family
  remove_flannel_routes
  for family in -4 -6; do
    [[ ! -d /run/cilium ]] || remove_cilium_routes "$family"
    [[ ! -d /run/calico ]] || remove_calico_routes "$family"
  done
}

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
  # With native routing, Cilium's routes to other nodes' pods have the protocol `kernel`. The kernel itself makes no route with a gateway.
  delete_routes "$1" kernel ' via '
}

# restore_local_rule FAMILY: moves the rule by which a host finds its own addresses back from priority 100, where Cilium has put it, to 0. A
# host without that rule is cut off, so Cilium's rule is only deleted when another exists. A host with VRFs has its own at a later priority.
restore_local_rule() {
  ip "$1" -details rule show 2>>"$LOG" | grep -E '^100:\sfrom all lookup local proto kernel' >/dev/null || return 0
  # The new rule has the protocol `kernel`, because systemd-networkd deletes the rules of other protocols.
  has_own_local_rule "$1" || attempt ip "$1" rule add priority 0 table local protocol kernel
  if has_own_local_rule "$1"; then attempt ip "$1" rule delete priority 100 table local protocol kernel; fi
}

has_own_local_rule() {
  ip "$1" rule show | grep -v '^100:' | grep -E ':\sfrom all lookup local\s*$' >/dev/null
}

# remove_calico_routes FAMILY: deletes the routes of Calico's own protocol, 80, and those of its routing daemon, BIRD.
remove_calico_routes() {
  local protocol protocols=(80) block
  # Calico's BIRD has ended with its pod. A BIRD that still runs is the host's, and the host may depend on its routes.
  pgrep -x 'bird6?' >/dev/null || protocols+=(bird)
  for protocol in "${protocols[@]}"; do
    # The kernel's tunl0 cannot be deleted. Calico gives it an address of one of the node's blocks, each of which has such a route.
    for block in $(ip "$1" route show type blackhole protocol "$protocol" 2>>"$LOG" | cut -d ' ' -f 2 || true); do
      ip "$1" address flush dev tunl0 to "$block" 2>>"$LOG" || true
    done
    delete_routes "$1" "$protocol" .
  done
  # This rule leads to Calico's WireGuard.
  remove_routing_rules "$1" '^99:\snot from all fwmark .* lookup [0-9]+'
}

# delete_routes FAMILY PROTOCOL PATTERN: deletes the matching routes of the main table, but never a default route.
delete_routes() {
  local network
  while read -r network; do
    attempt ip "$1" route flush exact "$network" protocol "$2"
  done < <(ip "$1" -oneline route show protocol "$2" 2>>"$LOG" | grep -E "$3" | sed -E 's/^(blackhole|unreachable) //; s/ .*//; /^default$/d' || true)
}

# remove_routing_rules FAMILY PATTERN: removes the rules whose lines match, with their tables.
remove_routing_rules() {
  local priority table
  while read -r priority table; do
    # A table without routes may not exist.
    ip "$1" route flush table "$table" 2>>"$LOG" || true
    attempt ip "$1" rule delete priority "$priority" table "$table"
  done < <(ip "$1" rule show 2>>"$LOG" | grep -E "$2" | sed -E 's/:.* lookup ([0-9]+).*/ \1/' || true)
}
