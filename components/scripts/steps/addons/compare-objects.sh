# Asks the API server, in a dry run, what applying the manifests again would change, for `kubeadm-ha drift`. The command sends this script
# with all that it uses, so the step also works on a host that has the scripts of an earlier release.
# APPLIED_MANIFESTS is a JSON list. Each item has a field `manager` for the apply, and perhaps a default `namespace`. It also has either a
# `manifest`, or the name of an `addon`, whose manifest the cluster keeps in Secrets. OBJECTS below are JSON, one a line.
# The step prints these lines, with a tab after the first word (cli/commands/drift/objectAnswer.ts):
# - `unknown POSITION` for each item of the list whose manifest the cluster has lost;
# - `object JSON`, the "answer" for one object. That line may have the values of a Secret, so it must never be shown or logged.
# Uses addons/applied-addons.sh (stored_manifest), addons/fields.sh (LAST_APPLIED, REFUSED_ON_SERVER).
# Uses addons/manifests.sh (OBJECT_FUNCTIONS, OWNER_ANNOTATION, installed_objects, objects_in), api/kube.sh (kube).
# Uses lib/lib.sh (WITHOUT_LOCK, die).
: "${HOST_NAME:?}" "${APPLIED_MANIFESTS:?}"

# The step changes nothing, so it does not take the host's lock. kube does not retry the errors that match FINAL_ERRORS.
export WITHOUT_LOCK=yes FINAL_ERRORS='is invalid|denied'

# These jq functions take an object of a manifest. `answer` gives its line of output. `found_in` finds its counterpart in an index of the
# cluster's objects: first with its namespace, and then as a cluster-scoped object. The keys of such an index are
# `KIND GROUP NAMESPACE NAME`, from `entry` and `installed_entry` in manifests.sh. `owner`, also from there, reads OWNER_ANNOTATION.
# shellcheck disable=SC2016 # These variables are jq's.
ANSWER_FUNCTIONS=$OBJECT_FUNCTIONS'
  def found_in($index): $index[entry] // $index[entry("-")];
  def answer($more): "object\t\({$source, apiVersion, kind, name: .metadata.name, namespace: .metadata.namespace} + $more)";'

main() {
  # SOURCE is a manifest's position in APPLIED_MANIFESTS, and MANAGER its field manager. The functions below read both.
  local SOURCE MANAGER source manifest objects
  require_working_api
  for SOURCE in $(jq 'keys[]' <<<"$APPLIED_MANIFESTS"); do
    source=$(jq -c ".[$SOURCE]" <<<"$APPLIED_MANIFESTS")
    MANAGER=$(jq -r .manager <<<"$source")
    manifest=$(jq -r '.manifest // ""' <<<"$source")
    if [[ -z $manifest ]] && ! manifest=$(stored_manifest "$(jq -r .addon <<<"$source")"); then
      # The manifest only counts as lost if the API still answers.
      require_working_api
      printf 'unknown\t%s\n' "$SOURCE"
      continue
    fi
    objects=$(lasting_objects "$source" "$manifest") || exit
    [[ -z $objects ]] || compare_objects "$objects"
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

# compare_objects OBJECTS: prints the answer for each object. If the API refuses one object, kubectl prints none at all. The list is then
# halved until the refused object is alone. The API's error may quote a secret, so the answer only has one word for the reason.
compare_objects() {
  local said half reason=failed
  # The redirections put only the errors into `said`, and let the answers through to standard output.
  if { said=$(dry_run_answers "$1" 2>&1 >&3); } 3>&1; then return; fi
  require_working_api
  half=$(($(wc -l <<<"$1") / 2))
  if ((half > 0)); then
    compare_objects "$(sed -n "1,${half}p" <<<"$1")"
    compare_objects "$(sed "1,${half}d" <<<"$1")"
    return
  fi
  # After an error that matches REFUSED_ON_SERVER, a real run falls back to a client-side apply (fields.sh). The dry run does the same.
  if [[ $said =~ $REFUSED_ON_SERVER ]] && { said=$(dry_run_answers "$1" on-client 2>&1 >&3); } 3>&1; then return; fi
  case $said in
    *"failed calling webhook"* | *"conversion webhook"*) reason=webhook ;;
    *"denied the request"* | *"denied request"*) reason=denied ;;
    *"is invalid"*) reason=invalid ;;
  esac
  jq -r --argjson source "$SOURCE" --arg result "$reason" "$ANSWER_FUNCTIONS"' answer({$result})' <<<"$1"
}

# dry_run_answers OBJECTS [on-client]: prints the answers for all objects, or fails and prints none. An object that is being deleted counts
# as missing. The owner's annotation is not compared, because users may remove or set it.
dry_run_answers() {
  local live existing applied='' side=(--server-side --force-conflicts)
  [[ -z ${2:-} ]] || side=()
  live=$(installed_objects "$1" 'select(.metadata.deletionTimestamp | not)') || return 1
  # `existing` gets the manifests of the objects that exist; jq's `values` drops the others. Each gets the owner's annotation of its live
  # object, so that the dry run does not change it.
  existing=$(jq -cn --argjson source "$SOURCE" --arg key "$OWNER_ANNOTATION" --slurpfile live <(printf %s "$live") "$ANSWER_FUNCTIONS"'
    INDEX($live[]; installed_entry) as $index | inputs | (found_in($index) | values | owner) as $owner
    | if $owner then .metadata.annotations[$key] = $owner else del(.metadata.annotations[$key]) end' <<<"$1") || return 1
  if [[ -n $existing ]]; then
    applied=$(kube apply "${side[@]}" "--field-manager=$MANAGER" --dry-run=server --validate=false \
      --show-managed-fields -o json -f - <<<"$existing" | jq -c '.items[]? // .') || return 1
  fi
  # jq compares each live object with the result of the dry run. It ignores managedFields, and the annotation LAST_APPLIED, in which a
  # client-side apply keeps a copy of the object.
  jq -rn --argjson source "$SOURCE" --slurpfile live <(printf %s "$live") --slurpfile applied <(printf %s "$applied") "$ANSWER_FUNCTIONS"'
    def without_copy: del(.metadata.annotations["'"$LAST_APPLIED"'"]) | del(.metadata.annotations | select(. == {}));
    def comparable: del(.metadata.managedFields);
    INDEX($live[]; installed_entry) as $before | INDEX($applied[]; installed_entry) as $after
    | inputs | (found_in($before) | without_copy) as $live | (found_in($after) | without_copy) as $applied
    | answer(if $live == null then {result: "missing"}
      elif ($live | comparable) == ($applied | comparable) then {result: "same"}
      else {result: "different", $live, $applied} end)' <<<"$1"
}
