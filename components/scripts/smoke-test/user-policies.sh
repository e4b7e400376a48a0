# Lets the cluster's smoke test (cluster-smoke-test.sh) cope with the user's admission policies and NetworkPolicies. A check that such a
# policy prevents is left out, and reported as not checked. It must not end the run, because the add-ons are applied afterwards, and they
# may be what corrects the policy.
# In names, a probe is a test pod. PROBE is the name in the labels of all test objects, and PROBE_RUN identifies the current test. A check
# that fails leaves its message in FAULT, and the advice in FIX.
# Uses addons/manifests.sh (OBJECT_FUNCTIONS), api/kube.sh (kube), api/test-objects.sh (PROBE, probe_labels, refusal_in).
# Uses lib/fault.sh (FAULT), lib/lib.sh (LOG, not_checked, note), network/pod-networks.sh (network_daemons).
# Uses smoke-test/cluster-smoke-test.sh (FIX), smoke-test/policy-smoke-test.sh (apply_probe_policy).

# The warning and the fix for each check that was left out, by the check's name in the stack's output `health`, such as `dns`.
declare -gA SKIPPED_CHECKS=() SKIPPED_CHECK_FIXES=()
# What admission has answered, if it has refused the last test object.
REFUSAL=''
# A step sets this to `yes` if the run applies the add-ons after that step.
ADDONS_FOLLOW=no
# The advice for a policy that refuses the test objects.
EXEMPT_PROBES="let that policy leave out what has the label app.kubernetes.io/name=$PROBE in kube-system; a quota or a LimitRange must\
 leave room for a pod on each node (kubeadm-ha/docs/operate/operations.md#the-smoke-test)"
# The advice that goes with REFUSAL.
REFUSAL_FIX=$EXEMPT_PROBES

# skip_check CHECK WHAT FIX: notes that this check was left out, with the texts for its warning.
skip_check() {
  note "not checked: $2"
  SKIPPED_CHECKS[$1]=$2 SKIPPED_CHECK_FIXES[$1]=$3
}

