# Prints the digest of this host's settings (settings-digest.sh), which `kubeadm-ha adopt` writes into the stack file.
# Uses inspection/settings-digest.sh (settings_digest).
: "${HOST_NAME:?}"

main() {
  settings_digest
}
