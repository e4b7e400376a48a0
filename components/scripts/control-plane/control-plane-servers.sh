# The part of a move to a new API endpoint that only a control plane node can do. It changes the `server` in the kubeconfigs of the node's
# components, and in the kubeconfigs that the cluster's ConfigMaps contain. ENDPOINT is the new `host:port`.
# Uses api/kube.sh (kube), control-plane/failover-server.sh (CHOSEN_SERVER_FILE, record_server, uses_server).
# Uses control-plane/static-pods.sh (end_containers), lib/commands.sh (run_logged), lib/files.sh (contains), lib/json.sh (json_object).
# Uses lib/lib.sh (note), lib/paths.sh (KUBELET_CONF), node/servers.sh (MOVING_FILE, move_component, server_in, set_server).
# Reads the parameters ENDPOINT.

# This annotation on the ConfigMap kube-proxy says that the server has changed, and that kube-proxy has yet to restart. With it, the next
# run still restarts kube-proxy if this run is interrupted.
RESTART_DUE=kubeadm-ha/restart

# move_to_endpoint: is the function for move_node that lets a node of either role use ENDPOINT.
move_to_endpoint() {
  if [[ $ROLE != worker ]]; then
    move_control_plane
  elif [[ $(server_in "$KUBELET_CONF") != "$ENDPOINT" ]]; then
    move_component kubelet "$ENDPOINT"
  fi
}

# move_control_plane: points the administrator's kubeconfigs at ENDPOINT, and the components at their own API server. It restarts the
# controller manager and the scheduler if their server has changed.
move_control_plane() {
  local name on_own_server=(kubelet controller-manager scheduler)
  : >>"$MOVING_FILE"
  # CHOSEN_SERVER_FILE only exists with the setting `failover: fast`. It names the server that the kubelet and the controller manager use
  # now: this node's API server, or the load balancer. In the second case, both get the new endpoint, and record_server updates the file.
  if [[ -f $CHOSEN_SERVER_FILE ]] && ! contains "$CHOSEN_SERVER_FILE" "$ADDRESS:6443"; then
    record_server "$ENDPOINT"
    for name in kubelet controller-manager; do uses_server "$name" "$ENDPOINT" || move_component "$name" "$ENDPOINT"; done
    on_own_server=(scheduler)
  fi
  for name in "${on_own_server[@]}"; do
    [[ $(server_in "/etc/kubernetes/$name.conf") == @("$ADDRESS"|127.0.0.1|localhost):6443 ]] || move_component "$name" "$ADDRESS:6443"
  done
  for name in super-admin admin; do set_server "/etc/kubernetes/$name.conf" "$ENDPOINT"; done
  # The kubelet starts new containers in place of those that end here.
  for name in controller-manager scheduler; do
    if grep -qx "$name" "$MOVING_FILE"; then end_containers "kube-$name"; fi
  done
}

# set_server_in_map NAMESPACE NAME KEY ANNOTATIONS: points the kubeconfig under KEY in a ConfigMap at ENDPOINT. The same patch adds the
# ANNOTATIONS, a JSON object. Nothing happens if the ConfigMap is missing or already right. The patch has the ConfigMap's resourceVersion,
# so it cannot undo an edit that somebody makes meanwhile.
set_server_in_map() {
  local object patch
  object=$(kube -n "$1" get configmap "$2" --ignore-not-found -o json)
  patch=$(jq -c --arg key "$3" --arg server "https://$ENDPOINT" --argjson annotations "$4" '
    (.data[$key] // empty) as $old | ($old | gsub("(?<key>\n *server:)[^\n]*"; "\(.key) \($server)")) as $new | select($new != $old)
    | {metadata: {resourceVersion: .metadata.resourceVersion, annotations: $annotations}, data: {($key): $new}}' <<<"$object")
  [[ -z $patch ]] || run_logged kube -n "$1" patch configmap "$2" --type merge -p "$patch"
}

# move_kube_proxy: points kube-proxy at ENDPOINT and restarts it, because it only reads its kubeconfig when it starts. Services keep working
# during the restart, because kube-proxy's rules stay in the kernel.
move_kube_proxy() {
  local installed annotations
  installed=$(kube -n kube-system get daemonset kube-proxy --ignore-not-found -o name)
  [[ -n $installed ]] || return 0
  set_server_in_map kube-system kube-proxy kubeconfig.conf "$(json_object "$RESTART_DUE=due")"
  annotations=$(kube -n kube-system get configmap kube-proxy --ignore-not-found -o 'jsonpath={.metadata.annotations}')
  [[ $annotations == *"$RESTART_DUE"* ]] || return 0
  note "restarting kube-proxy"
  run_logged kube -n kube-system rollout restart daemonset/kube-proxy
  run_logged kube -n kube-system annotate configmap kube-proxy "$RESTART_DUE-"
}
