# Gives a running control plane node new keys during its update. The step `certificates` has put the new keys into kubeadm-ha's directory
# (/var/lib/kubeadm-ha/pki). These functions copy them into kubeadm's directory (KUBEADM_PKI), which has the keys in use.
# Uses cluster/cluster.sh (key_copies), node/key-files.sh (is_signed_by, trust_in_kubeconfigs), lib/baseline.sh (digest_of).
# Uses lib/files.sh (write_file), lib/lib.sh (note), node/node.sh (embedded, mode_of_copy).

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
    # An empty DRAFT keeps the file out of the step's baseline. write_file returns 1 if the file already had this text.
    DRAFT='' write_file "$copy" "$(mode_of_copy "$copy")" <"$original" || true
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
