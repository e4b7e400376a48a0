# When the stack file gives the API a new endpoint, each node must "move": its kubeconfigs are pointed at ENDPOINT (host:port). This step
# checks beforehand that this node reaches its cluster there. It changes nothing, and no node moves before all have passed.
# Uses api/kube.sh (retry_api), lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (LOG, die, note), lib/wait.sh (wait_until).
# Uses node/servers.sh (trusted_api_answers, uses_endpoint).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ROLE:?}" "${ADDRESS:?}" "${ENDPOINT:?}"

main() {
  # A node that has moved already, or has not joined yet, needs no check.
  if uses_endpoint "$ENDPOINT"; then return; fi
  if [[ $ROLE == control-plane ]] && ! wait_until 10 "this host's API server" trusted_api_answers "$ADDRESS:6443"; then
    # This is no failure, because the run may go on to a restore that repairs this API server. Without a restore, the other nodes' checks
    # still test the endpoint before this node moves.
    note "the API server on this host is not ready: the later steps prove the endpoint"
    return
  fi
  wait_until 90 "the new endpoint" answers_steadily ||
    die "the Kubernetes API does not answer this host at the new endpoint $ENDPOINT: $(endpoint_error)" \
      "check its DNS record, the load balancer, and the routes and firewalls to it, then $RUN_AGAIN; or revert the stack file.\
 This host has not moved"
  # A worker lacks admin.conf, which this check needs.
  [[ $ROLE == worker ]] || refuse_other_cluster
}

# answers_steadily: succeeds if seven requests in a row are answered. A load balancer may lead each connection to another API server.
answers_steadily() {
  local i
  for ((i = 0; i < 7; i++)); do trusted_api_answers "$ENDPOINT" || return 1; done
}

# endpoint_error: prints curl's error for one more request to the endpoint. If that request succeeds, the endpoint fails only at times.
endpoint_error() {
  local said
  said=$(curl -sSf -o /dev/null -m 3 --cacert /etc/kubernetes/pki/ca.crt "https://$ENDPOINT/readyz" 2>&1) && said="only some connections work"
  printf %s "${said%%$'\n'*}"
}

# refuse_other_cluster: ends the step if the endpoint leads to another cluster. A valid certificate is no proof, as clusters may share a CA.
refuse_other_cluster() {
  local own other
  { own=$(cluster_at "$ADDRESS:6443") && other=$(cluster_at "$ENDPOINT"); } ||
    cannot_check "whether $ENDPOINT leads to this cluster: $(tail -n 1 "$LOG" | cut -c 1-300)" "make /etc/kubernetes/admin.conf work on this host"
  [[ $own == "$other" ]] || die "another cluster answers at the new endpoint $ENDPOINT; no node has moved" \
    "see that it leads to the control planes of this stack, then $RUN_AGAIN; or revert the stack file"
}

# cluster_at HOST:PORT: prints the UID of the namespace kube-system, which tells a cluster from all others.
cluster_at() {
  retry_api kubectl --kubeconfig /etc/kubernetes/admin.conf --server "https://$1" --request-timeout=20s \
    get namespace kube-system -o 'jsonpath={.metadata.uid}' 2>>"$LOG"
}
