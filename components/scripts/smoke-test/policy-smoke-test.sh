# The proof that the pod network enforces NetworkPolicy: one policy cuts the test pods off, and then lets everything through again. It
# follows the proofs of network-smoke-test.sh, so all that it blocks has just worked.
# Uses lib/commands.sh (attempt), lib/records.sh (among, except, pick), node/node.sh (kube).
# Uses smoke-test/cluster-smoke-test.sh (all_pass, cluster_fault, write_fault), smoke-test/network-smoke-test.sh (pings, resolves).
# Uses smoke-test/test-objects.sh (probe_labels), smoke-test/user-policies.sh (leave_out, policies_with).

# prove_policy NAMES: the pod on this node tests the other nodes' rules for what comes in, and its own node's rules for what goes out.
# shellcheck disable=SC2016 # The variable in the rules is jq's.
prove_policy() {
  local pods allowing
  [[ -z ${PREVENTED[pods]:-} ]] || return 0
  if [[ -n ${PREVENTED[podNetwork]:-}${PREVENTED[dns]:-} ]]; then
    leave_out networkPolicy "whether a NetworkPolicy is enforced, because the test pods are blocked without it" "see the other warnings"
    return
  fi
  pods=$(among test-pod node "$1" <<<"$PROBES" | among test-pod state 'running ready' | pick test-pod 'node address')
  # A host always reaches its own pods.
  ((${#IN_POD[@]} > 0)) || pods=$(except host name "$HOST_NAME" <<<"$pods")
  # The pods may still send to each other, or the rules of this node would hide those of the others.
  if ! apply_probe_policy '{egress: [{to: [{podSelector: $pods}]}]}'; then
    [[ -n $REFUSAL ]] || return 1
    leave_out networkPolicy "whether a NetworkPolicy is enforced, because $FAULT" "$REFUSAL_FIX"
    return
  fi
  # What one policy allows, no other can block.
  allowing=$(policies_with allows)
  [[ -z $allowing ]] || local PATIENCE=40
  if ! all_pass "a NetworkPolicy to block" is_cut_off "$pods"; then
    pods=$(pick host name <<<"$BEHIND" | paste -sd ' ')
    [[ -n $allowing ]] || cluster_fault "a NetworkPolicy is not enforced on $pods" "see what the pod network logs there" || return 1
    leave_out networkPolicy "whether a NetworkPolicy is enforced on $pods, because your $allowing may allow what it blocks" \
      "let your policies leave out pods with the label app.kubernetes.io/name=$PROBE"
    return
  fi
  if ! apply_probe_policy '{ingress: [{}], egress: [{}]}'; then
    [[ -n $REFUSAL ]] || return 1
    leave_out networkPolicy "whether a NetworkPolicy lets through what it allows, because $FAULT" "$REFUSAL_FIX"
    return
  fi
  all_pass "a NetworkPolicy to allow" is_let_through "$pods" ||
    cluster_fault "a NetworkPolicy still blocks what it allows on $(pick host name <<<"$BEHIND" | paste -sd ' ')" \
      "see what the pod network logs there" || return 1
  attempt kube -n kube-system delete networkpolicy "$PROBE" --wait=false
}

# apply_probe_policy RULES: allows the test pods only this. RULES is an object for jq, in which $pods selects them.
apply_probe_policy() {
  jq -n --arg app "$PROBE" --arg run "$PROBE_RUN" --argjson labels "$(probe_labels)" '{matchLabels: {app: $app, run: $run}} as $pods
    | {apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: {name: $app, labels: $labels},
      spec: ({podSelector: $pods, policyTypes: ["Ingress", "Egress"]} + '"$1"')}' |
    kube -n kube-system apply -f - >>"$LOG" 2>"$ANSWER" || write_fault "the test NetworkPolicy"
}

# is_let_through NODE ADDRESS: succeeds if the test pod of this node reaches the DNS, or that of another node is reached.
is_let_through() {
  if [[ $1 == "$HOST_NAME" ]]; then resolves kubernetes.default "$DNS_ADDRESS"; else pings "$2" 56; fi
}

# is_cut_off NODE ADDRESS: tries twice, because a single packet may just have been lost.
is_cut_off() {
  ! is_let_through "$@" && ! is_let_through "$@"
}
