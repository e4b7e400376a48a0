# Takes a pod, and gives its name and node if no other node can replace it while its own node may still run it. That holds for pods of
# StatefulSets, and pods with a volume.
def stuck_pod: select(.status.phase | IN("Succeeded", "Failed") | not)
  | select(any(.metadata.ownerReferences[]?; .kind == "StatefulSet") or any(.spec.volumes[]?; .persistentVolumeClaim))
  | {name: "\(.metadata.namespace)/\(.metadata.name)", node: .spec.nodeName};
