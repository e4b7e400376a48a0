# Updates the ConfigMap from which aggregated API servers, such as metrics-server, get the CAs of their clients. The API servers add their
# CAs to it, but only remove expired ones, so after a rotation the old CA would stay. The ConfigMap is never deleted, because admission
# could keep it from being created again.
# Uses lib/lib.sh (die), lib/wait.sh (wait_until), node/node.sh (kube), smoke-test/test-objects.sh (refusal_in).

CLIENT_AUTHORITIES=extension-apiserver-authentication

# publish_client_authorities: leaves only those CAs in the ConfigMap that the API servers have now.
publish_client_authorities() {
  # FINAL_ERRORS keeps `kube` from retrying a refusal by admission.
  local error='' action=read refusal what FINAL_ERRORS=$ADMISSION_REFUSES
  # A webhook may not answer for a while after the API servers have restarted. The wait also ends at a refusal, which leaves an `error`.
  if wait_until 120 "the ConfigMap of the clients' CAs" client_authorities_answered && [[ -z $error ]]; then return; fi
  refusal=$(refusal_in "$error" "$ADMISSION_REFUSES|failed calling webhook") ||
    die "cannot $action the ConfigMap $CLIENT_AUTHORITIES in kube-system: $error" "see what \`kubeadm-ha status\` reports, then $RUN_AGAIN"
  if [[ $action == update ]]; then
    what="admission refuses to update the ConfigMap $CLIENT_AUTHORITIES in kube-system, which must get the cluster's present CAs"
  else
    what="the ConfigMap $CLIENT_AUTHORITIES in kube-system, which aggregated API servers need, is missing, and admission refuses to create it"
  fi
  die "$what: $refusal" "let that policy or webhook leave this ConfigMap out, because the API servers must write it too, then $RUN_AGAIN"
}

# client_authorities_answered: makes one attempt, and succeeds if the ConfigMap is right or admission has refused the change. It sets the
# caller's `action` to read, create or update, and the caller's `error`, which is empty after a success.
client_authorities_answered() {
  local found patch clients
  clients=$(authority_file client-ca-file ca.crt)
  action="read"
  error=$(kube -n kube-system get configmap "$CLIENT_AUTHORITIES" --ignore-not-found -o json 2>&1 >"$ANSWER") || return 1
  found=$(<"$ANSWER")
  if [[ -z $found ]]; then
    # The API servers add the other keys at once. Their own attempts to create the ConfigMap may be minutes apart, and fail unseen.
    action=create
    if error=$(kube -n kube-system create configmap "$CLIENT_AUTHORITIES" "--from-file=client-ca-file=$clients" 2>&1); then error=''; fi
  else
    action=update
    if ! patch=$(client_authorities_patch "$clients" "$(authority_file requestheader-client-ca-file front-proxy-ca.crt)" <<<"$found"); then
      error="the CAs on this host cannot be read"
      return 1
    fi
    if [[ -z $patch ]] || error=$(kube -n kube-system patch configmap "$CLIENT_AUTHORITIES" --type merge -p "$patch" 2>&1); then error=''; fi
  fi
  [[ -z $error ]] || refusal_in "$error"
}

# client_authorities_patch CLIENTS-FILE PROXY-FILE < CONFIGMAP: prints the patch that gives the ConfigMap exactly the certificates of these
# files, or nothing if it has them. A front proxy's CA is only replaced, never added, because it must not be there without the names that it
# may certify.
client_authorities_patch() {
  # jq compares the sets of certificates, whatever their order and their white space.
  jq -c --rawfile clients "$1" --rawfile proxy "$2" '
    def certificates: [scan("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----") + "\n"];
    def digest: certificates | map(gsub("\\s"; "")) | unique;
    (.data // {}) as $has | {"client-ca-file": $clients} + if $has["requestheader-client-ca-file"] then {"requestheader-client-ca-file": $proxy} else {} end
    | with_entries(select((.value | digest) != ($has[.key] // "" | digest)) | .value |= (certificates | join("")))
    | select(length > 0) | {data: .}'
}

# authority_file ARGUMENT STACK-FILE: prints the file that the user has given the API server in this argument, or else the stack's. If the
# user's file has another path on the host, the API servers add its CAs again.
authority_file() {
  local file
  file=$(sed -n "s/^ *- --$1=//p" "$MANIFESTS/kube-apiserver.yaml" 2>>"$LOG" | tail -n 1) || true
  [[ -f $file ]] || file=$PKI/$2
  printf '%s' "$file"
}
