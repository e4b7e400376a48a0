# What a preflight warns of: it may be intended, so it is no reason to refuse a host.

# A firewall is only a warning, because it may already allow the ports. A host that has been prepared was warned before.
warn_of_firewall() {
  local firewall fix subnet
  [[ ! -f $MARKER ]] || return 0
  if [[ $(ufw status 2>/dev/null) == "Status: active"* ]]; then
    firewall="the firewall ufw is active"
    # shellcheck disable=SC2086 # a list of words
    printf -v fix 'ufw allow %s; ' ${OPEN_PORTS/ vrrp/}
    for subnet in $POD_SUBNET $IPV6_POD_SUBNET; do fix+="ufw allow from $subnet; ufw route allow from $subnet; ufw route allow to $subnet; "; done
    # Before 0.36.2, ufw's commands cannot name VRRP. The rule follows a line that ufw requires in this file, and is never there twice.
    [[ $OPEN_PORTS != *vrrp* ]] ||
      fix+="sed -i -e '/^-A ufw-before-input -p 112 -j ACCEPT/d' -e '/^:ufw-not-local /a -A ufw-before-input -p 112 -j ACCEPT' /etc/ufw/before.rules; ufw reload"
  elif [[ $(firewall-cmd --state 2>&1) == running ]]; then
    firewall="the firewall firewalld is active"
    # shellcheck disable=SC2086 # a list of words
    printf -v fix ' --add-port=%s' ${OPEN_PORTS/ vrrp/}
    # One call adds either ports or protocols.
    if [[ $OPEN_PORTS == *vrrp* ]]; then fix+="; firewall-cmd --permanent --add-protocol=vrrp"; fi
    fix="firewall-cmd --permanent$fix; "
    for subnet in $POD_SUBNET $IPV6_POD_SUBNET; do fix+="firewall-cmd --permanent --zone=trusted --add-source=$subnet; "; done
    fix+="firewall-cmd --reload"
  elif refuses_the_rest; then
    firewall="there are firewall rules that refuse whatever no other rule accepts (nft list ruleset)"
    fix="accept these ports${POD_SUBNET:+, and forward what comes from and goes to the pods, $POD_SUBNET}${IPV6_POD_SUBNET:+ and $IPV6_POD_SUBNET}"
  else
    return 0
  fi
  warn "$firewall; other hosts must reach this one at $OPEN_PORTS" \
    "where that is not so yet: ${fix%; } (kubeadm-ha/docs/reference/support.md#ports says from which hosts)"
}

# refuses_the_rest: succeeds if a policy, or a rule without a condition, refuses incoming or forwarded packets. The forward chain of
# iptables, which nft lists too, does not count, because flannel and kube-proxy add rules there that accept their packets.
refuses_the_rest() {
  local rules
  if ! rules=$(nft list ruleset 2>/dev/null); then
    # A host without either program has nothing that loads rules.
    [[ -n $(type -P nft iptables) ]] || return 1
    rules=$(iptables -S INPUT 2>/dev/null) || not_checked "the firewall's rules" "see why \`nft list ruleset\` fails"
    grep -qE '^-(P INPUT|A INPUT -j) (DROP|REJECT)' <<<"$rules"
    return
  fi
  awk -v pods="$POD_SUBNET" '
    /^table / { table = $2 " " $3 }
    / hook input / || (pods != "" && / hook forward / && table !~ /^ip6? filter$/) { checked = 1; if (/policy drop/) found = 1 }
    /^\t}/ { checked = 0 }
    checked && /^\t\t(counter [a-z0-9 ]+ )?(reject|drop)/ { found = 1 }
    END { exit !found }' <<<"$rules"
}

# The cluster's networks would hide another one that this host reaches. This is only a warning, because an existing cluster cannot
# change its networks.
warn_of_networks() {
  local subnet route
  ! has_its_role || return 0
  for subnet in $POD_SUBNET $SERVICE_SUBNET; do
    # A host without a default route may have one to all Services (docs/start/topologies.md).
    route=$(ip -4 route show root "$subnet" | awk -v services="$SERVICE_SUBNET" '$1 != services && !found++')
    [[ -z $route ]] || warn "the cluster's network $subnet hides one that this host has a route to: ${route% }" \
      "choose another network.podSubnet or network.serviceSubnet before you use the cluster: they cannot change later"
  done
}

# CoreDNS asks the host's name servers. In its pod a loopback address leads to CoreDNS itself, and it exits when it notices that loop.
warn_of_name_servers() {
  local file=$POD_RESOLV_CONF
  if [[ -f $MARKER || -z $file ]]; then return; fi
  [[ -e $file ]] || file=/etc/resolv.conf
  ! grep -qsE '^nameserver\s+(127\.|::1)' "$file" || warn "$file names a name server on this host itself, which pods cannot ask" \
    "set kubernetes.kubelet.resolvConf to a file with other name servers, or the cluster's DNS does not start"
}

# This is only a warning, because something unknown to systemd may set the clock, and the installation of certificates waits for a
# clock that is behind. A container has its machine's clock.
warn_of_clock() {
  local synchronized
  if in_container; then return; fi
  synchronized=$(timeout 5 timedatectl show --property NTPSynchronized --value 2>/dev/null) ||
    not_checked "whether the clock is synchronized" "see why \`timedatectl\` fails"
  [[ $synchronized != no ]] || warn "nothing synchronizes this host's clock; certificates and etcd need clocks that agree" \
    "install chrony, or \`timedatectl set-ntp true\`"
}

# The preparation replaces containerd's configuration. The package's own file needs no warning. Only keys are shown, because
# values may be passwords.
warn_of_containerd() {
  local file=/etc/containerd/config.toml keys
  [[ -n $CONTAINERD_PACKAGE && -f $file ]] && ! has_its_role || return 0
  ! is_as_packaged $file "$CONTAINERD_PACKAGE" || return 0
  keys=$(grep -oP '^\s*\K(\[.*\]|(?!(root|version)\b)\w+(?=\s*=))' $file | paste -sd ' ' | cut -c 1-600) || return 0
  warn "$file is replaced, and these settings end: $keys" \
    "put those that you need into containerd.settings or /etc/containerd/conf.d (kubeadm-ha/docs/configure/containerd.md); the file is kept as $file.before-kubeadm-ha"
}
