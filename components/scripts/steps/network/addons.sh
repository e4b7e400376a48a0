# Gives the pod network, kube-proxy and CoreDNS the version and the settings of the stack file. The step also gives kubelets the rights to
# drain their own nodes and run their smoke tests. It runs on one control plane node, after all control plane nodes are updated.
# CNI_MANIFEST has the pod network's objects, and is empty if the user installs the network. Some parameters are only read by other files:
# DNS_ADDRESS, POD_NETWORK_HELP and DUAL_STACK by cluster/daemon-trial.sh, and CLIENT_ENVIRONMENT and NODE_DNS by cluster/node-dns.sh.
# Uses addons/charts.sh (install_with, placed_objects, release_objects).
# Uses addons/manifests.sh (apply_manifest, objects_in, record_objects, recorded_objects, with_owner), addons/prune.sh (prune_objects).
# Uses api/cluster-record.sh (cluster_record, write_cluster_record), api/kube.sh (ADMIN_CONF, kube), api/nodes.sh (nodes_down).
# Uses cluster/daemon-trial.sh (try_on_this_node), cluster/node-dns.sh (apply_failover, remove_unwanted_failover).
# Uses containerd/images.sh (kubeadm_images, remember_images), lib/commands.sh (RUN_AGAIN, run_logged), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (STATE, as_number, die), lib/lock.sh (HOST_LOCK), lib/versions.sh (older), network/pod-networks.sh (network_daemons).
# Uses smoke-test/cluster-smoke-test.sh (ANSWER), smoke-test/kubelet-smoke-test.sh (allow_node_smoke_tests).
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
  remove_unwanted_failover
  update_kube_proxy
  update_coredns
  apply_failover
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
      -p '{"spec":{"updateStrategy":{"rollingUpdate":{"maxUnavailable":'$(($(as_number "$down") + 1))'}}}}'
  done
}

# install_pod_network: applies the network's objects as an add-on named pod-network, and deletes those that it no longer has. If they come
# from a Helm chart, CNI_CHART describes that chart in JSON.
install_pod_network() {
  local chart=${CNI_CHART:-'{}'} objects release recorded adopts=no
  # `objects` are the manifest's objects; placed_objects gives them the chart's namespace if they have none. `release` has the objects that
  # a chart has besides its manifest, such as its hooks. `recorded` has the objects of earlier runs, from the cluster's record.
  objects=$(objects_in "the pod network" "$CNI_MANIFEST") || exit
  objects=$(placed_objects "$chart" <<<"$objects")
  release=$(release_objects "the pod network" "$chart") || exit
  recorded=$(recorded_objects pod-network)
  # with_owner annotates the objects that are ours, and may be pruned later. Old versions of kubeadm-ha neither recorded nor annotated what
  # they applied. So if nothing is recorded, ADOPTS=yes also claims existing objects that only kubeadm-ha can have created.
  [[ -n $recorded ]] || adopts=yes
  objects=$(ADOPTS=$adopts with_owner pod-network "$objects")
  record_objects pod-network "$objects"$'\n'"$release"
  # install_with calls `apply_pod_network "$objects"`, and runs a chart's hooks before and after that.
  ADOPTS=$adopts install_with pod-network "the pod network" "$chart" "$objects" apply_pod_network "$objects"
  prune_objects pod-network "$objects"$'\n'"$release"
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
  # ANSWER is a scratch file for errors.
  manifest=$(kube_proxy_manifest 2>"$ANSWER") ||
    die "kubeadm rejects the settings of kube-proxy: $(tail -n 2 "$ANSWER")" "correct kubernetes.kubeProxy in the stack file, then $RUN_AGAIN"
  # The new settings are first tried on this node alone. The step ends if they break its network.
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

# protect_corefile: inserts COREFILE_PROTECTION, except in two cases. A Corefile with an unusual directive already looks edited to kubeadm.
# The exact default of 1.30 has no edits to lose.
protect_corefile() {
  # $usual matches a line that a default Corefile may have. $default is the default of 1.30, with single spaces between its words.
  # shellcheck disable=SC2016 # these are variables of jq
  edit_corefile '
    ("^\\s*(#|[{}]|$|(\\.:53|errors|health|lameduck|ready|kubernetes|pods|upstream|fallthrough|ttl|prometheus|forward|proxy" +
      "|max_concurrent|cache|loop|reload|loadbalance)\\b)") as $usual
    | (".:53 { errors health { lameduck 5s } ready kubernetes \($domain) in-addr.arpa ip6.arpa { pods insecure fallthrough in-addr.arpa" +
      " ip6.arpa ttl 30 } prometheus :9153 forward . /etc/resolv.conf { max_concurrent 1000 } cache 30 loop reload loadbalance }") as $default
    | if all(split("\n")[]; test($usual)) and ([scan("\\S+")] | join(" ")) != $default
      then sub("(?<before>(^|\n)[ \t]*)\\.:53"; "\(.before)\($protection).:53") else . end'
}

# unprotect_corefile: removes COREFILE_PROTECTION again, also after an interrupted run.
unprotect_corefile() {
  # shellcheck disable=SC2016 # this is a variable of jq
  edit_corefile 'split($protection) | join("")'
}

# edit_corefile JQ-FILTER: changes the Corefile with this filter. The patch has the ConfigMap's resourceVersion, so it cannot undo an edit
# that somebody makes meanwhile.
edit_corefile() {
  local object patch
  object=$(kube -n kube-system get configmap coredns --ignore-not-found -o json)
  patch=$(jq -c --arg protection "$COREFILE_PROTECTION" --arg domain "$DNS_DOMAIN" '
    (.data.Corefile // empty) as $old | ($old | '"$1"') as $new | select($new != $old)
    | {metadata: {resourceVersion: .metadata.resourceVersion}, data: {Corefile: $new}}' <<<"$object")
  [[ -z $patch ]] || run_logged kube -n kube-system patch configmap coredns --type merge -p "$patch"
}

# image NAME: prints the add-on's image in the wanted version, or nothing if the stack file disables the add-on.
image() {
  kubeadm_images | grep "/$1:" || true
}

install_addon() {
  run_logged kubeadm init phase addon "$1" --config /dev/stdin --kubeconfig "$ADMIN_CONF" <<<"$KUBEADM_CONFIG"
}
