# Installs the certificates and keys of an external etcd's member in a directory of ours, on all hosts at once. join-etcd later passes them
# on to etcd, one member after the other.
# Uses etcd/etcd-member.sh (ETCD_SERVICE, install_certificates, start_etcd), etcd/etcdctl.sh (has_data).
# Uses etcd/former-etcd.sh (awaits_takeover), etcd/snapshots.sh (BACKUP_SETTINGS_FILE).
# Uses lib/certificates.sh (refuse_replaced_etcd_ca, wait_for_clock, write_or_remove), lib/files.sh (write_if_changed).
# Uses lib/key-digests.sh (refuse_dropped_keys), lib/lib.sh (LOG, PKI), lib/paths.sh (ETCD_MEMBER, ETCD_PKI).
: "${HOST_NAME:?}" "${ETCD_CA_CERTIFICATE:?}" "${SERVER_CERTIFICATE:?}" "${SERVER_KEY:?}"
: "${PEER_CERTIFICATE:?}" "${PEER_KEY:?}" "${CLIENT_CERTIFICATE:?}" "${CLIENT_KEY:?}"
: "${BACKUP_SETTINGS?}" "${DROPPED_KEYS:=}"

main() {
  # Both checks end a run that uses an outdated Pulumi state, which would bring back a CA that has been replaced.
  refuse_replaced_etcd_ca "$ETCD_CA_CERTIFICATE"
  refuse_dropped_keys "$DROPPED_KEYS" "$ETCD_CA_CERTIFICATE"
  install -d -m 0700 "$PKI" "$PKI/etcd"
  write_if_changed "$PKI/etcd/ca.crt" 0600 "$ETCD_CA_CERTIFICATE"
  write_if_changed "$PKI/etcd/server.crt" 0600 "$SERVER_CERTIFICATE"
  write_if_changed "$PKI/etcd/server.key" 0600 "$SERVER_KEY"
  write_if_changed "$PKI/etcd/peer.crt" 0600 "$PEER_CERTIFICATE"
  write_if_changed "$PKI/etcd/peer.key" 0600 "$PEER_KEY"
  write_if_changed "$PKI/etcd/client.crt" 0600 "$CLIENT_CERTIFICATE"
  write_if_changed "$PKI/etcd/client.key" 0600 "$CLIENT_KEY"
  write_or_remove "$BACKUP_SETTINGS_FILE" "$BACKUP_SETTINGS"
  local name
  for name in server peer client; do wait_for_clock "$PKI/etcd/$name.crt"; done
  # Until the member is taken over, the files in etcd's directory are the user's.
  if awaits_takeover; then return; fi
  # Members with expired certificates do not reach each other. There is no quorum to protect then, so all get the new certificates at once.
  if [[ -f $ETCD_PKI/peer.crt ]] && ! openssl x509 -in "$ETCD_PKI/peer.crt" -noout -checkend 0 >>"$LOG"; then install_certificates; fi
  # A member that somebody has stopped is started now. Its own join-etcd may come too late: the members that run that step earlier may need
  # this one for their quorum.
  if [[ -f $ETCD_MEMBER && -f $ETCD_SERVICE ]] && has_data && ! systemctl is-active -q etcd; then start_etcd; fi
}
