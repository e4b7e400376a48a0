# Gives the pod network, kube-proxy and CoreDNS the version and the settings of the stack file. The step also gives kubelets the rights to
# drain their own nodes and run their smoke tests. It runs on one control plane node, after all control plane nodes are updated.
# CNI_MANIFEST has the pod network's objects, and is empty if the user installs the network. Some parameters are only read by other files:
# DNS_ADDRESS, POD_NETWORK_HELP and DUAL_STACK by the smoke test, and NODE_DNS by cluster/node-dns.sh.
# Uses addons/charts.sh (install_with, placed_objects, release_objects), addons/corefile.jq (JQ_COREFILE).
# Uses addons/helm-release.sh (end_takeovers).
# Uses addons/manifests.sh (apply_manifest, claimed_objects, objects_in, record_objects, recorded_objects, with_adoption).
# Uses addons/prune.sh (prune_objects), api/cluster-record.sh (cluster_record, write_cluster_record).
# Uses api/kube.sh (ADMIN_CONF, ERROR_FILE, kube), api/nodes.sh (nodes_down), cluster/daemon-trial.sh (try_on_this_node).
# Uses cluster/node-dns.sh (apply_failover, remove_unwanted_failover), containerd/images.sh (kubeadm_images, remember_images).
# Uses lib/commands.sh (RUN_AGAIN, run_logged), lib/files.sh (write_if_changed), lib/lib.sh (STATE, die), lib/lock.sh (HOST_LOCK).
# Uses lib/versions.sh (older), network/pod-networks.sh (network_daemons), smoke-test/kubelet-smoke-test.sh (allow_node_smoke_tests).
: "${HOST_NAME:?}" "${CNI_MANIFEST?}" "${KUBEADM_CONFIG:?}" "${KUBE_PROXY_CONFIG:?}" "${DRAIN_RBAC:?}"
: "${DNS_ADDRESS:?}" "${DNS_DOMAIN:?}" "${POD_NETWORK_HELP:?}" "${DUAL_STACK:=}" "${CNI_CHART:=}"
: "${CLIENT_ENVIRONMENT:=}" "${NODE_DNS:=}"

# While kube-proxy is updated, this file has its previous configuration.
FORMER_KUBE_PROXY_CONFIG=$STATE/former-kube-proxy-config

main() {
  run_logged kube apply -f - <<<"$DRAIN_RBAC"
  allow_node_smoke_tests
  remember_images
  # `failover: fast` adds settings to kube-proxy and CoreDNS. Unwanted ones are removed before the updates, and wanted ones set afterwards.
  remove_unwanted_failover "$CLIENT_ENVIRONMENT"
  update_kube_proxy
  update_coredns
  apply_failover "$CLIENT_ENVIRONMENT"
  [[ -z $CNI_MANIFEST ]] || install_pod_network
  ignore_nodes_that_are_down
}

# ignore_nodes_that_are_down: raises maxUnavailable of the network's DaemonSets to one more than the number of nodes that are down. With
# the default of 1, the unavailable pod of such a node would block the update of all other pods.
ignore_nodes_that_are_down() {
  local down daemons daemon
  down=$(nodes_down)
  # grep counts the nodes, and fails if there is none.
  down=$(grep -c . <<<"$down") || return 0
  daemons=$(network_daemons)
  for daemon in $daemons; do
    run_logged kube -n "${daemon%/*}" patch daemonset "${daemon#*/}" --type merge \
      -p "$(jq -nc --argjson down "$down" '{spec: {updateStrategy: {rollingUpdate: {maxUnavailable: ($down + 1)}}}}')"
  done
}

# install_pod_network: applies the network's objects as an add-on named pod-network, and deletes those that it no longer has. If they come
# from a Helm chart, CNI_CHART describes that chart in JSON.
install_pod_network() {
  local chart=${CNI_CHART:-'{}'} objects release recorded
  objects=$(objects_in "the pod network" "$CNI_MANIFEST") || exit
  objects=$(placed_objects "$chart" <<<"$objects")
  release=$(release_objects "the pod network" "$chart") || exit
  recorded=$(recorded_objects pod-network)
  # Old versions of kubeadm-ha neither recorded nor annotated what they applied.
  if [[ -n $recorded ]]; then
    claim_and_install_network "$chart" "$objects" "$release"
  else
    with_adoption claim_and_install_network "$chart" "$objects" "$release"
  fi
  prune_objects pod-network "$objects"$'\n'"$release"
}

# claim_and_install_network CHART OBJECTS RELEASE-OBJECTS: marks and records the objects as the pod network's, and installs them.
claim_and_install_network() {
  local objects
  objects=$(claimed_objects pod-network "$2")
  record_objects pod-network "$objects"$'\n'"$3"
  install_with pod-network "the pod network" "$1" "$objects" apply_pod_network "$objects"
  end_takeovers
}

# apply_pod_network OBJECTS: tries a change on this node alone, and then applies it to the cluster. If the trial fails, the step ends with
# a message that names the setting network.cni.
apply_pod_network() {
  try_on_this_node pod-network network.cni "$1"
  apply_manifest pod-network "the pod network" "$1"
}

