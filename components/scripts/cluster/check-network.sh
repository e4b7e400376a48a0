# The part of the step check-members that refuses a pod network other than the cluster's, and changes of Cilium that would break it. No node
# works with two pod networks at once, and an earlier network leaves its interfaces and configuration on each node.
# Uses addons/manifests.sh (recorded_objects), api/cluster-record.sh (cluster_record), api/kube.sh (kube).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (LOG, die), lib/records.sh (pick), lib/versions.sh (minor_of).
# Uses network/cilium.sh (cilium_daemon), network/pod-networks.sh (is_left_to_user, network_daemons).
# Reads the parameters CILIUM_SETTINGS, NETWORK_PLUGIN, OTHER_NETWORKS.

# check_network: runs all checks of this file. NETWORK_PLUGIN is the stack file's `network.cni.plugin`. The last check looks at the files in
# /etc/cni/net.d. It is skipped for `manifest`, `chart` and `none`, because kubeadm-ha does not know which files such a network has.
check_network() {
  refuse_other_networks
  [[ $NETWORK_PLUGIN != cilium ]] || check_cilium
  [[ $NETWORK_PLUGIN =~ ^(manifest|chart|none)$ ]] || refuse_unknown_network
}

# refuse_other_networks: ends the step if a network of OTHER_NETWORKS is installed. That list has the known networks that the stack file has
# not chosen, each with its DaemonSet and the advice for its removal.
refuse_other_networks() {
  local name namespace daemon removal found
  # `pick` below prints these four columns of each line of OTHER_NETWORKS.
  while read -r name namespace daemon removal; do
    found=$(kube -n "$namespace" get daemonset "$daemon" --ignore-not-found -o 'jsonpath={.metadata.name} {.spec.template.metadata.annotations}')
    [[ -n $found ]] || continue
    # With the plugin `none`, the user installs the network. Only a network with our annotation, which we have installed, is then refused.
    if [[ $NETWORK_PLUGIN == none && $found != *kubeadm-ha/configuration* ]]; then continue; fi
    # A Cilium that the user has installed is not refused here (`leftToUser` in components/network/daemons.ts).
    if is_left_to_user "$namespace/$daemon"; then continue; fi
    if [[ $NETWORK_PLUGIN == none ]] && network_came_with_cluster; then continue; fi
    refuse_network "$name is the cluster's pod network, and the stack file has another one, or none" "$name" "$removal"
  done < <(pick pod-network 'name namespace daemon removal' <<<"$OTHER_NETWORKS")
}

# network_came_with_cluster: succeeds if the stack has adopted the cluster, and has never applied a pod network. The network may have our
# annotation all the same, from another stack that has installed it and has then released the cluster.
network_came_with_cluster() {
  local adopted applied
  { adopted=$(cluster_record adopted) && applied=$(recorded_objects pod-network); } ||
    cannot_check "whether this stack has installed the cluster's pod network" "see that the API answers"
  [[ $adopted == yes && -z $applied ]]
}

# refuse_unknown_network: before flannel or Cilium is first installed, ends the step if this node has the configuration of any other pod
# network. Only files whose names begin with 00 to 19 count. Pod networks use these numbers, to come before podman's and containerd's files.
refuse_unknown_network() {
  local files daemons
  files=$(find /etc/cni/net.d -maxdepth 1 -regex '.*/[01].-.*\.\(conf\|conflist\|json\)' 2>>"$LOG" | sort | paste -sd ' ') || true
  # If a file or a DaemonSet has the wanted network's name, that network is installed already.
  [[ -n $files && $files != *"$NETWORK_PLUGIN"* ]] || return 0
  daemons=$(network_daemons)
  [[ $daemons == *"$NETWORK_PLUGIN"* ]] ||
    refuse_network "the cluster has another pod network than $NETWORK_PLUGIN: this node has $files" "that network" \
      "delete its objects, delete $files on every node, reboot the nodes one at a time"
}

# refuse_network WHAT NAME REMOVAL: ends the step. REMOVAL tells the user how to remove the network NAME.
refuse_network() {
  die "$1" "revert network.cni, and move your workloads to a new cluster with the other network; or remove $2 first, which disconnects all\
 pods: $3, then $RUN_AGAIN"
}

