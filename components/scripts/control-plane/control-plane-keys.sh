# Gives a running control plane node new keys during its update. The step `certificates` has put the new keys into kubeadm-ha's directory
# (/var/lib/kubeadm-ha/pki). These functions copy them into kubeadm's directory (KUBEADM_PKI), which has the keys in use.
# Uses api/kube.sh (embedded), control-plane/control-plane-files.sh (WANTED_FILES, install_files).
# Uses control-plane/kubeadm-certificates.sh (RENEWING_FILE), lib/baseline.sh (BASELINES, digest_of, without_baseline).
# Uses lib/files.sh (write_file), lib/lib.sh (PKI, STATE, note), lib/paths.sh (KUBEADM_PKI).
# Uses node/key-files.sh (SIGNER_CERTIFICATE, is_signed_by, mode_of_copy, trust_in_kubeconfigs).

# This file names the static pods that have not read the new keys yet, a line each. The update restarts them.
NEW_KEYS=$STATE/new-keys

# The certificates that kubeadm issues: its name for each, its file, and its CA.
KUBEADM_CERTIFICATES='apiserver pki/apiserver.crt ca
apiserver-kubelet-client pki/apiserver-kubelet-client.crt ca
admin.conf admin.conf ca
super-admin.conf super-admin.conf ca
controller-manager.conf controller-manager.conf ca
scheduler.conf scheduler.conf ca
front-proxy-client pki/front-proxy-client.crt front-proxy-ca
apiserver-etcd-client pki/apiserver-etcd-client.crt etcd/ca
etcd-server pki/etcd/server.crt etcd/ca
etcd-peer pki/etcd/peer.crt etcd/ca
etcd-healthcheck-client pki/etcd/healthcheck-client.crt etcd/ca'

# apply_key_rotation_phase: installs the keys for the present phase of a rotation, and updates the CAs that kubeadm's kubeconfigs trust. It
# then marks for renewal the certificates that the current CA has not signed. A server uses its renewed certificate at once. That is safe,
# because all its clients have trusted the current CA since the previous phase.
apply_key_rotation_phase() {
  local names
  install_keys
  trust_in_kubeconfigs
  names=$(certificates_of_other_cas)
  # renew_certificates renews whatever the file RENEWING_FILE names (control-plane/kubeadm-certificates.sh).
  [[ -z $names ]] || echo "$names" >>"$RENEWING_FILE"
}

# install_keys: replaces each key in use (`copy`) that differs from the file in kubeadm-ha's directory (`original`), and notes which static
# pods must restart.
install_keys() {
  local original copy
  while read -r original copy; do
    if cmp -s "$original" "$copy" || ! is_as_installed "$original"; then continue; fi
    note "installing ${copy#"$KUBEADM_PKI"/}"
    # The restart is noted before the key changes, so that an interruption cannot lose it.
    readers_of "$copy" >>"$NEW_KEYS"
    sync -d "$NEW_KEYS"
    without_baseline write_file "$copy" "$(mode_of_copy "$copy")" <"$original" || true
  done < <(key_copies)
}

# is_as_installed FILE: succeeds if a file in kubeadm-ha's directory is still as the step `certificates` wrote it, going by the digests in
# that step's baseline. A key that somebody has changed there must not replace the key in use.
is_as_installed() {
  [[ -f $1 ]] && grep -qsF "$(digest_of "$1")" "$BASELINES/certificates/list"
}

# readers_of FILE: prints the static pods that must restart if this file changes.
readers_of() {
  printf '%s\n' kube-apiserver kube-controller-manager kube-scheduler
  [[ $1 != */etcd/ca.crt ]] || echo etcd
}

# certificates_of_other_cas: prints kubeadm's names for the certificates that their current CA has not signed. The certificates of etcd's
# CA only count with stacked etcd, because otherwise kubeadm does not issue them.
certificates_of_other_cas() {
  local name file ca
  while read -r name file ca; do
    file=/etc/kubernetes/$file
    [[ -f $file && ($ca != etcd/ca || ${ETCD_TOPOLOGY:?} == stacked) ]] || continue
    certificate_in "$file" | is_signed_by "$KUBEADM_PKI/$ca.crt" || echo "$name"
  done <<<"$KUBEADM_CERTIFICATES"
}

# certificate_in FILE: prints the client certificate of a kubeconfig, or else the file itself.
certificate_in() {
  if [[ $1 == *.conf ]]; then embedded certificate "$1"; else cat "$1"; fi
}

# install_pki: copies the cluster's CAs and keys from PKI to kubeadm's directory. It also installs the files that the settings of the
# control plane's components name, which wait in the directory WANTED_FILES.
install_pki() {
  local original copy
  mkdir -p /etc/kubernetes/pki/etcd
  install_files "$WANTED_FILES"
  while read -r original copy; do install -m "$(mode_of_copy "$copy")" "$original" "$copy"; done < <(key_copies)
}

# key_copies: prints a line `SOURCE DESTINATION` for each key and certificate that install_pki copies.
key_copies() {
  local file
  for file in ca.crt ca.key front-proxy-ca.crt front-proxy-ca.key sa.key sa.pub etcd/ca.crt; do
    echo "$PKI/$file /etc/kubernetes/pki/$file"
  done
  # During a rotation of the CA, ca.crt has two certificates. Only then does signer.crt exist, with the one for the controller manager.
  [[ ! -f $PKI/signer.crt ]] || echo "$PKI/signer.crt $SIGNER_CERTIFICATE"
  if [[ $ETCD_TOPOLOGY == stacked ]]; then
    echo "$PKI/etcd/ca.key /etc/kubernetes/pki/etcd/ca.key"
  else
    # The node lacks the key of etcd's CA, so kubeadm cannot issue the API server's client certificate for etcd, and gets ours.
    for file in crt key; do echo "$PKI/etcd/client.$file /etc/kubernetes/pki/apiserver-etcd-client.$file"; done
  fi
}
