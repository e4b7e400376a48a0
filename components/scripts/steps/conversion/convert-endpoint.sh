# `kubeadm-ha convert` prepares a cluster of another installer, such as kubespray, for adoption. This step moves a node from its previous
# address of the API, such as a proxy on localhost, to the new ENDPOINT (host:port). STAGE is one of:
# - `check`: tests that the node reaches the cluster at ENDPOINT, and changes nothing;
# - `certify`: adds the endpoint to the API server's certificate;
# - `use`: points the node's kubeconfigs at the endpoint.
# Uses api/kube.sh (kube, retry_api), control-plane/control-plane-servers.sh (move_to_endpoint).
# Uses control-plane/kubeadm-certificates.sh (API_SERVER_CERTIFICATE, await_api_server_certificate, certificate_has).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check), lib/files.sh (write_if_changed), lib/lib.sh (LOG, STATE, WITHOUT_LOCK, die).
# Uses lib/paths.sh (KUBELET_CONF), node/servers.sh (move_node).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${ENDPOINT:?}" "${STAGE:?}"
# The check takes no lock and writes no log, so that it leaves nothing on the host.
[[ $STAGE != check ]] || export WITHOUT_LOCK=yes

main() {
  case $STAGE in
    check) check_endpoint ;;
    certify) add_endpoint_to_certificate ;;
    use) switch_to_endpoint ;;
  esac
}

# check_endpoint: reads this node's Node object through the endpoint. The API servers' certificates may still lack the endpoint's name, so
# they are verified against the name `kubernetes`, which all have. curl is the fallback for a worker without kubectl, because a dry run of
# `kubeadm-ha convert` installs nothing.
check_endpoint() {
  if command -v kubectl >/dev/null; then
    try_endpoint ask_endpoint_with_kubectl --tls-server-name kubernetes
  elif command -v curl >/dev/null; then
    try_endpoint retry_api ask_endpoint_with_curl
  else
    cannot_check "whether this host reaches $ENDPOINT, because it has neither kubectl nor curl" "install the package curl there"
  fi
}

# ask_endpoint_with_kubectl [OPTION...]: reads this node's Node through the endpoint.
ask_endpoint_with_kubectl() {
  kube --server "https://$ENDPOINT" "$@" get --raw "/api/v1/nodes/$HOST_NAME"
}

ask_endpoint_with_curl() {
  curl -q -gfsS -m 20 -o /dev/null --connect-to "kubernetes:443:$ENDPOINT" --cacert <(kubelet_credential certificate-authority) \
    --cert <(kubelet_credential client-certificate) --key <(kubelet_credential client-key) "https://kubernetes/api/v1/nodes/$HOST_NAME"
}

# kubelet_credential FIELD: prints a certificate or a key that the kubelet's kubeconfig names or embeds.
kubelet_credential() {
  local file
  file=$(sed -n "s/^ *$1: *//p" "$KUBELET_CONF")
  if [[ -n $file ]]; then cat "$file"; else sed -n "s/^ *$1-data: *//p" "$KUBELET_CONF" | base64 -d; fi
}

# try_endpoint COMMAND...: ends the step unless the command succeeds seven times, because each connection may reach another API server.
try_endpoint() {
  local i said
  for ((i = 0; i < 7; i++)); do
    said=$("$@" 2>&1) ||
      die "the cluster does not answer this host at $ENDPOINT: $(grep -m 1 '^curl: ' <<<"$said" || tail -n 1 <<<"$said")" \
        "check the load balancer, its DNS record, and the routes and firewalls to it, then $RUN_AGAIN"
  done
}

# add_endpoint_to_certificate: signs the API server's certificate again, with the same key, all its names, and the endpoint. It uses
# openssl, because kubeadm would drop the names that are not in kubeadm's ConfigMap.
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
    # The new certificate's validity begins now. The pause keeps clients whose clocks are a little behind from rejecting it.
    sleep 5
    write_if_changed "$API_SERVER_CERTIFICATE.crt" "$(stat -c %a "$API_SERVER_CERTIFICATE.crt")" "$certificate"
  fi
  await_api_server_certificate
}

switch_to_endpoint() {
  try_endpoint ask_endpoint_with_kubectl
  install -d -m 0700 "$STATE"
  move_node move_to_endpoint
}
