# Tries new settings of kube-proxy or the pod network on this node as a canary, before the other nodes get them. Kubernetes alone would roll
# a DaemonSet out from node to node as soon as a pod has started, even if that pod breaks the network.
# An argument OBJECTS has Kubernetes objects in JSON, a line each.
# Uses addons/fields.sh (apply_fields), addons/manifests.sh (HAS_SECRETS, censor_chart_errors, manifest_fails, parse_manifest).
# Uses api/kube.sh (ERROR_FILE, kube), cluster/daemon-pods.sh (daemon_error, daemon_sets_among, restart_daemons).
# Uses lib/commands.sh (RUN_AGAIN, run_logged), lib/fault.sh (FAULT, fault), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LOG, STATE, die, not_checked, note).
# Uses smoke-test/check-results.sh (has_only_skipped, skipped_checks, warn_of_skipped_checks).
# Uses smoke-test/check-runner.sh (with_shorter_waits), smoke-test/cluster-smoke-test.sh (smoke_test_cluster).
# Uses smoke-test/test-pods.sh (remove_probes).

# try_on_this_node NAME SETTING MANIFEST: runs the trial if the manifest changes existing DaemonSets or their ConfigMaps. The other nodes
# keep their pods until the caller applies the manifest. If this node does not work, the previous settings are put back, and the step ends.
# Its message names what was tried (NAME, such as `kube-proxy`), and the SETTING of the stack file that the user must correct.
try_on_this_node() {
  local name=$1 setting=$2 manifest=$3 objects former applied
  objects=$(parse_manifest "$manifest" 2>"$ERROR_FILE" | jq -c '.items[]? // .') ||
    die "the manifest of $name cannot be read: $(tail -n 1 "$ERROR_FILE")" "correct $setting in the stack file, then $RUN_AGAIN"
  former=$(former_settings "$name" "$objects")
  # At the first installation there is no DaemonSet, and so nothing that a trial could protect.
  [[ -n $(daemon_sets_among "$former") ]] || return 0
  write_if_changed "$(former_settings_file "$name")" 0600 "$former"
  apply_without_rollout "$objects"
  applied=$(installed_settings "$objects")
  if [[ $(parts_for_pods <<<"$applied") != "$(parts_for_pods <<<"$former")" ]]; then
    try_new_pods "$name" "$setting" "$former" "$applied"
  fi
  rm -f "$(former_settings_file "$name")"
}

# try_new_pods NAME SETTING FORMER-OBJECTS APPLIED-OBJECTS: replaces this node's pods and tests them. If they fail, it rolls back.
try_new_pods() {
  local name=$1 setting=$2 former=$3 applied=$4 worked_before=yes skipped_before
  note "trying the new settings of $name on this node"
  # A first smoke test, limited to this node, shows whether the network works with the old pods. If not, the new pods need not pass the
  # test either: the change may be meant to repair the network, and one repaired node is not enough to pass.
  with_shorter_waits 30 smoke_test_cluster "$HOST_NAME" "$HOST_NAME" || worked_before=no
  skipped_before=$(skipped_checks)
  restart_daemons "$applied" || roll_back_daemons_and_die "$name" "$setting" "$former" "$FAULT"
  if [[ $worked_before == no ]]; then
    not_checked "whether pods reach each other with the new settings of $name, because they did not before the change" \
      "see the smoke test at the end of this run"
  elif passes_same_checks "$skipped_before"; then
    warn_of_skipped_checks
  else
    roll_back_daemons_and_die "$name" "$setting" "$former" "$(describe_failed_check "$FAULT" "$former")"
  fi
  remove_probes
}

# passes_same_checks SKIPPED-BEFORE: runs the cluster's smoke test from this node. The test skips checks that a user's policy seems to
# prevent. If it skips a check that is not in SKIPPED-BEFORE, this function fails: that check passed before, so no policy is to blame.
passes_same_checks() {
  smoke_test_cluster "$HOST_NAME" "$HOST_NAME" || return 1
  has_only_skipped "$1" || fault "this passed before the change: $FAULT"
}

# describe_failed_check FAULT OBJECTS: prints the smoke test's fault. Unless that is about a pod, it adds how the DaemonSets' pods are.
describe_failed_check() {
  printf '%s' "$1"
  [[ $1 == "the pod "* ]] || printf '\n    %s' "$(daemon_error "$2")"
}

# roll_back_daemons_and_die NAME SETTING FORMER-OBJECTS WHY: puts the former objects back, and ends the step.
roll_back_daemons_and_die() {
  local name=$1 setting=$2 former=$3 why=$4
  note "$why; rolling back to the previous settings"
  remove_probes
  # The objects are applied, not replaced. `kubectl replace` would become the fields' manager, and no later manifest could remove them.
  apply_settings "$former"
  rm -f "$(former_settings_file "$name")"
  restart_daemons "$former" || why+=$'\n'"    and with the previous settings: $FAULT"
  die "$name does not work with the new settings: $why" \
    "correct $setting in the stack file, then $RUN_AGAIN; this node has its previous settings back, and no other node was changed"
}

# former_settings NAME OBJECTS: prints the settings from before the trial. After an interrupted run only the file still has them.
former_settings() {
  local file
  file=$(former_settings_file "$1")
  if [[ -f $file ]]; then cat "$file"; else installed_settings "$2"; fi
}

# former_settings_file NAME: prints the path of the file that keeps the former settings during a trial.
former_settings_file() {
  echo "$STATE/former-$1.json"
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

# apply_without_rollout OBJECTS: applies them with the strategy OnDelete, so that only the pods that are deleted get the new settings.
apply_without_rollout() {
  apply_settings "$(jq -c 'if .kind == "DaemonSet" then .spec.updateStrategy = {type: "OnDelete"} else . end' <<<"$1")"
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
