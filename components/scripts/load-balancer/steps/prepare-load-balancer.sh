# Makes a host ready to be a load balancer.
# Uses host/networkd.sh (fit_networkd), host/prepare-base.sh (prepare_base), os/packages.sh (install_without_start).
: "${PACKAGES:?}" "${SERVICES:?}"

main() {
  prepare_base
  fit_networkd
  # shellcheck disable=SC2086 # a list of names
  install_without_start "$SERVICES" $PACKAGES
}
