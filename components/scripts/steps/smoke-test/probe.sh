# Runs the cluster's smoke test (cluster-smoke-test.sh) for `kubeadm-ha status --probe`, drills and maintenance. NODE_NAMES has a line for
# each node that is not in maintenance. The step prints warnings about the checks that it has left out.
# Uses lib/lib.sh (warn), smoke-test/check-results.sh (warn_of_skipped_checks).
# Uses smoke-test/cluster-smoke-test.sh (require_cluster_works, require_endpoint), smoke-test/test-pods.sh (warn_of_full_nodes).
: "${HOST_NAME:?}" "${ENDPOINT:?}" "${DNS_ADDRESS:?}" "${DNS_DOMAIN:?}" "${POD_NETWORK:?}" "${POD_NETWORK_HELP:?}" "${NODE_NAMES:?}"
: "${DUAL_STACK:=}"

main() {
  require_endpoint "$ENDPOINT"
  require_cluster_works "$NODE_NAMES" "$ENDPOINT"
  warn_of_full_nodes
  warn_of_skipped_checks
  [[ $POD_NETWORK != none ]] ||
    warn "the stack has no pod network: pods, Services and DNS were not verified" "to verify them, name your pod network in network.cni.manifest"
}
