# Runs the hooks of a Helm chart. A HOOK is a Kubernetes object in JSON. OWNER says whose objects the hooks become, such as `addons`.
# Uses addons/chart-hooks.jq (JQ_CHART_HOOKS), addons/charts.sh (placed_objects_in, time_limit), addons/manifests.jq (JQ_MANIFESTS).
# Uses addons/manifests.sh (apply_manifest), addons/pod-security.sh (require_admitted_pods).
# Uses addons/prune.sh (DATA_KINDS, find_object, is_deleted, on_object), addons/workloads.sh (wait_for_hook).
# Uses lib/commands.sh (RUN_AGAIN, run_or_die), lib/fault.sh (FAULT), lib/lib.sh (die, note), lib/wait.sh (wait_until).

# run_hooks OWNER ADDON-TITLE ADDON-JSON EVENT: runs the hooks of an event such as pre-install. As with Helm, each hook ends before the next
# begins, and the hooks that have succeeded are only deleted after the last hook, which may need their ServiceAccount.
run_hooks() {
  local owner=$1 addon_title=$2 addon=$3 event=$4 manifest objects hooks hook seconds title succeeded=()
  manifest=$(jq -r --arg event "$event" '.release.hooks[$event] // empty' <<<"$addon")
  objects=$(placed_objects_in "$addon_title" "$addon" "$manifest") || exit
  [[ -n $objects ]] || return 0
  seconds=$(time_limit "$addon")
  objects=$(jq -c "$JQ_CHART_HOOKS"' kept_for_a_minute' <<<"$objects")
  mapfile -t hooks <<<"$objects"
  for hook in "${hooks[@]}"; do
    title="the $event hook $(jq -r '"\(.kind)/\(.metadata.name)"' <<<"$hook") of $addon_title"
    run_one_hook "$owner" "$title" "$hook" "$seconds" "${succeeded[@]}"
    # The hook goes to the front, so the hooks are deleted in reverse order.
    succeeded=("$hook" "${succeeded[@]}")
  done
  delete_hooks_at hook-succeeded "$seconds" "${succeeded[@]}"
}

# run_one_hook OWNER TITLE HOOK SECONDS SUCCEEDED-HOOK...: applies the hook, and waits for the end of a Job or a Pod. If that fails, it
# cleans up after this hook and the earlier ones, and ends the step.
run_one_hook() {
  local owner=$1 title=$2 hook=$3 seconds=$4 succeeded=("${@:5}") runs problem advice
  note "running $title"
  delete_hooks_at before-hook-creation "$seconds" "$hook"
  apply_manifest "$owner" "$title" "$hook"
  runs=$(jq "$JQ_CHART_HOOKS"' hook_runs' <<<"$hook")
  [[ $runs == true ]] || return 0
  # A hook whose pod Pod Security refuses would never end.
  require_admitted_pods "$hook"
  if ! wait_for_hook "$hook" "$seconds"; then
    problem=$FAULT
    advice=$(jq -r "$JQ_CHART_HOOKS"' hook_advice' <<<"$hook")
    delete_hooks_at hook-failed "$seconds" "$hook"
    delete_hooks_at hook-succeeded "$seconds" "${succeeded[@]}"
    die "$title $problem" "$advice. The next run repeats the hooks: correct that, then $RUN_AGAIN"
  fi
}

# delete_hooks_at POLICY SECONDS HOOK...: deletes those of the hooks that are due at this delete policy of Helm's.
delete_hooks_at() {
  local policy=$1 seconds=$2 hook entry
  for hook in "${@:3}"; do
    entry=$(jq -r --arg policy "$policy" --arg data_kinds "$DATA_KINDS" "$JQ_MANIFESTS$JQ_CHART_HOOKS"'
      select(is_due_at($policy; $data_kinds)) | manifest_entry' <<<"$hook")
    [[ -z $entry ]] || delete_hook "$entry" "$seconds"
  done
}

# delete_hook ENTRY SECONDS: deletes the object if it exists, and waits until it is gone. ENTRY is a line such as `Job batch shop migrate`.
delete_hook() {
  local entry=$1 seconds=$2 found
  found=$(find_object "$entry") || exit
  [[ -n $found ]] || return 0
  run_or_die "the hook $entry cannot be deleted" "delete it with kubectl, then $RUN_AGAIN" on_object delete "$entry" --wait=false
  wait_until "$seconds" "the deletion of the hook $entry" is_deleted "$entry" ||
    die "the hook $entry is still being deleted" "\`kubectl describe\` shows its finalizers; when it is gone, $RUN_AGAIN"
}
