# Reads and edits the files on a node that contain the cluster's CAs. While a CA is rotated, such a file has two certificates, and the first
# belongs to the CA that signs (docs/develop/design.md#replacing-keys).
# Uses lib/baseline.sh (without_baseline), lib/files.sh (contains, write_if_changed), lib/lib.sh (LOG, PKI, STATE).
# Uses lib/paths.sh (KUBEADM_PKI, KUBELET_CERTIFICATE, KUBELET_CONF, USERS_ETCD).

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
    without_baseline write_if_changed "$file" 0600 "$text"
  done
}

kubelet_certificate_expired() {
  [[ -f $KUBELET_CERTIFICATE ]] && ! openssl x509 -noout -checkend 0 -in "$KUBELET_CERTIFICATE" >>"$LOG" 2>&1
}

# mode_of_copy PATH: prints the file mode for a key or a certificate that is copied to kubeadm's directory. Only root may read these files,
# except for the CA certificate of an etcd that the user runs: a member on this host may read it from there.
mode_of_copy() {
  if [[ $1 == */pki/etcd/ca.crt && -f $USERS_ETCD ]]; then echo 644; else echo 600; fi
}
