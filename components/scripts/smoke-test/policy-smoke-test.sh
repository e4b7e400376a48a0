# The part of the cluster's smoke test (cluster-smoke-test.sh) that checks that the pod network enforces NetworkPolicy. One policy cuts the
# test pods off, and then lets everything through again. This follows the checks of network-smoke-test.sh, so all that the policy blocks has
# just worked.
# Uses lib/commands.sh (attempt), lib/records.sh (except, pick), node/node.sh (kube).
# Uses smoke-test/cluster-smoke-test.sh (all_pass, fail_check, fail_with_write_error).
# Uses smoke-test/network-smoke-test.sh (pings, resolves, running_probes), smoke-test/test-objects.sh (probe_labels).
# Uses smoke-test/user-policies.sh (policies_with, skip_check).

# check_policy_is_enforced NAMES: runs the check for these nodes. This node's test pod tests the other nodes' ingress rules, and its own
# node's egress rules.
# shellcheck disable=SC2016 # The variable in the rules is jq's.
check_policy_is_enforced() {
  local pods allowing unenforced
  # SKIPPED_CHECKS has the earlier checks that a user's policy has prevented. Without test pods, one warning covers this check too.
  [[ -z ${SKIPPED_CHECKS[pods]:-} ]] || return 0
  if [[ -n ${SKIPPED_CHECKS[podNetwork]:-}${SKIPPED_CHECKS[dns]:-} ]]; then
    skip_check networkPolicy "whether a NetworkPolicy is enforced, because the test pods are blocked without it" "see the other warnings"
    return
  fi
  # This selects `NODE ADDRESS` for each running test pod.
  pods=$(running_probes "$1" | pick test-pod 'node address')
  # A host always reaches its own pods. So this node is left out if it has no test pod to send from, which an empty IN_POD shows.
  ((${#IN_POD[@]} > 0)) || pods=$(except host name "$HOST_NAME" <<<"$pods")
  # The pods may still send to each other. Otherwise this node's egress rules would hide whether the other nodes' ingress rules work.
  if ! apply_probe_policy '{egress: [{to: [{podSelector: $pods}]}]}'; then
    skip_policy_check_if_refused "whether a NetworkPolicy is enforced"
    return
  fi
  # What one of the user's policies allows, ours cannot block. The check may then fail at every run, so it gets a shorter wait.
  allowing=$(policies_with allows)
  [[ -z $allowing ]] || local CHECK_SECONDS=40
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

# skip_policy_check_if_refused WHAT: follows a test policy that could not be applied. It only succeeds if admission has refused the policy.
skip_policy_check_if_refused() {
  [[ -n $REFUSAL ]] || return 1
  skip_check networkPolicy "$1, because $FAULT" "$REFUSAL_FIX"
}

# apply_probe_policy RULES: allows the test pods only this traffic. RULES is an object for jq, in which $pods selects the test pods.
apply_probe_policy() {
  jq -n --arg app "$PROBE" --arg run "$PROBE_RUN" --argjson labels "$(probe_labels)" '{matchLabels: {app: $app, run: $run}} as $pods
    | {apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: {name: $app, labels: $labels},
      spec: ({podSelector: $pods, policyTypes: ["Ingress", "Egress"]} + '"$1"')}' |
    kube -n kube-system apply -f - >>"$LOG" 2>"$ANSWER" || fail_with_write_error "the test NetworkPolicy"
}

# is_let_through NODE ADDRESS: for this node, succeeds if its test pod reaches the DNS. For another node, succeeds if that node's pod
# answers a ping.
is_let_through() {
  if [[ $1 == "$HOST_NAME" ]]; then resolves kubernetes.default "$DNS_ADDRESS"; else pings "$2" 56; fi
}

# is_cut_off NODE ADDRESS: succeeds if two attempts fail, because a single packet may just have been lost.
is_cut_off() {
  ! is_let_through "$@" && ! is_let_through "$@"
}
