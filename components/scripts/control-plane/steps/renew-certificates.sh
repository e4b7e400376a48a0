# Renews kubeadm's certificates on a control plane node if they expire within 30 days or are not valid yet, and the kubelet's certificate if
# it is not valid. The step also restarts the components whose certificates somebody has renewed by hand. systemd runs it every week or at
# the next boot, and when the clock is set. `pulumi up` renews certificates earlier, but nobody may have run it for a long time.
# Uses cluster/cluster-lock.sh (end_cluster_lock, take_cluster_lock), cluster/cluster.sh (other_control_planes).
# Uses control-plane/certificate-dates.sh (kubelet_certificate_invalid, stale_components).
# Uses control-plane/kubeadm-certificates.sh (api_server_must_restart, certificates_due, loopback_certificate_ends, renew_certificates).
# Uses control-plane/kubeadm-certificates.sh (renew_kubelet_certificate, restart_with_renewed_certificates).
# Uses control-plane/static-pods.sh (end_containers), lib/lib.sh (as_number, note), lib/lock.sh (take_lock).
# Uses lib/schedule.sh (await_synchronized_clock), lib/wait.sh (wait_until), node/node.sh (api_answers).
: "${HOST_NAME:?}"

# The step takes the cluster's lock (a Lease) first, and the host's lock only then. Otherwise it would, while it waits, keep the holder of
# the cluster's lock from working on this host.
export WITHOUT_LOCK=yes
HOLDER="the renewal of certificates by the timer on $HOST_NAME"
# This becomes `unfinished` if the lock's previous holder has not finished its work.
UNFINISHED=''

main() {
  [[ -f /etc/kubernetes/admin.conf ]] || return 0
  await_synchronized_clock
  is_due_within 30 || [[ -n $(stale_components) ]] || return 0
  # The step waits up to 15 minutes for the lock. The next attempt is in a week, so a certificate that ends within eight days is renewed
  # even without the lock.
  if ! wait_until 900 "the cluster's lock" may_renew && ! is_due_within 8; then
    note "another operation is under way, or has left a control plane down; the certificates are renewed next week"
    return
  fi
  # If the step fails from here on, `die` gives the cluster's lock up. take_lock takes the host's lock.
  # shellcheck disable=SC2034 # die reads it.
  AFTER_FAILURE=unlock
  take_lock
  renew_certificates $(($(date +%s) + 30 * 24 * 3600))
  renew_kubelet_certificate
  if api_server_must_restart; then end_containers kube-apiserver; fi
  restart_with_renewed_certificates
  # If the API server does not return, the Lease expires.
  [[ $LOCK_STATE != taken ]] || wait_until 120 "the API server" unlock || true
}

# is_due_within DAYS: succeeds if a certificate must be renewed within so many days.
is_due_within() {
  [[ -n $(certificates_due $(($(date +%s) + $(as_number "$1") * 24 * 3600))) ]] || kubelet_certificate_invalid || loopback_certificate_ends "$1"
}

# may_renew: tries to take the cluster's lock. It also succeeds if the API does not answer, which the renewal may repair. An earlier holder
# that has not finished may have left another control plane node down. Then the lock is given back, still marked as unfinished for the next
# holder.
may_renew() {
  local previous_holder
  # The lock is taken for 300 s. LOCK_STATE becomes `taken`, `held` by somebody else, or `unavailable`.
  IFS=$'\t' read -r LOCK_STATE previous_holder _ <<<"$(take_cluster_lock "$HOLDER" 300)"
  # An operation only leaves its name in the Lease if it has not finished.
  if [[ $LOCK_STATE == taken && -n $previous_holder && $previous_holder != "$HOLDER" ]]; then UNFINISHED=unfinished; fi
  if [[ $LOCK_STATE == taken && -n $UNFINISHED ]] && ! others_serve; then
    unlock
    LOCK_STATE=held
  fi
  if [[ $LOCK_STATE == held ]]; then
    sleep 10
    return 1
  fi
}

others_serve() {
  local address others
  others=$(other_control_planes) || return 1
  for address in $others; do api_answers "$address:6443" /readyz || return 1; done
}

unlock() {
  end_cluster_lock "$HOLDER" "$UNFINISHED"
}
