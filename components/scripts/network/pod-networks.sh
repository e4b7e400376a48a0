# Finds the DaemonSets of kube-proxy and the pod network in the cluster, and removes what they leave on a node that is reset or torn down.
# The arrays NETWORK_* list the DaemonSets, interfaces, directories and BPF objects of all pod networks that kubeadm-ha knows. They are
# appended to this file when it is installed (components/programs/networkVariables.ts).
# Uses api/kube.sh (kube), host/teardown-folders.sh (unmount_below), lib/commands.sh (RUN_AGAIN, attempt), lib/lib.sh (LOG, die, note).
# Uses network/network-firewall.sh (remove_chains, remove_sets, remove_tables), network/network-routes.sh (remove_routes).

# network_daemons: prints the installed DaemonSets that Services and the pod network need on each node, as NAMESPACE/NAME.
network_daemons() {
  local daemon found
  found=$(kube get daemonsets -A -o 'jsonpath={range .items[*]} {.metadata.namespace}/{.metadata.name}{end}') || return 1
  for daemon in kube-system/kube-proxy "${NETWORK_DAEMONS[@]}"; do
    if [[ " $found " == *" $daemon "* ]] && ! is_left_to_user "$daemon"; then printf '%s\n' "$daemon"; fi
  done
}

# is_left_to_user NAMESPACE/NAME: succeeds if kubeadm-ha must leave this DaemonSet alone. That is so if the DaemonSet is in
# NETWORK_DAEMONS_LEFT_TO_USER, and the user has installed it.
is_left_to_user() {
  local annotations
  [[ " ${NETWORK_DAEMONS_LEFT_TO_USER[*]} " == *" $1 "* ]] || return 1
  annotations=$(kube -n "${1%/*}" get daemonset "${1#*/}" --ignore-not-found -o 'jsonpath={.spec.template.metadata.annotations}') ||
    die "the API does not answer for the DaemonSet $1" "$RUN_AGAIN"
  # The DaemonSets that kubeadm-ha has installed have this annotation.
  [[ $annotations != *kubeadm-ha/configuration* ]]
}

# reset_network: removes the BPF programs, routes, interfaces and directories that hold or lead to pod addresses. All pods must have ended.
reset_network() {
  local folder
  remove_programs
  remove_routes
  remove_links
  # The directories go last, because they tell remove_routes which network has run here.
  for folder in "${NETWORK_ADDRESS_FOLDERS[@]}"; do
    # Cilium and Calico mount the host's tree of cgroups in their directories.
    unmount_below "$folder/"
    attempt rm -rf --one-file-system "$folder"
  done
}

# remove_network: works like reset_network, and also removes the firewall rules.
remove_network() {
  reset_network
  remove_chains
  remove_sets
  remove_tables
}

# any_of PATTERN...: prints a regular expression that matches any of the patterns, such as (a|b).
any_of() {
  local IFS='|'
  printf '(%s)' "$*"
}

link_names() {
  ip -brief link show | sed 's/[@ ].*//'
}

# remove_links: deletes the pod networks' interfaces, and kube-ipvs0, which kube-proxy creates in IPVS mode.
remove_links() {
  local link
  for link in $(link_names | grep -xE "$(any_of "${NETWORK_LINKS[@]}" kube-ipvs0)" || true); do
    # Deleting one end of a veth pair also deletes the other, so a link may be gone already.
    ip link delete "$link" 2>>"$LOG" || true
  done
}

# remove_programs: detaches the pod network's BPF programs. Some are attached as tc filters, which are deleted first. Most are held by a
# pin, a file in /sys/fs/bpf. Pins also hold the programs' maps, and a filter without its maps drops all packets. So all pins stay if a
# filter cannot be removed.
remove_programs() {
  local link pattern
  # The pod network's own interfaces are skipped, because remove_links deletes them with their filters.
  for link in $(link_names | grep -vxE "$(any_of "${NETWORK_LINKS[@]}")" || true); do
    remove_filters "$link" 2>>"$LOG" || {
      note "a filter of $link cannot be removed: the pod network's BPF programs stay until the next boot"
      return 0
    }
  done
  for pattern in "${NETWORK_PINS[@]}"; do
    { compgen -G "$pattern" || true; } | attempt xargs -r rm -rf
  done
  rmdir /sys/fs/bpf/tc{/globals,} 2>/dev/null || true
}

# remove_filters INTERFACE: deletes the pod network's tc filters. The filters of other programs stay.
remove_filters() {
  local side filter removed=no
  # sed turns each of the network's filters into the words that identify it for `tc filter delete`.
  for side in ingress egress; do
    while read -ra filter; do
      tc filter delete dev "$1" "$side" "${filter[@]}" bpf || return 1
      removed=yes
    done < <(tc filter show dev "$1" "$side" |
      sed -nE "s/^filter (protocol \S+ pref \S+) bpf (chain \S+ handle \S+) $(any_of "${NETWORK_FILTER_PREFIXES[@]}").*/\1 \2/p" || true)
  done
  # The qdisc clsact holds an interface's filters. It is only deleted if the pod network had filters there, and no other filter is left.
  if [[ $removed == yes && -z $(tc filter show dev "$1" ingress)$(tc filter show dev "$1" egress) ]]; then
    attempt tc qdisc delete dev "$1" clsact
  fi
}
