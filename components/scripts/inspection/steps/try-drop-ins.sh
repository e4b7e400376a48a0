# Prints why a node's preparation would refuse the drop-ins of containerd beside this configuration, or nothing.
: "${HOST_NAME:?}" "${CONTAINERD_CONFIG:?}"

main() {
  check_drop_ins "$CONTAINERD_CONFIG" || true
}
