# Gives a node's kubelet the cluster's new CA and new certificates during a rotation, once all control plane nodes have the new keys. A
# kubelet would not do that by itself: it only renews a certificate that is about to expire, whichever CA has signed it.
# The new CA is in PKI already.
# Uses api/kube.sh (ADMIN_CONF, kube), api/serving-requests.sh (SIGNING_REQUESTS, pending_certificate_hint).
# Uses lib/baseline.sh (without_baseline), lib/commands.sh (RUN_AGAIN), lib/files.sh (contains, write_file, write_if_changed).
# Uses lib/flush.sh (end_work, mark_done), lib/lib.sh (PKI, STATE, die, note).
# Uses lib/paths.sh (KUBEADM_PKI, KUBELET_CERTIFICATE, KUBELET_CONF, KUBELET_CONFIG_FILE), lib/wait.sh (wait_for_output, wait_until).
# Uses node/key-files.sh (KUBELET_RESTART, is_signed_by, trust_in_kubeconfigs).
# Uses node/restart-kubelet.sh (remember_access, restart_with_new_access).

KUBELET_SERVING_CERTIFICATE=/var/lib/kubelet/pki/kubelet-server-current.pem
# This file says that the kubelet has to get a new serving certificate.
AWAITS_SERVING_CERTIFICATE=$STATE/awaits-serving-certificate
# Each change of the cluster's keys has a number, its "stage". This file has the stage at which the node's pods last got new tokens.
TOKENS_STAGE=$STATE/tokens-stage

# follow_kubelet_keys STAGE: updates the kubelet's files, and restarts it if anything has changed. STAGE is only given if a new key signs
# the tokens of service accounts. The kubelet then restarts even with unchanged files, once for each stage, so that its pods get new tokens.
follow_kubelet_keys() {
  remember_access
  if [[ -n $1 ]] && ! contains "$TOKENS_STAGE" "$1"; then mark_kubelet_for_restart; fi
  cmp -s "$PKI/ca.crt" "$KUBEADM_PKI/ca.crt" || mark_kubelet_for_restart
  without_baseline write_file "$KUBEADM_PKI/ca.crt" "$(stat -c %a "$KUBEADM_PKI/ca.crt")" <"$PKI/ca.crt" || true
  trust_in_kubeconfigs
  if [[ ! -f $KUBELET_CERTIFICATE ]] || ! is_signed_by "$PKI/ca.crt" <"$KUBELET_CERTIFICATE"; then
    mark_kubelet_for_restart
    request_client_certificate
  fi
  use_rotated_certificate
  forget_serving_certificate
  [[ ! -f $KUBELET_RESTART ]] || restart_with_new_access "the cluster's new keys" "see journalctl -u kubelet on this host"
  [[ -z $1 ]] || mark_done "$TOKENS_STAGE" "$1"
  await_serving_certificate
}

# mark_kubelet_for_restart: creates the marker that asks for a restart. Callers do that before each change, so that the next run still
# restarts the kubelet if this run is interrupted.
mark_kubelet_for_restart() {
  : >"$KUBELET_RESTART"
}

# request_client_certificate: requests a new certificate with the kubelet's own credential, as the kubelet does before its certificate
# expires. The controller manager approves such a request.
request_client_certificate() {
  local key request name certificate file
  note "a new client certificate for the kubelet"
  key=$(openssl ecparam -name prime256v1 -genkey -noout)
  request=$(openssl req -new -key /dev/stdin -subj "/O=system:nodes/CN=system:node:$HOST_NAME" <<<"$key" | base64 -w0)
  name=$(jq -n --arg request "$request" '{metadata: {generateName: "csr-"}, spec: {request: $request,
    signerName: "kubernetes.io/kube-apiserver-client-kubelet", usages: ["digital signature", "client auth"]}}' |
    ADMIN_CONF=$KUBELET_CONF kube create --raw "$SIGNING_REQUESTS" -f - | jq -r .metadata.name)
  certificate=$(wait_for_output 120 "the kubelet's new certificate" issued_certificate "$name") ||
    die "the kubelet's request $name gets no certificate" \
      "see that a controller manager leads, and that the ClusterRoleBinding kubeadm:node-autoapprove-certificate-rotation exists, then $RUN_AGAIN"
  is_signed_by "$PKI/ca.crt" <<<"$certificate" || die "the controller manager has signed the kubelet's request $name with another CA" \
    "remove your own cluster-signing arguments of the controller manager, then $RUN_AGAIN"
  # Like the kubelet, this writes the certificate and its key into a file named by the date, and then replaces the link atomically.
  printf -v file '%s/kubelet-client-%(%F-%H-%M-%S)T.pem' "${KUBELET_CERTIFICATE%/*}" -1
  without_baseline write_if_changed "$file" 0600 "$certificate"$'\n'"$key"
  ln -sfn "$file" "$KUBELET_CERTIFICATE.new"
  mv -Tf "$KUBELET_CERTIFICATE.new" "$KUBELET_CERTIFICATE"
}

# issued_certificate REQUEST: prints the certificate, and fails while the request has none.
issued_certificate() {
  kube get --raw "$SIGNING_REQUESTS/$1" | jq -er '.status.certificate // empty | @base64d'
}

# use_rotated_certificate: points the kubelet's kubeconfig at the certificate file that the kubelet rotates. The first node of an old
# cluster may have its certificate embedded in the kubeconfig, where nothing renews it.
use_rotated_certificate() {
  local text
  text=$(sed -E "s,^( *client-(certificate|key))-data: .*,\1: $KUBELET_CERTIFICATE," "$KUBELET_CONF")
  if contains "$KUBELET_CONF" "$text"; then return 0; fi
  mark_kubelet_for_restart
  without_baseline write_if_changed "$KUBELET_CONF" 0600 "$text"
}

# forget_serving_certificate: deletes a serving certificate that another CA has signed, so that the kubelet requests a new one when it
# starts.
forget_serving_certificate() {
  [[ -f $KUBELET_SERVING_CERTIFICATE ]] && grep -qs '^serverTLSBootstrap: true' "$KUBELET_CONFIG_FILE" || return 0
  if is_signed_by "$PKI/ca.crt" <"$KUBELET_SERVING_CERTIFICATE"; then return; fi
  : >"$AWAITS_SERVING_CERTIFICATE"
  mark_kubelet_for_restart
  rm "$KUBELET_SERVING_CERTIFICATE"
}

# await_serving_certificate: waits for the new certificate if forget_serving_certificate has deleted the old one, and then removes
# the marker.
await_serving_certificate() {
  [[ -f $AWAITS_SERVING_CERTIFICATE ]] || return 0
  wait_until 180 "the kubelet's serving certificate" test -f "$KUBELET_SERVING_CERTIFICATE" ||
    die "the kubelet gets no new serving certificate$(pending_certificate_hint "$HOST_NAME")" \
      "approve its request (\`kubectl get csr\`), then $RUN_AGAIN; the next nodes were not changed"
  end_work "$AWAITS_SERVING_CERTIFICATE"
}
