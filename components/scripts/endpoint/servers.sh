# Reads and changes the `server` in a node's kubeconfigs, when the cluster moves to a new endpoint or changes its `failover`. Nothing here
# changes their CAs or their credentials.
# Uses lib/files.sh (write_if_changed), lib/flush.sh (end_work).
# Uses node/node.sh (api_answers, is_set_up, joined_before, kubelet_certificate_expired).
# Uses node/restart-kubelet.sh (remember_access, restart_with_new_access, start_kubelet).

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

# uses_endpoint: succeeds if this node has nothing to move. A host that has not joined yet gets the endpoint with its join.
uses_endpoint() {
  local file=/etc/kubernetes/kubelet.conf
  is_set_up && joined_before || return 0
  # A control plane node's kubelet may use the node's own API server, so admin.conf shows whether the node has moved.
  [[ $ROLE == worker ]] || file=/etc/kubernetes/admin.conf
  [[ ! -f $MOVING_FILE && -f $file && $(server_in "$file") == "$ENDPOINT" ]]
}

# trusted_api_answers HOST:PORT: succeeds if an API server is ready there. It uses kubeadm's copy of the CA, which a node has before it gets
# the stack's copy.
trusted_api_answers() {
  PKI=/etc/kubernetes/pki api_answers "$1" /readyz
}

# move_component NAME HOST:PORT: gives a component another server. MOVING_FILE is written first, so that the next run restarts the component
# if this run is interrupted.
move_component() {
  echo "$1" >>"$MOVING_FILE"
  set_server "/etc/kubernetes/$1.conf" "$2"
}

# move_node FUNCTION: points the kubeconfigs at the endpoint, and restarts the components whose kubeconfig has changed. On a control plane
# node, FUNCTION changes the kubeconfigs. It is an argument because workers do not have its script.
move_node() {
  # This keeps the kubelet's kubeconfig, so that the move can be taken back if the kubelet does not work afterwards.
  remember_access
  if [[ $ROLE != worker ]]; then
    "$1"
  elif [[ $(server_in "$KUBELET_CONF") != "$ENDPOINT" ]]; then
    move_component kubelet "$ENDPOINT"
  fi
  if grep -qsx kubelet "$MOVING_FILE"; then restart_moved_kubelet; fi
  end_work "$MOVING_FILE"
}

restart_moved_kubelet() {
  # A kubelet with an expired certificate, or without its own API server, did not work before the move either, so it restarts without a
  # smoke test. A restore, the node's update or its join repairs it.
  if kubelet_certificate_expired || { [[ $ROLE == control-plane ]] && ! trusted_api_answers "$ADDRESS:6443"; }; then
    start_kubelet restart
  else
    restart_with_new_access "the API at $(server_in "$KUBELET_CONF")" "see journalctl -u kubelet on this host, or return to the former endpoint"
  fi
}
