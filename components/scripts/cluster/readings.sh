# Reads the cluster's state from the API server on this host, for `kubeadm-ha status` and the metrics.
# Each function read_* prints "readings", each a line of JSON (cli/shared/health/facts.ts):
# - normally the result, such as {"nodes": […]}, in which times are ages in seconds, by this host's clock
# - {"slow": ["nodes"]} if no answer comes within READ_SECONDS
# - nothing after an error
# With `resourceVersion=0` in a URL, the API server answers from its memory, not from etcd.
# Uses api/kube.sh (ADMIN_CONF), api/node-version.jq (JQ_NODE_VERSION), api/read-lists.sh (evaluate_lists, fetch_lists, load_credential).
# Uses api/serving-requests.sh (SERVING_REQUESTS), cluster/node-readings.jq (JQ_NODE_READINGS).
# Uses cluster/pod-paths.sh (reach_pods, runs_flannel), cluster/readings.jq (JQ_READINGS), cluster/stuck-pods.jq (JQ_STUCK_PODS).
# Uses control-plane/serving-approval.sh (approves_kubelets), lib/columns.jq (JQ_COLUMNS), lib/lib.sh (LOG, PKI), lib/ports.sh (tcp_open).
# Uses network/pod-networks.sh (NETWORK_POD_LISTS), turns/survey.jq (JQ_SURVEY).

# These ConfigMaps record the moves of volumes that have not ended (cli/commands/volumes/claims.ts).
VOLUME_MOVES='/api/v1/namespaces/kube-system/configmaps?labelSelector=kubeadm-ha%2Fvolume-move'
PERSISTENT_VOLUMES='/api/v1/persistentvolumes?resourceVersion=0'
PODS_WITHOUT_NODE='/api/v1/pods?fieldSelector=spec.nodeName%3D,status.phase%3DPending&resourceVersion=0'

# print_readings PROGRAM [JQ-OPTION...] < LISTS: works like evaluate_lists, with the functions of readings.jq and node-readings.jq.
print_readings() {
  evaluate_lists "$JQ_COLUMNS $JQ_SURVEY $JQ_NODE_VERSION $JQ_STUCK_PODS $JQ_NODE_READINGS $JQ_READINGS $1" "${@:2}"
}

# read_nodes: prints the nodes. Only this request goes through the load balancer, so an answer shows that clients can reach the API.
# With flannel, a second reading says whose pods this host can reach.
read_nodes() {
  local server endpoint lines
  server=$(sed -n 's/^ *server: //p' "$ADMIN_CONF" 2>>"$LOG") || true
  mapfile -t lines < <(fetch_lists "$server/api/v1/nodes" | print_readings 'reading("nodes"; nodes_and_tunnels)')
  case ${#lines[@]} in
    0) ;;
    # A single line says that the answer is slow. But an endpoint that accepts no connection is not slow: it is unavailable.
    1)
      endpoint=${server#https://}
      if tcp_open "${endpoint%:*}" "${endpoint##*:}"; then printf '%s\n' "${lines[0]}"; fi
      ;;
    *)
      printf '%s\n' "${lines[0]}"
      if runs_flannel; then reach_pods "$(printf '%s\n' "${lines[@]:2}")"; fi
      [[ -z ${lines[1]} ]] || read_what_waits "$server" "${lines[1]}"
      ;;
  esac
}

# read_what_waits SERVER NODES: prints the pods and the volume claims that wait for these silent nodes.
read_what_waits() {
  local node urls=()
  for node in $2; do urls+=("$1/api/v1/pods?fieldSelector=spec.nodeName%3D$node&resourceVersion=0"); done
  # shellcheck disable=SC2016 # This variable is jq's.
  fetch_lists "${urls[@]}" | print_readings 'reading("stuckPods"; stuck_pods), ($volumes | reading("localClaims"; local_claims))' \
    --slurpfile volumes <(fetch_lists "$1$PERSISTENT_VOLUMES")
}

