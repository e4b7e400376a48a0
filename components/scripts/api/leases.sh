# Finds out whether a node's kubelet runs. The Node's status is not enough, because it stays Ready for a while after the kubelet has died.
# So these functions watch the kubelet renew its Lease. An argument LEASE is an earlier output of lease_of: `RENEWAL-TIME SECONDS`.
# Uses api/api-requests.sh (quick_request), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (LOG, as_number, die).
# Uses lib/wait.sh (wait_until).

# The lease whose renewal wait_for_own_lease awaits.
AWAITED_LEASE=''

# lease_of NODE: prints when the node's kubelet last renewed its lease, and for how many seconds the lease holds. Without a lease it prints
# nothing.
lease_of() {
  kube -n kube-node-lease get lease "$1" --ignore-not-found -o 'jsonpath={.spec.renewTime} {.spec.leaseDurationSeconds}'
}

# lease_was_renewed NODE LEASE: succeeds if the node's kubelet has renewed its lease since LEASE was read.
lease_was_renewed() {
  local now
  now=$(lease_of "$1") || return 1
  [[ -n $now && $now != "$2" ]]
}

# wait_for_lease_renewal NODE LEASE: waits until lease_was_renewed succeeds, and fails if no renewal comes. A kubelet renews its lease four
# times within the lease's duration, so half of the duration is long enough to wait. A kubelet may pause for seven seconds after a failure.
# The wait is that much longer if the duration is below the default of 40 s.
wait_for_lease_renewal() {
  local seconds
  [[ -n $2 ]] && seconds=$(as_number "${2#* }") || return 1
  wait_until $((seconds / 2 + (seconds < 40 ? 7 : 0))) "$1 to renew its lease" lease_was_renewed "$1" "$2"
}

# renew_own_lease: renews this node's lease in the kubelet's place, and never fails. With `failover: fast`, a node counts as dead if its
# kubelet is silent for a quarter of a minute.
renew_own_lease() {
  local patch
  patch=$(jq -nc --arg now "$(date -u +%FT%T).000000Z" '{spec: {renewTime: $now}}') || return 0
  quick_request "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/$HOST_NAME" -X PATCH \
    -H 'Content-Type: application/merge-patch+json' --data-raw "$patch" >/dev/null || true
}

# kubelet_runs NODE LEASE: works like wait_for_lease_renewal, but tells a dead kubelet from an API that does not answer. If no renewal
# comes, it reads the lease once more, and ends the step if that request fails.
kubelet_runs() {
  local now
  [[ -n $2 ]] || return 1
  if wait_for_lease_renewal "$1" "$2"; then return; fi
  now=$(lease_of "$1") || cannot_check "whether the kubelet of $1 runs" "see that the API answers"
  [[ -n $now && $now != "$2" ]]
}

# has_running_kubelet NODE: succeeds if the node's kubelet still renews its lease. kubelet_runs has to wait for a renewal, so it is skipped
# for a lease that is older than one and a half times its duration.
has_running_kubelet() {
  local lease renewed duration
  lease=$(lease_of "$1") || cannot_check "whether the kubelet of $1 runs" "see that the API answers"
  read -r renewed duration <<<"$lease"
  [[ -n $renewed ]] || return 1
  (($(date +%s) - $(date -d "$renewed" +%s) < $(as_number "${duration:-0}") * 3 / 2)) && kubelet_runs "$1" "$lease"
}

# own_lease: prints the lease of this node, or `unknown` if the API does not answer.
own_lease() {
  lease_of "$HOST_NAME" 2>>"$LOG" || printf unknown
}

# wait_for_own_lease SECONDS LEASE: waits until this node's kubelet has renewed its lease. LEASE is an earlier output of own_lease.
wait_for_own_lease() {
  AWAITED_LEASE=$2
  wait_until "$1" "the kubelet" own_lease_was_renewed
}

# own_lease_was_renewed: succeeds if this node's lease differs from AWAITED_LEASE. If that is `unknown`, it is first set to the present
# lease. Otherwise even the lease of a dead kubelet would differ from that word.
own_lease_was_renewed() {
  [[ $AWAITED_LEASE != unknown ]] || AWAITED_LEASE=$(own_lease)
  [[ $AWAITED_LEASE != unknown ]] && lease_was_renewed "$HOST_NAME" "$AWAITED_LEASE"
}

# node_ready NODE: succeeds if the Node is Ready, which is still so for a while after a host has lost power.
node_ready() {
  [[ $(readiness_of "$1") == True ]]
}

# readiness_of NODE: prints True, False or Unknown, or nothing if the Node does not exist.
readiness_of() {
  kube get node "$1" --ignore-not-found -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'
}

# can_end_pods NODE: succeeds if the node's kubelet works, as a drain needs. The Node's status alone can mislead in both ways: it stays
# Ready for up to a minute after the kubelet has ended, and is not Ready for a moment after the kubelet has started.
can_end_pods() {
  local ready lease
  { ready=$(readiness_of "$1") && lease=$(lease_of "$1"); } ||
    die "the API does not say whether $1 runs, so it was not drained" "see that the API answers, then $RUN_AGAIN"
  # The readiness Unknown means that Kubernetes has given the kubelet up, and an empty one that there is no Node.
  [[ $ready == True || $ready == False ]] && kubelet_runs "$1" "$lease" && wait_until 60 "$1 to be Ready" node_ready "$1"
}
