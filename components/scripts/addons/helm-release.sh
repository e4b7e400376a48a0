# Takes over a release that Helm has installed, when the stack file gets a chart with the same name and namespace. charts.sh calls
# take_fields before it applies the chart, and end_takeover afterwards. The objects only become ours in end_takeover. So a user who gives up
# after a failure, and deletes the chart's entry, loses none of them.
# Kubernetes records in an object's managedFields which "field manager" has set each field. Helm is one manager, and kubeadm-ha another.
# In the arguments, ADDON is the add-on's JSON, WHAT names it in messages, and OWNER is the value of our annotation on its objects, such as
# `addons`. OBJECTS are the chart's objects now, and HELMS-OBJECTS are the objects that Helm has installed, both as JSON lines.
# Uses addons/charts.sh (has_secrets, placed_objects, release_objects, release_record), addons/fields.sh (FIELD_FUNCTIONS, field_manager).
# Uses addons/manifests.sh (OBJECT_FUNCTIONS, OWNER_ANNOTATION, apply_manifest, censor_chart_errors, installed_objects, manifest_fails).
# Uses addons/manifests.sh (objects_in, record_objects), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/lib.sh (LOG, die, warn).

# This placeholder marks an unfinished takeover, in two places:
# - It is the objects' owner until end_takeover. No run prunes the objects of this owner.
# - It is the revision in our record of the release (a Secret; see charts.sh) while end_takeover relabels Helm's Secrets. By that revision,
#   the next run recognizes an interrupted takeover, and resumes it.
TAKING_OVER=helm

