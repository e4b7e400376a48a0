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
  report_refused_pods "$1" die no
}

# warn_of_refused_pods OBJECTS: gives one warning for each namespace in which Pod Security refuses pods.
warn_of_refused_pods() {
  report_refused_pods "$1" warn "$SAW_POD_SECURITY_WARNING"
}

# report_refused_pods OBJECTS REPORT REPORTS-UNCHECKED: reports the refused pods with the function REPORT, which is `warn` or `die`.
# A trial pod may fail for another reason, before Pod Security sees it. If REPORTS-UNCHECKED is `yes`, that gives a warning "not checked".
report_refused_pods() {
  local report=$2 reports_unchecked=$3 trials said verdicts namespace titles reason
  trials=$(jq -cn "$JQ_POD_SECURITY"' [inputs] | pod_trials' <<<"$1")
  [[ -n $trials ]] || return 0
  said=$(jq -c .pod <<<"$trials" | without_retrying_forbidden kube create --dry-run=server -o name -f - 2>&1) || true
  # kubectl's output may quote a chart's secret values.
  [[ $HAS_SECRETS == yes ]] || printf '%s\n' "$said" >>"$LOG"
  verdicts=$(jq -rn --rawfile said <(printf %s "$said") "$JQ_POD_SECURITY"' [inputs] | failed_trials($said | split("\n"))' <<<"$trials")
  while IFS=$'\t' read -r namespace titles reason; do
    if [[ -n $reason ]]; then
      # The reason is `"LEVEL": DETAILS`. The details quote the pod's fields, so they are cut off if the chart has secrets.
      [[ $HAS_SECRETS == no ]] || reason=${reason%%: *}
      "$report" "no pod can be created for $titles in the namespace $namespace, because Pod Security enforces $reason" \
        "if you trust these pods, give the Namespace $namespace the label \`$ENFORCE_LABEL: privileged\` (or \`baseline\`) in an add-on, then $RUN_AGAIN"
    elif [[ -n $titles && $reports_unchecked == yes ]]; then
      not_checked "whether Pod Security admits the pods of $titles in the namespace $namespace" \
        "\`kubectl -n $namespace get events --field-selector reason=FailedCreate\` shows the pods that are refused"
    fi
  done <<<"$verdicts"
}
