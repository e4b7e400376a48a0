# Installs the guard `etcd` on a control plane node: a small service that keeps the API server away from the sick members of an external
# etcd. GUARD_PROGRAM is the text of guard.sh with its settings.
# Uses guard/guards.sh (install_guard).
: "${HOST_NAME:?}" "${GUARD_PROGRAM:?}"

main() {
  install_guard etcd "$GUARD_PROGRAM"
}
