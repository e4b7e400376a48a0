# Lets the cluster's smoke test (cluster-smoke-test.sh) cope with the user's NetworkPolicies.
# Uses api/kube.sh (kube), api/test-objects.sh (PROBE), lib/lib.sh (LOG), network/pod-networks.sh (network_daemons).
# Uses smoke-test/check-results.sh (skip_as_blocked, was_refused), smoke-test/check-runner.sh (with_shorter_waits).
# Uses smoke-test/policy-smoke-test.sh (apply_probe_policy), smoke-test/smoke-test.jq (JQ_SMOKE_TEST).
# Uses smoke-test/test-pods.sh (present_probe_labels).

# A line for each of the user's policies that matters to the smoke test, such as `NetworkPolicy/web allows test`. The words mean:
# - `dns`: the policy selects CoreDNS.
# - `test`: the policy selects the test pods. `allows` and `denies` then say which kinds of rules it has.
NETWORK_POLICIES=''
# The word of the policies that can still block the test pods: `denies` or `test`.
BLOCKING=''

# let_probes_through: if the user's policies select the test pods, as a default deny does, adds a policy that allows these pods everything.
let_probes_through() {
  NETWORK_POLICIES=$(users_network_policies)
  # Once our policy allows everything, only rules that deny can block the test pods.
  BLOCKING=denies
  [[ -n $(policies_with test) ]] || return 0
  apply_probe_policy everything && return
  # Our policy was not created, so every policy that selects the test pods can block them. Only a refusal by admission is no failure.
  BLOCKING="test"
  was_refused
}

# users_network_policies: prints the lines of NETWORK_POLICIES.
users_network_policies() {
  local kind
  # Errors are ignored, because Cilium's kinds only exist with Cilium.
  for kind in networkpolicies.networking.k8s.io cilium{,clusterwide}networkpolicies.cilium.io; do
    kube -n kube-system get "$kind" -o json 2>>"$LOG" || true
  done | jq -r --arg own "$PROBE" --argjson test "$(present_probe_labels)" "$JQ_SMOKE_TEST"'
    .items[] | select(.metadata.name != $own) | policy_line($test)'
}

# policies_with PATTERN: prints KIND/NAME of the policies in NETWORK_POLICIES that have a word that matches, such as `denies|dns`.
policies_with() {
  sed -nE "s/^([^ ]+) (.* )?($1)( .*)?$/\1/p" <<<"$NETWORK_POLICIES" | paste -sd , | sed 's/,/, /g'
}

# check_or_skip_if_blocked CHECK WHAT NEEDS COMMAND...: runs a check's command. NEEDS says what the check needs: `pods`, `dns` or
# `pods|dns`. If the command fails, and a policy of the user's could block that, the check counts as skipped instead.
check_or_skip_if_blocked() {
  local policies
  policies=$(policies_with "${3/pods/$BLOCKING}")
  # flannel enforces no policy, so with flannel no policy explains a failure.
  if [[ -z $policies || $(network_daemons) == *flannel* ]]; then
    "${@:4}"
  else
    # A policy that blocks the check does so in every run, so the wait is shortened.
    with_shorter_waits 40 "${@:4}" || skip_as_blocked "$1" "$2" "$policies"
  fi
}
