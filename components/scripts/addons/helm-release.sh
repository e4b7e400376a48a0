# Takes over a release that Helm has installed, when the stack file gets a chart with the same name and namespace. charts.sh calls
# take_fields before it applies the chart, and postpone_takeover afterwards. The objects only become ours in end_takeovers, when all add-ons
# have succeeded. So a user who gives up after a failure, and deletes the chart's entry, loses none of them.
# Kubernetes records in an object's managedFields which "field manager" has set each field. Helm is one manager, and kubeadm-ha another.
# In the arguments, ADDON is the add-on's JSON, WHAT names it in messages, and OWNER is the value of our annotation on its objects, such as
# `addons`. OBJECTS are the chart's objects now, and HELMS-OBJECTS are the objects that Helm has installed, both as JSON lines.
# Uses addons/charts.sh (placed_objects, release_objects, release_record), addons/fields.jq (JQ_FIELDS), addons/fields.sh (field_manager).
# Uses addons/helm-release.jq (JQ_HELM_RELEASE), addons/manifests.jq (JQ_MANIFESTS).
# Uses addons/manifests.sh (apply_manifest, censor_chart_errors, installed_objects, manifest_fails, objects_in, record_objects).
# Uses addons/manifests.sh (with_secrets_of), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (LOG, die, warn).

# This placeholder marks an unfinished takeover, in two places:
# - It is the objects' owner until end_takeover. No run prunes the objects of this owner.
# - It is the revision in our record of the release (a Secret; see charts.sh) while end_takeover relabels Helm's Secrets. By that revision,
#   the next run recognizes an interrupted takeover, and resumes it.
TAKING_OVER=helm
# The five arguments of end_takeover for each takeover that has not ended yet.
TAKEOVERS=()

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
    # A manifest without objects is skipped.
    [[ $manifest != *apiVersion* ]] || objects_in "Helm's release of $1" "$manifest" | placed_objects "$2" || exit
  done <<<"$revisions"
}

# take_fields OWNER WHAT ADDON OBJECTS HELMS-OBJECTS: gives Helm's fields to our field manager, so that the apply removes the fields that
# the chart no longer has.
take_fields() {
  local hooks of_helm
  hooks=$(release_objects "$2" "$3") || exit
  # of_helm gets Helm's objects, except for the Secrets whose names the new objects mention. Such a Secret may have a password that Helm has
  # generated, and now be the chart's `existingSecret`. If it became ours, it would be pruned, because the chart no longer renders it.
  of_helm=$(jq -cn --slurpfile wanted <(printf %s "$4$hooks") '
    INDEX($wanted[] | select(.kind != "CustomResourceDefinition") | .. | strings; .) as $mentioned
    | inputs | select((.kind == "Secret" and $mentioned[.metadata.name]) | not)' <<<"$5")
  edit_objects "$1" "$2" "$3" "$4"$'\n'"$hooks"$'\n'"$of_helm" take-fields
}

# postpone_takeover OWNER WHAT ADDON OBJECTS HELMS-OBJECTS: leaves the end of this takeover to end_takeovers.
postpone_takeover() {
  TAKEOVERS+=("$@")
}

has_postponed_takeovers() {
  ((${#TAKEOVERS[@]} > 0))
}

end_takeovers() {
  while has_postponed_takeovers; do
    with_secrets_of "${TAKEOVERS[2]}" end_takeover "${TAKEOVERS[@]:0:5}"
    TAKEOVERS=("${TAKEOVERS[@]:5}")
  done
}

# end_takeover OWNER WHAT ADDON OBJECTS HELMS-OBJECTS: makes the objects ours, and hides the release from Helm by changing the label of its
# Secrets. Then `helm uninstall` and `helm upgrade` cannot touch the objects, while the Secrets keep the release's values and history.
end_takeover() {
  local hooks namespace name
  hooks=$(release_objects "$2" "$3") || exit
  namespace=$(jq -r .namespace <<<"$3") name=$(jq -r .release.name <<<"$3")
  record_objects "$1" "$5"
  edit_objects "$1" "$2" "$3" "$4"$'\n'"$hooks"$'\n'"$5" take-ownership
  # Our record first says TAKING_OVER, and only gets its real revision when Helm's Secrets have their new label.
  apply_manifest "$1" "the record of $2" "$(release_record "$3" | jq -c --arg taking "$TAKING_OVER" '.data = {revision: ($taking | @base64)}')"
  run_logged kube -n "$namespace" label secrets -l "owner=helm,name=$name" --overwrite owner=kubeadm-ha
  warn "$2 has taken over Helm's release $name, which Helm no longer lists" \
    "its history stays; to delete that, run \`kubectl -n $namespace delete secrets -l owner=kubeadm-ha,name=$name\`"
  apply_manifest "$1" "the record of $2" "$(release_record "$3")"
}

# edit_objects OWNER WHAT ADDON OBJECTS EDIT: makes this edit of helm-release.jq in each of these objects, as the cluster has it, and
# writes it back if it has changed. A controller may write the same object meanwhile, so this tries up to ten times.
edit_objects() {
  local manager edited said tries
  manager=$(field_manager "$1")
  for ((tries = 0; tries < 10; tries++)); do
    edited=$(installed_objects "$4" whole | jq -cn --arg edit "$5" --arg owner "$1" --arg taking "$TAKING_OVER" --arg manager "$manager" \
      --argjson release "$(jq -c '{name: .release.name, namespace}' <<<"$3")" "$JQ_MANIFESTS$JQ_FIELDS$JQ_HELM_RELEASE"'
      [inputs] | unique_by(.metadata.uid)[] | . as $before
      | takeover_edit($edit; $owner; $taking; $manager; $release) | select(. != $before)') ||
      die "the objects of $2 cannot be read" "$RUN_AGAIN when the API answers"
    [[ -n $edited ]] || return 0
    if said=$(kube replace --validate=false "--field-manager=$manager" -f - <<<"$edited" 2>&1 >>"$LOG"); then return 0; fi
    [[ $said == *"has been modified"* ]] || break
  done
  manifest_fails "$2" "$(censor_chart_errors "$edited" "$said")" "$edited"
}
