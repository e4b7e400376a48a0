# Brings a worker to the Kubernetes version and the settings of the stack file, after all control plane nodes. The kubelet's settings come
# from kubeadm's ConfigMap, and the step prepare-node has put containerd's settings on the host.
# Uses api/kube.sh (kube), lib/commands.sh (repair_advice), lib/lib.sh (AFTER_FAILURE, die).
# Uses node/hardened-files.sh (apply_or_undo_hardening), node/kubelet-certificates.sh (follow_kubelet_keys).
# Uses node/node-baseline.sh (undo_kubelet_edits), node/patches.sh (write_patches).
# Uses node/update-node.sh (start_node, uncordon_unless_half_changed, update_node).
: "${HOST_NAME:?}" "${KUBERNETES_VERSION:?}" "${KUBELET_ARGUMENTS?}" "${DRAIN_SECONDS:?}" "${CONTAINERD_PACKAGE:?}" "${OPEN_FILES:?}"
: "${PROFILE:=}" "${PATCHES:=}" "${KEYS_STAGE:=}" "${NEW_TOKENS:=}" "${CLUSTER_VERSION:=}" "${SERVED_PORTS:=}"
: "${CLIENT_ENVIRONMENT:=}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed

main() {
  undo_kubelet_edits
  apply_or_undo_hardening
  start_node
  require_own_node
  # After a change of the cluster's keys, the kubelet gets the present CAs and a certificate from them. KEYS_STAGE counts these changes, and
  # is empty before the first. With NEW_TOKENS, the kubelet restarts once for this change, so that its pods get tokens of the new key.
  [[ -z $KEYS_STAGE ]] || follow_kubelet_keys "${NEW_TOKENS:+$KEYS_STAGE}"
  write_patches "$PATCHES"
  update_node
}

# require_own_node: ends the step if this host's Node was deleted. A kubelet that keeps running does not register its Node again.
require_own_node() {
  local node
  node=$(kube get node "$HOST_NAME" --ignore-not-found -o name)
  [[ -n $node ]] || die "this host has no Node in the cluster" "$(repair_advice "$HOST_NAME")"
}
