# Reads for `kubeadm-ha status` what the cluster's events say about the past of its nodes (cli/shared/health/facts.ts).
# Uses api/read-lists.sh (read_lists).

# read_silences: prints when Kubernetes has marked a node as not Ready because it did not hear from the kubelet. A kubelet that restarts or
# shuts down writes such an event itself, which does not count. One event stands for its repetitions, too. A kubelet can forge events.
read_silences() {
  read_lists silences '{silences: map(try {node: (.involvedObject.name | strings), count: (.series.count // .count // 1 | numbers),
    first: (.metadata.creationTimestamp | age), last: (.series.lastObservedTime // .lastTimestamp // .metadata.creationTimestamp | age)})}' \
    '/api/v1/namespaces/default/events?fieldSelector=reason%3DNodeNotReady,involvedObject.kind%3DNode,source%3Dnode-controller'
}
