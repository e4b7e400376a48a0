# Asks the API server, in a dry run, what applying the manifests again would change, for `kubeadm-ha drift`. The command sends this script
# with all that it uses, so the step also works on a host that has the scripts of an earlier release.
# APPLIED_MANIFESTS is a JSON list. Each item has a field `manager` for the apply, and perhaps a default `namespace`. It also has either a
# `manifest`, or the name of an `addon`, whose manifest the cluster keeps in Secrets. OBJECTS below are JSON, one a line.
# The step prints these lines, with a tab after the first word (cli/commands/drift/objectAnswer.ts):
# - `unknown POSITION` for each item of the list whose manifest the cluster has lost;
# - `object JSON`, the "answer" for one object. That line may have the values of a Secret, so it must never be shown or logged.
# Uses addons/applied-addons.sh (stored_manifest), addons/comparison.jq (JQ_COMPARISON), addons/fields.sh (LAST_APPLIED, REFUSED_ON_SERVER).
# Uses addons/manifests.jq (JQ_MANIFESTS), addons/manifests.sh (installed_objects, objects_in), api/kube.sh (kube, with_final_errors).
# Uses lib/lib.sh (WITHOUT_LOCK, die).
: "${HOST_NAME:?}" "${APPLIED_MANIFESTS:?}"

# The step changes nothing, so it does not take the host's lock.
export WITHOUT_LOCK=yes

main() {
  with_final_errors 'is invalid|denied' compare_manifests
}

compare_manifests() {
  local position source manager manifest objects
  require_working_api
  for position in $(jq 'keys[]' <<<"$APPLIED_MANIFESTS"); do
    source=$(jq -c --argjson position "$position" '.[$position]' <<<"$APPLIED_MANIFESTS")
    manager=$(jq -r .manager <<<"$source")
    manifest=$(jq -r '.manifest // ""' <<<"$source")
    if [[ -z $manifest ]] && ! manifest=$(stored_manifest "$(jq -r .addon <<<"$source")"); then
      # The manifest only counts as lost if the API still answers.
      require_working_api
      printf 'unknown\t%s\n' "$position"
      continue
    fi
    objects=$(lasting_objects "$source" "$manifest") || exit
    [[ -z $objects ]] || compare_objects "$position" "$manager" "$objects"
  done
}

# require_working_api: ends the step if the Kubernetes API is down, so that an outage is not reported as drift.
require_working_api() {
  local said
  said=$(kube get --raw /api/v1/namespaces/kube-system 2>&1 >/dev/null) ||
    die "the Kubernetes API does not answer: ${said##*$'\n'}" "repair what \`kubeadm-ha status\` reports, then try again"
}

# lasting_objects ITEM MANIFEST: prints the manifest's objects, except Helm's hooks and Jobs that expire, which may rightly be gone. An
# object without a namespace gets the namespace of ITEM, the manifest's item in APPLIED_MANIFESTS.
lasting_objects() {
  local objects
  objects=$(objects_in "the last run" "$2") || return 1
  jq -c --arg namespace "$(jq -r '.namespace // "default"' <<<"$1")" '
    select(.metadata.annotations["helm.sh/hook"] or (.kind == "Job" and .spec.ttlSecondsAfterFinished) | not)
    | if (.metadata.namespace // "") == "" then .metadata.namespace = $namespace else . end' <<<"$objects"
}

# compare_objects POSITION MANAGER OBJECTS: prints the answer for each object. If the API refuses one object, kubectl prints none at all.
# The list is then halved until the refused object is alone. The API's error may quote a secret, so the answer only has one word for it.
compare_objects() {
  local position=$1 manager=$2 objects=$3 said half reason=failed
  # The redirections put only the errors into `said`, and let the answers through to standard output.
  if { said=$(dry_run_answers "$@" 2>&1 >&3); } 3>&1; then return; fi
  require_working_api
  half=$(($(wc -l <<<"$objects") / 2))
  if ((half > 0)); then
    compare_objects "$position" "$manager" "$(sed -n "1,${half}p" <<<"$objects")"
    compare_objects "$position" "$manager" "$(sed "1,${half}d" <<<"$objects")"
    return
  fi
  # After an error that matches REFUSED_ON_SERVER, a real run falls back to a client-side apply (fields.sh). The dry run does the same.
  if [[ $said =~ $REFUSED_ON_SERVER ]] && { said=$(dry_run_answers "$@" on-client 2>&1 >&3); } 3>&1; then return; fi
  case $said in
    *"failed calling webhook"* | *"conversion webhook"*) reason=webhook ;;
    *"denied the request"* | *"denied request"*) reason=denied ;;
    *"is invalid"*) reason=invalid ;;
  esac
  jq -r --argjson source "$position" --arg result "$reason" "$JQ_MANIFESTS$JQ_COMPARISON"' drift_answer($source; {$result})' <<<"$objects"
}

# dry_run_answers POSITION MANAGER OBJECTS [on-client]: prints the answers for all objects, or fails and prints none. The owner's
# annotation is not compared, because users may remove or set it.
dry_run_answers() {
  local position=$1 manager=$2 objects=$3 live existing applied='' side=(--server-side --force-conflicts)
  [[ -z ${4:-} ]] || side=()
  live=$(installed_objects "$objects" whole) || return 1
  # `existing` gets the manifests of the objects that exist; jq's `values` drops the others. Each gets the owner's annotation of its live
  # object, so that the dry run does not change it.
  existing=$(jq -cn --slurpfile live <(printf %s "$live") "$JQ_MANIFESTS$JQ_COMPARISON"'
    ($live | living_index) as $index | inputs | owned_by(counterpart_in($index) | values | object_owner)' <<<"$objects") || return 1
  if [[ -n $existing ]]; then
    applied=$(kube apply "${side[@]}" "--field-manager=$manager" --dry-run=server --validate=false \
      --show-managed-fields -o json -f - <<<"$existing" | jq -c '.items[]? // .') || return 1
  fi
  jq -rn --argjson source "$position" --arg copy "$LAST_APPLIED" --slurpfile live <(printf %s "$live") \
    --slurpfile applied <(printf %s "$applied") "$JQ_MANIFESTS$JQ_COMPARISON"'
    ($live | living_index) as $before | INDEX($applied[]; installed_entry) as $after
    | inputs | drift_answer($source; dry_run_result($before; $after; $copy))' <<<"$objects"
}
