# The cluster's lock, which admits one disruptive operation at a time (docs/develop/design.md#the-clusters-lock). The lock is the Lease
# kube-system/kubeadm-ha. These functions also run on control plane nodes that no stack has prepared, so they use only kubectl and kubeadm's
# own credential. They read JSON without jq. HOLDER is the text that identifies a caller in the Lease, and LEASE its JSON.
# Uses api/kube.sh (own_api_server), lib/json.sh (json_object), lib/lib.sh (as_number), lib/words.sh (last_error_line).

LEASES=/apis/coordination.k8s.io/v1/namespaces/kube-system/leases
LEASE_CREDENTIAL=/etc/kubernetes/admin.conf

# ask_own_api ARGUMENTS...: runs kubectl against this host's API server, and prints the answer or the error. The cluster's endpoint is not
# used, because the operation that has the lock may be changing the endpoint.
ask_own_api() {
  kubectl --kubeconfig "$LEASE_CREDENTIAL" --request-timeout=5s --server="$(own_api_server)" "$@" 2>&1
}

# read_cluster_lock: prints the Lease, or nothing if there is none. If it fails, it prints the error.
read_cluster_lock() {
  local said code=0
  said=$(ask_own_api get --raw "$LEASES/kubeadm-ha") || code=1
  if ((code != 0)) && [[ $said == *'(NotFound)'* ]]; then return 0; fi
  printf '%s' "$said"
  return "$code"
}

# lease_field LEASE NAME: prints the field with this name, which must be a text or a number.
lease_field() {
  local pattern="\"$2\": *(\"([^\"]*)\"|([0-9]+))"
  [[ ! $1 =~ $pattern ]] || printf '%s' "${BASH_REMATCH[2]}${BASH_REMATCH[3]}"
}

# lease_is_unexpired LEASE: succeeds if it has not expired. A renewal that is more than the Lease's duration in the future also counts as
# expired, because it comes from a wrong clock, and must not lock everybody out.
lease_is_unexpired() {
  local renewed seconds age
  renewed=$(lease_field "$1" renewTime) seconds=$(lease_field "$1" leaseDurationSeconds | as_number)
  age=$(($(date +%s) - $(date -d "${renewed:-@0}" +%s)))
  # `#-` removes the sign of a negative age.
  ((${age#-} < ${seconds:-0}))
}

# write_cluster_lock LEASE HOLDER SECONDS [RENEWAL-TIME]: creates or replaces the Lease, for a duration of SECONDS. The request has the
# resourceVersion of LEASE, so the API refuses it if another caller has written the Lease since LEASE was read.
# A host that no stack has prepared has no jq.
write_cluster_lock() {
  local lease=$1 holder=$2 seconds=$3 renewed=${4:-now}
  local format=+%Y-%m-%dT%H:%M:%S.000000Z request=(create --raw "$LEASES") since metadata spec
  since=$(date -u "$format")
  [[ -z $lease ]] || request=(replace --raw "$LEASES/kubeadm-ha")
  # A renewal keeps the time at which the holder has taken the lock.
  [[ $(lease_field "$lease" holderIdentity) != "$holder" ]] || since=$(lease_field "$lease" acquireTime)
  metadata=$(json_object name=kubeadm-ha resourceVersion="$(lease_field "$lease" resourceVersion)")
  spec=$(json_object holderIdentity="$holder" leaseDurationSeconds:="$seconds" acquireTime="$since" renewTime="$(date -u -d "$renewed" "$format")")
  ask_own_api "${request[@]}" -f - <<<"$(json_object apiVersion=coordination.k8s.io/v1 kind=Lease metadata:="$metadata" spec:="$spec")"
}

# take_cluster_lock HOLDER SECONDS: takes or renews the lock, and prints a line with tabs between its fields:
#   taken HOLDER SINCE RENEWED the caller has the lock now; the fields describe the previous Lease, and are empty if there was none
#   held HOLDER SINCE RENEWED  another caller has the lock
#   unavailable REASON         the API does not answer, or does not store the Lease
take_cluster_lock() {
  local lease said _
  # If another caller writes the Lease between the read and the write, the API refuses the write, and the next attempt reads again.
  for _ in 1 2 3; do
    if ! lease=$(read_cluster_lock); then
      said=$lease
      break
    fi
    if [[ $(lease_field "$lease" holderIdentity) != "$1" ]] && lease_is_unexpired "$lease"; then
      describe_lease held "$lease"
      return
    fi
    if said=$(write_cluster_lock "$lease" "$1" "$2"); then
      describe_lease taken "$lease"
      return
    fi
    [[ $said == *'('@(Conflict|AlreadyExists|NotFound)')'* ]] || break
  done
  printf 'unavailable\t%s\n' "$(last_error_line "$said")"
}

# describe_lease RESULT LEASE: prints the line of take_cluster_lock.
describe_lease() {
  printf '%s\t%s\t%s\t%s\n' "$1" "$(lease_field "$2" holderIdentity)" "$(lease_field "$2" acquireTime)" "$(lease_field "$2" renewTime)"
}

# end_cluster_lock HOLDER [unfinished]: gives the lock up, if this holder has it. Normally the Lease is deleted. With `unfinished`, an
# expired Lease stays, which tells the next holder to look for what the operation has left behind.
end_cluster_lock() {
  local lease _
  # There are two attempts, because the holder's last renewal may write the Lease at the same time.
  for _ in 1 2; do
    lease=$(read_cluster_lock) || return 1
    [[ $(lease_field "$lease" holderIdentity) == "$1" ]] || return 0
    if [[ -n ${2:-} ]]; then
      # A Lease that was renewed in 1970 (@0) has expired, but still names its holder.
      write_cluster_lock "$lease" "$1" 1 @0 >/dev/null && return
    else
      delete_cluster_lock "$lease" >/dev/null && return
    fi
  done
  return 1
}

# delete_cluster_lock LEASE: deletes the Lease, unless another caller has written it since LEASE was read.
delete_cluster_lock() {
  ask_own_api delete --raw "$LEASES/kubeadm-ha" -f - <<<"$(json_object preconditions:="$(json_object resourceVersion="$(lease_field "$1" resourceVersion)")")"
}
