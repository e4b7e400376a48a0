# Tries new settings of kube-proxy or the pod network on this node as a canary, before the other nodes get them. Kubernetes alone would roll
# a DaemonSet out from node to node as soon as a pod has started, even if that pod breaks the network.
# An argument OBJECTS has Kubernetes objects in JSON, a line each.
# Uses addons/fields.sh (apply_fields), addons/manifests.sh (HAS_SECRETS, censor_chart_errors, manifest_fails, parse_manifest).
# Uses api/kube.sh (ERROR_FILE, kube), cluster/daemon-trial.jq (JQ_DAEMON_TRIAL), lib/columns.jq (JQ_COLUMNS).
# Uses lib/commands.sh (RUN_AGAIN, attempt, run_logged), lib/fault.sh (FAULT, fault), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LOG, STATE, as_number, die, not_checked, note), lib/records.sh (pick), lib/wait.sh (wait_until).
# Uses smoke-test/check-results.sh (has_only_skipped, skipped_checks, warn_of_skipped_checks).
# Uses smoke-test/check-runner.sh (CHECK_SECONDS, await_steady_seconds, with_shorter_waits).
# Uses smoke-test/cluster-smoke-test.sh (smoke_test_cluster), smoke-test/test-pods.sh (remove_probes).

# try_on_this_node NAME SETTING MANIFEST: runs the trial if the manifest changes existing DaemonSets or their ConfigMaps. The other nodes
# keep their pods until the caller applies the manifest. If this node does not work, the previous settings are put back, and the step ends.
# Its message names what was tried (NAME, such as `kube-proxy`), and the SETTING of the stack file that the user must correct.
try_on_this_node() {
  local file=$STATE/former-$1.json objects former applied worked_before=yes skipped_before
  objects=$(parse_manifest "$3" 2>"$ERROR_FILE" | jq -c '.items[]? // .') ||
    die "the manifest of $1 cannot be read: $(tail -n 1 "$ERROR_FILE")" "correct $2 in the stack file, then $RUN_AGAIN"
  # After an interrupted run the cluster has the new settings, and the file has the previous ones.
  if [[ -f $file ]]; then former=$(<"$file"); else former=$(installed_settings "$objects"); fi
  # At the first installation there is no DaemonSet, and so nothing that a trial could protect.
  [[ -n $(daemon_sets_among "$former") ]] || return 0
  write_if_changed "$file" 0600 "$former"
  # With the strategy OnDelete, Kubernetes replaces no pod by itself, so only the pods that are deleted here get the new settings.
  apply_settings "$(jq -c 'if .kind == "DaemonSet" then .spec.updateStrategy = {type: "OnDelete"} else . end' <<<"$objects")"
  applied=$(installed_settings "$objects")
  if [[ $(parts_for_pods <<<"$applied") != "$(parts_for_pods <<<"$former")" ]]; then
    note "trying the new settings of $1 on this node"
    # A first smoke test, limited to this node, shows whether the network works with the old pods. If not, the new pods need not pass the
    # test either: the change may be meant to repair the network, and one repaired node is not enough to pass.
    with_shorter_waits 30 smoke_test_cluster "$HOST_NAME" "$HOST_NAME" || worked_before=no
    skipped_before=$(skipped_checks)
    restart_daemons "$applied" || roll_back_daemons_and_die "$1" "$2" "$former" "$file"
    if [[ $worked_before == yes ]]; then
      passes_same_checks "$skipped_before" || roll_back_daemons_and_die "$1" "$2" "$former" "$file"
      warn_of_skipped_checks
    else
      not_checked "whether pods reach each other with the new settings of $1, because they did not before the change" \
        "see the smoke test at the end of this run"
    fi
    remove_probes
  fi
  rm -f "$file"
}

# apply_settings OBJECTS: applies them. If a chart has secret values, the errors are filtered, because they may quote those values.
apply_settings() {
  local said
  if [[ $HAS_SECRETS == no ]]; then
    run_logged apply_fields kubeadm-ha <<<"$1"
  elif ! said=$(apply_fields kubeadm-ha <<<"$1" 2>&1 >>"$LOG"); then
    manifest_fails "the pod network" "$(censor_chart_errors "$1" "$said")" "$1"
  fi
}

# passes_same_checks SKIPPED-BEFORE: runs the cluster's smoke test from this node. The test skips checks that a user's policy seems to
# prevent. If it skips a check that is not in SKIPPED-BEFORE, this function fails: that check passed before, so no policy is to blame.
passes_same_checks() {
  smoke_test_cluster "$HOST_NAME" "$HOST_NAME" || return 1
  has_only_skipped "$1" || fault "this passed before the change: $FAULT"
}

# installed_settings OBJECTS: prints the DaemonSets and ConfigMaps among the objects as the cluster has them, a line each.
installed_settings() {
  local wanted
  wanted=$(jq -c 'select(.kind == "DaemonSet" or .kind == "ConfigMap")' <<<"$1")
  [[ -z $wanted ]] || kube get --ignore-not-found -o json -f - <<<"$wanted" |
    jq -c '(.items[]? // .) | select(.kind != "List") | del(.status) | .metadata |= {name, namespace, labels, annotations}'
}

