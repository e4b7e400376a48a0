# Runs the hooks of a Helm chart. The arguments OWNER, WHAT and ADDON are those of charts.sh.
# Uses addons/chart-hooks.jq (JQ_CHART_HOOKS), addons/charts.sh (placed_objects_in, time_limit), addons/manifests.jq (JQ_MANIFESTS).
# Uses addons/manifests.sh (apply_manifest), addons/pod-security.sh (require_admitted_pods).
# Uses addons/prune.sh (DATA_KINDS, find_object, is_deleted, on_object), addons/workloads.sh (wait_for_hook).
# Uses lib/commands.sh (RUN_AGAIN, run_or_die), lib/fault.sh (FAULT), lib/lib.sh (die, note), lib/wait.sh (wait_until).

# run_hooks OWNER WHAT ADDON EVENT: runs the hooks of an event such as pre-install. As with Helm, each hook ends before the next begins, and
# the hooks that have succeeded are only deleted after the last hook, which may need their ServiceAccount.
run_hooks() {
  local manifest objects hooks hook seconds title runs problem='' advice succeeded=()
  manifest=$(jq -r --arg event "$4" '.release.hooks[$event] // empty' <<<"$3")
  objects=$(placed_objects_in "$2" "$3" "$manifest") || exit
  [[ -n $objects ]] || return 0
  seconds=$(time_limit "$3")
  # A Job that Kubernetes deletes as soon as it ends would not show whether it has failed. So its time to live is raised to a minute.
  objects=$(jq -c 'if .kind == "Job" and .spec.ttlSecondsAfterFinished then .spec.ttlSecondsAfterFinished |= ([., 60] | max) else . end' <<<"$objects")
  mapfile -t hooks <<<"$objects"
  for hook in "${hooks[@]}"; do
    title="the $4 hook $(jq -r '"\(.kind)/\(.metadata.name)"' <<<"$hook") of $2"
    note "running $title"
    delete_hook "$hook" before-hook-creation "$seconds"
    apply_manifest "$1" "$title" "$hook"
    runs=$(jq "$JQ_CHART_HOOKS"' hook_runs' <<<"$hook")
    # A hook whose pod Pod Security refuses would never end.
    [[ $runs != true ]] || require_admitted_pods "$hook"
    if [[ $runs == true ]] && ! wait_for_hook "$hook" "$seconds"; then
      problem=$FAULT
      advice=$(jq -r "$JQ_CHART_HOOKS"' hook_advice' <<<"$hook")
      delete_hook "$hook" hook-failed "$seconds"
      break
    fi
    # The hook goes to the front, so the hooks are deleted in reverse order.
    succeeded=("$hook" "${succeeded[@]}")
  done
  for hook in "${succeeded[@]}"; do delete_hook "$hook" hook-succeeded "$seconds"; done
  [[ -z $problem ]] || die "$title $problem" "$advice. The next run repeats the hooks: correct that, then $RUN_AGAIN"
}

# delete_hook OBJECT POLICY SECONDS: deletes the hook if it has this delete policy. There are two differences from Helm:
# - An earlier Job or Pod is always deleted before the hook runs, so that a run can be repeated.
# - An object that holds data is never deleted.
delete_hook() {
  local entry found
  entry=$(jq -r --arg policy "$2" --arg data "$DATA_KINDS" "$JQ_MANIFESTS$JQ_CHART_HOOKS"' select(.kind | IN($data | splits(" ")) | not)
    | select(has_delete_policy($policy) or (hook_runs and $policy == "before-hook-creation")) | manifest_entry' <<<"$1")
  [[ -n $entry ]] || return 0
  found=$(find_object "$entry") || exit
  [[ -n $found ]] || return 0
  run_or_die "the hook $entry cannot be deleted" "delete it with kubectl, then $RUN_AGAIN" on_object delete "$entry" --wait=false
  wait_until "$3" "the deletion of the hook $entry" is_deleted "$entry" ||
    die "the hook $entry is still being deleted" "\`kubectl describe\` shows its finalizers; when it is gone, $RUN_AGAIN"
}