# skipped_checks: prints the names of the checks that were left out, a line each.
skipped_checks() {
  ((${#SKIPPED_CHECKS[@]} == 0)) || printf '%s\n' "${!SKIPPED_CHECKS[@]}" | sort
}

warn_of_skipped_checks() {
  local check
  for check in $(skipped_checks); do not_checked "${SKIPPED_CHECKS[$check]}" "${SKIPPED_CHECK_FIXES[$check]}"; done
}

# admission_fault WHAT ANSWER: looks at ANSWER, the error with which the API has rejected the test object WHAT. If admission control has
# caused that error, the function sets FAULT and FIX, and succeeds. In two cases the check may be left out, and it also sets REFUSAL:
# - A policy has refused the object.
# - A webhook does not answer, but belongs to an add-on, which this run may still repair or remove.
# Any other webhook that does not answer is a fault of the cluster.
admission_fault() {
  local said configuration owner
  if REFUSAL=$(refusal_in "$2"); then
    REFUSAL_FIX=$EXEMPT_PROBES FIX=$EXEMPT_PROBES FAULT="admission refuses $1: $REFUSAL"
    return
  fi
  said=$(refusal_in "$2" 'failed calling webhook') || return 1
  # The webhook's name is the first text in quotes in the error.
  read -r configuration owner <<<"$(webhook_configuration "$(cut -d '"' -f 2 <<<"$said")")"
  FAULT="a webhook that must admit $1 does not answer: $said"
  FIX="see why the webhook's pods do not work (\`kubectl get pods -A\`), or \`kubectl delete ${configuration:-KIND/NAME}\`"
  if [[ $ADDONS_FOLLOW == yes && $owner == addons ]]; then REFUSAL=$said REFUSAL_FIX="$FIX, or correct or remove its add-on"; fi
}

# webhook_configuration WEBHOOK: prints KIND/NAME of the object that defines this webhook, and then its owner: `addons` if an add-on has
# applied it, or `-` if kubeadm-ha has not. The jq function `owner` of OBJECT_FUNCTIONS reads that from our annotation.
webhook_configuration() {
  kube get validatingwebhookconfigurations,mutatingwebhookconfigurations -o json 2>>"$LOG" | jq -r --arg name "$1" "$OBJECT_FUNCTIONS"'
    .items[] | select(any(.webhooks[]?; .name == $name)) | "\(.kind | ascii_downcase)/\(.metadata.name) \(owner // "-")"' || true
}

# failed_creation NAMESPACE/DAEMONSET: prints the last error with which the controller could not create a pod. The events are selected by
# UID, because an earlier DaemonSet of the same name has left events, too.
failed_creation() {
  local uid
  uid=$(kube -n "${1%/*}" get daemonset "${1#*/}" -o 'jsonpath={.metadata.uid}' 2>>"$LOG") || return 0
  kube -n "${1%/*}" get events --field-selector "involvedObject.uid=$uid,reason=FailedCreate" -o json 2>>"$LOG" |
    jq -r '.items | max_by(.lastTimestamp).message // empty' 2>>"$LOG" || true
}

# read_network_policies: sets NETWORK_POLICIES to a line for each of the user's policies that matters to the smoke test, such as
# `NetworkPolicy/web allows test`. The words behind the name are:
# - `dns`: the policy selects CoreDNS.
# - `test`: the policy selects the test pods. `allows` and `denies` then say which kinds of rules it has.
read_network_policies() {
  local kind
  # Errors are ignored, because Cilium's kinds only exist with Cilium.
  # In the jq program:
  # - `selects` says whether a policy selects a pod of kube-system with these labels and this service account. It adds three labels that
  #   Cilium's selectors can see, and drops their prefixes `k8s:` and `any:`.
  # - Our own policy for the test pods, which is called PROBE, is skipped.
  # - An empty rule allows everything in a NetworkPolicy, and nothing in Cilium's kinds. So it only counts as `allows` in the former.
  NETWORK_POLICIES=$(for kind in networkpolicies.networking.k8s.io cilium{,clusterwide}networkpolicies.cilium.io; do
    kube -n kube-system get "$kind" -o json 2>>"$LOG" || true
  done | jq -r --arg own "$PROBE" --argjson test "$(probe_labels "$PROBE_RUN")" '
    def selects($own; $account): ($own + {"io.kubernetes.pod.namespace": "kube-system", "io.cilium.k8s.policy.serviceaccount": $account,
        "io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name": "kube-system"}) as $labels
      | (.podSelector // .endpointSelector) | . != null and all(
        (.matchLabels // {} | to_entries[] | {key, operator: "In", values: [.value]}), .matchExpressions[]?;
        $labels[.key | sub("^(k8s|any)[:.]"; "")] as $value | any(.values[]?; . == $value) as $listed
        | {In: $listed, NotIn: ($listed | not), Exists: ($value != null), DoesNotExist: ($value == null)}[.operator]);
    .items[] | select(.metadata.name != $own) | .kind as $kind
    | [(.spec, .specs[]?) | values | (select(selects({"k8s-app": "kube-dns"}; "coredns")) | "dns"),
      (select(selects($test; "default")) | "test",
        (select(any(.ingress[]?, .egress[]?; $kind == "NetworkPolicy" or . != {})) | "allows"),
        (select([.ingressDeny[]?, .egressDeny[]?] != []) | "denies"))] as $words
    | select($words != []) | "\($kind)/\(.metadata.name) \($words | unique | join(" "))"')
}

# policies_with PATTERN: prints KIND/NAME of the policies in NETWORK_POLICIES that have a word that matches, such as `denies|dns`.
policies_with() {
  sed -nE "s/^([^ ]+) (.* )?($1)( .*)?$/\1/p" <<<"$NETWORK_POLICIES" | paste -sd , | sed 's/,/, /g'
}

# let_probes_through: if the user's policies select the test pods, as a default deny does, adds a policy that allows these pods everything.
# It sets BLOCKING to `denies` or `test`: the word with which policies_with finds the policies that can still block the test pods.
let_probes_through() {
  # Once our policy allows everything, only rules that deny can block the test pods.
  BLOCKING=denies
  read_network_policies
  [[ -n $(policies_with test) ]] || return 0
  apply_probe_policy '{ingress: [{}], egress: [{}]}' && return
  # Our policy was not created, so every policy that selects the test pods can block them. The function still succeeds if admission has
  # refused our policy, and fails after any other error.
  BLOCKING="test"
  [[ -n $REFUSAL ]]
}

# check_or_skip_if_blocked CHECK WHAT PATTERN COMMAND...: runs a check's command. PATTERN, such as `denies|dns`, finds the user's policies
# that could block this check (policies_with). If the command fails and there is such a policy, the check counts as skipped instead.
# flannel enforces no policy, so with flannel no policy explains a failure.
check_or_skip_if_blocked() {
  local policies CHECK_SECONDS=$CHECK_SECONDS
  policies=$(policies_with "$3")
  if [[ -n $policies && $(network_daemons) == *flannel* ]]; then policies=''; fi
  # CHECK_SECONDS is how long the command waits. A policy that blocks the check does so in every run, so the wait is shortened.
  if [[ -n $policies ]] && ((CHECK_SECONDS > 40)); then CHECK_SECONDS=40; fi
  "${@:4}" && return
  [[ -n $policies ]] || return 1
  skip_check "$1" "$2, which your $policies may block: ${FAULT#not checked: }" \
    "let your policies leave out pods with the label app.kubernetes.io/name=$PROBE, and let these pods and all nodes reach CoreDNS on port 53. If they do: $FIX"
}
