# What pod networks and kube-proxy have in the cluster and on a node. The arrays NETWORK_* describe all pod networks that kubeadm-ha knows.
# They are appended to this file when it is installed (components/network/footprints.ts).

# network_daemons: prints the installed DaemonSets that Services and the pod network need on each node, as NAMESPACE/NAME.
network_daemons() {
  local daemon found
  for daemon in kube-system/kube-proxy "${NETWORK_DAEMONS[@]}"; do
    found=$(kube -n "${daemon%/*}" get daemonset "${daemon#*/}" --ignore-not-found -o name) || return 1
    [[ -z $found ]] || printf '%s\n' "$daemon"
  done
}

# remove_network: removes their routes, interfaces and firewall rules.
remove_network() {
  remove_routes
  remove_links
  remove_chains
  remove_tables
}

# remove_routes: is needed for routes by the host's own interface, which do not go with the pod network's interfaces.
remove_routes() {
  local entry network
  for entry in "${NETWORK_ROUTE_NOTES[@]}"; do
    network=$(sed -n "s/^${entry#* }=//p" "${entry% *}" 2>>"$LOG") || true
    [[ -z $network ]] || attempt ip -4 route flush root "$network"
  done
}

remove_links() {
  local link
  for link in "${NETWORK_LINKS[@]}" kube-ipvs0; do
    ip link delete "$link" 2>>"$LOG" || true
  done
}

remove_chains() {
  local program rules ours
  ours=$(printf '%s\n' KUBE- CNI- "${NETWORK_CHAIN_PREFIXES[@]}")
  for program in iptables ip6tables; do
    command -v "$program-save" >/dev/null || continue
    rules=$("$program-save" 2>>"$LOG") || true
    if grep -qF "$ours" <<<"$rules"; then
      rules=$(grep -vF "$ours" <<<"$rules")
      # A built-in chain that is empty now is left out too, because it was only created for its first rule.
      awk '/^\*/ { table = $0 } NR == FNR { if (/^-A/) used[table, $2]; next } !/^:.* ACCEPT/ || (table, substr($1, 2)) in used' \
        <(cat <<<"$rules") <(cat <<<"$rules") | attempt "$program-restore"
    fi
  done
}

# remove_tables: ignores errors, because a table may not exist, and nft may not be installed.
remove_tables() {
  local table
  for table in 'ip kube-proxy' 'ip6 kube-proxy' "${NETWORK_TABLES[@]}"; do
    nft delete table "${table% *}" "${table#* }" 2>>"$LOG" || true
  done
}
