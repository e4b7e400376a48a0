# Restarts and watches the pods that DaemonSets have on this node. An argument OBJECTS has Kubernetes objects in JSON, a line each, of which
# only the DaemonSets count.
# Uses addons/manifests.sh (HAS_SECRETS), api/kube.sh (kube), cluster/daemon-pods.jq (JQ_DAEMON_PODS), lib/columns.jq (JQ_COLUMNS).
# Uses lib/commands.sh (attempt), lib/fault.sh (fault), lib/lib.sh (LOG, as_number), lib/records.sh (pick), lib/wait.sh (wait_until).
# Uses smoke-test/check-runner.sh (CHECK_SECONDS, await_steady_seconds).

# restart_daemons OBJECTS: replaces the DaemonSets' pods on this node, and succeeds if the new pods stay up. Otherwise FAULT says why not.
restart_daemons() {
  local objects=$1 pods namespace pod count=0
  pods=$(daemon_pods_on_this_node "$objects") || fault "its pods were not checked, because the API does not list them" || return 1
  while read -r namespace pod; do
    [[ -n $pod ]] || continue
    attempt kube -n "$namespace" delete pod "$pod" --ignore-not-found --timeout=120s
    count=$((count + 1))
  done <<<"$(pick daemon-pod 'namespace pod' <<<"$pods")"
  daemons_stay_up "$objects" "$count" || fault "$(daemon_error "$objects")"
}

# daemons_stay_up OBJECTS COUNT: waits for the new pods, and succeeds if they run, and still do a little later.
daemons_stay_up() {
  local objects=$1 count=$2
  wait_until "$CHECK_SECONDS" "the new pods" daemons_run_or_crash "$objects" "$count" || return 1
  daemons_run "$objects" "$count" || return 1
  await_steady_seconds "$SECONDS"
  daemons_run "$objects" "$count"
}

# daemons_run_or_crash OBJECTS COUNT: succeeds when the new pods run, or when one of them has crashed.
daemons_run_or_crash() {
  daemons_run "$1" "$2" || [[ -n $(daemon_pods_on_this_node "$1" | pick daemon-pod pod state=crashed) ]]
}

# daemons_run OBJECTS COUNT: succeeds if the DaemonSets have at least COUNT pods on this node, and all are ready. COUNT may be 0, because
# a DaemonSet may be for other nodes only.
daemons_run() {
  local pods
  pods=$(daemon_pods_on_this_node "$1") || return 1
  [[ -z $(pick daemon-pod pod state!=ready <<<"$pods") ]] || return 1
  (($(pick daemon-pod pod <<<"$pods" | wc -l) >= $(as_number "$2")))
}

# daemon_error OBJECTS: describes the first pod that does not work, or else any of them, with the last error in its log.
daemon_error() {
  local pods unready namespace pod state why said
  local -A words_for=([ready]=runs [crashed]="does not stay up" [starting]="is not ready")
  pods=$(daemon_pods_on_this_node "$1" 2>>"$LOG") || true
  unready=$(pick daemon-pod 'namespace pod state why' state!=ready <<<"$pods")
  read -r namespace pod state why <<<"${unready:-$pods}"
  if [[ -z $pod ]]; then
    printf 'its DaemonSet has no pod here'
  elif [[ $HAS_SECRETS == yes ]]; then
    printf '%s' "the pod $pod ${words_for[$state]}; its log may quote a secret value of the chart"
  else
    said=$(last_logged_error "$namespace" "$pod") || true
    printf '%.600s' "the pod $pod ${words_for[$state]}${why:+ $why}${said:+: $said}"
  fi
}

# last_logged_error NAMESPACE POD: prints the last error in the pod's log.
last_logged_error() {
  kube -n "$1" logs "$2" --all-containers --tail=200 2>>"$LOG" | grep -E '^[EF][0-9]{4} |[Ee]rror|ERROR|FATAL|panic' | tail -n 1
}

# daemon_pods_on_this_node OBJECTS: prints `NAMESPACE POD ready|crashed|starting [WHY]` for each of the DaemonSets' pods on this node.
daemon_pods_on_this_node() {
  kube get pods -A --field-selector "spec.nodeName=$HOST_NAME" -o json |
    jq -r --arg daemons "$(daemon_sets_among "$1")" "$JQ_COLUMNS$JQ_DAEMON_PODS"' .items[] | select(.metadata.deletionTimestamp | not)
      | select("\(.metadata.namespace)/\(.metadata.ownerReferences[0].name)" | IN($daemons | splits("\n")))
      | "\(.metadata.namespace) \(.metadata.name) \(daemon_pod_state | as_line)"'
}

# daemon_sets_among OBJECTS: prints NAMESPACE/NAME of each DaemonSet.
daemon_sets_among() {
  jq -r 'select(.kind == "DaemonSet") | "\(.metadata.namespace)/\(.metadata.name)"' <<<"$1"
}
