# Checks for `kubeadm-ha status` whether this control plane node reaches the pods of the other nodes, without creating test pods. It pings
# addresses that the pod network gives each node for itself, because a node may have no pod, and a NetworkPolicy may forbid packets to its
# pods. flannel with VXLAN and Cilium have such addresses. The network is recognized by its files on this host, because a Node keeps the
# annotations of an earlier network.
# Uses cluster/readings.sh (read_lists).

runs_flannel() {
  [[ -f /run/flannel/subnet.env || -e /sys/class/net/flannel.1 ]]
}

# read_pod_paths: runs the check for all networks but flannel, for which read_nodes runs it. With Cilium, the second address is the node's
# router, because a cluster-wide policy can apply to the health endpoint, but not to the router. Cilium has no health endpoint where it runs
# on top of another network.
read_pod_paths() {
  local found=''
  if runs_flannel; then return 0; fi
  if [[ -d /run/cilium ]]; then
    # jq prints the word `targets`, and then the lines for reach_pods. Any other output is a report that the API was slow, which is passed
    # on.
    # shellcheck disable=SC2016 # This variable is jq's.
    found=$(read_lists podsReached "$JQ_COLUMNS"'"targets", (.[] | (.spec.health | .ipv4, .ipv6 | values) as $health | [.metadata.name, $health,
      (.spec.addresses[]? | select(.type == "CiliumInternalIP").ip | select(contains(":") == ($health | contains(":"))))]
      | map(as_word) | join(" "))' /apis/cilium.io/v2/ciliumnodes)
    if [[ $found != targets* ]]; then
      printf '%s\n' "$found"
      return 0
    fi
  fi
  reach_pods "${found#targets}"
}

# reach_pods LINES: asks all nodes at once, and prints the result as JSON. A line is `NODE ADDRESS [SECOND-ADDRESS]`. With dual stack a node
# has a line for each family, and counts as reached if both answer.
reach_pods() {
  local node first second address='([0-9.]+|[0-9a-f]+:[0-9a-f:]+)'
  # Each background job prints `NODE ADDRESS true|false`. awk joins these into {"podsReached": {NODE: true|false}}, and adds
  # `reachedOnlyByIpv4` for the nodes that only fail by IPv6.
  {
    while read -r node first second _; do
      [[ $node != "$HOST_NAME" && $first =~ ^$address$ && $second =~ ^($address)?$ ]] || continue
      if reaches "$first" "${second:-$first}"; then echo "$node $first true"; else echo "$node $first false"; fi &
    done <<<"$1"
    wait
  } | awk '
    { nodes[$1] }
    $3 == "false" { if ($2 ~ /:/) no_ipv6[$1]; else no_ipv4[$1] }
    END {
      for (node in nodes) {
        all = all (all ? "," : "") "\"" node "\":" ((node in no_ipv4) || (node in no_ipv6) ? "false" : "true")
        if ((node in no_ipv6) && !(node in no_ipv4)) half = half (half ? "," : "") "\"" node "\""
      }
      print "{\"podsReached\":{" all "}" (half ? ",\"reachedOnlyByIpv4\":[" half "]" : "") "}"
    }'
}

# reaches ADDRESS SECOND-ADDRESS: succeeds if the first address answers a ping. A firewall may drop pings, so it then tries the kubelet's
# port at the second address, where a refusal is an answer, too. Without a route of the pod network it sends nothing, because the packets
# would leave the cluster.
reaches() {
  # Each of the two attempts gets a third of READ_SECONDS, rounded up.
  local seconds=$(((${READ_SECONDS:-2} + 2) / 3)) said family=-4
  # This matches a line that begins with an address, and so no default route.
  local specific_route=$'\n''([1-9]|[0-9a-f]+:)'
  [[ $1 != *:* ]] || family=-6
  [[ $'\n'$(ip "$family" route show match "$1" 2>>"$LOG") =~ $specific_route ]] || return 1
  if ping -n -q -c 1 -i 0.3 -w "$seconds" "$1" >>"$LOG" 2>&1; then return 0; fi
  # shellcheck disable=SC2016 # expanded by the inner shell
  said=$(timeout "$seconds" bash -c 'exec 3<>"/dev/tcp/$0/10250"' "$2" 2>&1) || [[ $said == *refused* ]]
}
