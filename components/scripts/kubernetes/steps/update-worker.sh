# Brings a worker to the Kubernetes version and the settings of the stack file, after all control planes. The kubelet's
# settings are in the cluster, and prepare-node has brought containerd's.
: "${HOST_NAME:?}" "${KUBERNETES_VERSION:?}" "${KUBELET_ARGUMENTS?}" "${DRAIN_SECONDS:?}" "${CONTAINERD_PACKAGE:?}" "${OPEN_FILES:?}"
: "${PROFILE:=}" "${PATCHES:=}"

main() {
  undo_kubelet_edits
  follow_profile
  start_node
  write_patches "$PATCHES"
  update_node
}
