# Finds an add-on's workloads that get no pod because Pod Security refuses their pods. The API server warns of violations, but that is not
# enough: its warning names no object, and also comes if the namespace allows the pods. So a trial pod of each workload is created in a
# dry run. An argument OBJECTS is a series of Kubernetes objects in JSON.
# Uses addons/manifests.sh (HAS_SECRETS), addons/pod-security.jq (JQ_POD_SECURITY), api/kube.sh (without_retrying_forbidden).
# Uses lib/commands.sh (RUN_AGAIN), lib/lib.sh (LOG, die, not_checked, warn).

ENFORCE_LABEL=pod-security.kubernetes.io/enforce
# Whether the API server has warned of a violation while the add-ons were applied.
SAW_POD_SECURITY_WARNING=no

# remember_violations WARNINGS: looks for a violation among the API server's warnings about an add-on.
remember_violations() {
  [[ $1 != *"would violate PodSecurity"* ]] || SAW_POD_SECURITY_WARNING=yes
}

# require_admitted_pods OBJECTS: ends the step if Pod Security refuses the pods of one of these workloads.
require_admitted_pods() {
  local verdicts verdict namespace titles reason
  verdicts=$(pod_verdicts "$1")
  while IFS=$'\t' read -r verdict namespace titles reason; do
    if [[ $verdict == refused ]]; then
      die "$(describe_refused_pods "$namespace" "$titles" "$reason")" "$(advice_for_refused_pods "$namespace")"
    fi
  done <<<"$verdicts"
}

# warn_of_refused_pods OBJECTS: gives one warning for each namespace in which Pod Security refuses pods. Pods that could not be checked only
# get a warning if the API server has warned of a violation.
warn_of_refused_pods() {
  local verdicts verdict namespace titles reason
  verdicts=$(pod_verdicts "$1")
  while IFS=$'\t' read -r verdict namespace titles reason; do
    if [[ $verdict == refused ]]; then
      warn "$(describe_refused_pods "$namespace" "$titles" "$reason")" "$(advice_for_refused_pods "$namespace")"
    elif [[ $verdict == unchecked && $SAW_POD_SECURITY_WARNING == yes ]]; then
      not_checked "whether Pod Security admits the pods of $titles in the namespace $namespace" \
        "\`kubectl -n $namespace get events --field-selector reason=FailedCreate\` shows the pods that are refused"
    fi
  done <<<"$verdicts"
}

# pod_verdicts OBJECTS: tries the pods, and prints `VERDICT NAMESPACE TITLES REASON`, with tabs, for the workloads whose pod was not
# created. VERDICT is `refused`, or `unchecked` if the pod has failed for another reason, before Pod Security saw it.
pod_verdicts() {
  local trials said
  trials=$(jq -cn "$JQ_POD_SECURITY"' [inputs] | pod_trials' <<<"$1")
  [[ -n $trials ]] || return 0
  said=$(jq -c .pod <<<"$trials" | without_retrying_forbidden kube create --dry-run=server -o name -f - 2>&1) || true
  # kubectl's output may quote a chart's secret values.
  [[ $HAS_SECRETS == yes ]] || printf '%s\n' "$said" >>"$LOG"
  jq -rn --rawfile said <(printf %s "$said") "$JQ_POD_SECURITY"' [inputs] | failed_trials($said | split("\n"))' <<<"$trials"
}

describe_refused_pods() {
  local namespace=$1 titles=$2 reason=$3
  # The reason is `"LEVEL": DETAILS`. The details quote the pod's fields, so they are cut off if the chart has secrets.
  [[ $HAS_SECRETS == no ]] || reason=${reason%%: *}
  echo "no pod can be created for $titles in the namespace $namespace, because Pod Security enforces $reason"
}

advice_for_refused_pods() {
  local namespace=$1
  echo "if you trust these pods, give the Namespace $namespace the label \`$ENFORCE_LABEL: privileged\` (or \`baseline\`) in an add-on,\
 then $RUN_AGAIN"
}