# parts_for_pods < OBJECTS: prints the parts of the objects that affect a pod.
parts_for_pods() {
  jq -cS '[.kind, .metadata.name, .data, .spec.template]'
}

# restart_daemons OBJECTS: replaces the DaemonSets' pods on this node, and succeeds if the new pods stay up.
restart_daemons() {
  local pods namespace pod count=0
  pods=$(daemon_pods_on_this_node "$1") || fault "its pods were not checked, because the API does not list them" || return 1
  while read -r namespace pod; do
    [[ -n $pod ]] || continue
    attempt kube -n "$namespace" delete pod "$pod" --ignore-not-found --timeout=120s
    count=$((count + 1))
  done <<<"$(pick daemon-pod 'namespace pod' <<<"$pods")"
  # The wait also ends when a pod has crashed, so daemons_run must confirm the start.
  wait_until "$CHECK_SECONDS" "the new pods" daemons_have_started "$1" "$count" && daemons_run "$1" "$count" ||
    fault "$(daemon_error "$1")" || return 1
  await_steady_seconds "$SECONDS"
  daemons_run "$1" "$count" || fault "$(daemon_error "$1")"
}

# daemon_sets_among OBJECTS: prints NAMESPACE/NAME of each DaemonSet.
daemon_sets_among() {
  jq -r 'select(.kind == "DaemonSet") | "\(.metadata.namespace)/\(.metadata.name)"' <<<"$1"
}

# daemon_pods_on_this_node OBJECTS: prints `NAMESPACE POD CONDITION` for each of the DaemonSets' pods on this node.
daemon_pods_on_this_node() {
  kube get pods -A --field-selector "spec.nodeName=$HOST_NAME" -o json |
    jq -r --arg daemons "$(daemon_sets_among "$1")" "$JQ_COLUMNS$JQ_DAEMON_TRIAL"' .items[] | select(.metadata.deletionTimestamp | not)
      | select("\(.metadata.namespace)/\(.metadata.ownerReferences[0].name)" | IN($daemons | splits("\n")))
      | "\(.metadata.namespace) \(.metadata.name) \(trial_condition | as_line)"'
}

# daemons_have_started OBJECTS COUNT: succeeds when the new pods run, or when one of them has crashed.
daemons_have_started() {
  daemons_run "$1" "$2" || [[ $(daemon_pods_on_this_node "$1") == *"does not stay up"* ]]
}

# daemons_run OBJECTS COUNT: succeeds if the DaemonSets have at least COUNT pods on this node, and all are ready. COUNT may be 0, because
# a DaemonSet may be for other nodes only.
daemons_run() {
  local pods
  pods=$(daemon_pods_on_this_node "$1") && [[ -z $(pick daemon-pod pod condition!=ready <<<"$pods") ]] &&
    (($(pick daemon-pod pod <<<"$pods" | wc -l) >= $(as_number "$2")))
}

# daemon_error OBJECTS: describes the first pod that does not work, or else any of them, with the last error in its log.
daemon_error() {
  local pods namespace pod condition said
  pods=$(daemon_pods_on_this_node "$1" 2>>"$LOG") || true
  # The pods that are not ready are listed before all pods, and `read` takes the first line.
  read -r namespace pod condition <<<"$({ pick daemon-pod line condition!=ready <<<"$pods" && echo "$pods"; } |
    pick daemon-pod 'namespace pod condition')"
  if [[ -z $pod ]]; then
    printf 'its DaemonSet has no pod here'
    return
  fi
  if [[ $HAS_SECRETS == yes ]]; then
    printf '%s' "the pod $pod $(sed -E 's/^ready$/runs/; s/^(is not ready).*/\1/' <<<"$condition"); its log may quote a secret value of the chart"
    return
  fi
  said=$(kube -n "$namespace" logs "$pod" --all-containers --tail=200 2>>"$LOG" | grep -E '^[EF][0-9]{4} |[Ee]rror|ERROR|FATAL|panic' | tail -n 1) || true
  printf '%.600s' "the pod $pod ${condition/#ready/runs}${said:+: $said}"
}

# roll_back_daemons_and_die NAME SETTING PREVIOUS-OBJECTS FILE: puts the previous objects back, deletes the file that kept them, and ends
# the step.
roll_back_daemons_and_die() {
  local why=$FAULT
  # The faults of restart_daemons begin with these words, and describe the pod already. Any other fault gets that description here.
  [[ $why == "the pod "* || $why == "its "* ]] || why+=$'\n    '$(daemon_error "$3")
  note "$why; rolling back to the previous settings"
  remove_probes
  # The objects are applied, not replaced. `kubectl replace` would become the fields' manager, and no later manifest could remove them.
  apply_settings "$3"
  rm -f "$4"
  restart_daemons "$3" || why+=$'\n'"    and with the previous settings: $FAULT"
  die "$1 does not work with the new settings: $why" \
    "correct $2 in the stack file, then $RUN_AGAIN; this node has its previous settings back, and no other node was changed"
}