# read_cluster_lists NETWORK-PODS VOLUMES-DIRECTORY: prints the readings of all further lists that `status` needs, which it fetches at the
# same time. One jq evaluates all answers, because starting jq takes longer than a request. Without the directory, there are no local
# volumes. For NETWORK-PODS, see fetch_system_pods.
read_cluster_lists() {
  local events=/api/v1/namespaces/default/events
  load_credential || return 0
  # A kubelet that restarts or shuts down writes an event NodeNotReady itself, which is no silence.
  # shellcheck disable=SC2016 # These variables are jq's.
  print_readings '{$leases, $pods, $waiting, $starts, $silences, $requests, $apis, $moves, $volumes} | cluster_readings' \
    --slurpfile leases <(fetch_lists /apis/coordination.k8s.io/v1/namespaces/kube-system/leases) \
    --slurpfile pods <(fetch_system_pods "$1") \
    --slurpfile waiting <(fetch_lists "$PODS_WITHOUT_NODE") \
    --slurpfile starts <(fetch_lists "$events?fieldSelector=reason%3DStarting,source%3Dkubelet") \
    --slurpfile silences <(fetch_lists "$events?fieldSelector=reason%3DNodeNotReady,involvedObject.kind%3DNode,source%3Dnode-controller") \
    --slurpfile requests <(if approves_kubelets; then fetch_lists "$SERVING_REQUESTS"; fi) \
    --slurpfile apis <(fetch_lists '/apis/apiregistration.k8s.io/v1/apiservices?resourceVersion=0') \
    --slurpfile moves <(fetch_lists "$VOLUME_MOVES&resourceVersion=0") \
    --slurpfile volumes <([[ -z $2 ]] || fetch_lists "$PERSISTENT_VOLUMES") </dev/null
}

# fetch_system_pods NETWORK-PODS: fetches the pods of the control plane, CoreDNS, kube-proxy and the known pod networks. NETWORK-PODS has a
# line `NAMESPACE/pods?labelSelector=SELECTOR` for each further list.
fetch_system_pods() {
  local lists=('kube-system/pods?labelSelector='{'tier%3Dcontrol-plane','k8s-app+in+(kube-dns,kube-proxy)'} "${NETWORK_POD_LISTS[@]}")
  local list
  while read -r list; do [[ -z $list ]] || lists+=("$list"); done <<<"$1"
  lists=("${lists[@]/#//api/v1/namespaces/}")
  fetch_lists "${lists[@]/%/"&resourceVersion=0"}"
}

read_system_pods() {
  fetch_system_pods '' | print_readings 'reading("pods"; system_pods)'
}

read_waiting_pods() {
  fetch_lists "$PODS_WITHOUT_NODE" | print_readings 'reading("waitingPods"; waiting_pods)'
}

# read_key_replacement: prints the phase of a key rotation, as the step end-key-change has recorded it, and the pods that may still use an
# old key.
read_key_replacement() {
  fetch_lists '/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name%3Dkubeadm-ha' \
    '/api/v1/pods?fieldSelector=status.phase%3DRunning&resourceVersion=0' | print_readings 'reading("keyReplacement"; key_replacement)'
}

# read_kubelets NAMES: prints the HTTP status with which each kubelet answers this API server, or 0 without an answer.
# Parallel connections cannot read the key from a pipe, as fetch_lists does. So curl uses the files of the API server's client certificate
# for kubelets, which may call `nodes/proxy`. curl writes to standard error, which is not buffered, so a timeout loses no earlier answer.
read_kubelets() {
  local client=/etc/kubernetes/pki/apiserver-kubelet-client seconds=${READ_SECONDS:-2}
  # curl makes a request for each name in the braces, and prints `URL/STATUS`. Split at the slashes, field 6 is the node, and 9 the status.
  { timeout $((seconds + 1)) curl -s --no-progress-meter -m "$seconds" --parallel --parallel-max 32 --cacert "$PKI/ca.crt" --cert "$client.crt" --key "$client.key" \
    -w '%{stderr}%{url_effective}/%{http_code}\n' "https://$ADDRESS:6443/api/v1/nodes/{$(xargs <<<"$1" | tr ' ' ,)}/proxy/healthz" >/dev/null || true; } 2>&1 |
    jq -Rnc '[inputs | split("/") | select(length == 10) | {(.[6]): (.[9] | tonumber? // 0)}] | add | values | {kubelets: .}'
}
