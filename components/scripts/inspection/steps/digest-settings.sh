# Prints the digest that `kubeadm-ha adopt` writes into the stack file for this host.
: "${HOST_NAME:?}"

main() {
  settings_digest
}
