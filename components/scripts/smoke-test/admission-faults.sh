# Explains why an object of the smoke test was not created, and decides whether the user's admission control excuses the check.
# Uses addons/manifests.jq (JQ_MANIFESTS), api/kube.sh (kube), api/test-objects.sh (PROBE, refusal_in), lib/commands.sh (ETCD_IS_FULL).
# Uses lib/lib.sh (LOG), smoke-test/check-results.sh (fail_check, fail_skippable_check).

# Whether the run applies the add-ons after this step.
ADDONS_FOLLOW=no
# The advice for a policy that refuses the test objects.
EXEMPT_PROBES="let that policy leave out what has the label app.kubernetes.io/name=$PROBE in kube-system; a quota or a LimitRange must\
 leave room for a pod on each node (kubeadm-ha/docs/operate/operations.md#the-smoke-test)"

# with_addons_to_follow CHECK...: runs a check after which this run still applies the add-ons.
with_addons_to_follow() {
  local ADDONS_FOLLOW=yes
  "$@"
}

# fail_with_write_error WHAT ERROR: fails the check, because the API has answered the write of WHAT with this error.
fail_with_write_error() {
  local advice="see what the API server logs: /var/log/pods/kube-system_kube-apiserver-*"
  fail_if_admission_is_cause "$1" "$2" || return 1
  if [[ $2 =~ "database space exceeded"|NOSPACE ]]; then advice=$ETCD_IS_FULL; fi
  fail_check "the API does not accept a write: $(tail -n 1 <<<"$2" | cut -c 1-400)" "$advice"
}

# fail_if_admission_is_cause WHAT ERROR: fails the check if admission control has caused the error with which the test object WHAT was
# rejected.
fail_if_admission_is_cause() {
  local what=$1 error=$2 said
  if said=$(refusal_in "$error"); then
    fail_skippable_check "admission refuses $what: $said" "$EXEMPT_PROBES"
  elif said=$(failed_webhook_call_in "$error"); then
    fail_with_silent_webhook "$what" "$said"
  fi
}

# failed_webhook_call_in ERROR: prints the part of kubectl's error about a webhook that does not answer, or fails if there is none.
failed_webhook_call_in() {
  refusal_in "$1" 'failed calling webhook'
}

# fail_with_silent_webhook WHAT FAILED-CALL: fails the check. It may be skipped if the webhook belongs to an add-on, which this run may
# still repair or remove. Any other webhook that does not answer is a fault of the cluster.
fail_with_silent_webhook() {
  local what=$1 failed_call=$2 webhook configuration owner problem fix
  webhook=$(cut -d '"' -f 2 <<<"$failed_call")
  read -r configuration owner <<<"$(webhook_configuration "$webhook")"
  problem="a webhook that must admit $what does not answer: $failed_call"
  fix="see why the webhook's pods do not work (\`kubectl get pods -A\`), or \`kubectl delete ${configuration:-KIND/NAME}\`"
  if [[ $ADDONS_FOLLOW == yes && $owner == addons ]]; then
    fail_skippable_check "$problem" "$fix" ", or correct or remove its add-on"
  else
    fail_check "$problem" "$fix"
  fi
}

# webhook_configuration WEBHOOK: prints KIND/NAME of the object that defines this webhook, and then its owner: `addons` if an add-on has
# applied it, or `-` if kubeadm-ha has not.
webhook_configuration() {
  kube get validatingwebhookconfigurations,mutatingwebhookconfigurations -o json 2>>"$LOG" | jq -r --arg name "$1" "$JQ_MANIFESTS"'
    .items[] | select(any(.webhooks[]?; .name == $name)) | "\(.kind | ascii_downcase)/\(.metadata.name) \(object_owner // "-")"' || true
}

# failed_creation NAMESPACE/DAEMONSET: prints the last error with which the controller could not create a pod. The events are selected by
# UID, because an earlier DaemonSet of the same name has left events, too.
failed_creation() {
  local uid
  uid=$(kube -n "${1%/*}" get daemonset "${1#*/}" -o 'jsonpath={.metadata.uid}' 2>>"$LOG") || return 0
  kube -n "${1%/*}" get events --field-selector "involvedObject.uid=$uid,reason=FailedCreate" -o json 2>>"$LOG" |
    jq -r '.items | max_by(.lastTimestamp).message // empty' 2>>"$LOG" || true
}
