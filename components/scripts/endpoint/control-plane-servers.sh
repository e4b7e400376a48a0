# The kubeconfigs that only a control plane can point at ENDPOINT: those of its components, and those in the cluster's ConfigMaps.
# Uses control-plane/static-pods.sh (end_containers), endpoint/servers.sh (move_component, server_in, set_server).
# Uses failover/failover-server.sh (record_server, uses_server), lib/commands.sh (run_logged), lib/files.sh (contains), lib/lib.sh (note).
# Uses node/node.sh (kube).

# The ConfigMap kube-proxy has this annotation from the change of its server until its pods are being replaced.
RESTART_DUE=kubeadm-ha/restart

move_control_plane() {
  local name own=(kubelet controller-manager scheduler)
  : >>"$MOVING"
  # With `failover: fast`, two of the components use the load balancer.
  if [[ -f $CHOSEN_SERVER ]] && ! contains "$CHOSEN_SERVER" "$ADDRESS:6443"; then
    record_server "$ENDPOINT"
    for name in kubelet controller-manager; do uses_server "$name" "$ENDPOINT" || move_component "$name" "$ENDPOINT"; done
    own=(scheduler)
  fi
  for name in "${own[@]}"; do
    [[ $(server_in "/etc/kubernetes/$name.conf") == @("$ADDRESS"|127.0.0.1|localhost):6443 ]] || move_component "$name" "$ADDRESS:6443"
  done
  for name in super-admin admin; do set_server "/etc/kubernetes/$name.conf" "$ENDPOINT"; done
  for name in controller-manager scheduler; do
    if grep -qx "$name" "$MOVING"; then end_containers "kube-$name"; fi
  done
}

# set_server_in_map NAMESPACE NAME KEY ANNOTATIONS: changes the kubeconfig in a ConfigMap, if there is one. The patch has the ConfigMap's
# version, so it cannot undo an edit that somebody makes meanwhile.
set_server_in_map() {
  local object patch
  object=$(kube -n "$1" get configmap "$2" --ignore-not-found -o json)
  patch=$(jq -c --arg key "$3" --arg server "https://$ENDPOINT" --argjson annotations "$4" '
    (.data[$key] // empty) as $old | ($old | gsub("(?<key>\n *server:)[^\n]*"; "\(.key) \($server)")) as $new | select($new != $old)
    | {metadata: {resourceVersion: .metadata.resourceVersion, annotations: $annotations}, data: {($key): $new}}' <<<"$object")
  [[ -z $patch ]] || run_logged kube -n "$1" patch configmap "$2" --type merge -p "$patch"
}

# move_kube_proxy: kube-proxy reads its kubeconfig only when it starts. Its rules stay in the kernel while it restarts.
move_kube_proxy() {
  local installed annotations
  installed=$(kube -n kube-system get daemonset kube-proxy --ignore-not-found -o name)
  [[ -n $installed ]] || return 0
  set_server_in_map kube-system kube-proxy kubeconfig.conf "{\"$RESTART_DUE\": \"due\"}"
  annotations=$(kube -n kube-system get configmap kube-proxy --ignore-not-found -o 'jsonpath={.metadata.annotations}')
  [[ $annotations == *"$RESTART_DUE"* ]] || return 0
  note "restarting kube-proxy"
  run_logged kube -n kube-system rollout restart daemonset/kube-proxy
  run_logged kube -n kube-system annotate configmap kube-proxy "$RESTART_DUE-"
}
