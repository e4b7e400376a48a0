# One stage of a node's move from a proxy on localhost, or from any other address, to the cluster's new endpoint.
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${ENDPOINT:?}" "${STAGE:?}"
[[ $STAGE != check ]] || export WITHOUT_LOCK=yes

main() {
  case $STAGE in
    # The certificates may still lack the endpoint, but they all have this name.
    check) try_endpoint --tls-server-name kubernetes ;;
    certify) add_endpoint_to_certificate ;;
    use) switch_to_endpoint ;;
  esac
}

# try_endpoint [OPTION...]: asks several times, because a load balancer may lead each connection to another API server.
try_endpoint() {
  local i said
  for ((i = 0; i < 7; i++)); do
    said=$(kube --server "https://$ENDPOINT" "$@" get --raw "/api/v1/nodes/$HOST_NAME" 2>&1) ||
      die "the cluster does not answer this host at $ENDPOINT: ${said##*$'\n'}" \
        "check the load balancer, its DNS record, and the routes and firewalls to it, then $RUN_AGAIN"
  done
}

# add_endpoint_to_certificate: keeps the key and all names. kubeadm would only give the certificate the names in its record.
add_endpoint_to_certificate() {
  local name=${ENDPOINT%:*} kind=DNS names certificate
  if ! certificate_has "$name"; then
    [[ ! $name =~ ^[0-9.]+$ ]] || kind=IP
    names=$(openssl x509 -in "$API_SERVER_CERTIFICATE.crt" -noout -ext subjectAltName | sed '1d; s/IP Address:/IP:/g')
    certificate=$(openssl req -x509 -config /dev/null -key "$API_SERVER_CERTIFICATE.key" -subj /CN=kube-apiserver -days 365 \
      -CA /etc/kubernetes/pki/ca.crt -CAkey /etc/kubernetes/pki/ca.key -addext "subjectAltName=$names, $kind:$name" \
      -addext extendedKeyUsage=serverAuth -addext keyUsage=critical,digitalSignature,keyEncipherment 2>>"$LOG") ||
      die "the API server's certificate cannot be signed with /etc/kubernetes/pki/ca.key" \
        "put the CA's key there, or issue a certificate with $name yourself; then $RUN_AGAIN"
    # The certificate is valid from now on, and the clocks of clients may be a little behind.
    sleep 5
    write_if_changed "$API_SERVER_CERTIFICATE.crt" "$(stat -c %a "$API_SERVER_CERTIFICATE.crt")" "$certificate"
  fi
  await_api_server_certificate
}

switch_to_endpoint() {
  try_endpoint
  require_jq
  install -d -m 0700 "$STATE"
  move_node move_control_plane
}
