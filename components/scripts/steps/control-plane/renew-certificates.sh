# Renews kubeadm's certificates on a control plane node if they expire within 30 days or are not valid yet. It also renews an invalid
# certificate of the kubelet, and restarts the components whose certificates somebody has renewed by hand.
# A systemd timer runs this step every week (or at the next boot, if the host was off), and whenever the clock is set. The timer is the
# safety net for a cluster on which nobody runs `pulumi up`, which would renew the certificates earlier.
# Uses api/cluster-record.sh (other_control_planes), api/kube.sh (api_answers).
# Uses cluster/cluster-lock.sh (end_cluster_lock, take_cluster_lock).
# Uses control-plane/certificate-dates.sh (kubelet_certificate_invalid, stale_components).
# Uses control-plane/kubeadm-certificates.sh (api_server_must_restart, certificates_due, loopback_certificate_expires_within).
# Uses control-plane/kubeadm-certificates.sh (renew_certificates, renew_kubelet_certificate, restart_with_renewed_certificates).
# Uses control-plane/static-pods.sh (end_containers), lib/lib.sh (AFTER_FAILURE, WITHOUT_LOCK, as_number, note), lib/lock.sh (take_lock).
# Uses lib/schedule.sh (await_synchronized_clock), lib/wait.sh (wait_until).
: "${HOST_NAME:?}"

# WITHOUT_LOCK keeps the step from taking the host's lock at its start. The step takes the cluster's lock (a Lease) first. If it held the
# host's lock while it waited for the Lease, the Lease's holder could not work on this host.
export WITHOUT_LOCK=yes
HOLDER="the renewal of certificates by the timer on $HOST_NAME"
# This becomes `unfinished` if the lock's previous holder has not finished its work. `unlock` then passes that on to the next holder.
UNFINISHED=''
# The result of the last attempt to take the lock: `taken`, `held` by somebody else, or `unavailable`.
LOCK_STATE=''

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
  # shellcheck disable=SC2034 # die reads it.
  AFTER_FAILURE=unlock
  take_lock
  renew_certificates $(($(date +%s) + 30 * 24 * 3600))
  renew_kubelet_certificate
  if api_server_must_restart; then end_containers kube-apiserver; fi
  restart_with_renewed_certificates
  # Releasing the Lease needs the API server, which may just have been restarted. If the API server does not return, the Lease expires.
  [[ $LOCK_STATE != taken ]] || wait_until 120 "the API server" unlock || true
}

# is_due_within DAYS: succeeds if a certificate must be renewed within so many days. The loopback certificate is the one that an API server
# creates for itself at its start, so only a restart renews it.
is_due_within() {
  [[ -n $(certificates_due $(($(date +%s) + $(as_number "$1") * 24 * 3600))) ]] || kubelet_certificate_invalid ||
    loopback_certificate_expires_within "$1"
}

# may_renew: tries once to take the cluster's lock, and succeeds if the renewal may begin:
# - It succeeds with the lock, and also if the API does not answer, because the renewal may repair that.
# - It fails if somebody else holds the lock.
# - It also fails if the previous holder has not finished, and another control plane node is down. It then gives the lock back, still marked
#   as unfinished for the next holder.
may_renew() {
  local previous_holder
  IFS=$'\t' read -r LOCK_STATE previous_holder _ <<<"$(take_cluster_lock "$HOLDER" 300)"
  # An operation that finishes deletes the Lease. So a Lease that still names another holder is left from an unfinished operation.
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

# others_serve: succeeds if the API servers of all other control plane nodes are ready.
others_serve() {
  local address others
  others=$(other_control_planes) || return 1
  for address in $others; do api_answers "$address:6443" /readyz || return 1; done
}

unlock() {
  end_cluster_lock "$HOLDER" "$UNFINISHED"
}
