# The smoke test of the cluster. This file has the order of its checks:
# - A write is accepted, a controller acts on it, and the scheduler places test pods ("probes") that start (test-pods.sh).
# - API servers reach the kubelets (kubelet-smoke-test.sh).
# - Pods reach each other (network-smoke-test.sh), DNS and a new Service (service-smoke-test.sh), with dual stack also by IPv6.
# - A NetworkPolicy is enforced, where the pod network does that (policy-smoke-test.sh).
# A check is skipped if the user's admission control (admission-faults.sh) or NetworkPolicies (user-policies.sh) prevent it.
# In all these files, an argument NAMES lists nodes, one a line.
# Uses api/kube.sh (api_answers), lib/lib.sh (die, note), lib/wait.sh (wait_until).
# Uses smoke-test/check-results.sh (die_of_failed_check, forget_skipped_checks, was_skipped).
# Uses smoke-test/ipv6-smoke-test.sh (check_ipv6_pods), smoke-test/kubelet-smoke-test.sh (check_kubelets_answer).
# Uses smoke-test/network-smoke-test.sh (check_pods_answer_pings), smoke-test/policy-smoke-test.sh (check_policy_is_enforced).
# Uses smoke-test/service-smoke-test.sh (check_cluster_dns, check_ipv6_service, check_service_from_nodes, create_probe_service).
# Uses smoke-test/service-smoke-test.sh (place_probes_for_service, skip_ipv6_service_if_missing).
# Uses smoke-test/test-pods.sh (check_pods_are_placed, check_pods_start, find_own_probe, remove_probes, skip_pod_checks_if_refused).
# Uses smoke-test/test-pods.sh (skip_services_if_refused), smoke-test/user-policies.sh (check_or_skip_if_blocked, let_probes_through).
# Reads the parameters DUAL_STACK, POD_NETWORK.

# require_cluster_works NAMES ENDPOINT: runs the smoke test for these nodes, and ends the step if it fails. Nodes that are down are left
# out. The test pods stay after a failure, so that the user can inspect them.
require_cluster_works() {
  if ! passes_all_checks "$1"; then
    # If the API has failed meanwhile, that is reported instead.
    require_endpoint "$2"
    die_of_failed_check
  fi
  remove_probes
}

# require_endpoint HOST:PORT: ends the step unless the API answers through the load balancer.
require_endpoint() {
  wait_until 30 "the load balancer" api_answers "$1" /readyz ||
    die "the API does not answer through the load balancer at $1" "check the load balancer's journal, and the API servers"
}

# passes_all_checks NAMES: runs the checks that fit POD_NETWORK, which is `none`, `verify`, or `enforcing` if it enforces NetworkPolicy.
passes_all_checks() {
  if [[ $POD_NETWORK == none ]]; then
    note "no pod network is configured: pods are placed, and not started"
    check_pods_are_placed || skip_pod_checks_if_refused || return 1
    check_kubelets_answer "$1"
  else
    smoke_test_cluster "$1" || return 1
    [[ $POD_NETWORK != enforcing ]] || check_policy_is_enforced "$1"
  fi
}

# smoke_test_cluster NAMES [NODE]: runs all checks but that of NetworkPolicy. With NODE, only that node gets a test pod.
smoke_test_cluster() {
  forget_skipped_checks
  remove_probes
  create_probe_service "${DUAL_STACK:-}" || return 1
  { place_probes_for_service "${2:-}" && check_pods_start "$1"; } || skip_pod_checks_if_refused || return 1
  check_kubelets_answer "$1" || return 1
  # Without test pods, none of the remaining checks can run.
  if was_skipped pods; then return 0; fi
  let_probes_through || return 1
  find_own_probe || return 1
  check_or_skip_if_blocked podNetwork "whether pods reach each other" pods check_pods_answer_pings "$1" || return 1
  check_or_skip_if_blocked dns "the cluster's DNS" 'pods|dns' check_cluster_dns || return 1
  if [[ -n ${DUAL_STACK:-} ]]; then
    check_or_skip_if_blocked ipv6PodNetwork "whether pods reach each other by IPv6" pods check_ipv6_pods "$1" || return 1
    skip_ipv6_service_if_missing ||
      check_or_skip_if_blocked ipv6Service "whether a Service answers by IPv6" 'pods|dns' check_ipv6_service || return 1
  fi
  skip_services_if_refused || check_or_skip_if_blocked services "whether every node reaches a Service" dns check_service_from_nodes "$1"
}
