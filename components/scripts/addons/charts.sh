# Installs a Helm chart without Helm, for the step apply-manifests. The chart arrives rendered; this file runs its hooks around the apply,
# and keeps the record of its release. The functions take these arguments:
# - ADDON is the add-on's JSON (config/sources/addons.ts), and OBJECTS are JSON lines. Both may have secrets, so no program gets them as
#   an argument.
# - WHAT names the add-on in messages. OWNER says whose objects they are, such as `addons` or `pod-network` (manifests.sh).
#
# The record tells the next run which rendering of the chart is installed, and so whether hooks must run. It is a Secret in the release's
# namespace, and is written when the last hook has succeeded. So it is missing after a first installation that has failed. It is deleted
# with its namespace, and a restore of etcd rolls it back together with the objects.
#
# In this file, a takeover means that Helm has installed the release, and that kubeadm-ha now makes it its own (helm-release.sh).
# Uses addons/helm-release.sh (TAKING_OVER, helm_objects, helm_revisions, take_fields).
# Uses addons/manifests.sh (OBJECT_FUNCTIONS, apply_manifest, objects_in), addons/pod-security.sh (require_admitted_pods).
# Uses addons/prune.sh (DATA_KINDS, find_object, is_deleted, on_object), addons/uninstall.sh (MOST_HOOK_BYTES, uninstall_data).
# Uses addons/workloads.sh (pause_unless, read_states, wait_for_workloads), api/kube.sh (kube).
# Uses lib/commands.sh (RUN_AGAIN, run_logged, run_or_die), lib/lib.sh (die, note), lib/wait.sh (wait_until).

# A hook may run, and an add-on may take to get ready, for this long, unless the add-on says otherwise.
TIMEOUT_SECONDS=300
# The record's name is this prefix and the release's name.
RECORD_PREFIX=kubeadm-ha-release-

# addon_objects WHAT ADDON JQ-PATH: prints the objects of the manifest at that path in ADDON, as placed_objects does.
addon_objects() {
  local manifest objects
  manifest=$(jq -r "$3 // empty" <<<"$2") || return 1
  [[ -n $manifest ]] || return 0
  objects=$(objects_in "$1" "$manifest") || return 1
  placed_objects "$2" <<<"$objects"
}

# placed_objects ADDON < OBJECTS: prints the objects, without the hooks whose events the add-on lists in `skippedHooks`. An object without a
# namespace gets the add-on's namespace. kubectl ignores that namespace for a kind that has none.
placed_objects() {
  jq -c --argjson addon "$(jq -c '{namespace, skippedHooks}' <<<"$1")" '
    select(.metadata.annotations["helm.sh/hook"] | IN($addon.skippedHooks[]?) | not)
    | if $addon.namespace and (.metadata.namespace // "") == "" then .metadata.namespace = $addon.namespace else . end'
}

# release_objects WHAT ADDON: prints the objects that a chart has besides its manifest: its record, and all hooks but the uninstall hooks.
# Callers count these objects as wanted, so that they are not pruned while the chart has them.
release_objects() {
  may_be_chart "$2" || return 0
  addon_objects "$1" "$2" '([.release.hooks // {} | del(.["pre-delete", "post-delete"])[]] | join("\n---\n"))' && release_record "$2"
}

# may_be_chart ADDON: a quick test that fails for a plain manifest, which saves many starts of jq.
may_be_chart() {
  [[ $1 == *'"release"'* ]]
}

# release_record ADDON: prints the Secret that records the chart's release, or nothing if the add-on is no chart.
release_record() {
  may_be_chart "$1" || return 0
  # The Secret has the revision, which identifies this rendering of the chart. uninstall_data adds the uninstall hooks, if any are kept.
  jq -c --arg prefix "$RECORD_PREFIX" --slurpfile hooks <(uninstall_data "$1") 'select(.release) | {apiVersion: "v1", kind: "Secret",
    type: "kubeadm-ha/release", metadata: {name: ($prefix + .release.name), namespace}, data: ({revision: (.release.revision | @base64)} + $hooks[0])}' <<<"$1"
}

# time_limit ADDON: prints the add-on's time limit in seconds, which callers keep in LIMIT.
time_limit() {
  jq -r ".timeoutSeconds // $TIMEOUT_SECONDS" <<<"$1"
}

# has_secrets ADDON: prints `yes` if the chart has secret values, and else `no`. It also takes a list of add-ons. Callers keep the answer
# in HAS_SECRETS, with which manifests.sh censors the API's errors.
has_secrets() {
  jq -r 'if [.] | flatten | any(.release.secrets[0]) then "yes" else "no" end' <<<"$1"
}

