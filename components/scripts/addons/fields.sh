# Applies OBJECTS (JSON, one a line) so that the fields that have left their manifest are removed. manifests.sh calls this. It uses
# server-side apply, in which the API server knows who has set each field. The server refuses some objects that a client-side
# `kubectl apply` accepts, and these are applied on the client.
# Uses addons/manifests.sh (installed_objects), node/node.sh (kube).

# The server refuses a list with a key twice, a null in a custom resource, and a change that does not fit a field which it has not got from
# the manifest, such as the default of `rollingUpdate` beside the strategy `Recreate`.
REFUSED_ON_SERVER='is invalid|failed to create typed patch object'
LAST_APPLIED=kubectl.kubernetes.io/last-applied-configuration

# These jq functions work with an object's managedFields:
# - `fields_of` takes an object, and merges the fields that these managers own.
# - `names` takes the key of a list item in managedFields, and is true if it stands for this item.
# - `only` reduces a value to such fields. A list item of which only the name is ours stays whole: somebody has changed that variable's
#   value.
# shellcheck disable=SC2016 # These variables are jq's.
FIELD_FUNCTIONS='
  def is_of($managers): (.manager | IN($managers[])) and (.subresource | not);
  def fields_of($managers): reduce (.metadata.managedFields[]? | select(is_of($managers)).fieldsV1) as $more ({}; . * $more);
  def names($item): (.[2:] | fromjson) as $key
    | if startswith("v:") then $key == $item else all($key | to_entries[]; .value == $item[.key]) end;
  def only($fields): if $fields | IN({}, {".": {}, "f:name": {}}) then .
    elif type == "array" then map(. as $item | first($fields | keys[] | select(. != "." and names($item))) as $key | only($fields[$key]))
    elif type == "object" then with_entries(($fields["f:\(.key)"] | values) as $inner | .value |= only($inner)) else . end;'

# field_manager OWNER: prints the name of the field manager. Add-ons have their own, because with a shared manager an add-on that patches an
# object of ours would remove all the object's other fields.
field_manager() {
  if [[ $1 == addons ]]; then echo kubeadm-ha-addons; else echo kubeadm-ha; fi
}

# apply_fields MANAGER < OBJECTS: applies all objects on the server, and tries the refused objects one by one. Its errors may quote objects.
apply_fields() {
  local objects said named others object status=0
  objects=$(cat)
  remove_former_keys "$1" "$objects" || return 1
  { said=$(apply_on_server "$1" "$objects" 2>&1 >&3) || status=1; } 3>&1
  if [[ $status == 1 && $said =~ $REFUSED_ON_SERVER ]]; then
    # The client copies an object into an annotation, which is no place for a Secret's values.
    named=$(jq -c --rawfile said <(printf %s "$said") 'select(.kind != "Secret")
      | .metadata.name as $name | select($said | contains("\"\($name)\" is invalid") or contains("/\($name); "))' <<<"$objects")
  fi
  if [[ -z ${named:-} ]]; then
    [[ -z $said ]] || printf '%s\n' "$said" >&2
    return "$status"
  fi
  status=0
  others=$(jq -c --slurpfile named <(printf %s "$named") 'select(IN($named[]) | not)' <<<"$objects")
  [[ -z $others ]] || apply_on_server "$1" "$others" || status=1
  while read -r object; do apply_either_way "$1" "$object" </dev/null || status=1; done <<<"$named"
  return "$status"
}

# apply_on_server MANAGER OBJECTS: runs a server-side apply, which needs no copy of each object in an annotation.
apply_on_server() {
  kube apply --server-side --force-conflicts "--field-manager=$1" -f - <<<"$2"
}

# apply_either_way MANAGER OBJECT: tries the server, and then the client. Once the server accepts the object again, kubectl hands the
# client's fields over to the server, and drops the annotation.
apply_either_way() {
  local said answer
  if { said=$(apply_on_server "$1" "$2" 2>&1 >&3); } 3>&1; then
    [[ -z $said ]] || printf '%s\n' "$said" >&2
    return 0
  fi
  if [[ $said =~ $REFUSED_ON_SERVER ]]; then
    if { answer=$(apply_on_client "$1" "$2" 2>&1 >&3); } 3>&1; then
      grep '^Warning: ' <<<"$answer" >&2 || true
      apply_on_server "$1" "$2" 2>/dev/null || true
      return 0
    fi
    # If the client fails too, a duplicate key is not the reason, so the client's error is shown, without the patch with which it begins.
    [[ $said != *"duplicate entries"* ]] || said=$(sed '/error when applying patch:$/,/^Name: /d' <<<"$answer")
  fi
  printf '%s\n' "$said" >&2
  return 1
}

# apply_on_client MANAGER OBJECT: runs a client-side apply, which removes what the annotation LAST_APPLIED has and the manifest lacks. An
# object without the annotation first gets one with the manager's fields. `kubectl replace` would also remove what controllers have set.
apply_on_client() {
  local former
  former=$(installed_objects "$2" . | jq -c --arg manager "$1" --arg key "$LAST_APPLIED" "$FIELD_FUNCTIONS"'
    select(.metadata.annotations[$key] | not) | fields_of([$manager]) as $fields
    | (if $fields == {} then {} else only($fields) end) * {apiVersion, kind, metadata: (.metadata | {name, namespace} | del(.[] | nulls))}') ||
    return 1
  [[ -z $former ]] || kube apply set-last-applied --create-annotation -f - <<<"$former" >/dev/null || return 1
  ! kube apply "--field-manager=$1" -f - <<<"$2" || return 0
  [[ -z $former ]] || kube annotate "$LAST_APPLIED-" -f - <<<"$former" >/dev/null
  return 1
}

# remove_former_keys MANAGER OBJECTS: deletes the keys that have left the `stringData` of a Secret. An apply would keep them, because the
# API has moved them to `data`.
remove_former_keys() {
  local secrets changed
  [[ $2 == *'"Secret"'* ]] || return 0
  secrets=$(jq -c 'select(.kind == "Secret" and .apiVersion == "v1")' <<<"$2") || return 1
  [[ -n $secrets ]] || return 0
  changed=$(installed_objects "$secrets" . | jq -c --arg manager "$1" --slurpfile wanted <(printf %s "$secrets") \
    "$OBJECT_FUNCTIONS$FIELD_FUNCTIONS"'INDEX($wanted[]; entry)[entry] as $new
    | ([fields_of([$manager])["f:stringData"] // {} | keys[][2:]] - ($new.data + $new.stringData + {} | keys)) as $gone
    | select(any(.data // {} | keys[]; IN($gone[]))) | del(.data[$gone[]])') || return 1
  [[ -z $changed ]] || kube replace "--field-manager=$1" -f - <<<"$changed"
}
