# Applies the objects of manifests for manifests.sh, and removes the fields that a manifest no longer has. Begin reading at apply_fields.
# OBJECTS is JSON, one object a line. The usual way is server-side apply ("on the server"), in which the API server records which field
# manager has set each field. Server-side apply refuses some objects that `kubectl apply` accepts. Those are applied "on the client".
# Uses addons/fields.jq (JQ_FIELDS), addons/manifests.jq (JQ_MANIFESTS), addons/manifests.sh (installed_objects), api/kube.sh (kube).

# After these errors of a server-side apply, a client-side apply is tried. The server refuses a list in which two items have the same key,
# and a null in a custom resource. It also refuses a change that conflicts with a default: a Deployment cannot change to the strategy
# `Recreate` while it has the `rollingUpdate` that the server has filled in.
REFUSED_ON_SERVER='is invalid|failed to create typed patch object'
LAST_APPLIED=kubectl.kubernetes.io/last-applied-configuration

# field_manager OWNER: prints the field manager for the objects of OWNER, such as `addons` or `pod-network`. Add-ons have a manager of their
# own. With a shared manager, an add-on that patches one of kubeadm-ha's objects would remove all other fields of that object.
field_manager() {
  if [[ $1 == addons ]]; then echo kubeadm-ha-addons; else echo kubeadm-ha; fi
}

# apply_fields MANAGER < OBJECTS: applies all objects on the server, and tries the refused objects one by one. Its errors may quote objects.
# Here and below, `{ said=$(… 2>&1 >&3); } 3>&1` captures only the errors of a command, and lets its output through.
apply_fields() {
  local objects said refused others object status=0
  objects=$(cat)
  remove_former_keys "$1" "$objects" || return 1
  { said=$(apply_on_server "$1" "$objects" 2>&1 >&3) || status=1; } 3>&1
  if [[ $status == 1 && $said =~ $REFUSED_ON_SERVER ]]; then
    # The errors name an object as `"NAME" is invalid` or `NAMESPACE/NAME; `. Secrets are left out, because the client copies an object
    # into an annotation, which is no place for a Secret's values.
    refused=$(jq -c --rawfile said <(printf %s "$said") 'select(.kind != "Secret")
      | .metadata.name as $name | select($said | contains("\"\($name)\" is invalid") or contains("/\($name); "))' <<<"$objects")
  fi
  if [[ -z ${refused:-} ]]; then
    [[ -z $said ]] || printf '%s\n' "$said" >&2
    return "$status"
  fi
  status=0
  # The other objects are applied again, because the first exit code does not tell whether one of them has failed too.
  others=$(jq -c --slurpfile refused <(printf %s "$refused") 'select(IN($refused[]) | not)' <<<"$objects")
  [[ -z $others ]] || apply_on_server "$1" "$others" || status=1
  while read -r object; do apply_either_way "$1" "$object" </dev/null || status=1; done <<<"$refused"
  return "$status"
}

# apply_on_server MANAGER OBJECTS: runs a server-side apply, which needs no copy of each object in an annotation.
apply_on_server() {
  kube apply --server-side --force-conflicts "--field-manager=$1" -f - <<<"$2"
}

# apply_either_way MANAGER OBJECT: tries the server, and then the client. Once the server accepts the object again, kubectl hands the
# client's fields over to the server, and drops the annotation.
apply_either_way() {
  local server_errors client_errors
  if { server_errors=$(apply_on_server "$1" "$2" 2>&1 >&3); } 3>&1; then
    [[ -z $server_errors ]] || printf '%s\n' "$server_errors" >&2
    return 0
  fi
  local shown=$server_errors
  if [[ $server_errors =~ $REFUSED_ON_SERVER ]]; then
    if { client_errors=$(apply_on_client "$1" "$2" 2>&1 >&3); } 3>&1; then
      grep '^Warning: ' <<<"$client_errors" >&2 || true
      # The client's change may have removed what the server refused. So the server is tried again at once, to take the fields over.
      apply_on_server "$1" "$2" 2>/dev/null || true
      return 0
    fi
    # The server's errors are shown, except for a duplicate key. The client accepts such a key, so it has failed for another reason, which
    # the user must see. sed drops the patch with which the client's error begins.
    if [[ $server_errors == *"duplicate entries"* ]]; then shown=$(sed '/error when applying patch:$/,/^Name: /d' <<<"$client_errors"); fi
  fi
  printf '%s\n' "$shown" >&2
  return 1
}

# apply_on_client MANAGER OBJECT: runs a client-side apply, which removes the fields that the annotation LAST_APPLIED has and the manifest
# lacks. An object that was applied on the server has no such annotation, so the function first writes one with the manager's fields.
# `kubectl replace` is no alternative, because it would also remove what controllers have set.
apply_on_client() {
  local former
  # `former` is the installed object, reduced to its name and the manager's fields. It is empty if the object is new or has the annotation.
  former=$(installed_objects "$2" whole | jq -c --arg manager "$1" --arg key "$LAST_APPLIED" "$JQ_MANIFESTS$JQ_FIELDS"'
    select(.metadata.annotations[$key] | not) | fields_of([$manager]) as $fields
    | (if $fields == {} then {} else only_fields($fields) end) * object_stub') || return 1
  [[ -z $former ]] || kube apply set-last-applied --create-annotation -f - <<<"$former" >/dev/null || return 1
  if kube apply "--field-manager=$1" -f - <<<"$2"; then return 0; fi
  # The apply has failed, so the annotation that was just added is removed again.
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
  changed=$(installed_objects "$secrets" whole | jq -c --arg manager "$1" --slurpfile wanted <(printf %s "$secrets") \
    "$JQ_MANIFESTS$JQ_FIELDS"' without_former_keys($manager; INDEX($wanted[]; manifest_entry)[manifest_entry])') || return 1
  [[ -z $changed ]] || kube replace "--field-manager=$1" -f - <<<"$changed"
}
