# Gives the kubelet of a control plane node the cluster's new keys during a rotation. A worker's kubelet gets them in the step `update`.
# That is too early on a control plane node, because the control plane nodes that are updated later may still sign with the previous keys.
# Uses control-plane/login-kubeconfig.sh (KUBECONFIG_USER_FILE, copy_kubeconfig_to), lib/lib.sh (AFTER_FAILURE).
# Uses node/kubelet-certificates.sh (follow_kubelet_keys), node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${KEYS_STAGE:=}" "${NEW_TOKENS:=}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed

main() {
  # NEW_TOKENS says that a new key signs the tokens of service accounts. The kubelet must then restart, so that its pods get new tokens.
  # KEYS_STAGE counts the changes of keys, and keeps a repeated step from restarting the kubelet again for the same change.
  follow_kubelet_keys "${NEW_TOKENS:+$KEYS_STAGE}"
  # A control plane node that has joined during a rotation got kubeconfigs with only one CA. They have both now, so the login user, whom
  # KUBECONFIG_USER_FILE names, gets a new copy of admin.conf.
  if [[ -s $KUBECONFIG_USER_FILE ]]; then copy_kubeconfig_to "$(<"$KUBECONFIG_USER_FILE")"; fi
}
