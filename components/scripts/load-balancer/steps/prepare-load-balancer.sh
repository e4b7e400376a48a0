# Makes a host ready to be a load balancer.
: "${PACKAGES:?}" "${SERVICES:?}"

main() {
  prepare_base
  fit_networkd
  # shellcheck disable=SC2086 # a list of names
  install_without_start "$SERVICES" $PACKAGES
}
