# Draining a node, and whether its kubelet runs. `kube` has the rights of the administrator, or on a worker those of its kubelet.

# This file exists while the node is unschedulable because of one of our steps.
CORDONED=$STATE/cordoned
# Where the user sets DRAIN_SECONDS.
DRAIN_SETTING=kubernetes.rollout.drainSeconds

# lease_of NODE: prints when its kubelet last renewed its lease, and for how many seconds that holds. It prints nothing if there is no
# lease.
lease_of() {
  kube -n kube-node-lease get lease "$1" --ignore-not-found -o 'jsonpath={.spec.renewTime} {.spec.leaseDurationSeconds}'
}

# lease_moved NODE LEASE: has its kubelet renewed its lease since then?
lease_moved() {
  local now
  now=$(lease_of "$1") || return 1
  [[ -n $now && $now != "$2" ]]
}

# renews_lease NODE LEASE: succeeds if its kubelet is alive. A kubelet renews its lease four times within the lease's duration, so half of
# that is long enough to wait.
renews_lease() {
  [[ -n $2 ]] && wait_until $((${2#* } / 2)) "$1 to renew its lease" lease_moved "$1" "$2"
}

# kubelet_runs NODE LEASE: works like renews_lease, but ends the step if the API does not answer, which would look like a dead kubelet.
kubelet_runs() {
  local now
  [[ -n $2 ]] || return 1
  if renews_lease "$1" "$2"; then return; fi
  now=$(lease_of "$1") || cannot_check "whether the kubelet of $1 runs" "see that the API answers"
  [[ -n $now && $now != "$2" ]]
}

# own_lease: prints the lease of this node, or `unknown` if the API does not answer.
own_lease() {
  lease_of "$HOST_NAME" 2>>"$LOG" || printf unknown
}

# wait_for_own_lease SECONDS LEASE: waits until this node's kubelet has renewed the lease that own_lease has printed.
wait_for_own_lease() {
  local before=$2
  wait_until "$1" "the kubelet" own_lease_moved
}

# own_lease_moved: an unknown lease is read first, because any old one would differ from it.
own_lease_moved() {
  [[ $before != unknown ]] || before=$(own_lease)
  [[ $before != unknown ]] && lease_moved "$HOST_NAME" "$before"
}

# drain NODE: evicts its pods, with the grace period that they ask for. If that fails, the node becomes schedulable again, unless it was
# cordoned before. A node whose kubelet does not run is not drained: it may count as Ready for another 40 seconds, but nothing there can end
# its pods.
drain() {
  local name=$1 ready lease cordoned said held
  { ready=$(readiness_of "$name") && lease=$(lease_of "$name"); } ||
    die "the API does not say whether $name runs, so it was not drained" "see that the API answers, then $RUN_AGAIN"
  [[ $ready == True ]] && kubelet_runs "$name" "$lease" || return 0
  cordoned=$(kube get node "$name" -o 'jsonpath={.spec.unschedulable}') ||
    cannot_check "whether $name is cordoned, so it was not drained" "see that the API answers"
  note "draining $name"
  if said=$(kube drain "$name" --ignore-daemonsets --delete-emptydir-data --force --timeout="${DRAIN_SECONDS}s" 2>&1); then
    wait_until 60 "the volumes of $name to be detached" has_no_volumes "$name" || note "$name still has volumes"
    return
  fi
  printf '%s\n' "$said" >>"$LOG"
  held=$(held_by "$name" 2>>"$LOG") || true
  [[ $cordoned == true ]] || run_logged kube uncordon "$name"
  die "$name could not be drained in $DRAIN_SECONDS s:
${held:-$(tail -n 3 <<<"$said" | cut -c 1-300 | sed 's/^/    /')}" \
    "let these pods run elsewhere (more replicas, other nodes), give them more time ($DRAIN_SETTING),\
 or delete their PodDisruptionBudget for now; then $RUN_AGAIN"
}

drain_this_node() {
  local cordoned
  # `drain` leaves out a node that is not Ready, as it may be for a moment after a restart of its kubelet.
  wait_until 60 "the node to be Ready" node_ready "$HOST_NAME" || true
  cordoned=$(kube get node "$HOST_NAME" -o 'jsonpath={.spec.unschedulable}')
  # A node that the user has cordoned stays cordoned.
  [[ $cordoned == true ]] || write_if_changed "$CORDONED" 0600 yes
  # `drain` runs in a subshell, so that the cordon can be ended after it has failed. It has printed its own message then.
  if ! (drain "$HOST_NAME"); then
    end_cordon
    exit 1
  fi
}

# end_cordon: makes the node schedulable if one of our steps has cordoned it, even in an interrupted run.
end_cordon() {
  [[ -f $CORDONED ]] || return 0
  run_logged kube uncordon "$HOST_NAME"
  rm -f "$CORDONED"
}

# has_no_volumes NODE: succeeds when its kubelet has reported that. If the kubelet ends earlier, Kubernetes attaches the volumes elsewhere
# only after six minutes.
has_no_volumes() {
  local volumes
  volumes=$(kube get node "$1" -o 'jsonpath={.status.volumesInUse}{.status.volumesAttached}') && [[ -z $volumes ]]
}

# held_by NODE: prints the pods that keep it from being drained, a line each, with the PodDisruptionBudget that prevents the eviction.
held_by() {
  {
    kube get pods -A --field-selector "spec.nodeName=$1" -o json
    kube get poddisruptionbudgets -A -o json
  } | jq -rs '
    .[1].items as $budgets | .[0].items[]
    | select([.metadata.ownerReferences[]?.kind] | any(. == "DaemonSet" or . == "Node") | not)
    | select(.status.phase != "Succeeded" and .status.phase != "Failed")
    | . as $pod
    | [$budgets[] | select(.metadata.namespace == $pod.metadata.namespace and .status.disruptionsAllowed == 0
        and .spec.selector.matchLabels and (.spec.selector.matchLabels | to_entries | all($pod.metadata.labels[.key] == .value)))
        | "the PodDisruptionBudget \(.metadata.name) allows no eviction now"]
    | .[0] // (if $pod.metadata.deletionTimestamp then "has \($pod.spec.terminationGracePeriodSeconds) s to end" else "is still there" end)
    | "    \($pod.metadata.namespace)/\($pod.metadata.name): \(.)"'
}

# node_ready NODE: succeeds if the API has it as Ready, which is still so for 40 seconds after a host has lost power.
node_ready() {
  [[ $(readiness_of "$1") == True ]]
}

readiness_of() {
  kube get node "$1" --ignore-not-found -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'
}
