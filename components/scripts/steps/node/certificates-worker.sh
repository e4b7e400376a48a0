# Installs the cluster's CA certificate on a worker, which never gets a CA's key.
# Uses lib/certificates.sh (wait_for_clock), lib/files.sh (write_if_changed), lib/lib.sh (PKI).
: "${HOST_NAME:?}" "${CA_CERTIFICATE:?}"

main() {
  install -d -m 0700 "$PKI"
  write_if_changed "$PKI/ca.crt" 0600 "$CA_CERTIFICATE"
  wait_for_clock "$PKI/ca.crt"
}
