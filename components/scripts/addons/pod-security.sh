# Finds an add-on's workloads that get no pod because Pod Security refuses their pods. The API server warns of violations, but that is not
# enough: its warning names no object, and also comes if the namespace allows the pods. So a trial pod of each workload is created in a
# dry run. An argument OBJECTS is a series of Kubernetes objects in JSON.
# Uses addons/manifests.sh (HAS_SECRETS, SAW_POD_SECURITY_WARNING), api/kube.sh (UNREADY, kube), lib/commands.sh (RUN_AGAIN).
# Uses lib/lib.sh (LOG, die, not_checked, warn).

ENFORCE_LABEL=pod-security.kubernetes.io/enforce

# require_admitted_pods OBJECTS: ends the step if Pod Security refuses the pods of one of these workloads.
require_admitted_pods() {
  report_refused_pods "$1" die no
}

# warn_of_refused_pods OBJECTS: gives one warning for each namespace in which Pod Security refuses pods. manifests.sh sets
# SAW_POD_SECURITY_WARNING to `yes` if the API server has warned of a violation while the add-ons were applied.
warn_of_refused_pods() {
  report_refused_pods "$1" warn "$SAW_POD_SECURITY_WARNING"
}

# report_refused_pods OBJECTS REPORT REPORTS-UNCHECKED: reports the refused pods with the function REPORT, which is `warn` or `die`.
# A trial pod may fail for another reason, before Pod Security sees it. If REPORTS-UNCHECKED is `yes`, that gives a warning "not checked".
report_refused_pods() {
  local report=$2 reports_unchecked=$3 trials said verdicts namespace titles reason
  trials=$(trial_pods "$1")
  [[ -n $trials ]] || return 0
  # kube runs kubectl, and retries after errors that match the pattern UNREADY. That pattern has `orbidden`, for Forbidden and forbidden.
  # Here a refusal is the answer that we ask for, so that word is cut out of the pattern for this call.
  said=$(jq -c .pod <<<"$trials" | UNREADY=${UNREADY/orbidden|/} kube create --dry-run=server -o name -f - 2>&1) || true
  # HAS_SECRETS is `yes` for a chart with secret values. kubectl's output may quote those values, so it is not logged then.
  [[ $HAS_SECRETS == yes ]] || printf '%s\n' "$said" >>"$LOG"
  # jq looks up each trial pod in kubectl's output. For the pods that were not created, it prints `NAMESPACE TITLES REASON`, with tabs.
  # A namespace has at most two lines: one for the pods that Pod Security has refused, and one with an empty REASON for the other failures.
  verdicts=$(jq -rn --rawfile said <(printf %s "$said") '($said | split("\n")) as $lines
    | def was_created: "pod/\(.pod.metadata.name)" | IN($lines[]);
    def violation: .pod.metadata.name as $name
      | first($lines[] | select(contains("\"\($name)\"")) | capture("violates PodSecurity (?<why>.*)").why) // "";
    [inputs | select(was_created | not) | {title, namespace: .pod.metadata.namespace, reason: violation}]
    | group_by([.namespace, .reason == ""])[] | [.[0].namespace, (map(.title) | join(", ")), .[0].reason[:300]] | join("\t")' <<<"$trials")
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

# trial_pods OBJECTS: prints a line of JSON for each workload. Its `title` is KIND/NAME, and its `pod` is like those that the workload's
# controller creates. A CronJob has the pod's template inside jobTemplate. A StatefulSet's pod also gets a volume for each claim template.
trial_pods() {
  jq -cn '[inputs | select(.apiVersion | IN("v1", "apps/v1", "batch/v1"))
      | select(.kind | IN("DaemonSet", "Deployment", "ReplicaSet", "ReplicationController", "StatefulSet", "Job", "CronJob"))]
    | to_entries[] | .key as $index | .value | ((.spec.jobTemplate // .).spec.template // empty) as $template
    | [.spec.volumeClaimTemplates[]?.metadata.name | {name: ., persistentVolumeClaim: {claimName: .}}] as $claims
    | {title: "\(.kind)/\(.metadata.name)", pod: {apiVersion: "v1", kind: "Pod",
      metadata: ($template.metadata + {name: "kubeadm-ha-trial-\($index)", namespace: (.metadata.namespace | select(. != "") // "default")}),
      spec: ($template.spec | .volumes = ($claims + .volumes | unique_by(.name)))}}' <<<"$1"
}
