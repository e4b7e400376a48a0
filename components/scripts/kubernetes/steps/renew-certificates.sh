# Renews kubeadm's certificates on a control plane that expire within 30 days, and the kubelet's if it has expired. systemd runs it every
# week, or at the next boot: `pulumi up` renews them earlier, but nobody may have run it for a long time.
: "${HOST_NAME:?}"

# The host's lock follows the cluster's. Otherwise this step would keep the holder of the cluster's lock from this host while it waits.
export WITHOUT_LOCK=yes
HOLDER="the renewal of certificates by the timer on $HOST_NAME"

main() {
  [[ -f /etc/kubernetes/admin.conf ]] && is_due_within 30 || return 0
  # The next attempt is in a week, so a certificate that ends before that cannot wait.
  if ! wait_until 900 "the cluster's lock" may_renew && ! is_due_within 8; then
    note "another operation has the cluster's lock; the certificates are renewed next week"
    return
  fi
  # shellcheck disable=SC2034 # die reads it.
  AFTER_FAILURE=unlock
  take_lock
  renew_certificates $(($(date +%s) + 30 * 24 * 3600))
  renew_kubelet_certificate
  if api_server_must_restart; then end_containers kube-apiserver; fi
  restart_with_renewed_certificates
  # If the API server does not return, the Lease expires.
  [[ $LOCK_ANSWER != taken* ]] || wait_until 120 "the API server" unlock || true
}

is_due_within() {
  [[ -n $(certificates_ending $(($(date +%s) + $1 * 24 * 3600))) ]] || kubelet_certificate_expired || loopback_certificate_ends "$1"
}

# may_renew: also succeeds if the API does not answer, which the renewal may repair.
may_renew() {
  LOCK_ANSWER=$(take_cluster_lock "$HOLDER" 300)
  [[ $LOCK_ANSWER != held* ]] || { sleep 10 && false; }
}

unlock() {
  end_cluster_lock "$HOLDER"
}
