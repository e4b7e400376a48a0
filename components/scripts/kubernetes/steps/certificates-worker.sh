# Installs the join credential on a worker, and prints the time: the join runs after each time, and deletes it. A worker never has a CA's key.
: "${HOST_NAME:?}" "${CA_CERTIFICATE:?}" "${JOIN_KUBECONFIG:?}"

main() {
  install -d -m 0700 "$PKI"
  write_if_changed "$PKI/ca.crt" 0600 "$CA_CERTIFICATE"
  write_if_changed "$JOIN_CONF" 0600 "$JOIN_KUBECONFIG"
  wait_for_clock "$PKI/ca.crt"
  printf '%(%s)T' -1
}
