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
# Uses addons/chart-hooks.sh (run_hooks).
# Uses addons/helm-release.sh (TAKING_OVER, helm_objects, helm_revisions, postpone_takeover, take_fields).
# Uses addons/manifests.sh (apply_manifest, objects_in, with_secrets_of), addons/uninstall.sh (MOST_HOOK_BYTES, uninstall_data).
# Uses addons/workloads.sh (wait_for_workloads), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (die).

# A hook may run, and an add-on may take to get ready, for this long, unless the add-on says otherwise.
TIMEOUT_SECONDS=300
# The record's name is this prefix and the release's name.
RECORD_PREFIX=kubeadm-ha-release-

# placed_objects_in WHAT ADDON MANIFEST: prints the objects of one of the add-on's manifests, as placed_objects does.
placed_objects_in() {
  local objects
  [[ -n $3 ]] || return 0
  objects=$(objects_in "$1" "$3") || return 1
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
  local hooks
  may_be_chart "$2" || return 0
  hooks=$(jq -r '[.release.hooks // {} | del(.["pre-delete", "post-delete"])[]] | join("\n---\n")' <<<"$2") || return 1
  placed_objects_in "$1" "$2" "$hooks" && release_record "$2"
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

# time_limit ADDON: prints the add-on's time limit in seconds.
time_limit() {
  jq -r --argjson default "$TIMEOUT_SECONDS" '.timeoutSeconds // $default' <<<"$1"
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
# The caller must then call end_takeovers, which writes the record after a takeover.
install_with() {
  with_secrets_of "$3" install_between_hooks "$@"
}

install_between_hooks() {
  local for_owner=$1 label=$2 addon_json=$3 change event='' waits record installed_by_helm=''
  waits=$(jq -r .wait <<<"$addon_json")
  record=$(release_record "$addon_json")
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
  # `${@:1:4}` is OWNER WHAT ADDON OBJECTS, and `${@:5}` is COMMAND.
  [[ $change != takeover ]] || take_fields "${@:1:4}" "$installed_by_helm"
  "${@:5}"
  [[ $waits != true ]] || wait_for_workloads "$label" "$4" "$(time_limit "$addon_json")"
  [[ -z $event ]] || run_hooks "$for_owner" "$label" "$addon_json" "post-$event"
  if [[ $change == takeover ]]; then
    postpone_takeover "${@:1:4}" "$installed_by_helm"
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
