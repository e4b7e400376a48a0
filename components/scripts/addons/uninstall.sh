# Runs the uninstall hooks of charts that have left the stack file, while prune.sh deletes their objects. By then the step no longer gets
# the chart. So a chart with the setting `uninstallHooks` stores these hooks in advance in its "record": the Secret that stands for its
# release (charts.sh), named RECORD_PREFIX plus the release's name. The record has the keys pre-delete and post-delete. Each key holds the
# add-on as compressed JSON, with only the hooks of that event.
# Uses addons/chart-hooks.sh (run_hooks), addons/charts.sh (RECORD_PREFIX), addons/manifests.sh (with_secrets_of).
# Uses addons/prune.sh (find_object), api/kube.sh (kube), lib/commands.sh (run_logged), lib/lib.sh (die).

# charts.sh refuses hooks that exceed this size. It is the 1 MiB that a Secret holds, in Base64, less some room for the release's revision.
MOST_HOOK_BYTES=1390000

# uninstall_data ADDON: prints the keys pre-delete and post-delete for the chart's record, as a JSON object. ADDON is the add-on as JSON.
uninstall_data() {
  local event addon
  for event in pre-delete post-delete; do
    # Secret values are not stored. If the chart has any, `secrets` becomes ["hidden"], which is enough for with_secrets_of.
    addon=$(jq -c --arg event "$event" 'select(.release | .uninstallHooks and .hooks[$event])
      | {namespace, timeoutSeconds, release: (.release | {hooks: {($event): .hooks[$event]}, secrets: [.secrets[0] | values | "hidden"]})}' <<<"$1")
    [[ -z $addon ]] || gzip -n <<<"$addon" | base64 -w0 | jq -Rc --arg event "$event" '{($event): .}'
  done | jq -cs 'add // {}'
}

# release_secrets_among < ENTRIES: prints the entries that are charts' records.
release_secrets_among() {
  grep "^Secret - [^ ]* $RECORD_PREFIX" || true
}

# run_uninstall_hooks OWNER UNINSTALLS LEAVING-ENTRIES EVENT: runs the hooks of EVENT for each record among the entries that are being
# pruned. Only releases that the plan has announced count: UNINSTALLS has a line `NAMESPACE RELEASE` for each. Hooks that have succeeded are
# removed from the record, because a later run may no longer find the objects that they need.
run_uninstall_hooks() {
  # The local copy of RUN_AGAIN lets every error's advice say how to skip the hooks.
  local owner=$1 uninstalls=$2 event=$4 namespace name addon again=$RUN_AGAIN RUN_AGAIN
  while read -r _ _ namespace name; do
    grep -qxF "$namespace ${name#"$RECORD_PREFIX"}" <<<"$uninstalls" || continue
    RUN_AGAIN="$again. To go on without the uninstall hooks, first run \`kubectl -n $namespace delete secret $name\`"
    addon=$(kube -n "$namespace" get secret "$name" --ignore-not-found -o "jsonpath={.data.$event}" | base64 -d | gzip -dcf) ||
      die "the Secret $name in the namespace $namespace cannot be read" "$RUN_AGAIN"
    [[ -n $addon ]] || continue
    with_secrets_of "$addon" run_hooks "$owner" "the release ${name#"$RECORD_PREFIX"}" "$addon" "$event" </dev/null
    forget_hooks "$namespace" "$name" "$event" </dev/null
  done < <(release_secrets_among <<<"$3")
}

# forget_hooks NAMESPACE RECORD EVENT: removes the event's hooks from the record, unless a hook has deleted the record.
forget_hooks() {
  local found
  found=$(find_object "Secret - $1 $2") || exit
  [[ -z $found ]] || run_logged kube -n "$1" patch secret "$2" --type merge -p "$(jq -nc --arg event "$3" '{data: {($event): null}}')"
}
