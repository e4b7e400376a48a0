# The preflight's warnings about routes, name servers, the clock and containerd. Each of these may be intended, so none refuses the host.
# Uses lib/lib.sh (MARKER, not_checked, warn), os/debian.sh (is_as_packaged), preflight/peers.sh (in_container).
# Uses preflight/preflight-findings.sh (is_prepared_or_adoptee), preflight/preflight-routes.sh (colliding_route, diverting_route).
# Reads the parameters POD_RESOLV_CONF, POD_SUBNET, SERVICE_SUBNET.

# warn_of_networks: warns if the pod or Service network hides a network that this host has a route to. This is only a warning, because an
# existing cluster cannot change its networks.
warn_of_networks() {
  local subnet route
  # A host that already has its role in the cluster has routes to pods, which are no conflict.
  ! is_prepared_or_adoptee || return 0
  for subnet in $POD_SUBNET $SERVICE_SUBNET; do
    route=$(colliding_route -4 "$subnet" "$SERVICE_SUBNET")
    [[ -z $route ]] || warn "the cluster's network $subnet hides one that this host has a route to: ${route% }" \
      "choose another network.podSubnet or network.serviceSubnet before you use the cluster: they cannot change later"
  done
  [[ -n $POD_SUBNET ]] || return 0
  route=$(diverting_route "${POD_SUBNET%/*}")
  [[ -z $route ]] || warn "a route, probably a VPN's, would take the packets for the pods in $POD_SUBNET: ${route% }" \
    "run this at every boot: ip rule add to $POD_SUBNET priority 2500 lookup main"
}

# warn_of_name_servers: warns of a loopback name server. In CoreDNS's pod that address is CoreDNS itself, which exits when it sees the loop.
warn_of_name_servers() {
  local file=$POD_RESOLV_CONF
  # POD_RESOLV_CONF is the file from which the kubelet takes the pods' name servers. It is empty unless the host is a node.
  # Only a new node is checked, which has no marker yet.
  if [[ -f $MARKER || -z $file ]]; then return; fi
  [[ -e $file ]] || file=/etc/resolv.conf
  ! grep -qsE '^nameserver\s+(127\.|::1)' "$file" || warn "$file names a name server on this host itself, which pods cannot ask" \
    "set kubernetes.kubelet.resolvConf to a file with other name servers, or the cluster's DNS does not start"
}

# warn_of_clock: warns if the clock is not synchronized. This is only a warning, because a program that systemd does not know may set the
# clock. Also, the step that installs certificates waits if the clock is behind. A container is skipped, because it has its machine's clock.
warn_of_clock() {
  local synchronized
  if in_container; then return; fi
  synchronized=$(timeout 5 timedatectl show --property NTPSynchronized --value 2>/dev/null) ||
    not_checked "whether the clock is synchronized" "see why \`timedatectl\` fails"
  [[ $synchronized != no ]] || warn "nothing synchronizes this host's clock; certificates and etcd need clocks that agree" \
    "install chrony, or \`timedatectl set-ntp true\`"
}

# warn_of_containerd PACKAGE: warns that the preparation will replace a new node's config.toml that differs from the package's own file.
# Only keys are shown, because values may be passwords.
warn_of_containerd() {
  local file=/etc/containerd/config.toml keys
  [[ -f $file ]] && ! is_prepared_or_adoptee || return 0
  ! is_as_packaged $file "$1" || return 0
  # grep prints each [table] and each key, except for `version` and for `root`, whose value we keep. If grep finds none, nothing is lost.
  keys=$(grep -oP '^\s*\K(\[.*\]|(?!(root|version)\b)\w+(?=\s*=))' $file | paste -sd ' ' | cut -c 1-600) || return 0
  warn "$file is replaced, and these settings end: $keys" \
    "put those that you need into containerd.settings or /etc/containerd/conf.d (kubeadm-ha/docs/configure/containerd.md); the file is kept as $file.before-kubeadm-ha"
}