# check_cilium: refuses changes that a running Cilium cannot take. CILIUM_SETTINGS has the wanted version, routing, replaceKubeProxy and
# encryption, such as `1.20.5 tunnel false wireguard`.
check_cilium() {
  local version routing replaces encryption installed proxy
  read -r version routing replaces encryption <<<"$CILIUM_SETTINGS"
  installed=$(cilium_daemon)
  if [[ -n $installed ]]; then
    ! is_left_to_user kube-system/cilium || die "the cluster has a Cilium that kubeadm-ha did not install, and whose settings would be lost" \
      "set network.cni.plugin to none, manifest or chart, and keep managing it yourself"
    refuse_cilium_jump "$(jq -r '.metadata.labels["helm.sh/chart"] // "" | ltrimstr("cilium-")' <<<"$installed")" "$version"
    refuse_cilium_change routing routing-mode "$routing"
    refuse_cilium_change replaceKubeProxy kube-proxy-replacement "$replaces"
    [[ $routing != tunnel ]] || refuse_encryption_change "$encryption"
  elif [[ $replaces == true ]]; then
    proxy=$(kube -n kube-system get daemonset kube-proxy --ignore-not-found -o name)
    [[ -z $proxy ]] || die "the cluster has kube-proxy, and network.cni.replaceKubeProxy is only for a new cluster" "remove this setting"
  fi
}

# refuse_cilium_jump INSTALLED WANTED: ends the step if the versions differ by more than the one minor version that Cilium supports.
refuse_cilium_jump() {
  local from to
  [[ $1 =~ ^[0-9]+\.[0-9]+\. ]] || die "the version of the cluster's Cilium is unknown" \
    "put it back: kubectl -n kube-system label --overwrite daemonset cilium helm.sh/chart=cilium-VERSION"
  from=$(minor_of "$1") to=$(minor_of "$2")
  ((to - from > 1 || from - to > 1)) || return 0
  die "the cluster has Cilium $1, and this kubeadm-ha has $2; Cilium changes by one minor version at a time" \
    "first run \`pulumi up\` with a release of kubeadm-ha that has Cilium 1.$((to > from ? from + 1 : from - 1)): kubeadm-ha/CHANGELOG.md"
}

# refuse_cilium_change SETTING KEY WANTED: ends the step if Cilium's ConfigMap has another value than WANTED under KEY. SETTING is the name
# in the stack file. A missing value passes, because somebody may have deleted the ConfigMap, which the run then restores.
refuse_cilium_change() {
  local now
  now=$(cilium_setting "$2")
  [[ -z $now || $now == "$3" ]] ||
    die "network.cni.$1 is $now in the cluster, $3 in the stack file; it cannot change in a running cluster, whose pods would lose their connections" \
      "revert it, or create a new cluster"
}

# refuse_encryption_change WANTED: ends the step if the encryption would change, with `routing: tunnel`. An agent with WireGuard sends all
# packets of the tunnel through WireGuard, even to nodes that have no key. So the first node with the new setting would be cut off.
refuse_encryption_change() {
  local exists enabled now=none wanted=false
  # enable-wireguard is missing both if WireGuard is off and if the ConfigMap is deleted. routing-mode is in every ConfigMap.
  exists=$(cilium_setting routing-mode)
  enabled=$(cilium_setting enable-wireguard)
  [[ $enabled != true ]] || now=wireguard
  [[ -n $exists && $now != "$1" ]] || return 0
  [[ $1 != wireguard ]] || wanted=true
  die "network.cni.encryption is $now in the cluster, $1 in the stack file; with the tunnel, nodes that differ in it cannot reach each other's pods" \
    "revert it; or accept an outage of the pod network, set enable-wireguard to $wanted yourself, and $RUN_AGAIN (kubeadm-ha/docs/configure/pod-networks.md)"
}

# cilium_setting KEY: prints this key's value in Cilium's ConfigMap, or nothing.
cilium_setting() {
  kube -n kube-system get configmap cilium-config --ignore-not-found -o "jsonpath={.data.$1}"
}
