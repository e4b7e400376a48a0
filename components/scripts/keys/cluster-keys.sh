# Writes the objects in the cluster that say which credentials and CAs are valid. That is needed after a change of keys, and after a
# restore, which brings earlier objects back.
# Uses api/kube.sh (kube), keys/client-authorities.sh (publish_client_authorities), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/lib.sh (PKI, as_number, die), node/key-files.sh (trusting).

# grant_access NUMBER BINDING: applies the role binding for the stack's kubeconfig. Its certificate names a numbered group, such as
# kubeadm-ha:admins:2, and NUMBER is the setting `keys.credentials`. The binding only names the group with this number, so raising it
# revokes the earlier certificates. BINDING is empty if the stack's kubeconfig is of the kind that cannot be revoked.
grant_access() {
  revoke_shared_join_credential
  [[ -n $2 ]] || return 0
  refuse_revoked_credentials "$1"
  run_logged kube apply -f - <<<"$2"
}

# revoke_shared_join_credential: deletes the bindings with which releases before 2.0 let one certificate join under any name. An older
# snapshot brings them back.
revoke_shared_join_credential() {
  local found
  found=$(kube -n kube-system get --ignore-not-found -o name \
    rolebinding/kubeadm-ha:joiners:{nodes-kubeadm-config,kubelet-config,kube-proxy} \
    clusterrolebinding/kubeadm-ha:joiners:{get-nodes,node-bootstrapper,nodeclient})
  # shellcheck disable=SC2086 # a list of names
  [[ -z $found ]] || run_logged kube -n kube-system delete --ignore-not-found $found
}

# refuse_revoked_credentials NUMBER: ends the step if the cluster has a higher number, as it may after an adoption.
refuse_revoked_credentials() {
  local group
  group=$(kube get clusterrolebinding kubeadm-ha:admins --ignore-not-found -o 'jsonpath={.subjects[0].name}')
  [[ $group =~ :([0-9]+)$ ]] && (($(as_number "${BASH_REMATCH[1]}") > $(as_number "$1"))) || return 0
  die "the cluster has revoked the credentials with the number $1, and this run would make them valid again" \
    "set keys.credentials to ${group##*:} in the stack file, then $RUN_AGAIN"
}

# publish_authorities: writes the present CAs into two ConfigMaps: cluster-info, which joining nodes read, and the one with which aggregated
# API servers, such as metrics-server, check their clients.
publish_authorities() {
  local kubeconfig wanted
  kubeconfig=$(kube -n kube-public get configmap cluster-info --ignore-not-found -o 'jsonpath={.data.kubeconfig}')
  wanted=$(trusting "$PKI/ca.crt" <<<"$kubeconfig")
  if [[ $wanted != "$kubeconfig" ]]; then
    run_logged kube -n kube-public patch configmap cluster-info --type merge -p "$(jq -Rsc '{data: {kubeconfig: .}}' <<<"$wanted")"
  fi
  publish_client_authorities
}
