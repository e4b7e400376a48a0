# Reads the list of ControllerRevisions, for the step check-rollback.

# Prints KIND/NAMESPACE/NAME of each StatefulSet and DaemonSet whose newest revision has no `creationTimestamp` in its pod template.
def workloads_without_timestamp:
  [.items[] | {
    revision,
    template: .data.spec.template,
    owner: (.metadata | [.ownerReferences[0].kind, .namespace, .ownerReferences[0].name] | join("/"))
  }]
  | group_by(.owner)[] | max_by(.revision)
  | select(.template.metadata // {} | has("creationTimestamp") | not).owner
  | select(test("^(StatefulSet|DaemonSet)/") and . != "DaemonSet/kube-system/kube-proxy");
