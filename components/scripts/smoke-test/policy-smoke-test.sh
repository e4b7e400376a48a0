# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that the pod network enforces NetworkPolicy. A test policy first
# cuts the test pods ("probes") off, and is then changed to let everything through. This runs after network-smoke-test.sh has shown that
# the same traffic works without the policy.
# Uses api/kube.sh (ERROR_FILE, kube), api/test-objects.sh (PROBE), lib/commands.sh (attempt), lib/fault.sh (FAULT), lib/lib.sh (LOG).
# Uses lib/records.sh (except, pick), smoke-test/admission-faults.sh (fail_with_write_error).
# Uses smoke-test/check-results.sh (fail_check, skip_check, skip_if_refused, was_skipped).
# Uses smoke-test/check-runner.sh (all_pass, with_shorter_waits), smoke-test/network-smoke-test.sh (pings).
# Uses smoke-test/service-smoke-test.sh (cluster_dns_answers), smoke-test/smoke-test.jq (JQ_SMOKE_TEST).
# Uses smoke-test/test-pods.sh (has_own_probe, present_probe_labels, running_probes), smoke-test/user-policies.sh (policies_with).

# check_policy_is_enforced NAMES: runs the check for these nodes. Traffic from this host to the other nodes' test pods tests their ingress
# rules. A DNS query from this node's test pod tests the egress rules.
check_policy_is_enforced() {
  local pods allowing
  # Without test pods, the warning about that is enough.
  if was_skipped pods; then return 0; fi
  if was_skipped podNetwork || was_skipped dns; then
    skip_check networkPolicy "whether a NetworkPolicy is enforced, because the test pods are blocked without it" "see the other warnings"
    return
  fi
  pods=$(running_probes "$1")
  # A policy never blocks a host from its own pods, so this node can only be tested from inside its test pod.
  has_own_probe || pods=$(except host name "$HOST_NAME" <<<"$pods")
  # Without egress to the other test pods, this node's egress rules would hide whether the other nodes' ingress rules work.
  if ! apply_probe_policy egress-to-each-other; then
    skip_if_refused networkPolicy "whether a NetworkPolicy is enforced"
    return
  fi
  # Our policy cannot block what the user's policies allow. With such policies the check may fail at every run, so it waits less.
  allowing=$(policies_with allows)
  if [[ -z $allowing ]]; then check_policy_switches "$pods" ''; else with_shorter_waits 40 check_policy_switches "$pods" "$allowing"; fi
}

# check_policy_switches PODS ALLOWING: checks that the test policy blocks these pods, a line `NODE ADDRESS` each, and then that it lets
# them through once it is changed. ALLOWING names the user's policies that allow the test pods some traffic.
check_policy_switches() {
  local pods=$1 allowing=$2 unenforced
  if ! all_pass "a NetworkPolicy to block" is_cut_off "$pods"; then
    unenforced=$(pick host name <<<"$FAULT" | paste -sd ' ')
    [[ -n $allowing ]] || fail_check "a NetworkPolicy is not enforced on $unenforced" "see what the pod network logs there" || return 1
    skip_check networkPolicy "whether a NetworkPolicy is enforced on $unenforced, because your $allowing may allow what it blocks" \
      "let your policies leave out pods with the label app.kubernetes.io/name=$PROBE"
    return
  fi
  if ! apply_probe_policy everything; then
    skip_if_refused networkPolicy "whether a NetworkPolicy lets through what it allows"
    return
  fi
  all_pass "a NetworkPolicy to allow" is_let_through "$pods" ||
    fail_check "a NetworkPolicy still blocks what it allows on $(pick host name <<<"$FAULT" | paste -sd ' ')" \
      "see what the pod network logs there" || return 1
  attempt kube -n kube-system delete networkpolicy "$PROBE" --wait=false
}

# apply_probe_policy everything|egress-to-each-other: allows the test pods only this traffic.
apply_probe_policy() {
  present_probe_labels | jq --arg allowed "$1" "$JQ_SMOKE_TEST"' probe_policy($allowed)' |
    kube -n kube-system apply -f - >>"$LOG" 2>"$ERROR_FILE" || fail_with_write_error "the test NetworkPolicy" "$(<"$ERROR_FILE")"
}

# is_let_through NODE ADDRESS: for this node, succeeds if its test pod reaches the DNS. For another node, succeeds if that node's pod
# answers a ping of the usual 56 bytes.
is_let_through() {
  if [[ $1 == "$HOST_NAME" ]]; then cluster_dns_answers; else pings "$2" 56; fi
}

# is_cut_off NODE ADDRESS: succeeds if two attempts fail, because a single packet may just have been lost.
is_cut_off() {
  ! is_let_through "$@" && ! is_let_through "$@"
}
