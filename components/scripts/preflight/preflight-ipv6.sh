# The part of the preflight that checks a node's IPv6 address and routes in a dual-stack cluster.
# Uses lib/lib.sh (warn), preflight/peers.sh (own_interface), preflight/preflight-findings.sh (finding, is_prepared_or_adoptee).
# Uses preflight/preflight-routes.sh (colliding_route).
# Reads the parameters IPV6_ADDRESS, IPV6_POD_SUBNET, IPV6_SERVICE_SUBNET, NETWORK_CARD_FOR.

# check_ipv6_address: reports if the node lacks IPV6_ADDRESS, or cannot rely on it.
check_ipv6_address() {
  local found interface others
  found=$(ip -6 -oneline address show to "$IPV6_ADDRESS" 2>/dev/null) || true
  if [[ -z $found ]]; then
    others=$(ip -6 -oneline address show scope global -temporary 2>/dev/null | awk '{ sub("/.*", "", $4); print $4 }' | paste -sd ' ') || true
    finding "has no interface with the address $IPV6_ADDRESS; it has ${others:-no global IPv6 address}; give the host that address, or correct \`ipv6Address\`"
    return
  fi
  read -r _ interface _ <<<"$found"
  # `dadfailed` means that the kernel's duplicate address detection has found the address on another machine.
  [[ $found != *" dadfailed "* ]] ||
    finding "cannot use the address $IPV6_ADDRESS, because another machine in its network has it; give one of them another address"
  [[ $found != *" temporary "* ]] ||
    finding "has $IPV6_ADDRESS only as a temporary address, which expires; set \`ipv6Address\` to an address that stays"
  # Some pod networks need both addresses of a node on one interface. NETWORK_CARD_FOR then has the pod network's name, and is otherwise
  # empty. From here on, `others` is the interface with the IPv4 address ADDRESS. If there is no such interface, the check passes.
  others=$(own_interface)
  [[ -z $NETWORK_CARD_FOR || $interface == "${others:-$interface}" ]] ||
    finding "has $IPV6_ADDRESS on $interface and $ADDRESS on $others, but $NETWORK_CARD_FOR needs both on one interface; use two addresses of one interface, or another pod network: network.cni"
}

# warn_of_ipv6: warns of IPv6 routes that clash with the cluster's networks, or are missing. A node that is prepared already or is being
# adopted is skipped, because its routes to pods would look like clashes.
warn_of_ipv6() {
  local subnet route
  ! is_prepared_or_adoptee || return 0
  for subnet in $IPV6_POD_SUBNET $IPV6_SERVICE_SUBNET; do
    route=$(colliding_route -6 "$subnet" "$IPV6_SERVICE_SUBNET")
    [[ -z $route ]] || warn "the cluster's network $subnet hides one that this host has a route to: ${route% }" \
      "choose other networks in network.ipv6 before you use the cluster: they cannot change later"
  done
  ip -6 route get "${IPV6_SERVICE_SUBNET%/*}" &>/dev/null ||
    warn "has no IPv6 route to the Services, $IPV6_SERVICE_SUBNET, so pods reach them, but programs on this host do not" \
      "give the host an IPv6 default route, or a route to that network (kubeadm-ha/docs/configure/pod-networks.md#dual-stack)"
  warn_of_ifupdown
}

# warn_of_ifupdown: warns of interfaces that ifupdown configures with `inet6 dhcp`. ifupdown sets their accept_ra to 1, unless the stanza
# has another value. With 1, the kernel ignores router advertisements once the node forwards packets, and so gets no default route.
warn_of_ifupdown() {
  local names
  # awk collects the interfaces with a stanza `iface NAME inet6 dhcp`, and drops those whose stanza sets accept_ra to a value other than 1.
  names=$(cat /etc/network/interfaces /etc/network/interfaces.d/* 2>/dev/null | awk '
    $1 == "iface" { name = $3 == "inet6" && $4 == "dhcp" ? $2 : ""; if (name) found[name] }
    $1 ~ /^accept[-_]ra$/ && $2 != 1 { delete found[name] }
    END { for (name in found) print name }' | sort | paste -sd ' ') || true
  [[ -z $names ]] || warn "ifupdown sets accept_ra to 1 on $names, so this node would have no announced IPv6 default route after a boot" \
    "add the line \`accept_ra 2\` to the stanza \`inet6 dhcp\` in /etc/network/interfaces"
}
