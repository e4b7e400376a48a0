# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that the pod network enforces NetworkPolicy. A test policy first
# cuts the test pods ("probes") off, and is then changed to let everything through. This runs after network-smoke-test.sh has shown that
# the same traffic works without the policy. `fail_check` records a fault and fails, and `skip_check` records a warning.
# Uses api/kube.sh (kube), api/test-objects.sh (PROBE, probe_labels), lib/commands.sh (attempt), lib/fault.sh (FAULT), lib/lib.sh (LOG).
# Uses lib/records.sh (except, pick), smoke-test/cluster-smoke-test.sh (ANSWER, all_pass, fail_check, fail_with_write_error).
# Uses smoke-test/network-smoke-test.sh (pings, resolves, running_probes).
# Uses smoke-test/user-policies.sh (REFUSAL, REFUSAL_FIX, SKIPPED_CHECKS, policies_with, skip_check).
# Reads the parameters DNS_ADDRESS.

# check_policy_is_enforced NAMES: runs the check for these nodes. Traffic from this host to the other nodes' test pods tests their ingress
# rules. A DNS query from this node's test pod tests the egress rules.
# shellcheck disable=SC2016 # The variable in the rules is jq's.
check_policy_is_enforced() {
  local pods allowing unenforced
  # SKIPPED_CHECKS has the earlier checks that a user's policy has prevented, by name. If the check `pods` is among them, there are no test
  # pods, and the warning about that is enough.
  [[ -z ${SKIPPED_CHECKS[pods]:-} ]] || return 0
  if [[ -n ${SKIPPED_CHECKS[podNetwork]:-}${SKIPPED_CHECKS[dns]:-} ]]; then
    skip_check networkPolicy "whether a NetworkPolicy is enforced, because the test pods are blocked without it" "see the other warnings"
    return
  fi
  # This selects `NODE ADDRESS` for each running test pod.
  pods=$(running_probes "$1" | pick test-pod 'node address')
  # A policy never blocks a host from its own pods, so this node can only be tested from inside its test pod. IN_POD is the command prefix
  # that enters that pod's network. If IN_POD is empty, there is no such pod, and this node is left out.
  ((${#IN_POD[@]} > 0)) || pods=$(except host name "$HOST_NAME" <<<"$pods")
  # This policy allows no ingress, and egress only to other test pods. Without that exception, this node's egress rules would hide whether
  # the other nodes' ingress rules work.
  if ! apply_probe_policy '{egress: [{to: [{podSelector: $pods}]}]}'; then
    skip_policy_check_if_refused "whether a NetworkPolicy is enforced"
    return
  fi
  # `allowing` names the user's policies that allow the test pods some traffic, which our policy cannot block. With such policies the check
  # may fail at every run, so its time limit (CHECK_SECONDS) is lowered.
  allowing=$(policies_with allows)
  [[ -z $allowing ]] || local CHECK_SECONDS=40
  # all_pass retries the check for each line of `pods`, and leaves the lines that never pass in STILL_FAILING.
  if ! all_pass "a NetworkPolicy to block" is_cut_off "$pods"; then
    unenforced=$(pick host name <<<"$STILL_FAILING" | paste -sd ' ')
    [[ -n $allowing ]] || fail_check "a NetworkPolicy is not enforced on $unenforced" "see what the pod network logs there" || return 1
    skip_check networkPolicy "whether a NetworkPolicy is enforced on $unenforced, because your $allowing may allow what it blocks" \
      "let your policies leave out pods with the label app.kubernetes.io/name=$PROBE"
    return
  fi
  if ! apply_probe_policy '{ingress: [{}], egress: [{}]}'; then
    skip_policy_check_if_refused "whether a NetworkPolicy lets through what it allows"
    return
  fi
  all_pass "a NetworkPolicy to allow" is_let_through "$pods" ||
    fail_check "a NetworkPolicy still blocks what it allows on $(pick host name <<<"$STILL_FAILING" | paste -sd ' ')" \
      "see what the pod network logs there" || return 1
  attempt kube -n kube-system delete networkpolicy "$PROBE" --wait=false
}

# skip_policy_check_if_refused WHAT: handles a test policy that could not be applied. If admission has refused the policy, REFUSAL has its
# message, and the check is skipped with a warning. After any other error, this function fails.
skip_policy_check_if_refused() {
  [[ -n $REFUSAL ]] || return 1
  skip_check networkPolicy "$1, because $FAULT" "$REFUSAL_FIX"
}

# apply_probe_policy RULES: allows the test pods only this traffic. RULES is an object for jq, in which $pods selects the test pods of this
# smoke test (PROBE_RUN). The API's error goes to the file ANSWER, which fail_with_write_error reads.
apply_probe_policy() {
  jq -n --arg app "$PROBE" --arg run "$PROBE_RUN" --argjson labels "$(probe_labels)" '{matchLabels: {app: $app, run: $run}} as $pods
    | {apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: {name: $app, labels: $labels},
      spec: ({podSelector: $pods, policyTypes: ["Ingress", "Egress"]} + '"$1"')}' |
    kube -n kube-system apply -f - >>"$LOG" 2>"$ANSWER" || fail_with_write_error "the test NetworkPolicy"
}

# is_let_through NODE ADDRESS: for this node, succeeds if its test pod reaches the DNS. For another node, succeeds if that node's pod
# answers a ping of the usual 56 bytes.
is_let_through() {
  if [[ $1 == "$HOST_NAME" ]]; then resolves kubernetes.default "$DNS_ADDRESS"; else pings "$2" 56; fi
}

# is_cut_off NODE ADDRESS: succeeds if two attempts fail, because a single packet may just have been lost.
is_cut_off() {
  ! is_let_through "$@" && ! is_let_through "$@"
}
