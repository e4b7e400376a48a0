# Spreads CoreDNS over the nodes. kubeadm's two replicas are scheduled while there is only one node, and without that node the cluster would
# have no DNS.
# Uses api/kube.sh (kube), api/nodes.sh (node_states), cluster/node-dns.sh (NODE_DNS_LABEL), lib/commands.sh (run_logged).
# Uses lib/lib.sh (note), lib/records.sh (among, pick), lib/wait.sh (wait_until).

# spread_coredns JOINED UNTAINTED: replaces one of CoreDNS's pods if all are on one node. Only one pod is deleted: its successor avoids the
# other pod's node, while two new pods could share a node again. The DNS pods that run on every node have NODE_DNS_LABEL, and do not count.
# Both arguments have names of nodes, a line each: those that have joined, and those without a taint in the stack file. CoreDNS tolerates
# the taint of control plane nodes.
spread_coredns() {
  local untainted=$2 nodes joined pod list=(kube -n kube-system get pods -l "k8s-app=kube-dns,!$NODE_DNS_LABEL")
  nodes=$("${list[@]}" -o 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sed '/^$/d')
  mapfile -t joined <<<"$1"
  # Nothing is to do unless several pods are placed, all on one node, and the cluster has several nodes.
  [[ $(wc -l <<<"$nodes") -gt 1 && $(sort -u <<<"$nodes" | wc -l) -eq 1 && ${#joined[@]} -gt 1 ]] || return 0
  # If no other node can take the pod yet, the step waits, because nodes that have just joined need a moment to be Ready.
  if ! grep -qvxF -e "$nodes" -e '' <<<"$(ready_nodes_among "$untainted")"; then
    wait_until 60 "the nodes" kube wait --for=condition=Ready --timeout=10s "${joined[@]/#/node/}" || true
  fi
  note "spreading CoreDNS over the nodes"
  pod=$("${list[@]}" -o 'jsonpath={.items[0].metadata.name}')
  run_logged kube -n kube-system delete pod "$pod" --ignore-not-found --wait=false
}

# ready_nodes_among NAMES: prints those of the nodes that are Ready.
ready_nodes_among() {
  { node_states || true; } | among node-state name "$1" | pick node-state name ready=True
}