# helm_revisions ADDON: prints a line `STATUS CONTENT` for Helm's last deployed revision, and for each later one. A later revision has not
# succeeded, but may have created objects. Nothing is printed for a release that is uninstalled.
helm_revisions() {
  # Helm keeps a Secret for each revision. Its labels have `version` and `status`, and its data have the content in `release`.
  kube -n "$(jq -r .namespace <<<"$1")" get secrets -l "owner=helm,name=$(jq -r .release.name <<<"$1")" -o json | jq -r '
    [.items[] | select(.type == "helm.sh/release.v1") | .metadata.labels + .data] | sort_by(.version | tonumber)
    | select(.[-1].status != "uninstalled")
    | (map(.status == "deployed") | indices(true)[-1] // 0) as $last_deployed | .[$last_deployed:][] | "\(.status) \(.release)"'
}

# helm_objects WHAT ADDON: prints the objects of the revisions that helm_revisions finds. It ends the step if Helm is changing the release.
helm_objects() {
  local revisions content manifest
  revisions=$(helm_revisions "$2") || die "Helm's release of $1 cannot be read" "$RUN_AGAIN when the API answers"
  [[ $revisions != pending-* && $revisions != *$'\n'pending-* ]] || die "Helm is changing the release of $1, or was interrupted" \
    "wait for Helm, or end that state with \`helm rollback\`, then $RUN_AGAIN"
  while read -r _ content; do
    [[ -n $content ]] || continue
    # The content is compressed JSON, in Base64 twice: once by Helm, and once as the data of a Secret.
    manifest=$(base64 -d <<<"$content" | base64 -d | gzip -dcf | jq -r '.manifest // ""' 2>/dev/null) ||
      die "Helm's release of $1 is damaged" "see what \`helm history\` says, and delete the Secret of that revision, then $RUN_AGAIN"
    # A manifest without objects is skipped. objects_in turns the YAML into JSON lines, and placed_objects fills in missing namespaces.
    [[ $manifest != *apiVersion* ]] || objects_in "Helm's release of $1" "$manifest" | placed_objects "$2" || exit
  done <<<"$revisions"
}

# take_fields OWNER WHAT ADDON OBJECTS HELMS-OBJECTS: gives Helm's fields to our field manager, so that the apply removes the fields that
# the chart no longer has.
take_fields() {
  local hooks of_helm
  # release_objects prints what a chart has besides its manifest: its hooks, and our record of the release.
  hooks=$(release_objects "$2" "$3") || exit
  # of_helm gets Helm's objects, except for the Secrets whose names the new objects mention. Such a Secret may have a password that Helm has
  # generated, and now be the chart's `existingSecret`. If it became ours, it would be pruned, because the chart no longer renders it.
  of_helm=$(jq -cn --slurpfile wanted <(printf %s "$4$hooks") '
    INDEX($wanted[] | select(.kind != "CustomResourceDefinition") | .. | strings; .) as $mentioned
    | inputs | select((.kind == "Secret" and $mentioned[.metadata.name]) | not)' <<<"$5")
  # The filter does three things:
  # 1. It selects the objects whose annotations name this release. Hooks and the objects of crds/ lack those annotations, and are selected
  #    if Helm manages any of their fields. Besides `helm`, any manager that has written Helm's annotation counts as Helm.
  # 2. It replaces Helm's and our entries in managedFields with a single entry of ours, which has the fields of them all.
  #    fields_of(MANAGERS) returns the fields of these managers, and is_of(MANAGERS) tests whether an entry is theirs (fields.sh).
  # 3. It gives an object without an owner the owner TAKING_OVER.
  # shellcheck disable=SC2016 # These variables are jq's.
  edit_objects "$1" "$2" "$3" "$4"$'\n'"$hooks"$'\n'"$of_helm" '
    def annotated_release: .metadata.annotations | [.["meta.helm.sh/release-name", "meta.helm.sh/release-namespace"] | values];
    def wrote_helm_annotation: .fieldsV1["f:metadata"]["f:annotations"]["f:meta.helm.sh/release-name"];
    ["helm", (.metadata.managedFields[]? | select(wrote_helm_annotation).manager)] as $helm_managers
    | select(annotated_release == [$addon.name, $addon.namespace] or (annotated_release == [] and fields_of($helm_managers) != {}))
    | ($helm_managers + [$manager]) as $merged
    | {$manager, operation: "Apply", apiVersion, fieldsType: "FieldsV1", fieldsV1: fields_of($merged)} as $our_entry
    | .metadata.managedFields |= [(.[]? | select(is_of($merged) | not)), $our_entry]
    | .metadata.annotations[$key] //= $taking'
}

# end_takeover OWNER WHAT ADDON OBJECTS HELMS-OBJECTS: makes the objects ours, and hides the release from Helm by changing the label of its
# Secrets. Then `helm uninstall` and `helm upgrade` cannot touch the objects, while the Secrets keep the release's values and history.
end_takeover() {
  local hooks namespace name HAS_SECRETS
  # The functions of manifests.sh read HAS_SECRETS, and censor the API's errors if it is `yes`.
  HAS_SECRETS=$(has_secrets "$3")
  hooks=$(release_objects "$2" "$3") || exit
  namespace=$(jq -r .namespace <<<"$3") name=$(jq -r .release.name <<<"$3")
  # This adds Helm's objects to our list of the objects that OWNER has applied, from which runs prune.
  record_objects "$1" "$5"
  # shellcheck disable=SC2016 # These variables are jq's.
  edit_objects "$1" "$2" "$3" "$4"$'\n'"$hooks"$'\n'"$5" 'select(owner == $taking) | .metadata.annotations[$key] = $owner'
  # Our record first says TAKING_OVER, and only gets its real revision when Helm's Secrets have their new label.
  apply_manifest "$1" "the record of $2" "$(release_record "$3" | jq -c --arg taking "$TAKING_OVER" '.data = {revision: ($taking | @base64)}')"
  run_logged kube -n "$namespace" label secrets -l "owner=helm,name=$name" --overwrite owner=kubeadm-ha
  warn "$2 has taken over Helm's release $name, which Helm no longer lists" \
    "its history stays; to delete that, run \`kubectl -n $namespace delete secrets -l owner=kubeadm-ha,name=$name\`"
  apply_manifest "$1" "the record of $2" "$(release_record "$3")"
}

# edit_objects OWNER WHAT ADDON OBJECTS JQ-FILTER: passes each of these objects, as the cluster has it, through the filter, and writes it
# back if it has changed. A controller may write the same object meanwhile, so this tries up to ten times. The filter may use the jq
# functions of manifests.sh and fields.sh, and these variables: $owner, $manager (OWNER's field manager), $key (the name of the annotation
# that has the owner), $taking (TAKING_OVER), and $addon (the release's name and namespace).
edit_objects() {
  local manager edited said tries
  manager=$(field_manager "$1")
  for ((tries = 0; tries < 10; tries++)); do
    edited=$(installed_objects "$4" . | jq -cn --arg owner "$1" --arg manager "$manager" --arg key "$OWNER_ANNOTATION" --arg taking "$TAKING_OVER" \
      --argjson addon "$(jq -c '{name: .release.name, namespace}' <<<"$3")" \
      "$OBJECT_FUNCTIONS$FIELD_FUNCTIONS [inputs] | unique_by(.metadata.uid)[] | . as \$before | $5 | select(. != \$before)") ||
      die "the objects of $2 cannot be read" "$RUN_AGAIN when the API answers"
    [[ -n $edited ]] || return 0
    if said=$(kube replace --validate=false "--field-manager=$manager" -f - <<<"$edited" 2>&1 >>"$LOG"); then return 0; fi
    [[ $said == *"has been modified"* ]] || break
  done
  # This ends the step. censor_chart_errors censors the error, which may quote a secret value.
  manifest_fails "$2" "$(censor_chart_errors "$edited" "$said")" "$edited"
}
