# Prints a line `node NAME ADDRESS...` for each Node of the cluster, with its internal addresses. The step changes nothing. The Pulumi
# program finds in these lines the Nodes that a new firewall would shut out (components/resources/hosts/firewallCheck.ts).
# Uses api/kube.sh (ADMIN_CONF, kube), lib/lib.sh (STATE, WITHOUT_LOCK, die).
: "${HOST_NAME:?}" "${API_SERVER:?}"

# The step changes nothing, so it need not wait for the host's lock.
export WITHOUT_LOCK=yes
# A node that is about to be taken over only has kubeadm's kubeconfig.
ADMIN_CONF=$STATE/admin.conf
[[ -f $ADMIN_CONF ]] || ADMIN_CONF=/etc/kubernetes/admin.conf

main() {
  # The node's own API server answers also if this run replaces the only load balancer.
  node_addresses --server "https://$API_SERVER" || node_addresses ||
    die "the Kubernetes API does not list the Nodes, so nobody knows whether the firewall would shut one out; nothing was changed" \
      "repair the cluster (\`kubeadm-ha status\`), or set firewall: { enabled: false } until the API answers again"
}

# node_addresses FLAG...: asks with these flags of kubectl. A kubelet can store any text as an address, which `urlquery` makes one word.
# A node that is about to be taken over may have no jq.
node_addresses() {
  local addresses='{{range .status.addresses}}{{if eq .type "InternalIP"}} {{urlquery .address}}{{end}}{{end}}'
  kube "$@" get nodes -o "go-template={{range .items}}node {{.metadata.name}}$addresses{{println}}{{end}}"
}
