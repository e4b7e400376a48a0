# Runs the guard that keeps this host's API server away from the sick members of an external etcd.
# Uses guard/guards.sh (install_guard).
: "${HOST_NAME:?}" "${GUARD_PROGRAM:?}"

main() {
  install_guard etcd "$GUARD_PROGRAM"
}
