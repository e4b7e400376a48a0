# Brings the kubelet of a control plane to the cluster's keys. Unlike a worker's, it cannot do that in its update: the control planes that
# are updated later may still sign with the former keys.
# Uses cluster/cluster.sh (login_user_kubeconfig), keys/kubelet-certificates.sh (follow_kubelet_keys).
# Uses node/update-node.sh (return_unharmed_node).
: "${HOST_NAME:?}" "${KEYS_STAGE:=}" "${NEW_TOKENS:=}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=return_unharmed_node

main() {
  follow_kubelet_keys "${NEW_TOKENS:+$KEYS_STAGE}"
  # A control plane that has joined during a replacement got kubeconfigs with only one CA.
  if [[ -s $KUBECONFIG_USER_FILE ]]; then KUBECONFIG_USER=$(<"$KUBECONFIG_USER_FILE") login_user_kubeconfig; fi
}
