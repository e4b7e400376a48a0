# Tells the cluster's objects which CAs are trusted, when all control planes have them, and before a node joins.
# Uses keys/cluster-keys.sh (publish_authorities), lib/lib.sh (die), lib/wait.sh (wait_until), node/node.sh (kube).
# Uses smoke-test/test-objects.sh (refusal_in).
: "${HOST_NAME:?}"

main() {
  local behind what refusal
  publish_authorities
  if wait_until 300 "the CAs in all namespaces" has_reached_namespaces; then return; fi
  what="the ConfigMap kube-root-ca.crt, from which pods get the cluster's CAs, lacks one of them in these namespaces: ${behind:-unknown}"
  if [[ -n $behind ]] && refusal=$(root_ca_refusal "${behind%%,*}"); then
    die "$what; admission refuses to write it: $refusal" "let that policy or webhook leave the ConfigMaps of this name out, then $RUN_AGAIN"
  fi
  die "$what" \
    "if you have given the controller manager a root-ca-file of your own, put the certificates of $PKI/ca.crt into that file, then $RUN_AGAIN"
}

# root_ca_refusal NAMESPACE: prints what admission says against the ConfigMap there, and changes nothing. Fails if it says nothing. The
# controller manager reports such a refusal only in its log.
root_ca_refusal() {
  # shellcheck disable=SC2034 # retry_api reads it
  local said FINAL_ERRORS=$ADMISSION_REFUSES
  said=$(kube -n "$1" patch configmap kube-root-ca.crt --dry-run=server --type merge \
    -p "$(jq -Rsc '{data: {"ca.crt": .}}' "$PKI/ca.crt")" 2>&1) || true
  [[ $said != *"(NotFound)"* ]] ||
    said=$(kube -n "$1" create configmap kube-root-ca.crt --dry-run=server "--from-file=ca.crt=$PKI/ca.crt" 2>&1) || true
  refusal_in "$said" "$ADMISSION_REFUSES|failed calling webhook"
}

# has_reached_namespaces: sets the caller's `behind` to some namespaces whose pods would lack a CA. The user's own file may have more
# certificates. The controller manager leaves a namespace alone that is being deleted.
has_reached_namespaces() {
  behind=$({ kube get namespaces -o json && kube get configmaps -A --field-selector metadata.name=kube-root-ca.crt -o json; } |
    jq -ers --rawfile cas "$PKI/ca.crt" '
      [$cas | gsub("\\s"; "") | scan("-----BEGINCERTIFICATE-----([^-]+)")[]] as $wanted
      | [.[0].items[] | select(.status.phase == "Active").metadata.name]
        - [.[1].items[] | select(.data["ca.crt"] // "" | gsub("\\s"; "") as $has | all($wanted[]; inside($has))).metadata.namespace]
      | .[:5] | join(", ")') && [[ -z $behind ]]
}
