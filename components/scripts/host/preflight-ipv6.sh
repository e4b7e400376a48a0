# What a preflight checks on the nodes of a cluster with dual stack.
# Uses host/peers.sh (own_interface), host/steps/preflight.sh (finding, has_its_role), lib/lib.sh (warn).

check_ipv6_address() {
  local found interface others
  found=$(ip -6 -oneline address show to "$IPV6_ADDRESS" 2>/dev/null) || true
  if [[ -z $found ]]; then
    others=$(ip -6 -oneline address show scope global -temporary 2>/dev/null | awk '{ sub("/.*", "", $4); print $4 }' | paste -sd ' ') || true
    finding "has no interface with the address $IPV6_ADDRESS; it has ${others:-no global IPv6 address}; give the host that address, or correct \`ipv6Address\`"
    return
  fi
  read -r _ interface _ <<<"$found"
  [[ $found != *" dadfailed "* ]] ||
    finding "cannot use the address $IPV6_ADDRESS, because another machine in its network has it; give one of them another address"
  [[ $found != *" temporary "* ]] ||
    finding "has $IPV6_ADDRESS only as a temporary address, which expires; set \`ipv6Address\` to an address that stays"
  others=$(own_interface)
  [[ -z $NETWORK_CARD_FOR || $interface == "${others:-$interface}" ]] ||
    finding "has $IPV6_ADDRESS on $interface and $ADDRESS on $others, but $NETWORK_CARD_FOR needs both on one interface; use two addresses of one interface, or another pod network: network.cni"
}

# A member was warned when it joined, and now has routes to pods.
warn_of_ipv6() {
  local subnet route
  ! has_its_role || return 0
  for subnet in $IPV6_POD_SUBNET $IPV6_SERVICE_SUBNET; do
    route=$(ip -6 route show root "$subnet" | awk -v services="$IPV6_SERVICE_SUBNET" '$1 != services && !found++')
    [[ -z $route ]] || warn "the cluster's network $subnet hides one that this host has a route to: ${route% }" \
      "choose other networks in network.ipv6 before you use the cluster: they cannot change later"
  done
  ip -6 route get "${IPV6_SERVICE_SUBNET%/*}" &>/dev/null ||
    warn "has no IPv6 route to the Services, $IPV6_SERVICE_SUBNET, so pods reach them, but programs on this host do not" \
      "give the host an IPv6 default route, or a route to that network (kubeadm-ha/docs/configure/pod-networks.md#dual-stack)"
  warn_of_ifupdown
}

# With the method `inet6 dhcp`, ifupdown sets accept_ra to 1 whenever the interface comes up, unless the stanza has another value.
warn_of_ifupdown() {
  local names
  names=$(cat /etc/network/interfaces /etc/network/interfaces.d/* 2>/dev/null | awk '
    $1 == "iface" { name = $3 == "inet6" && $4 == "dhcp" ? $2 : ""; if (name) found[name] }
    $1 ~ /^accept[-_]ra$/ && $2 != 1 { delete found[name] }
    END { for (name in found) print name }' | sort | paste -sd ' ') || true
  [[ -z $names ]] || warn "ifupdown sets accept_ra to 1 on $names, so this node would have no announced IPv6 default route after a boot" \
    "add the line \`accept_ra 2\` to the stanza \`inet6 dhcp\` in /etc/network/interfaces"
}
