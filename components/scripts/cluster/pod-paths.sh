# Checks for `kubeadm-ha status` whether this control plane node reaches the pods of the other nodes, without creating test pods.
# It does not ping real pods, because a node may have none, and a NetworkPolicy may forbid the packets. Instead it pings an address that
# the pod network gives each node itself. flannel with VXLAN and Cilium have such addresses.
# Files on this host tell which pod network runs. A Node's annotations would not do, because those of an earlier network stay there.
# Uses api/read-lists.sh (evaluate_lists, fetch_lists), cluster/pod-paths.jq (JQ_POD_PATHS), lib/columns.jq (JQ_COLUMNS), lib/lib.sh (LOG).

runs_flannel() {
  [[ -f /run/flannel/subnet.env || -e /sys/class/net/flannel.1 ]]
}

# read_pod_paths: runs the check for Cilium, and prints an empty result for an unknown network. With flannel it prints nothing, because
# read_nodes (cluster/readings.sh) calls reach_pods itself.
# Cilium gives each node two addresses: a health endpoint, and a router (CiliumInternalIP). The router is the fallback, because a
# cluster-wide policy can block the health endpoint, but not the router. On top of another network, Cilium has no health endpoints.
read_pod_paths() {
  local found=''
  if runs_flannel; then return 0; fi
  if [[ -d /run/cilium ]]; then
    found=$(fetch_lists /apis/cilium.io/v2/ciliumnodes |
      evaluate_lists "$JQ_COLUMNS $JQ_POD_PATHS"' reading("podsReached"; "targets", (.[] | cilium_targets))')
    # Any other output reports that the API was too slow, and is passed on.
    if [[ $found != targets* ]]; then
      printf '%s\n' "$found"
      return 0
    fi
  fi
  reach_pods "${found#targets}"
}

# reach_pods LINES: tests all nodes at once, and prints the result as JSON. A line is `NODE ADDRESS [SECOND-ADDRESS]`: see `reaches` below.
reach_pods() {
  local node first second loss address='([0-9.]+|[0-9a-f]+:[0-9a-f:]+)'
  {
    while read -r node first second _; do
      # This skips the host itself, and lines without valid addresses.
      [[ $node != "$HOST_NAME" && $first =~ ^$address$ && $second =~ ^($address)?$ ]] || continue
      if loss=$(reaches "$first" "${second:-$first}"); then echo "$node $first true $loss"; else echo "$node $first false"; fi &
    done <<<"$1"
    wait
  } | jq -Rnc "$JQ_POD_PATHS"' [inputs | ping_result] | pods_reached'
}

# reaches ADDRESS SECOND-ADDRESS: succeeds if the first address answers any of 20 pings, and prints how many percent were lost. A firewall
# may drop pings, so the fallback is to connect to the kubelet's port at the second address. A refused connection counts as an answer, too.
reaches() {
  # The ping and the connection each get a third of the reading's time, rounded up.
  local seconds=$(((${READ_SECONDS:-2} + 2) / 3)) said family=-4
  # This matches a route that begins with an address, and so not the default route. Without such a route, the function fails and sends
  # nothing, because the packets would leave the cluster.
  local specific_route=$'\n''([1-9]|[0-9a-f]+:)'
  [[ $1 != *:* ]] || family=-6
  [[ $'\n'$(ip "$family" route show match "$1" 2>>"$LOG") =~ $specific_route ]] || return 1
  # With `-l`, all pings leave at once.
  if said=$(ping -n -q -c 20 -l 20 -W "$seconds" "$1" 2>>"$LOG"); then
    [[ ! $said =~ \ ([0-9]+)[0-9.]*%\ packet\ loss ]] || echo "${BASH_REMATCH[1]}"
    return 0
  fi
  # shellcheck disable=SC2016 # expanded by the inner shell
  said=$(timeout "$seconds" bash -c 'exec 3<>"/dev/tcp/$0/10250"' "$2" 2>&1) || [[ $said == *refused* ]]
}
