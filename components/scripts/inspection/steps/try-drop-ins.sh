# Prints why a node's preparation would refuse the drop-ins of containerd beside this configuration, or nothing.
# Uses host/containerd-version.sh (config_in_version, config_version), host/drop-ins.sh (drop_in_problem).
: "${HOST_NAME:?}" "${CONTAINERD_CONFIG:?}" "${CONTAINERD_2_CONFIG:?}"

main() {
  drop_in_problem "$(config_in_version "$(config_version)")"
}
