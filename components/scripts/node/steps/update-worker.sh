# Brings a worker to the Kubernetes version and the settings of the stack file, after all control planes. The kubelet's
# settings are in the cluster, and prepare-node has brought containerd's.
: "${HOST_NAME:?}" "${KUBERNETES_VERSION:?}" "${KUBELET_ARGUMENTS?}" "${DRAIN_SECONDS:?}" "${CONTAINERD_PACKAGE:?}" "${OPEN_FILES:?}"
: "${PROFILE:=}" "${PATCHES:=}" "${KEYS_STAGE:=}" "${NEW_TOKENS:=}" "${CLUSTER_VERSION:=}" "${SERVED_PORTS:=}"
: "${CLIENT_ENVIRONMENT:=}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=return_unharmed_node

main() {
  undo_kubelet_edits
  follow_profile
  start_node
  require_own_node
  [[ -z $KEYS_STAGE ]] || follow_kubelet_keys "${NEW_TOKENS:+$KEYS_STAGE}"
  write_patches "$PATCHES"
  update_node
}

# require_own_node: a kubelet that keeps running does not register a deleted Node again.
require_own_node() {
  local node
  node=$(kube get node "$HOST_NAME" --ignore-not-found -o name)
  [[ -n $node ]] || die "this host has no Node in the cluster" "$(repair_advice "$HOST_NAME")"
}
