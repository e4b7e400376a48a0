# Installs the cluster's CA certificate and the join credential on a worker, which never gets a CA's key.
# The step `join` deletes the credential, and so must run again whenever this step has run. To that end, this step prints the time. Its
# output is an input of `join`, and Pulumi repeats a step whose inputs have changed.
# Uses lib/certificates.sh (wait_for_clock), lib/files.sh (write_if_changed).
: "${HOST_NAME:?}" "${CA_CERTIFICATE:?}" "${JOIN_KUBECONFIG:?}"

main() {
  install -d -m 0700 "$PKI"
  write_if_changed "$PKI/ca.crt" 0600 "$CA_CERTIFICATE"
  write_if_changed "$JOIN_CONF" 0600 "$JOIN_KUBECONFIG"
  wait_for_clock "$PKI/ca.crt"
  printf '%(%s)T' -1
}