# release_change ADDON: compares the chart with its record in the cluster. It prints `install`, `takeover` (helm-release.sh), `upgrade`, or
# `record` if only the uninstall hooks differ. It prints nothing if the cluster has this rendering, or if the add-on is no chart.
release_change() {
  local record change revisions
  record=$(release_record "$1") || return 1
  [[ -n $record ]] || return 0
  # jq compares the data of the cluster's record with the wanted data. During a takeover the record's revision is TAKING_OVER, so that the
  # next run resumes a takeover that was interrupted.
  change=$(jq -c 'del(.data)' <<<"$record" | kube get --ignore-not-found -o json -f - |
    jq -rn --arg taking "$TAKING_OVER" --slurpfile wanted <(printf %s "$record") '[inputs | .items[]? // . | select(.kind == "Secret").data][0]
    | if . == null then "install" elif .revision == ($taking | @base64) then "takeover"
      elif .revision != $wanted[0].data.revision then "upgrade" elif . != $wanted[0].data then "record" else empty end') || return 1
  # Without our record, the chart is only new if Helm has no release of that name either. Otherwise this is a takeover.
  [[ $change != install ]] || revisions=$(helm_revisions "$1") || return 1
  if [[ -n ${revisions:-} ]]; then echo takeover; else echo "$change"; fi
}

# install_with OWNER WHAT ADDON OBJECTS COMMAND...: installs or upgrades an add-on. COMMAND applies the objects. For a chart that is new or
# has changed, the hooks run before and after COMMAND, and the record is written last. If the add-on has `wait`, its workloads are awaited.
# After a takeover, end_takeover writes the record. The caller may name another function with the same arguments in AFTER_TAKEOVER.
install_with() {
  local for_owner=$1 label=$2 addon_json=$3 change event='' waits record installed_by_helm=''
  # The functions called here read HAS_SECRETS and LIMIT.
  local HAS_SECRETS LIMIT
  HAS_SECRETS=$(has_secrets "$addon_json")
  LIMIT=$(time_limit "$addon_json")
  waits=$(jq -r .wait <<<"$addon_json")
  record=$(release_record "$addon_json")
  # MOST_HOOK_BYTES is what fits into a Secret.
  ((${#record} <= MOST_HOOK_BYTES)) || die "the uninstall hooks of $label are too large for a Secret" "remove its \`uninstallHooks\`, then $RUN_AGAIN"
  change=$(release_change "$addon_json") || die "the record of $label cannot be read" "$RUN_AGAIN when the API answers"
  # The event chooses the hooks. No hook runs if only the record changes.
  case $change in
    install)
      event=install
      prepare_release "$@"
      ;;
    upgrade) event=upgrade ;;
    takeover)
      event=upgrade
      installed_by_helm=$(helm_objects "$label" "$addon_json") || exit
      prepare_release "$@"
      ;;
  esac
  [[ -z $event ]] || run_hooks "$for_owner" "$label" "$addon_json" "pre-$event"
  # `${@:1:4}` is OWNER WHAT ADDON OBJECTS, and `${@:5}` is COMMAND. take_fields gives the fields that Helm owns to our field manager.
  [[ $change != takeover ]] || take_fields "${@:1:4}" "$installed_by_helm"
  "${@:5}"
  [[ $waits != true ]] || wait_for_workloads "$label" "$4" "$LIMIT"
  [[ -z $event ]] || run_hooks "$for_owner" "$label" "$addon_json" "post-$event"
  if [[ $change == takeover ]]; then
    "${AFTER_TAKEOVER:-end_takeover}" "${@:1:4}" "$installed_by_helm"
  elif [[ -n $change ]]; then
    apply_manifest "$for_owner" "the record of $label" "$record"
  fi
}

# prepare_release OWNER WHAT ADDON OBJECTS: creates the chart's CRDs and namespaces, which its first hooks may need.
prepare_release() {
  local namespace found
  apply_manifest "$1" "$2" "$(jq -c 'select(.kind | IN("Namespace", "CustomResourceDefinition"))' <<<"$4")"
  namespace=$(jq -r .namespace <<<"$3")
  found=$(kube get namespace "$namespace" --ignore-not-found -o name)
  [[ -n $found ]] || run_logged kube create namespace "$namespace"
}

# run_hooks OWNER WHAT ADDON EVENT: runs the hooks of an event such as pre-install. As with Helm, each hook ends before the next begins, and
# the hooks that have succeeded are only deleted after the last hook, which may need their ServiceAccount.
run_hooks() {
  local objects hooks hook title problem='' advice succeeded=()
  objects=$(addon_objects "$2" "$3" ".release.hooks[\"$4\"]") || exit
  [[ -n $objects ]] || return 0
  # A Job that Kubernetes deletes as soon as it ends would not show whether it has failed. So its time to live is raised to a minute.
  objects=$(jq -c 'if .kind == "Job" and .spec.ttlSecondsAfterFinished then .spec.ttlSecondsAfterFinished |= ([., 60] | max) else . end' <<<"$objects")
  mapfile -t hooks <<<"$objects"
  for hook in "${hooks[@]}"; do
    title="the $4 hook $(jq -r '"\(.kind)/\(.metadata.name)"' <<<"$hook") of $2"
    note "running $title"
    delete_hook "$hook" before-hook-creation
    apply_manifest "$1" "$title" "$hook"
    # This sets `problem` if the hook fails.
    wait_for_hook "$hook"
    if [[ -n $problem ]]; then
      advice=$(hook_advice "$hook")
      delete_hook "$hook" hook-failed
      break
    fi
    # The hook goes to the front, so the hooks are deleted in reverse order.
    succeeded=("$hook" "${succeeded[@]}")
  done
  for hook in "${succeeded[@]}"; do delete_hook "$hook" hook-succeeded; done
  [[ -z $problem ]] || die "$title $problem" "$advice. The next run repeats the hooks: correct that, then $RUN_AGAIN"
}

# These jq functions take a hook. `runs` is true for a Job or a Pod, and `has_policy` tests the hook's delete policy.
# shellcheck disable=SC2016 # These variables are jq's.
HOOK_FUNCTIONS='
  def runs: "\(.apiVersion) \(.kind)" | IN("batch/v1 Job", "v1 Pod");
  def has_policy($policy): .metadata.annotations["helm.sh/hook-delete-policy"] // "before-hook-creation"
    | any(ascii_downcase | splits("[, ]+"); . == $policy);'

# wait_for_hook OBJECT: waits for the end of a Job or a Pod, and sets the caller's `problem` unless it has succeeded.
wait_for_hook() {
  local STATES='' runs
  runs=$(jq "$HOOK_FUNCTIONS runs" <<<"$1")
  [[ $runs == true ]] || return 0
  # A hook whose pod Pod Security refuses would never end.
  require_admitted_pods "$1"
  if ! wait_until "$LIMIT" "a hook" pause_unless has_ended "$1"; then
    problem="has not ended after $LIMIT s"
  elif [[ $STATES != ended* ]]; then
    problem="has failed"
  fi
}

# has_ended OBJECT: succeeds if the hook has ended, has failed or is gone. It sets STATES to a line that begins with the hook's state, such
# as `ended` or `failed` (workloads.sh). The state `ready` means that the hook still runs, or is a suspended Job.
has_ended() {
  # The number of nodes that are down only matters for a DaemonSet.
  local nodes_down=0
  read_states "$1" "$nodes_down" && [[ $STATES != waiting* && $STATES != ready* ]]
}

# hook_advice OBJECT: prints how to find out why the hook has failed. Its log may have secrets, so the advice only says where the log is.
hook_advice() {
  jq -r "$HOOK_FUNCTIONS"'"kubectl -n \(.metadata.namespace)" as $kubectl | "\(.kind | ascii_downcase)/\(.metadata.name)" as $name
    | if has_policy("hook-failed") then "the chart has it deleted, so see `\($kubectl) get events`, or follow `\($kubectl) logs \($name)` during the next run"
      else "`\($kubectl) logs \($name)` and `\($kubectl) describe \($name)` show why" end' <<<"$1"
}

# delete_hook OBJECT POLICY: deletes the hook if it has this delete policy. There are two differences from Helm:
# - An earlier Job or Pod is always deleted before the hook runs, so that a run can be repeated.
# - An object that holds data is never deleted.
delete_hook() {
  local entry found
  # The jq function `entry` (OBJECT_FUNCTIONS in manifests.sh) prints the hook as `KIND GROUP NAMESPACE NAME`. Nothing is printed for a hook
  # that stays. DATA_KINDS are the kinds that hold data (prune.sh).
  entry=$(jq -r --arg policy "$2" --arg data "$DATA_KINDS" "$OBJECT_FUNCTIONS$HOOK_FUNCTIONS"'
    select(.kind | IN($data | splits(" ")) | not) | select(has_policy($policy) or (runs and $policy == "before-hook-creation")) | entry' <<<"$1")
  [[ -n $entry ]] || return 0
  found=$(find_object "$entry") || exit
  [[ -n $found ]] || return 0
  run_or_die "the hook $entry cannot be deleted" "delete it with kubectl, then $RUN_AGAIN" on_object delete "$entry" --wait=false
  wait_until "$LIMIT" "the deletion of the hook $entry" is_deleted "$entry" ||
    die "the hook $entry is still being deleted" "\`kubectl describe\` shows its finalizers; when it is gone, $RUN_AGAIN"
}
