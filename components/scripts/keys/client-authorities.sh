# Updates the ConfigMap from which aggregated API servers, such as metrics-server, get the CAs of their clients. kube-apiserver adds its
# CAs to the ConfigMap, but only removes expired ones. So after a rotation, the old CA would stay trusted. These functions patch the
# ConfigMap and never delete it, because admission (a webhook or a policy) could keep it from being created again.
# Uses api/kube.sh (ERROR_FILE, kube, with_final_errors), api/test-objects.sh (ADMISSION_REFUSES, refusal_in).
# Uses keys/authorities.jq (JQ_AUTHORITIES), lib/commands.sh (RUN_AGAIN), lib/lib.sh (LOG, PKI, die), lib/paths.sh (MANIFESTS).
# Uses lib/wait.sh (wait_until).

CLIENT_AUTHORITIES=extension-apiserver-authentication
# What the last attempt has tried to do with the ConfigMap (read, create or update), and its error, if any.
PUBLISHING_ACTION='' PUBLISHING_ERROR=''

# publish_client_authorities: leaves only those CAs in the ConfigMap that the API servers have now.
publish_client_authorities() {
  local refusal what
  # This waits, because a webhook may not answer for a while after the API servers have restarted.
  wait_until 120 "the ConfigMap of the clients' CAs" is_published_or_refused && [[ -z $PUBLISHING_ERROR ]] && return
  refusal=$(refusal_in "$PUBLISHING_ERROR" "$ADMISSION_REFUSES|failed calling webhook") ||
    die "cannot $PUBLISHING_ACTION the ConfigMap $CLIENT_AUTHORITIES in kube-system: $PUBLISHING_ERROR" \
      "see what \`kubeadm-ha status\` reports, then $RUN_AGAIN"
  if [[ $PUBLISHING_ACTION == update ]]; then
    what="admission refuses to update the ConfigMap $CLIENT_AUTHORITIES in kube-system, which must get the cluster's present CAs"
  else
    what="the ConfigMap $CLIENT_AUTHORITIES in kube-system, which aggregated API servers need, is missing, and admission refuses to create it"
  fi
  die "$what: $refusal" "let that policy or webhook leave this ConfigMap out, because the API servers must write it too, then $RUN_AGAIN"
}

# is_published_or_refused: makes one attempt, and succeeds if there is no point in another.
is_published_or_refused() {
  PUBLISHING_ERROR=''
  with_final_errors "$ADMISSION_REFUSES" try_publishing_authorities 2>"$ERROR_FILE" && return
  PUBLISHING_ERROR=$(<"$ERROR_FILE")
  [[ $PUBLISHING_ACTION != read ]] && refusal_in "$PUBLISHING_ERROR"
}

try_publishing_authorities() {
  local found patch clients proxy
  clients=$(authority_file client-ca-file ca.crt)
  PUBLISHING_ACTION="read"
  found=$(kube -n kube-system get configmap "$CLIENT_AUTHORITIES" --ignore-not-found -o json) || return 1
  if [[ -z $found ]]; then
    # The ConfigMap is missing. kube-apiserver would create it too, but its attempts may be minutes apart, and nobody sees their errors.
    # One key is enough, because kube-apiserver adds the other keys at once.
    PUBLISHING_ACTION=create
    kube -n kube-system create configmap "$CLIENT_AUTHORITIES" "--from-file=client-ca-file=$clients"
    return
  fi
  PUBLISHING_ACTION=update
  proxy=$(authority_file requestheader-client-ca-file front-proxy-ca.crt)
  if ! patch=$(jq -c --rawfile clients "$clients" --rawfile proxy "$proxy" "$JQ_AUTHORITIES"'
    client_authorities_patch($clients; $proxy)' <<<"$found" 2>>"$LOG"); then
    echo "the CAs on this host cannot be read" >&2
    return 1
  fi
  [[ -z $patch ]] || kube -n kube-system patch configmap "$CLIENT_AUTHORITIES" --type merge -p "$patch"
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
