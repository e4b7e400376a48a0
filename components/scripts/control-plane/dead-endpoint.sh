# Lets a control plane node's kubelet start its static pods although the load balancer leads nowhere, as after a power failure of the site
# or in a restore. After a boot, the kubelet asks the API for its Node before each attempt to mount a volume, and only a refused connection
# fails at once (docs/develop/design.md#failover).
# Uses api/kube.sh (api_answers_with_ca), control-plane/static-pods.sh (running_containers), lib/lib.sh (SCRIPTS).
# Uses lib/paths.sh (KUBEADM_PKI, KUBELET_CONF, MANIFESTS), lib/ports.sh (has_address), lib/wait.sh (wait_until).
# Uses node/servers.sh (server_in).

DEAD_ENDPOINT_TABLE=kubeadm-ha-dead-endpoint
DEAD_ENDPOINT_SECONDS=30
# Connections from these ports are not refused, so that the question whether the API is back gets through.
ENDPOINT_PROBE_PORTS=700-1023

# dead_endpoint_hooks: prints the lines for the kubelet's unit.
dead_endpoint_hooks() {
  local run="/usr/bin/timeout 45 /bin/bash -c 'STEP=dead-endpoint; source $SCRIPTS/load.sh $SCRIPTS"
  printf '%s\n' "ExecStartPre=-$run && refuse_dead_endpoint'" "ExecStartPost=-$run && admit_endpoint_again \${MAINPID}'"
}

# refuse_dead_endpoint: makes this host's new connections to the kubelet's server fail at once, if no API server is ready there.
refuse_dead_endpoint() {
  local server addresses
  [[ -f $KUBELET_CONF ]] || return 0
  server=$(server_in "$KUBELET_CONF")
  if is_own_api_server "$server"; then return 0; fi
  # A kubelet exits if the runtime is not ready, and is only started again after ten seconds.
  wait_until 20 "containerd" runtime_is_ready || return 0
  if static_pods_run || is_ready_at "$server"; then return 0; fi
  # The addresses expire, so the refusal also ends if nobody deletes the table.
  addresses=$(timeout 2 getent ahostsv4 "${server%:*}" | sed -n "s/ *STREAM.*/ timeout ${DEAD_ENDPOINT_SECONDS}s,/p")
  nft -f - <<RULES
table ip $DEAD_ENDPOINT_TABLE
delete table ip $DEAD_ENDPOINT_TABLE
table ip $DEAD_ENDPOINT_TABLE {
  set dead { type ipv4_addr; flags timeout; elements = { $addresses } }
  chain output {
    type filter hook output priority filter; policy accept;
    ip daddr @dead tcp dport ${server##*:} tcp sport != $ENDPOINT_PROBE_PORTS tcp flags & (syn | ack) == syn reject with tcp reset
  }
}
RULES
}

# admit_endpoint_again KUBELET-PID: ends the refusal as soon as it has done its work, or would do harm.
admit_endpoint_again() {
  nft list table ip "$DEAD_ENDPOINT_TABLE" &>/dev/null || return 0
  wait_until "$DEAD_ENDPOINT_SECONDS" "the static pods" refusal_is_needless "$1" || true
  nft delete table ip "$DEAD_ENDPOINT_TABLE"
}

refusal_is_needless() {
  ! kill -0 "$1" || static_pods_run || is_ready_at "$(server_in "$KUBELET_CONF")"
}

is_own_api_server() {
  [[ $1 == +([0-9.]):6443 ]] && has_address "${1%:*}"
}

is_ready_at() {
  api_answers_with_ca "$KUBEADM_PKI/ca.crt" "$1" /readyz -m 1 --local-port "$ENDPOINT_PROBE_PORTS"
}

# static_pods_run: succeeds if etcd and the API server run, as far as this node has manifests for them.
static_pods_run() {
  local name
  for name in etcd kube-apiserver; do
    [[ ! -f $MANIFESTS/$name.yaml || -n $(running_containers "$name") ]] || return 1
  done
}

# runtime_is_ready: asks for the CRI's version, as a kubelet does first. containerd's unit is active earlier, and `ctr` cannot ask the CRI.
# Five zero bytes are an empty message of gRPC.
runtime_is_ready() {
  printf '\0\0\0\0\0' | curl -s -m 1 --noproxy '*' --http2-prior-knowledge --unix-socket /run/containerd/containerd.sock \
    -H 'Content-Type: application/grpc' --data-binary @- http://localhost/runtime.v1.RuntimeService/Version | grep -ac containerd
}
