# The trial pods with which pod-security.sh finds out whether Pod Security admits a workload's pods.

# Takes a list of objects, and gives a trial for each workload. Its `title` is KIND/NAME, and its `pod` is like those that the workload's
# controller creates. A CronJob has the pod's template inside jobTemplate. A StatefulSet's pod also gets a volume for each claim template.
def pod_trials: map(select(.apiVersion | IN("v1", "apps/v1", "batch/v1"))
    | select(.kind | IN("DaemonSet", "Deployment", "ReplicaSet", "ReplicationController", "StatefulSet", "Job", "CronJob")))
  | to_entries[] | .key as $index | .value | ((.spec.jobTemplate // .).spec.template // empty) as $template
  | [.spec.volumeClaimTemplates[]?.metadata.name | {name: ., persistentVolumeClaim: {claimName: .}}] as $claims
  | {title: "\(.kind)/\(.metadata.name)", pod: {apiVersion: "v1", kind: "Pod",
    metadata: ($template.metadata + {name: "kubeadm-ha-trial-\($index)", namespace: (.metadata.namespace | select(. != "") // "default")}),
    spec: ($template.spec | .volumes = ($claims + .volumes | unique_by(.name)))}};

# Takes a list of trials, and looks each up in the lines of kubectl's output. For the pods that were not created, it gives
# `VERDICT NAMESPACE TITLES REASON`, with tabs. A namespace has at most two lines: `refused` for the pods that Pod Security has refused, and
# `unchecked` for the other failures.
def failed_trials($lines):
  def was_created: "pod/\(.pod.metadata.name)" | IN($lines[]);
  def violation: .pod.metadata.name as $name
    | first($lines[] | select(contains("\"\($name)\"")) | capture("violates PodSecurity (?<why>.*)").why) // "";
  map(select(was_created | not) | {title, namespace: .pod.metadata.namespace, reason: violation})
  | map(.verdict = if .reason == "" then "unchecked" else "refused" end)
  | group_by([.namespace, .verdict])[] | [.[0].verdict, .[0].namespace, (map(.title) | join(", ")), .[0].reason[:300]] | join("\t");