# update_kube_proxy: lets kubeadm install kube-proxy again, if the digest of its image and settings differs from the one in the cluster's
# record. Doing so every time would restart kube-proxy needlessly: kubeadm replaces the whole DaemonSet, which removes the annotation of the
# last restart. A cluster whose pod network replaces kube-proxy has no such DaemonSet, and gets none.
update_kube_proxy() {
  local installed wanted manifest
  installed=$(kube -n kube-system get daemonset kube-proxy --ignore-not-found -o name)
  [[ -n $installed ]] || return 0
  wanted=$(sha256sum <<<"$(image kube-proxy)$KUBE_PROXY_CONFIG")
  [[ $(cluster_record kubeProxy) != "${wanted%% *}" ]] || return 0
  # If the file exists, an interrupted run has saved the previous configuration, and the cluster may have the new one already.
  [[ -f $FORMER_KUBE_PROXY_CONFIG ]] || write_if_changed "$FORMER_KUBE_PROXY_CONFIG" 0600 "$(kube_proxy_config)"
  manifest=$(kube_proxy_manifest 2>"$ERROR_FILE") ||
    die "kubeadm rejects the settings of kube-proxy: $(tail -n 2 "$ERROR_FILE")" "correct kubernetes.kubeProxy in the stack file, then $RUN_AGAIN"
  try_on_this_node kube-proxy kubernetes.kubeProxy "$manifest"
  install_addon kube-proxy
  # kube-proxy reads its configuration only when it starts.
  [[ $(kube_proxy_config) == "$(<"$FORMER_KUBE_PROXY_CONFIG")" ]] || run_logged kube -n kube-system rollout restart daemonset/kube-proxy
  write_cluster_record kubeProxy "${wanted%% *}"
  rm -f "$FORMER_KUBE_PROXY_CONFIG"
}

# kube_proxy_manifest: prints kubeadm's objects for kube-proxy. Before 1.32 kubeadm prints no manifest for a configuration file, but its dry
# run shows the same objects, indented by a tab.
kube_proxy_manifest() {
  local phase=(kubeadm init phase addon kube-proxy)
  if older "$(kubeadm version -o short)" v1.32.0; then
    # The dry run writes temporary files. They go to the directory of the step's lock, below /run.
    KUBEADM_INIT_DRYRUN_DIR=${HOST_LOCK%/*} "${phase[@]}" --dry-run --config /dev/stdin <<<"$KUBEADM_CONFIG" |
      sed -n 's/^.dryrun. Attached object:$/---/p; s/^\t//p'
  else
    "${phase[@]}" --print-manifest --config /dev/stdin <<<"$KUBEADM_CONFIG"
  fi
}

kube_proxy_config() {
  kube -n kube-system get configmap kube-proxy -o 'jsonpath={.data.config\.conf}'
}

# update_coredns: only acts if the image changes, because the user may have changed the rest of the Deployment.
update_coredns() {
  local installed wanted
  installed=$(kube -n kube-system get deployment coredns --ignore-not-found -o 'jsonpath={.spec.template.spec.containers[0].image}')
  wanted=$(image coredns)
  [[ -n $installed ]] || return 0
  if [[ -n $wanted && ${installed##*:} == v* && ${wanted##*:} == v* ]] && older "${wanted##*:}" "${installed##*:}"; then
    # kubeadm fails on a newer CoreDNS than its own, as after a rollback.
    run_logged kube -n kube-system set image deployment/coredns "coredns=$wanted"
  elif [[ -n $wanted && $installed != "$wanted" ]]; then
    protect_corefile
    install_addon coredns
  fi
  unprotect_corefile
}

# The Corefile is CoreDNS's configuration. When kubeadm upgrades CoreDNS, it overwrites a Corefile that looks like the default of a release
# up to 1.30. Its comparison skips the target of `forward` and the zones of `kubernetes` (Default in github.com/coredns/corefile-migration),
# so the user's edits there would be lost. To prevent that, the text below turns `.:53` into `dns://.:53` during the upgrade. That means the
# same to CoreDNS, but kubeadm takes the file for edited. Restoring a copy afterwards would let pods start with the wrong file meanwhile.
COREFILE_PROTECTION=$'# kubeadm-ha removes this line and the following dns:// when it has upgraded CoreDNS.\ndns://'

protect_corefile() {
  local patch
  patch=$(coredns_config | jq -c --arg protection "$COREFILE_PROTECTION" --arg domain "$DNS_DOMAIN" "$JQ_COREFILE"'
    corefile_patch(protected_corefile($protection; $domain))')
  patch_coredns_config "$patch"
}

# unprotect_corefile: removes COREFILE_PROTECTION again, also after an interrupted run.
unprotect_corefile() {
  local patch
  patch=$(coredns_config | jq -c --arg protection "$COREFILE_PROTECTION" "$JQ_COREFILE"' corefile_patch(unprotected_corefile($protection))')
  patch_coredns_config "$patch"
}

coredns_config() {
  kube -n kube-system get configmap coredns --ignore-not-found -o json
}

patch_coredns_config() {
  [[ -z $1 ]] || run_logged kube -n kube-system patch configmap coredns --type merge -p "$1"
}

# image NAME: prints the add-on's image in the wanted version, or nothing if the stack file disables the add-on.
image() {
  kubeadm_images | grep "/$1:" || true
}

install_addon() {
  run_logged kubeadm init phase addon "$1" --config /dev/stdin --kubeconfig "$ADMIN_CONF" <<<"$KUBEADM_CONFIG"
}
