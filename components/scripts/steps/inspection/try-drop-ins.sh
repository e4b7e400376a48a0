# Tries the drop-ins in this node's /etc/containerd/conf.d with the configuration of containerd that a run would write, and changes nothing.
# It prints why the node's preparation would refuse the drop-ins, or nothing.
# config_in_version picks one of the two configurations, for containerd 1 and 2, by the version that is installed.
# Uses containerd/containerd-version.sh (config_in_version, config_version), containerd/drop-ins.sh (drop_in_problem).
: "${HOST_NAME:?}" "${CONTAINERD_CONFIG:?}" "${CONTAINERD_2_CONFIG:?}"

main() {
  drop_in_problem "$(config_in_version "$(config_version)")"
}
