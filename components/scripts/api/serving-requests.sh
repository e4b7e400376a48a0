# Reads the kubelets' requests for serving certificates (CertificateSigningRequests), which every node may do.
# control-plane/serving-approval.sh approves them.
# Uses api/kube.sh (kube), api/serving-requests.jq (JQ_SERVING_REQUESTS), lib/lib.sh (LOG), lib/paths.sh (KUBELET_CONFIG_FILE).

SIGNING_REQUESTS=/apis/certificates.k8s.io/v1/certificatesigningrequests
SERVING_REQUESTS="$SIGNING_REQUESTS?fieldSelector=spec.signerName%3Dkubernetes.io/kubelet-serving"
# This annotation says why a request was not approved (serving-approval.sh).
OBJECTION_KEY=kubeadm-ha/not-approved

# waiting_requests: prints a line of JSON for each request that nobody has answered.
waiting_requests() {
  kube get --raw "$SERVING_REQUESTS" | TZ=UTC jq -c "$JQ_SERVING_REQUESTS"' .items[] | still_waiting'
}

# pending_certificate_hint NODE: prints an addition for the error "the kubelet is not reached", if it still waits for its certificate.
pending_certificate_hint() {
  # Without this setting, kubelets sign their serving certificates themselves, and request none. All nodes are taken to have this host's
  # setting.
  grep -qs '^serverTLSBootstrap: true' "$KUBELET_CONFIG_FILE" || return 0
  # jq describes the node's newest waiting request, and prints nothing if there is none.
  waiting_requests 2>>"$LOG" | jq -rs --arg user "system:node:$1" --arg key "$OBJECTION_KEY" '
    map(select(.spec.username == $user)) | max_by(.metadata.creationTimestamp) | values
    | "; its request for a serving certificate, \(.metadata.name), is not approved: \(.metadata.annotations[$key] // "no approver has answered")"' ||
    true
}
