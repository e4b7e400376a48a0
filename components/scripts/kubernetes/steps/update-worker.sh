# Brings a worker to the Kubernetes version and the settings of the stack file, after all control planes. The kubelet's
# settings are in the cluster, and prepare-node has brought containerd's.
: "${HOST_NAME:?}" "${KUBERNETES_VERSION:?}" "${KUBELET_ARGUMENTS?}" "${DRAIN_SECONDS:?}" "${PROFILE:=}" "${PATCHES:=}"

main() {
  undo_kubelet_edits
  follow_profile
  run_logged systemctl start kubelet
  write_patches "$PATCHES"
  update_node
}
