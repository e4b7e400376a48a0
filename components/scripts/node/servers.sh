# Reads and changes the `server` in a node's kubeconfigs. That is needed when the cluster moves to a new endpoint, or when the setting
# `failover` changes which API server the node's components use. The CAs and credentials in the kubeconfigs stay as they are.
# Uses api/kube.sh (api_answers_with_ca), host/membership.sh (is_set_up, joined_before), lib/files.sh (write_if_changed).
# Uses lib/flush.sh (end_work), lib/lib.sh (STATE, is_worker), lib/paths.sh (KUBEADM_PKI, KUBELET_CONF).
# Uses node/key-files.sh (kubelet_certificate_expired), node/restart-kubelet.sh (remember_access, restart_with_new_access, start_kubelet).

# This file names the components whose kubeconfig has got another server, until they have been restarted.
MOVING_FILE=$STATE/moving-to-endpoint

# server_in KUBECONFIG: prints its server as `host:port`.
server_in() {
  sed -nE 's|^ *server: *["'\'']?https://([^"'\''/ ]+).*|\1|p' "$1"
}

# set_server KUBECONFIG HOST:PORT: replaces the server, if the file exists.
set_server() {
  local text
  [[ -f $1 ]] || return 0
  text=$(sed -E "s|^( *server:).*|\1 https://$2|" "$1")
  write_if_changed "$1" 0600 "$text"
}

# uses_endpoint ENDPOINT: succeeds if this node uses it already. It also succeeds on a host that has not joined, whose join will use it.
uses_endpoint() {
  local file=/etc/kubernetes/kubelet.conf
  is_set_up && joined_before || return 0
  # A control plane node's kubelet may use the node's own API server, so admin.conf shows whether the node has moved.
  [[ $ROLE == worker ]] || file=/etc/kubernetes/admin.conf
  [[ ! -f $MOVING_FILE && -f $file && $(server_in "$file") == "$1" ]]
}

# trusted_api_answers HOST:PORT: succeeds if an API server with the cluster's CA is ready there. Unlike api_answers, it uses kubeadm's file
# of the CA, because a node may not have our copy yet.
trusted_api_answers() {
  api_answers_with_ca "$KUBEADM_PKI/ca.crt" "$1" /readyz
}

# move_component NAME HOST:PORT: gives a component another server. MOVING_FILE is written first, so that the next run restarts the component
# if this run is interrupted.
move_component() {
  echo "$1" >>"$MOVING_FILE"
  set_server "/etc/kubernetes/$1.conf" "$2"
}

# move_node FUNCTION: runs the function, which points the kubeconfigs at a new server, and restarts all moved components but the kubelet.
# Then the kubelet restarts, if its kubeconfig has changed.
move_node() {
  remember_access
  "$1"
  if grep -qsx kubelet "$MOVING_FILE"; then restart_moved_kubelet; fi
  end_work "$MOVING_FILE"
}

restart_moved_kubelet() {
  # If the kubelet's certificate has expired, or this control plane node's API server is down, the node did not work before the move either.
  # A smoke test could only fail, so the kubelet restarts without one. A restore, or the node's update or join, repairs the node later.
  if kubelet_certificate_expired || { ! is_worker && ! trusted_api_answers "$ADDRESS:6443"; }; then
    start_kubelet restart
  else
    restart_with_new_access "the API at $(server_in "$KUBELET_CONF")" "see journalctl -u kubelet on this host, or return to the former endpoint"
  fi
}
