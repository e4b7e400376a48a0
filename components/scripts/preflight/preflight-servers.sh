# shellcheck disable=SC2153 # ADDRESS is a parameter of preflight.sh
# The part of the preflight for the hosts whose address others depend on: control plane nodes, etcd hosts and load balancers.
# Uses lib/lib.sh (MARKER, STATE, warn), preflight/preflight-findings.sh (finding).
# Reads the parameters ENDPOINT_MOVES.

# check_virtual_ip VIRTUAL-IP INTERFACE: reports if the virtual IP is not in a network that is directly attached to the interface.
check_virtual_ip() {
  [[ -n $(ip -4 route show match "$1" dev "$2" scope link) ]] ||
    finding "is in another network than loadBalancer.virtualIp, $1; choose a free address of the network of $ADDRESS (clouds: kubeadm-ha/docs/start/topologies.md)"
}

# check_control_plane ENDPOINT: reports if the stack file changes the API endpoint or the address of a control plane node that is set up.
# - The endpoint may only change by a move (`formerLoadBalancer`), for which ENDPOINT_MOVES is set. If a move fails early and is reverted,
#   the stack's kubeconfig ($STATE/admin.conf) may have the abandoned endpoint. So a match in kubeadm's admin.conf is enough.
# - The address may only change if kubelet.conf is gone, because the host is then set up again.
check_control_plane() {
  local wanted=$1 endpoint address
  # Only a control plane node gets an endpoint. It is set up if it has the stack's kubeconfig, and has joined or has run `kubeadm init`.
  [[ -n $wanted && -f $STATE/admin.conf && (-f $STATE/joined || -f $STATE/kubeadm-init-ended) ]] || return 0
  endpoint=$(sed -n 's|^ *server: https://||p' "$STATE/admin.conf")
  [[ $endpoint == "$wanted" || -n $ENDPOINT_MOVES ]] || grep -qsx " *server: https://$wanted" /etc/kubernetes/admin.conf ||
    finding "has the endpoint $endpoint, which cannot change to $wanted without formerLoadBalancer (kubeadm-ha/docs/operate/endpoint.md); set endpoint (kind existing: loadBalancer.endpoint) to ${endpoint%:*}, and loadBalancer.port to ${endpoint#*:}"
  # Without a stacked etcd there is no such manifest, and no address to compare.
  address=$(sed -n 's|.*--initial-advertise-peer-urls=https://\(.*\):.*|\1|p' /etc/kubernetes/manifests/etcd.yaml 2>/dev/null) || return 0
  [[ $address == "$ADDRESS" || ! -e /etc/kubernetes/kubelet.conf ]] ||
    finding "has the address $address in etcd, and $ADDRESS in the stack file; revert \`address\`, or follow kubeadm-ha/docs/operate/endpoint.md#changing-ip-addresses, which keeps etcd's data and the snapshots"
}

# warn_of_dhcp: warns of an address from DHCP, because certificates and etcd's members contain the address. This is no refusal, because the
# DHCP server may have reserved the address, as every cloud does. Only a new host gets the warning.
warn_of_dhcp() {
  [[ -f $MARKER || $(ip -4 -oneline address show to "$ADDRESS") != *" dynamic "* ]] ||
    warn "the address $ADDRESS is from DHCP, and this host fails if it gets another" \
      "reserve it in the DHCP server (a cloud has done that), or make it static"
}
