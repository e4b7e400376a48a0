# Prints the digest that `kubeadm-ha adopt` writes into the stack file for this host.
# Uses inspection/settings-digest.sh (settings_digest).
: "${HOST_NAME:?}"

main() {
  settings_digest
}
