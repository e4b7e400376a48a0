# Installs the cluster's CA certificate and the join credential on a worker, which never gets a CA's key. The step prints the time, which is
# an input of the join. So the join, which deletes the credential, runs again after each run of this step.
# Uses lib/certificates.sh (wait_for_clock), lib/files.sh (write_if_changed).
: "${HOST_NAME:?}" "${CA_CERTIFICATE:?}" "${JOIN_KUBECONFIG:?}"

main() {
  install -d -m 0700 "$PKI"
  write_if_changed "$PKI/ca.crt" 0600 "$CA_CERTIFICATE"
  write_if_changed "$JOIN_CONF" 0600 "$JOIN_KUBECONFIG"
  wait_for_clock "$PKI/ca.crt"
  printf '%(%s)T' -1
}
