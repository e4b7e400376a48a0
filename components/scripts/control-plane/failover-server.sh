# Chooses the "server", the address at which the kubelet and the controller manager of a control plane node reach the API, for the setting
# `failover: fast`. Normally that is the load balancer, so both keep working when their node's API server fails. But Kubernetes does not
# allow them to use an API server of an older minor version, to which the load balancer may lead during an upgrade or a rollback. They then
# use their node's own API server instead (docs/develop/design.md#failover).
# Uses api/kube.sh (kube), api/leases.sh (renew_own_lease), api/node-version.jq (JQ_NODE_VERSION).
# Uses control-plane/static-pods.sh (RENDERED, end_containers, replace_static_pods, running_containers), lib/baseline.sh (without_baseline).
# Uses lib/files.sh (contains, write_if_changed), lib/lib.sh (STATE), lib/paths.sh (KUBELET_CONF), lib/versions.sh (minor_of).
# Uses lib/wait.sh (wait_until), node/servers.sh (server_in, set_server, trusted_api_answers).

# This file exists while the node has `failover: fast`. It has the `host:port` that was last chosen.
CHOSEN_SERVER_FILE=$STATE/failover-server

# allowed_server SERVER [NAMES]: prints SERVER, or this node's own API server if another control plane node has an older minor version than
# KUBERNETES_VERSION. With NAMES, only those nodes count. The versions come from the Node objects, which also exist for nodes that are down.
# A Node has its kubelet's version, and that is enough, because a kubelet is never newer than its node's API server.
allowed_server() {
  local has_older_node
  # A version that cannot be read counts as older.
  has_older_node=$(kube get nodes -l node-role.kubernetes.io/control-plane -o json |
    jq -r --arg own "$HOST_NAME" --arg names "${2:-}" --argjson minor "$(minor_of "$KUBERNETES_VERSION")" "$JQ_NODE_VERSION"'
      def is_compared: .metadata.name | . != $own and ($names == "" or IN($names | splits(" ")));
      def kubelet_minor: first(node_version | split(".")[1] | tonumber?) // 0;
      any(.items[] | select(is_compared); kubelet_minor < $minor)') || return 1
  if [[ $has_older_node == false ]]; then printf %s "$1"; else printf %s "$ADDRESS:6443"; fi
}

# server_for_update LOAD-BALANCER: prints the server to use after this node's update, or nothing for a node without `failover: fast`.
# LOAD-BALANCER is empty without that setting. If the user has removed the setting, the node keeps its last server for now,
# because other controller managers may still have the setting's short timers. The step use-load-balancer moves it after the last update.
server_for_update() {
  local server=$1
  if [[ -z $server && -f $CHOSEN_SERVER_FILE ]]; then server=$(<"$CHOSEN_SERVER_FILE"); fi
  [[ -z $server ]] || allowed_server "$server"
}

# uses_server COMPONENT SERVER: succeeds if the component's kubeconfig has this server.
uses_server() {
  [[ $(server_in "/etc/kubernetes/$1.conf") == "$2" ]]
}

record_server() {
  without_baseline write_if_changed "$CHOSEN_SERVER_FILE" 0600 "$1"
}

# replace_pods_and_set_server SERVER NAME...: gives these static pods their new manifests from the directory RENDERED, while the caller
# keeps the kubelet stopped. Unless SERVER is empty, it first points the controller manager and the kubelet at SERVER. If SERVER is this
# node's own API server, the kubelet is not moved yet: the update moves it once that API server works again.
replace_pods_and_set_server() {
  if [[ -n $1 ]]; then
    record_server "$1"
    without_baseline set_server /etc/kubernetes/controller-manager.conf "$1"
    [[ $1 == "$ADDRESS:6443" ]] || without_baseline set_server "$KUBELET_CONF" "$1"
  fi
  replace_static_pods "$RENDERED" "${@:2}"
}

# point_controller_manager_here: points the controller manager at this node's API server, before other API servers go back to an older
# version. In a rollback the kubelets go back first, so only the controller managers have to move.
point_controller_manager_here() {
  if [[ ! -f $CHOSEN_SERVER_FILE ]] || contains "$CHOSEN_SERVER_FILE" "$ADDRESS:6443"; then return 0; fi
  without_baseline set_server /etc/kubernetes/controller-manager.conf "$ADDRESS:6443"
  end_containers kube-controller-manager
  record_server "$ADDRESS:6443"
}

# return_to_chosen_server COMPONENT: puts the chosen server back into the kubeconfig of the kubelet or the controller manager, after that
# kubeconfig was pointed at this node's own API server, as kubeadm does.
return_to_chosen_server() {
  [[ -f $CHOSEN_SERVER_FILE && $1 == @(kubelet|controller-manager) ]] || return 0
  without_baseline set_server "/etc/kubernetes/$1.conf" "$(<"$CHOSEN_SERVER_FILE")"
}

# end_cut_off_controller_manager: ends the controller manager if this node's API server has ended, and no other one answers at the chosen
# server. Otherwise the controller manager would stay the leader through a quick restart of the API server. It would then need half a minute
# to watch the nodes' Leases again, and would meanwhile take all nodes for dead.
end_cut_off_controller_manager() {
  [[ -f $CHOSEN_SERVER_FILE && -z $(running_containers kube-apiserver || true) ]] || return 0
  wait_until 2 "another API server" trusted_api_answers "$(<"$CHOSEN_SERVER_FILE")" || end_containers kube-controller-manager
}

# stand_in_for_kubelet: renews this node's Lease while the step keeps the kubelet stopped. Ending the static pods may take so long that the
# node would otherwise count as dead. The function runs in the background, and `kill -0 $$` makes it end with the step.
stand_in_for_kubelet() {
  while kill -0 $$ && ! systemctl is-active -q kubelet; do
    renew_own_lease
    sleep 2
  done
}
