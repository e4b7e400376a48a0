# Turns IPv6 forwarding on when a node of a dual-stack cluster is prepared, and restores the previous settings at its teardown.
# The sysctl accept_ra says whether the kernel accepts router advertisements on an interface: 0 is never, 1 is only while it does not
# forward, and 2 is always.
# Uses host/adoption.sh (was_adopted), lib/baseline.sh (add_to_baseline, without_baseline), lib/commands.sh (attempt, run_logged).
# Uses lib/files.sh (write_if_changed), lib/lib.sh (LOG, STATE).

IPV6_SYSCTLS=/etc/sysctl.d/99-zz-kubeadm-ha-ipv6.conf
# This file has the values that the sysctls had before forward_ipv6, as `key=value` lines, in the order in which they are restored.
IPV6_ORIGINALS=$STATE/ipv6-originals

# forward_ipv6 ADDRESS: turns forwarding on, now and at each boot, if the node has an IPv6 address. Once a host forwards, the kernel drops
# the default routes that routers have advertised, except on interfaces with accept_ra=2. So accept_ra comes first in the list of settings.
# An adopted node forwards already, and keeps its own settings.
forward_ipv6() {
  local key settings=()
  if [[ -z $1 ]] || was_adopted; then return 0; fi
  # The previous values are saved only once.
  [[ -f $IPV6_ORIGINALS ]] || without_baseline write_if_changed "$IPV6_ORIGINALS" 0600 "$(ipv6_originals "$1")"
  for key in $(grep -o '^.*\.accept_ra' "$IPV6_ORIGINALS" || true); do
    # An interface is skipped if it is gone. It is also skipped if accept_ra is 0 by now, because a program handles its advertisements.
    if [[ $(sysctl -n "$key" 2>>"$LOG" || true) == [12] ]]; then settings+=("$key=2"); fi
  done
  settings+=(net.ipv6.conf.{all,default}.forwarding=1)
  write_if_changed "$IPV6_SYSCTLS" 0644 "$(printf '%s\n' "# Written by kubeadm-ha." "${settings[@]}")"
  run_logged sysctl -w "${settings[@]}"
  for key in "${settings[@]}"; do add_to_baseline sysctl "${key%=*}" "${key#*=}"; done
}

# ipv6_originals ADDRESS: prints the present values of the sysctls that forward_ipv6 changes. An interface is only included if the kernel
# accepts router advertisements on it now. On any other interface, accept_ra=2 would do harm:
# - systemd-networkd, NetworkManager and dhcpcd set accept_ra=0, and read the advertisements themselves. The kernel would add a second
#   default route beside theirs.
# - If the host's owner has turned advertisements off, the host would trust routers that the owner has excluded.
ipv6_originals() {
  local name key
  for name in all default; do
    printf '%s=%s\n' "net.ipv6.conf.$name.forwarding" "$(sysctl -n "net.ipv6.conf.$name.forwarding")"
  done
  for name in $(ipv6_uplinks "$1"); do
    # In a key, a slash stands for the dot in a name such as eth0.100.
    key=net.ipv6.conf.${name//.//}
    # The kernel accepts advertisements on an interface with forwarding=0 and accept_ra=1.
    if [[ $(sysctl -n "$key".{forwarding,accept_ra} | xargs) == "0 1" ]]; then printf '%s\n' "$key".{forwarding=0,accept_ra=1}; fi
  done
}

# ipv6_uplinks ADDRESS: prints the interface with this address, and those that have got a route or an address from a router.
ipv6_uplinks() {
  {
    ip -6 -oneline address show to "$1"
    ip -6 -oneline address show dynamic
    ip -6 route show protocol ra | grep -oE ' dev \S+' || true
  } | awk '{ print $2 }' | sort -u
}

# restore_ipv6: restores the previous sysctls. Forwarding ends before accept_ra is restored, so the host keeps its default route.
restore_ipv6() {
  local setting
  rm -f "$IPV6_SYSCTLS"
  [[ -f $IPV6_ORIGINALS ]] || return 0
  while read -r setting; do
    # An accept_ra that no longer has our value, 2, was changed by somebody else, and stays.
    if [[ $setting == *.accept_ra=* && $(sysctl -n "${setting%=*}" 2>>"$LOG" || true) != 2 ]]; then continue; fi
    attempt sysctl -w "$setting"
  done <"$IPV6_ORIGINALS"
}

# ipv6_digits ADDRESS: prints an IPv6 address as 32 hexadecimal digits in uppercase, so that different spellings can be compared.
ipv6_digits() {
  local group left=() right=() groups=()
  # `left` and `right` are the groups before and after `::`, which stands for as many groups of zeros as are needed to make eight.
  IFS=: read -ra left <<<"${1%%::*}"
  [[ $1 != *::* ]] || IFS=: read -ra right <<<"${1#*::}"
  groups=("${left[@]}")
  while ((${#groups[@]} + ${#right[@]} < 8)); do groups+=(0); done
  for group in "${groups[@]}" "${right[@]}"; do printf %04X "0x$group"; done
}
