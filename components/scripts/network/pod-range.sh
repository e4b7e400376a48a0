# Moves a node's pods to the pod range (podCIDR) of its Node object, with flannel. The two can differ after a restore of etcd: a snapshot
# from before the node last joined gives the Node an earlier range. flannel's bridge, cni0, would keep the host's range, and no pod would
# start. Cilium needs no such help, because its agent replaces its address by itself.
# Uses api/kube.sh (kube), host/ipv6.sh (ipv6_digits), lib/commands.sh (attempt, run_logged), lib/lib.sh (LOG, as_number, note).
# Uses lib/wait.sh (wait_for_output, wait_until).

FLANNEL_CNI_FILE=/etc/cni/net.d/10-flannel.conflist
# flannel writes this file when it starts, and each new pod gets its range from there.
FLANNEL_SUBNET_FILE=/run/flannel/subnet.env
# This directory has a file for each address of a pod. The file begins with the id of the pod's sandbox.
POD_ADDRESSES=/var/lib/cni/networks/cbr0

# follow_pod_range: restarts flannel and the pods if the ranges differ. The bridge is deleted last, so that after an interruption the next
# run still sees the difference.
follow_pod_range() {
  local ranges range gateway range6 bridge
  [[ -f $FLANNEL_CNI_FILE && -f $FLANNEL_SUBNET_FILE ]] || return 0
  # flannel only writes its annotations when it starts. A Node that has registered again under a running flannel lacks them, so that flannel
  # is restarted.
  if ! ranges=$(wait_for_output 15 "flannel's annotations" node_ranges); then
    if pgrep -f '^[^ ]*flanneld .*-kube-subnet-mgr' >/dev/null; then kill_flannel; fi
    # Giving up is no error here, because the step `verify` reports a node on which flannel does not run.
    if ! ranges=$(wait_for_output 90 "the Node's pod range" node_ranges); then
      note "flannel has not taken a pod range from the Node"
      return
    fi
  fi
  read -r range gateway range6 <<<"$ranges"
  bridge=$(bridge_address)
  if flannel_has "$gateway" "$range6" && bridge_is_absent_or_right "$bridge" "$gateway" "$range6"; then return; fi
  note "the Node has another pod range than this host: restarting the pods, with the gateway $gateway"
  # A flannel that is starting writes its file shortly after its annotations.
  if ! wait_until 5 "flannel's file" flannel_has "$gateway" "$range6"; then
    kill_flannel
    # If flannel does not start in time, its old file is deleted, so that no pod gets an address from the old range.
    wait_until 120 "flannel" flannel_has "$gateway" "$range6" || rm -f "$FLANNEL_SUBNET_FILE"
  fi
  end_sandboxes
  # The old flannel believed that the Node's range was another node's, and added a route to it. That route would win over the new bridge's.
  attempt ip -4 route flush exact "$range"
  [[ -z $range6 ]] || attempt ip -6 route flush exact "$range6"
  [[ -z $(bridge_address) ]] || run_logged ip link delete cni0
}

# kill_flannel: kills flannel, which the kubelet starts again. A flannel that gets SIGTERM while it starts can hang forever, without any
# routes.
kill_flannel() {
  attempt pkill -KILL -x flanneld
}

# bridge_address: prints the IPv4 address of flannel's bridge, or nothing if there is no bridge.
bridge_address() {
  ip -4 -oneline address show dev cni0 2>>"$LOG" | awk '{ print $4 }' || true
}

# bridge_is_absent_or_right BRIDGE-ADDRESS GATEWAY IPV6-RANGE: succeeds if there is no bridge, or if its address is the gateway. With dual
# stack, the bridge must also have an address in the IPv6 range.
bridge_is_absent_or_right() {
  [[ -n $1 ]] || return 0
  [[ $1 == "$2" ]] || return 1
  [[ -z $3 || -n $(ip -6 -oneline address show dev cni0 to "$3" 2>>"$LOG") ]]
}

# node_ranges: prints the Node's pod range, its gateway and, with dual stack, its IPv6 range, such as `10.244.3.0/24 10.244.3.1/24`.
# It fails unless the Node has the annotation kube-subnet-manager, which shows that flannel takes its range from the Node. In an adopted
# cluster, flannel may take its range from elsewhere.
node_ranges() {
  local found gateway range6=''
  found=$(kube get node "$HOST_NAME" \
    -o 'jsonpath={.spec.podCIDR} {.metadata.annotations.flannel\.alpha\.coreos\.com/kube-subnet-manager}') || return 1
  [[ $found =~ ^([0-9.]+)\.([0-9]+)/([0-9]+)\ true$ ]] || return 1
  gateway=${BASH_REMATCH[1]}.$(($(as_number "${BASH_REMATCH[2]}") + 1))/${BASH_REMATCH[3]}
  if grep -qs ^FLANNEL_IPV6_SUBNET= "$FLANNEL_SUBNET_FILE"; then
    range6=$(kube get node "$HOST_NAME" -o 'jsonpath={.spec.podCIDRs[1]}') || return 1
  fi
  echo "${found% *} $gateway $range6"
}

# flannel_has GATEWAY IPV6-RANGE: succeeds if flannel's file has this gateway and, with dual stack, the gateway of the IPv6 range.
# A gateway differs from its range's address only in the last digit, so the comparison leaves that digit out.
flannel_has() {
  local range6=$2 own wanted
  grep -qsxF "FLANNEL_SUBNET=$1" "$FLANNEL_SUBNET_FILE" || return 1
  [[ -n $range6 ]] || return 0
  own=$(ipv6_digits "$(sed -nE 's|^FLANNEL_IPV6_SUBNET=(.*)/.*|\1|p' "$FLANNEL_SUBNET_FILE")") wanted=$(ipv6_digits "${range6%/*}")
  [[ ${own%?} == "${wanted%?}" ]]
}

# end_sandboxes: kills the sandboxes of the pods at the bridge. The kubelet then starts these pods again, with new addresses.
end_sandboxes() {
  local file
  for file in "$POD_ADDRESSES"/[0-9]*; do
    [[ ! -f $file ]] || attempt ctr -n k8s.io tasks kill --signal SIGKILL "$(head -n 1 "$file" | tr -d '\r')"
  done
}
