# Runs the uninstall hooks of charts that have left the stack file, while prune.sh deletes their objects. By then the step no longer gets
# the chart. So a chart with the setting `uninstallHooks` stores these hooks in advance in its "record": the Secret that stands for its
# release (charts.sh), named RECORD_PREFIX plus the release's name. The record has the keys pre-delete and post-delete. Each key holds the
# add-on as compressed JSON, with only the hooks of that event.
# Uses addons/chart-hooks.sh (run_hooks), addons/charts.sh (RECORD_PREFIX), addons/manifests.sh (with_secrets_of).
# Uses addons/prune.sh (find_object), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (die).
# Uses lib/records.sh (among, pick).

# charts.sh refuses hooks that exceed this size. It is the 1 MiB that a Secret holds, in Base64, less some room for the release's revision.
MOST_HOOK_BYTES=1390000

# uninstall_data ADDON: prints the keys pre-delete and post-delete for the chart's record, as a JSON object. ADDON is the add-on as JSON.
uninstall_data() {
  local event addon
  for event in pre-delete post-delete; do
    addon=$(hooks_to_store "$1" "$event")
    [[ -z $addon ]] || gzip -n <<<"$addon" | base64 -w0 | jq -Rc --arg event "$event" '{($event): .}'
  done | jq -cs 'add // {}'
}

# hooks_to_store ADDON EVENT: prints the add-on with only what the hooks of this event need, or nothing if it has none to store. Of its
# secret values, only the fact that there are some is stored: `secrets` is ["hidden"] or [].
hooks_to_store() {
  jq -c --arg event "$2" 'select(.release | .uninstallHooks and .hooks[$event])
    | (if .release.secrets[0] == null then [] else ["hidden"] end) as $secrets
    | {namespace, timeoutSeconds, release: {hooks: {($event): .release.hooks[$event]}, secrets: $secrets}}' <<<"$1"
}

# stored_hooks NAMESPACE RECORD EVENT: prints what hooks_to_store gave for this event, or nothing if the record or its key is gone.
stored_hooks() {
  kube -n "$1" get secret "$2" --ignore-not-found -o "jsonpath={.data.$3}" | base64 -d | gzip -dcf
}

# release_secrets_among < ENTRIES: prints the entries that are charts' records. An entry is a line of the layout `object`.
release_secrets_among() {
  local secrets names
  secrets=$(pick object line kind=Secret group=-)
  names=$(pick object name <<<"$secrets" | grep "^$RECORD_PREFIX") || true
  among object name "$names" <<<"$secrets"
}

# run_uninstall_hooks OWNER UNINSTALLS LEAVING-ENTRIES EVENT: runs the hooks of EVENT for each record among the entries that are being
# pruned. Only releases that the plan has announced count: UNINSTALLS has a line `NAMESPACE RELEASE` for each.
run_uninstall_hooks() {
  local owner=$1 uninstalls=$2 leaving=$3 event=$4 namespace record entry
  while read -r namespace record entry; do
    grep -qxF "$namespace ${record#"$RECORD_PREFIX"}" <<<"$uninstalls" || continue
    with_advice_to_skip_hooks "$namespace" "$record" run_stored_hooks "$owner" "$entry" "$event" </dev/null
  done < <(release_secrets_among <<<"$leaving" | pick object 'namespace name line')
}

# with_advice_to_skip_hooks NAMESPACE RECORD COMMAND...: runs the command, and lets the advice of each of its errors say how to skip the
# hooks of this record.
with_advice_to_skip_hooks() {
  local RUN_AGAIN="$RUN_AGAIN. To go on without the uninstall hooks, first run \`kubectl -n $1 delete secret $2\`"
  "${@:3}"
}

# run_stored_hooks OWNER RECORD-ENTRY EVENT: runs the record's hooks of this event. Then it removes them from the record, because a later
# run may no longer find the objects that they need.
run_stored_hooks() {
  local owner=$1 entry=$2 event=$3 namespace record addon found
  read -r namespace record < <(pick object 'namespace name' <<<"$entry")
  addon=$(stored_hooks "$namespace" "$record" "$event") || die "the Secret $record in the namespace $namespace cannot be read" "$RUN_AGAIN"
  [[ -n $addon ]] || return 0
  with_secrets_of "$addon" run_hooks "$owner" "the release ${record#"$RECORD_PREFIX"}" "$addon" "$event"
  # A hook may have deleted the record.
  found=$(find_object "$entry") || exit
  [[ -z $found ]] || forget_hooks "$namespace" "$record" "$event"
}

# forget_hooks NAMESPACE RECORD EVENT: removes the event's hooks from the record.
forget_hooks() {
  run_logged kube -n "$1" patch secret "$2" --type merge -p "$(jq -nc --arg event "$3" '{data: {($event): null}}')"
}
