# Updates the ConfigMap from which aggregated API servers, such as metrics-server, get the CAs of their clients. kube-apiserver adds its
# CAs to the ConfigMap, but only removes expired ones. So after a rotation, the old CA would stay trusted. These functions patch the
# ConfigMap and never delete it, because admission (a webhook or a policy) could keep it from being created again.
# Uses api/kube.sh (kube), api/test-objects.sh (ADMISSION_REFUSES, refusal_in), lib/commands.sh (RUN_AGAIN), lib/lib.sh (LOG, PKI, die).
# Uses lib/paths.sh (MANIFESTS), lib/wait.sh (wait_until), smoke-test/cluster-smoke-test.sh (ANSWER).

CLIENT_AUTHORITIES=extension-apiserver-authentication

# publish_client_authorities: leaves only those CAs in the ConfigMap that the API servers have now.
publish_client_authorities() {
  # ADMISSION_REFUSES is a pattern for the errors with which admission refuses a request. In FINAL_ERRORS, it keeps `kube`, our kubectl
  # with retries, from retrying such an error.
  local error='' action=read refusal what FINAL_ERRORS=$ADMISSION_REFUSES
  # This waits, because a webhook may not answer for a while after the API servers have restarted. The wait also ends with success if
  # admission refuses the change. Only an empty `error` shows that the ConfigMap is right.
  if wait_until 120 "the ConfigMap of the clients' CAs" try_publishing_authorities && [[ -z $error ]]; then return; fi
  # refusal_in prints the part of the error that begins with this pattern. It fails if the error has another cause than admission.
  refusal=$(refusal_in "$error" "$ADMISSION_REFUSES|failed calling webhook") ||
    die "cannot $action the ConfigMap $CLIENT_AUTHORITIES in kube-system: $error" "see what \`kubeadm-ha status\` reports, then $RUN_AGAIN"
  if [[ $action == update ]]; then
    what="admission refuses to update the ConfigMap $CLIENT_AUTHORITIES in kube-system, which must get the cluster's present CAs"
  else
    what="the ConfigMap $CLIENT_AUTHORITIES in kube-system, which aggregated API servers need, is missing, and admission refuses to create it"
  fi
  die "$what: $refusal" "let that policy or webhook leave this ConfigMap out, because the API servers must write it too, then $RUN_AGAIN"
}

# try_publishing_authorities: makes one attempt, and succeeds if there is no point in another: the ConfigMap is right, or admission has
# refused the change. It sets the caller's `action` to read, create or update, and the caller's `error` to kubectl's error, if any.
try_publishing_authorities() {
  local found patch clients
  clients=$(authority_file client-ca-file ca.crt)
  action="read"
  # ANSWER is a scratch file. It gets the ConfigMap, so that `error` only gets kubectl's standard error.
  error=$(kube -n kube-system get configmap "$CLIENT_AUTHORITIES" --ignore-not-found -o json 2>&1 >"$ANSWER") || return 1
  found=$(<"$ANSWER")
  if [[ -z $found ]]; then
    # The ConfigMap is missing. kube-apiserver would create it too, but its attempts may be minutes apart, and nobody sees their errors.
    # One key is enough, because kube-apiserver adds the other keys at once.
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
# files, or nothing if it has them. The front proxy's CA (PROXY-FILE) is only set if the ConfigMap already has its key. That CA must not be
# there without the list of the names that it may certify, which this patch does not write.
client_authorities_patch() {
  # jq compares the sets of certificates, whatever their order and their white space.
  jq -c --rawfile clients "$1" --rawfile proxy "$2" '
    def certificates: [scan("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----") + "\n"];
    def digest: certificates | map(gsub("\\s"; "")) | unique;
    (.data // {}) as $has | {"client-ca-file": $clients} + if $has["requestheader-client-ca-file"] then {"requestheader-client-ca-file": $proxy} else {} end
    | with_entries(select((.value | digest) != ($has[.key] // "" | digest)) | .value |= (certificates | join("")))
    | select(length > 0) | {data: .}'
}

# authority_file ARGUMENT STACK-FILE: prints the path of the CA file that kube-apiserver's manifest names in --ARGUMENT. If the host has no
# file at that path, it prints the path of the stack's own CA, STACK-FILE. That happens if the user mounts a file from another path on the
# host. No CA is lost then, because kube-apiserver adds the CAs of the user's file again.
authority_file() {
  local file
  file=$(sed -n "s/^ *- --$1=//p" "$MANIFESTS/kube-apiserver.yaml" 2>>"$LOG" | tail -n 1) || true
  [[ -f $file ]] || file=$PKI/$2
  printf '%s' "$file"
}
