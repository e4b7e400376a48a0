# Prepares a dedicated load balancer host: installs our scripts and its packages. The services only start in configure-load-balancer.
# Uses host/networkd.sh (configure_networkd), host/prepare-base.sh (prepare_base), os/packages.sh (install_without_start).
: "${PACKAGES:?}" "${SERVICES:?}"

main() {
  prepare_base
  configure_networkd
  # shellcheck disable=SC2086 # a list of names
  install_without_start "$SERVICES" $PACKAGES
}
