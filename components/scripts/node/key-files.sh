# Reads and edits the files on a node that contain the cluster's CAs. While a CA is rotated, such a file has two certificates, and the first
# belongs to the CA that signs (docs/develop/design.md#replacing-keys).
# Uses lib/files.sh (contains, write_if_changed).

KUBEADM_PKI=/etc/kubernetes/pki
KUBELET_CONF=/etc/kubernetes/kubelet.conf
# This file says that the kubelet has not read its new CAs or its new certificate yet.
KUBELET_RESTART=$STATE/kubelet-restart
# While there are two Kubernetes CAs, the controller manager signs with this file, which has only the first.
SIGNER_CERTIFICATE=$KUBEADM_PKI/signer.crt
# In a rotation's first phase, `trust`, this directory has the new CA, with which the step issue-kubeconfig already signs for people.
NEXT_CA=$PKI/next

# is_signed_by CA-FILE < CERTIFICATE: succeeds if the first CA of the file has issued the certificate. That CA may be an intermediate one.
is_signed_by() {
  openssl verify -no_check_time -partial_chain -trusted <(openssl x509 -in "$1") >/dev/null 2>&1
}

# trusting CA-FILE < KUBECONFIG: prints the kubeconfig, with the CAs of this file in place of those that it trusts.
trusting() {
  sed "s|^\( *certificate-authority-data: \).*|\1$(base64 -w0 "$1")|"
}

# trust_in_kubeconfigs: gives kubeadm's kubeconfigs the CAs that this host trusts.
trust_in_kubeconfigs() {
  local file text
  for file in /etc/kubernetes/{admin,super-admin,controller-manager,scheduler,kubelet}.conf; do
    [[ -f $file ]] || continue
    text=$(trusting "$KUBEADM_PKI/ca.crt" <"$file")
    if contains "$file" "$text"; then continue; fi
    [[ $file != "$KUBELET_CONF" ]] || : >"$KUBELET_RESTART"
    # An empty DRAFT keeps the file out of the step's baseline (lib/baseline.sh).
    DRAFT='' write_if_changed "$file" 0600 "$text"
  done
}
