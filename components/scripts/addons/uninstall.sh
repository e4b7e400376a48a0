# Runs the uninstall hooks of charts that have left the stack file, while prune.sh deletes their objects. By then the step no longer gets
# the chart. So a chart with the setting `uninstallHooks` stores these hooks in advance in its "record": the Secret that stands for its
# release (charts.sh), named RECORD_PREFIX plus the release's name. The record has the keys pre-delete and post-delete. Each key holds the
# add-on as compressed JSON, with only the hooks of that event.
# Uses addons/charts.sh (RECORD_PREFIX, has_secrets, run_hooks, time_limit), addons/prune.sh (find_object), api/kube.sh (kube).
# Uses lib/commands.sh (run_logged), lib/lib.sh (die).

# charts.sh refuses hooks that exceed this size. It is the 1 MiB that a Secret holds, in Base64, less some room for the release's revision.
MOST_HOOK_BYTES=1390000

# uninstall_data ADDON: prints the keys pre-delete and post-delete for the chart's record, as a JSON object. ADDON is the add-on as JSON.
uninstall_data() {
  local event addon
  for event in pre-delete post-delete; do
    # Secret values are not stored. If the chart has any, `secrets` becomes ["hidden"], so that has_secrets still prints `yes` for it.
    addon=$(jq -c --arg event "$event" 'select(.release | .uninstallHooks and .hooks[$event])
      | {namespace, timeoutSeconds, release: (.release | {hooks: {($event): .hooks[$event]}, secrets: [.secrets[0] | values | "hidden"]})}' <<<"$1")
    [[ -z $addon ]] || gzip -n <<<"$addon" | base64 -w0 | jq -Rc --arg event "$event" '{($event): .}'
  done | jq -cs 'add // {}'
}

# release_secrets_among < ENTRIES: prints the entries that are charts' records.
# An entry is a line `KIND GROUP NAMESPACE NAME`, with `-` for none.
release_secrets_among() {
  grep "^Secret - [^ ]* $RECORD_PREFIX" || true
}

# run_uninstall_hooks OWNER LEAVING-ENTRIES EVENT: runs the hooks of EVENT for each record among the entries that are being pruned. OWNER,
# such as `addons`, is passed on to run_hooks. Only releases that the plan has announced count: UNINSTALLS has a line `NAMESPACE RELEASE`
# for each. Hooks that have succeeded are removed from the record, because a later run may no longer find the objects that they need.
run_uninstall_hooks() {
  # run_hooks reads HAS_SECRETS and LIMIT. RUN_AGAIN is the end of every error's advice. Its local copy also says how to skip the hooks.
  local namespace name addon HAS_SECRETS LIMIT again=$RUN_AGAIN RUN_AGAIN
  while read -r _ _ namespace name; do
    grep -qxF "$namespace ${name#"$RECORD_PREFIX"}" <<<"${UNINSTALLS:-}" || continue
    RUN_AGAIN="$again. To go on without the uninstall hooks, first run \`kubectl -n $namespace delete secret $name\`"
    addon=$(kube -n "$namespace" get secret "$name" --ignore-not-found -o "jsonpath={.data.$3}" | base64 -d | gzip -dcf) ||
      die "the Secret $name in the namespace $namespace cannot be read" "$RUN_AGAIN"
    [[ -n $addon ]] || continue
    HAS_SECRETS=$(has_secrets "$addon")
    LIMIT=$(time_limit "$addon")
    run_hooks "$1" "the release ${name#"$RECORD_PREFIX"}" "$addon" "$3" </dev/null
    forget_hooks "$namespace" "$name" "$3" </dev/null
  done < <(release_secrets_among <<<"$2")
}

# forget_hooks NAMESPACE RECORD EVENT: removes the event's hooks from the record, unless a hook has deleted the record.
forget_hooks() {
  local found
  found=$(find_object "Secret - $1 $2") || exit
  [[ -z $found ]] || run_logged kube -n "$1" patch secret "$2" --type merge -p "{\"data\": {\"$3\": null}}"
}
