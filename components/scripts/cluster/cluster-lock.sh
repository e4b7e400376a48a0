# The cluster's lock, which admits one disruptive operation at a time (docs/develop/design.md#the-clusters-lock). The lock is the Lease
# kube-system/kubeadm-ha. These functions also run on control plane nodes that no stack has prepared, so they use only kubectl and kubeadm's
# own credential. They read JSON without jq. HOLDER is the text that identifies a caller in the Lease.
# Uses api/kube.sh (own_api_server), lib/lib.sh (as_number), lib/words.sh (last_error_line).

LEASES=/apis/coordination.k8s.io/v1/namespaces/kube-system/leases
LEASE_CREDENTIAL=/etc/kubernetes/admin.conf

# ask_own_api ARGUMENTS...: runs kubectl against this host's API server, and prints the answer or the error. The cluster's endpoint is not
# used, because the operation that has the lock may be changing the endpoint.
ask_own_api() {
  kubectl --kubeconfig "$LEASE_CREDENTIAL" --request-timeout=5s --server="$(own_api_server)" "$@" 2>&1
}

# read_cluster_lock: sets LEASE to the Lease in JSON, or to nothing if there is none. After a failure, LEASE has the error.
read_cluster_lock() {
  if LEASE=$(ask_own_api get --raw "$LEASES/kubeadm-ha"); then return 0; fi
  [[ $LEASE == *'(NotFound)'* ]] || return 1
  LEASE=''
}

# lease_field NAME: prints the field of LEASE with this name, which must be a text or a number.
lease_field() {
  local pattern="\"$1\": *(\"([^\"]*)\"|([0-9]+))"
  [[ ! $LEASE =~ $pattern ]] || printf '%s' "${BASH_REMATCH[2]}${BASH_REMATCH[3]}"
}

# lease_is_unexpired: succeeds if LEASE has not expired. A renewal that is more than the Lease's duration in the future also counts as
# expired, because it comes from a wrong clock, and must not lock everybody out.
lease_is_unexpired() {
  local renewed seconds age
  renewed=$(lease_field renewTime) seconds=$(lease_field leaseDurationSeconds | as_number)
  age=$(($(date +%s) - $(date -d "${renewed:-@0}" +%s)))
  # `#-` removes the sign of a negative age.
  ((${age#-} < ${seconds:-0}))
}

# write_cluster_lock HOLDER SECONDS [RENEWAL-TIME]: creates or replaces the Lease, for a duration of SECONDS. The request has the
# resourceVersion of LEASE, so the API refuses it if another caller has written the Lease since LEASE was read.
write_cluster_lock() {
  local format=+%Y-%m-%dT%H:%M:%S.000000Z request=(create --raw "$LEASES") since
  since=$(date -u "$format")
  [[ -z $LEASE ]] || request=(replace --raw "$LEASES/kubeadm-ha")
  # A renewal keeps the time at which the holder has taken the lock.
  [[ $(lease_field holderIdentity) != "$1" ]] || since=$(lease_field acquireTime)
  ask_own_api "${request[@]}" -f - <<END
{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"kubeadm-ha","resourceVersion":"$(lease_field resourceVersion)"},
"spec":{"holderIdentity":"$1","leaseDurationSeconds":$2,"acquireTime":"$since","renewTime":"$(date -u -d "${3:-now}" "$format")"}}
END
}

# take_cluster_lock HOLDER SECONDS: takes or renews the lock, and prints a line with tabs between its fields:
#   taken HOLDER SINCE RENEWED the caller has the lock now; the fields describe the previous Lease, and are empty if there was none
#   held HOLDER SINCE RENEWED  another caller has the lock
#   unavailable REASON         the API does not answer, or does not store the Lease
take_cluster_lock() {
  local LEASE said _
  # If another caller writes the Lease between the read and the write, the API refuses the write, and the next attempt reads again.
  for _ in 1 2 3; do
    if ! read_cluster_lock; then
      said=$LEASE
      break
    fi
    if [[ $(lease_field holderIdentity) != "$1" ]] && lease_is_unexpired; then
      describe_lease held
      return
    fi
    if said=$(write_cluster_lock "$1" "$2"); then
      describe_lease taken
      return
    fi
    [[ $said == *'('@(Conflict|AlreadyExists|NotFound)')'* ]] || break
  done
  printf 'unavailable\t%s\n' "$(last_error_line "$said")"
}

describe_lease() {
  printf '%s\t%s\t%s\t%s\n' "$1" "$(lease_field holderIdentity)" "$(lease_field acquireTime)" "$(lease_field renewTime)"
}

# end_cluster_lock HOLDER [unfinished]: gives the lock up, if this holder has it. Normally the Lease is deleted. With `unfinished`, an
# expired Lease stays, which tells the next holder to look for what the operation has left behind.
end_cluster_lock() {
  local LEASE _
  # There are two attempts, because the holder's last renewal may write the Lease at the same time.
  for _ in 1 2; do
    read_cluster_lock || return 1
    [[ $(lease_field holderIdentity) == "$1" ]] || return 0
    if [[ -n ${2:-} ]]; then
      # A Lease that was renewed in 1970 (@0) has expired, but still names its holder.
      write_cluster_lock "$1" 1 @0 >/dev/null && return
    else
      delete_cluster_lock >/dev/null && return
    fi
  done
  return 1
}

# delete_cluster_lock: deletes the Lease, unless another caller has written it since LEASE was read.
delete_cluster_lock() {
  ask_own_api delete --raw "$LEASES/kubeadm-ha" -f - <<<"{\"preconditions\":{\"resourceVersion\":\"$(lease_field resourceVersion)\"}}"
}
