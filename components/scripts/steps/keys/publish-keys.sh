# After a change of keys, writes the trusted CAs into the cluster's ConfigMaps, and waits until all namespaces have them. The step runs when
# all control plane nodes have these CAs, and before any node joins.
# Uses api/kube.sh (kube, with_final_errors), api/test-objects.sh (ADMISSION_REFUSES, refusal_in), keys/authorities.jq (JQ_AUTHORITIES).
# Uses keys/cluster-keys.sh (publish_authorities), lib/commands.sh (RUN_AGAIN), lib/fault.sh (FAULT, fault), lib/lib.sh (PKI, die).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}"

main() {
  local behind what refusal
  publish_authorities
  if wait_until 300 "the CAs in all namespaces" has_reached_namespaces; then return; fi
  behind=$FAULT
  what="the ConfigMap kube-root-ca.crt, from which pods get the cluster's CAs, lacks one of them in these namespaces: ${behind:-unknown}"
  if [[ -n $behind ]] && refusal=$(with_final_errors "$ADMISSION_REFUSES" root_ca_refusal "${behind%%,*}"); then
    die "$what; admission refuses to write it: $refusal" "let that policy or webhook leave the ConfigMaps of this name out, then $RUN_AGAIN"
  fi
  die "$what" \
    "if you have given the controller manager a root-ca-file of your own, put the certificates of $PKI/ca.crt into that file, then $RUN_AGAIN"
}

# root_ca_refusal NAMESPACE: writes the ConfigMap kube-root-ca.crt there in a dry run, and prints why admission refuses it. It fails if
# there is no refusal. The controller manager only reports such a refusal in its log.
root_ca_refusal() {
  local said
  said=$(kube -n "$1" patch configmap kube-root-ca.crt --dry-run=server --type merge \
    -p "$(jq -Rsc '{data: {"ca.crt": .}}' "$PKI/ca.crt")" 2>&1) || true
  [[ $said != *"(NotFound)"* ]] ||
    said=$(kube -n "$1" create configmap kube-root-ca.crt --dry-run=server "--from-file=ca.crt=$PKI/ca.crt" 2>&1) || true
  refusal_in "$said" "$ADMISSION_REFUSES|failed calling webhook"
}

# has_reached_namespaces: succeeds if kube-root-ca.crt has all CAs in every namespace. Otherwise FAULT names up to five that lack one.
has_reached_namespaces() {
  local behind
  behind=$({ kube get namespaces -o json && kube get configmaps -A --field-selector metadata.name=kube-root-ca.crt -o json; } |
    jq -ers --rawfile cas "$PKI/ca.crt" "$JQ_AUTHORITIES"' namespaces_lacking($cas)[:5] | join(", ")') && [[ -z $behind ]] && return
  fault "$behind"
}
