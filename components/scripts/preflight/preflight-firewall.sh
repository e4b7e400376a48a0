# shellcheck disable=SC2153 # ADDRESS is a parameter
# The part of the preflight that concerns firewalls. It detects a firewall that the host has of its own, and checks that kubeadm-ha's
# firewall (the setting `firewall`) would admit this host on the other hosts.
# Uses lib/lib.sh (MARKER, not_checked), preflight/preflight-findings.sh (finding), preflight/preflight-routes.sh (report_detour).
# Reads the parameters FIREWALL_PEERS, TRUSTED_NETWORKS.

# report_firewall POD-SUBNET: prints `firewall KIND` if a new host has a firewall of its own. KIND is `ufw`, `firewalld`, or `rules` for
# plain rules of nftables or iptables. This is no error, because the firewall may already allow the cluster's ports. The Pulumi program
# reads the line, and tells the user which ports to allow (components/render/hosts/firewallAdvice.ts).
report_firewall() {
  local kind
  if [[ $(ufw status 2>/dev/null) == "Status: active"* ]]; then
    kind=ufw
  elif [[ $(firewall-cmd --state 2>&1) == running ]]; then
    kind=firewalld
  elif denies_by_default "$1"; then
    kind=rules
  else
    return 0
  fi
  [[ ! -f $MARKER ]] || return 0
  printf 'firewall %s\n' "$kind"
  [[ $kind != ufw ]] || report_ssh_limit
}

# report_ssh_limit: prints `ssh-limit CLIENT PORT` if `ufw limit` applies to this very SSH connection.
report_ssh_limit() {
  local client port
  read -r client _ _ port <<<"$(ssh_connection)"
  # A rule reads `22/tcp (OpenSSH) LIMIT IN Anywhere`, and the first that matches counts.
  ufw status verbose 2>/dev/null | awk -v client="$client" -v port="$port" '
    decided || !port || / (OUT|FWD) / || !match($0, / (ALLOW|LIMIT) /) { next }
    { to = " " substr($0, 1, RSTART); from = substr($0, RSTART) " " }
    to !~ "[ ,]" port "(/tcp)?[ ,]|^ Anywhere  " { next }
    from ~ /^ LIMIT/ { print "ssh-limit", client, port; decided = 1 }
    index(from, " " client " ") || (from ~ / Anywhere / && to !~ / on /) { decided = 1 }' || true
}

# ssh_connection: prints SSH_CONNECTION. sudo drops that variable, so it comes from the nearest ancestor of this process that has it.
ssh_connection() {
  local process=$$
  until grep -saozP '^SSH_CONNECTION=\K.*' "/proc/$process/environ" | tr -d '\0'; do
    process=$(awk '/^PPid:/ { print $2 }' "/proc/$process/status" 2>/dev/null) || return 0
  done
}

# denies_by_default POD-SUBNET: succeeds if the host refuses all incoming or forwarded packets that no rule has accepted. A chain does that
# by its policy, or by a rule without a condition.
denies_by_default() {
  local rules
  if ! rules=$(nft list ruleset 2>/dev/null); then
    # nft is missing or fails, so iptables is asked. A host with neither program has no rules.
    [[ -n $(type -P nft iptables) ]] || return 1
    rules=$(iptables -S INPUT 2>/dev/null) || not_checked "the firewall's rules" "see why \`nft list ruleset\` fails"
    grep -qE '^-(P INPUT|A INPUT -j) (DROP|REJECT)' <<<"$rules"
    return
  fi
  # awk looks for the policy `drop`, or for a rule that has at most a counter before `reject` or `drop`. `checked` is 1 inside these chains:
  # - every input chain;
  # - on a node, every forward chain, because a node forwards its pods' packets. POD-SUBNET is empty on other hosts.
  # The exception is iptables' chain FORWARD, which nft lists in the tables `ip filter` and `ip6 filter`. flannel and kube-proxy add rules
  # to that chain, which accept their packets before its policy applies.
  awk -v pods="$1" '
    /^table / { table = $2 " " $3 }
    / hook input / || (pods != "" && / hook forward / && table !~ /^ip6? filter$/) { checked = 1; if (/policy drop/) found = 1 }
    /^\t}/ { checked = 0 }
    checked && /^\t\t(counter [a-z0-9 ]+ )?(reject|drop)/ { found = 1 }
    END { exit !found }' <<<"$rules"
}

# check_source_addresses: reports a problem if this host would send to another host (FIREWALL_PEERS) from an address that the firewall there
# does not admit. A host may have several addresses. Only ADDRESS, its address in the cluster, and those in TRUSTED_NETWORKS are admitted.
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
    report_detour "$ADDRESS" "$peer" ||
      finding "sends to the host $peer from $source, which the firewall would not admit; add that address or its network to firewall.trustedNetworks"
    return
  done
}
