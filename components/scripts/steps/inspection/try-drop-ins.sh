# Tries the drop-ins in this node's /etc/containerd/conf.d with the configuration of containerd that a run would write, and changes nothing.
# It prints why the node's preparation would refuse the drop-ins, or nothing.
# Uses containerd/containerd-version.sh (config_in_version, config_version), containerd/drop-ins.sh (drop_in_problem).
: "${HOST_NAME:?}" "${CONTAINERD_CONFIG:?}" "${CONTAINERD_2_CONFIG:?}"

main() {
  drop_in_problem "$(config_in_version "$(config_version)" "$CONTAINERD_CONFIG" "$CONTAINERD_2_CONFIG")"
}
