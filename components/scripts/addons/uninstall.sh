# Runs the uninstall hooks of charts that have left the stack file, while prune.sh deletes their objects. The step no longer gets such a
# chart, so a chart with `uninstallHooks` keeps its hooks in the Secret that records its release (charts.sh). That Secret has the keys
# pre-delete and post-delete, each with a compressed add-on in JSON that has only the hooks of this event.
# Uses addons/charts.sh (has_secrets, run_hooks, time_limit), addons/prune.sh (find_object), lib/commands.sh (run_logged), lib/lib.sh (die).
# Uses node/node.sh (kube).

# A Secret holds 1 MiB. This is that size in Base64, less some room for the revision.
MOST_HOOK_BYTES=1390000

# uninstall_data ADDON: prints the keys pre-delete and post-delete for the chart's record, as a JSON object.
uninstall_data() {
  local event addon
  for event in pre-delete post-delete; do
    # Secret values are not stored. The word "hidden" stands in for them, so that has_secrets still gives `yes`.
    addon=$(jq -c --arg event "$event" 'select(.release | .uninstallHooks and .hooks[$event])
      | {namespace, timeoutSeconds, release: (.release | {hooks: {($event): .hooks[$event]}, secrets: [.secrets[0] | values | "hidden"]})}' <<<"$1")
    [[ -z $addon ]] || gzip -n <<<"$addon" | base64 -w0 | jq -Rc --arg event "$event" '{($event): .}'
  done | jq -cs 'add // {}'
}

# records_among < ENTRIES: prints those lines `KIND GROUP NAMESPACE NAME` that are the Secrets which record releases.
records_among() {
  grep "^Secret - [^ ]* $RECORD_PREFIX" || true
}

# run_uninstall_hooks OWNER LEAVING-ENTRIES EVENT: runs the hooks of the releases that the plan has named, for which UNINSTALLS has a line
# `NAMESPACE RELEASE`. Hooks that have succeeded leave the record, because the objects that they need may be gone in a later run.
run_uninstall_hooks() {
  # run_hooks reads HAS_SECRETS and LIMIT. RUN_AGAIN ends the advice in every error, and here also says how to skip the hooks.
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
  done < <(records_among <<<"$2")
}

# forget_hooks NAMESPACE RECORD EVENT: removes the event's hooks from the record, unless a hook has deleted the record.
forget_hooks() {
  local found
  found=$(find_object "Secret - $1 $2") || exit
  [[ -z $found ]] || run_logged kube -n "$1" patch secret "$2" --type merge -p "{\"data\": {\"$3\": null}}"
}
