# The first step of a move to a new endpoint: gives this node's API server a certificate that is valid for both the new and the previous
# endpoint. The step needs neither endpoint to work, and restarts nothing.
# Uses control-plane/kubeadm-certificates.sh (add_certificate_names, certificate_has, issue_component_certificate).
# Uses host/membership.sh (is_set_up, joined_before), lib/files.sh (write_if_changed), node/servers.sh (trusted_api_answers).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ADDRESS:?}" "${KUBEADM_CONFIG:?}" "${CERTIFICATE_NAMES:?}"

main() {
  local name names settings=/run/kubeadm-ha/endpoint-settings.yaml
  is_set_up && joined_before || return 0
  write_if_changed "$settings" 0600 "$KUBEADM_CONFIG"
  if trusted_api_answers "$ADDRESS:6443"; then
    add_certificate_names "$settings"
  else
    # The API server does not run, perhaps because a restore follows. add_certificate_names would wait in vain for the server to use the new
    # certificate, so the certificate is only issued here. A new certificate has all names, so the loop issues at most one.
    read -ra names <<<"$CERTIFICATE_NAMES"
    for name in "${names[@]}"; do certificate_has "$name" || issue_component_certificate apiserver "$settings"; done
  fi
  rm -f "$settings"
}
