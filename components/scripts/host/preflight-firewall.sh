# shellcheck disable=SC2153 # ADDRESS is a parameter
# The part of the preflight that concerns firewalls: the host's own firewall, the setting `firewall`, and a public host that has neither.
# Uses host/steps/preflight.sh (finding), lib/lib.sh (not_checked, warn).

# report_firewall: prints `firewall KIND` if a new host, which has no marker yet, has a firewall of its own. KIND is `ufw`, `firewalld`, or
# `rules` for plain rules of nftables or iptables. That firewall may already allow the cluster's ports, so the Pulumi program, which reads
# this line, only says what to allow (components/render/hosts/firewallAdvice.ts).
report_firewall() {
  local kind
  if [[ $(ufw status 2>/dev/null) == "Status: active"* ]]; then
    kind=ufw
  elif [[ $(firewall-cmd --state 2>&1) == running ]]; then
    kind=firewalld
  elif refuses_the_rest; then
    kind=rules
  else
    # FIREWALL is only empty if the stack file has no section `firewall`, so that the user has not decided yet.
    [[ -n $FIREWALL ]] || warn_of_public_address
    return 0
  fi
  [[ -f $MARKER ]] || printf 'firewall %s\n' "$kind"
}

# refuses_the_rest: succeeds if the host denies by default, that is, refuses all incoming or forwarded packets that no rule has accepted.
# A chain does that by its policy, or by a rule without a condition. iptables' chain FORWARD, which nft lists in the table `ip filter` or
# `ip6 filter`, does not count: flannel and kube-proxy add rules to that chain which accept their packets before its policy applies.
refuses_the_rest() {
  local rules
  if ! rules=$(nft list ruleset 2>/dev/null); then
    # A host without either program has nothing that loads rules.
    [[ -n $(type -P nft iptables) ]] || return 1
    rules=$(iptables -S INPUT 2>/dev/null) || not_checked "the firewall's rules" "see why \`nft list ruleset\` fails"
    grep -qE '^-(P INPUT|A INPUT -j) (DROP|REJECT)' <<<"$rules"
    return
  fi
  # `checked` is set from a chain's hook to its closing brace. Input chains are always checked, and forward chains only on a node, which
  # forwards its pods' packets: `pods` is empty on other hosts. In a checked chain, awk looks for the policy `drop`, or for a rule that has
  # nothing but a counter before `reject` or `drop`.
  awk -v pods="$POD_SUBNET" '
    /^table / { table = $2 " " $3 }
    / hook input / || (pods != "" && / hook forward / && table !~ /^ip6? filter$/) { checked = 1; if (/policy drop/) found = 1 }
    /^\t}/ { checked = 0 }
    checked && /^\t\t(counter [a-z0-9 ]+ )?(reject|drop)/ { found = 1 }
    END { exit !found }' <<<"$rules"
}

# warn_of_public_address: warns of the host's first public address. An IPv4 address counts as public unless it is private, loopback,
# link-local, for benchmarks (198.18.0.0/15) or for carrier-grade NAT (100.64.0.0/10). An IPv6 address is public if it is in 2000::/3.
warn_of_public_address() {
  local address
  address=$(ip -oneline address show scope global | awk '
    { sub("/.*", "", $4) }
    $3 == "inet6" && $4 !~ /^[23]...:/ { next }
    $4 ~ /^(10|127|169\.254|192\.168|198\.1[89]|172\.(1[6-9]|2[0-9]|3[01])|100\.(6[4-9]|[7-9][0-9]|1[01][0-9]|12[0-7]))\./ { next }
    !found++ { print $4 }')
  [[ -z $address ]] || warn "has the public address $address and no firewall, so strangers may reach etcd, the kubelet or the pod network" \
    "set firewall: { enabled: true }, or { enabled: false } if another firewall protects this host (kubeadm-ha/docs/configure/firewall.md)"
}

# check_source_addresses: reports if this host would send to a peer from an address that the peer's firewall does not admit. The firewalls
# only admit this host's cluster address and the trusted networks, and a host may have several addresses.
check_source_addresses() {
  local network peer source admitted=" $ADDRESS "
  for network in $TRUSTED_NETWORKS; do
    admitted+=$(ip -4 -oneline address show to "$network" | awk '{ sub("/.*", "", $4); printf "%s ", $4 }')
  done
  for peer in $FIREWALL_PEERS; do
    # A peer without a route is skipped, because another part of the preflight (check_suspected) reports missing routes.
    [[ $(ip -4 route get "$peer" 2>/dev/null) =~ \ src\ ([0-9.]+) ]] || continue
    source=${BASH_REMATCH[1]}
    [[ $admitted != *" $source "* ]] || continue
    finding "sends to the host $peer from $source, which the firewall would not admit; add that address or its network to firewall.trustedNetworks"
    return
  done
}
