# The second of three rounds that replace an external etcd's CA (components/resources/etcd/caReplacement.ts). All hosts trust the new CA by
# now, and this host gets certificates from it. etcd and the API server read certificates at each handshake, so nothing restarts. A control
# plane node only gets a client certificate.
# Uses etcd/etcd-member.sh (install_certificates), lib/certificates.sh (wait_for_clock), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LOG, PKI, note), lib/paths.sh (ETCD_PKI).
: "${HOST_NAME:?}" "${ROLE:?}" "${ETCD_CA_CERTIFICATE:?}" "${CLIENT_CERTIFICATE:?}" "${CLIENT_KEY:?}"
: "${SERVER_CERTIFICATE:=}" "${SERVER_KEY:=}" "${PEER_CERTIFICATE:=}" "${PEER_KEY:=}"

main() {
  local used=/etc/kubernetes/pki/apiserver-etcd-client part
  if [[ $ROLE == etcd ]]; then used=$ETCD_PKI/client; fi
  # $used.crt is the client certificate that this host uses. A host without it has not joined yet. It is replaced last, so the work is done
  # if it comes from the new CA. It may have been renewed since then, and must not be overwritten.
  if [[ ! -f $used.crt ]] || is_of_new_ca "$used.crt"; then return; fi
  note "installing the certificates of etcd's new CA"
  wait_for_clock <(printf '%s' "$CLIENT_CERTIFICATE")
  write_pair client "$CLIENT_KEY" "$CLIENT_CERTIFICATE"
  if [[ $ROLE == etcd ]]; then
    write_pair server "$SERVER_KEY" "$SERVER_CERTIFICATE"
    write_pair peer "$PEER_KEY" "$PEER_CERTIFICATE"
    install_certificates
  else
    for part in key crt; do install -m 0600 "$PKI/etcd/client.$part" "$used.$part.new"; done
    sync -d "$used".{key,crt}.new
    for part in key crt; do mv -f "$used.$part.new" "$used.$part"; done
  fi
}

is_of_new_ca() {
  openssl verify -no_check_time -trusted <(printf '%s' "$ETCD_CA_CERTIFICATE") "$1" >>"$LOG" 2>&1
}

# write_pair NAME KEY CERTIFICATE: writes both files into our own directory of etcd's keys.
write_pair() {
  write_if_changed "$PKI/etcd/$1.key" 0600 "$2"
  write_if_changed "$PKI/etcd/$1.crt" 0600 "$3"
}
