# Deletes the objects that have left an owner's manifests, after the apply. An OWNER is `addons`, `pod-network` or `metrics-server`. The
# cluster's record lists each owner's objects, and an annotation marks the objects that the owner has created (manifests.sh).
# An object whose deletion would lose data only goes if the user has named it in `addonsMayDelete`, which arrives as MAY_DELETE, with one
# name a line. The functions pass objects around in three forms:
# - An ENTRY is a line of the record, such as `Deployment apps shop web`: kind, API group, namespace and name, with `-` for none.
# - A TITLE is how messages and MAY_DELETE name an object, such as `PersistentVolumeClaim/shop/data`.
# - FOUND is a line of find_object, which describes the object as the cluster has it.
# Uses addons/manifests.sh (installed_objects, object_lines, recorded_objects), addons/uninstall.sh (records_among, run_uninstall_hooks).
# Uses cluster/cluster.sh (write_cluster_record), lib/commands.sh (run_or_die), lib/lib.sh (die, note, warn).
# Uses lib/records.sh (among, except, pick), lib/wait.sh (wait_until), node/node.sh (kube).

# Objects of these kinds take data with them. They go last, in this order, and only if MAY_DELETE names them.
DATA_KINDS='PersistentVolumeClaim PersistentVolume CustomResourceDefinition Namespace'
# Kubernetes' own API groups that end in .k8s.io, as in config/facts/kinds.ts. An object of any other group with a dot is a custom resource.
# Its controller may delete anything with it, so it also goes only if MAY_DELETE names it.
BUILT_IN_GROUPS='admissionregistration apiextensions apiregistration authentication authorization certificates coordination discovery events'
BUILT_IN_GROUPS+=' flowcontrol.apiserver internal.apiserver networking node rbac.authorization resource scheduling storage storagemigration'
# The one exception is the class of the setting `ingress`, with which Traefik deletes nothing.
TRAEFIK_CLASS=GatewayClass.gateway.networking.k8s.io/traefik
# An object stays if this annotation is `keep`.
KEEP_POLICY=helm.sh/resource-policy
# The deletions may wait this long for finalizers: once for all objects with data, and once for all other objects.
PRUNE_SECONDS=120
# The owners of owners are only followed this far, because they may form a circle.
OWNER_LEVELS=5

# prune_objects OWNER OBJECTS [PATTERN]: prunes the entries of the record that are not among these objects, or only those of them that match
# the pattern. The last entry goes first, so that a custom resource goes while its controller still runs. The order is:
# 1. the pre-delete hooks of all charts that leave, whatever the pattern is, because the hooks may need any of their chart's objects;
# 2. the ordinary objects;
# 3. the post-delete hooks, which are stored in the Secret that records a chart's release, and need that Secret and its Namespace;
# 4. those Secrets (`records`), and the objects with data.
prune_objects() {
  local recorded leaving records entry rest
  # The functions below share these variables. The first four have entries: those that the manifests still have, those that leave the
  # record, and those that stay for their resource policy or for their data.
  local OWNER=$1 WANTED DONE='' RETAINED='' STAYING=''
  # These two have the output of data_with_owners and of going_with_contents.
  local DEPENDENTS GOING
  # These three have the titles for the warnings at the end.
  local KEPT_TITLES='' UNPERMITTED_TITLES='' UNOWNED_TITLES=''
  WANTED=$(object_lines "$2")
  recorded=$(recorded_objects "$OWNER")
  leaving=$(without_lines "$WANTED" <<<"$recorded" | tac)
  run_uninstall_hooks "$OWNER" "$leaving" pre-delete
  leaving=$(grep -E "${3:-.}" <<<"$leaving") || return 0
  records=$(records_among <<<"$leaving")
  DEPENDENTS=$(data_with_owners)
  GOING=$(going_with_contents "$leaving") || exit
  # `except` selects the leaving objects whose kind is not in DATA_KINDS. Below, `pick` selects the others, one kind after the other.
  prune_each < <(except object kind "$DATA_KINDS" <<<"$leaving" | without_lines "$records")
  run_uninstall_hooks "$OWNER" "$records" post-delete
  prune_each < <(records_among <<<"$records" && for entry in $DATA_KINDS; do pick object line kind="$entry" <<<"$leaving"; done)
  rest=$(without_lines "$DONE" <<<"$recorded")
  [[ $rest == "$recorded" ]] || write_cluster_record "objects.$OWNER" "$rest"
  warn_of_kept
}

# prune_each < ENTRIES: prunes the objects in this order, with one time limit for all of them.
prune_each() {
  local entry PRUNE_BEGIN=$SECONDS
  while read -r entry; do prune_object "$entry" </dev/null; done
}

# without_lines EXCLUDED < LINES: prints the lines that are not among the excluded lines.
without_lines() {
  grep -vxFf <(printf '%s\n' "$1") || true
}

# data_with_owners: prints a line for each object with data: its title, and the UIDs of the objects with which Kubernetes deletes it.
# These are its ownerReferences, and theirs. A pod's own volume is not meant to last, so the pod's owners do not count.
data_with_owners() {
  local data level owners='' depth
  data=$(kube get "${DATA_KINDS// /,}" -A -o json | jq -c '.items[] | {kind, metadata}') || return 1
  level=$data
  # Each round fetches the objects that the last round's ownerReferences name, and adds them to `owners`.
  for ((depth = 0; depth < OWNER_LEVELS; depth++)); do
    level=$(jq -cn '[inputs.metadata | .namespace as $namespace | .ownerReferences[]? | select(.kind != "Pod")
      | {apiVersion, kind, metadata: {name, $namespace}}] | unique[]' <<<"$level") || return 1
    [[ -n $level ]] || break
    level=$(installed_objects "$level") || return 1
    owners+=$level$'\n'
  done
  # `uids` follows the references through those objects, at most `$left` levels up.
  jq -rn --argjson levels "$OWNER_LEVELS" --slurpfile owners <(printf %s "$owners") 'INDEX($owners[].metadata; .uid) as $index
    | def uids($left): .ownerReferences[]?.uid | ., (select($left > 0) | $index[.] | uids($left - 1));
    inputs | "\([.kind, .metadata.namespace, .metadata.name | values] | join("/")) \([.metadata | uids($levels)] | join(" "))"' <<<"$data"
}

# going_with_contents ENTRIES: prints `Namespace/NAME` for each Namespace among the entries that will be deleted, and `KIND.GROUP` for each
# such CRD. MAY_DELETE need not name their contents, which go first, while their controllers still run.
going_with_contents() {
  local entry found owner kind group namespace name retained
  while read -r entry; do
    read -r kind _ _ name <<<"$entry"
    grep -qxF -- "$kind/$name" <<<"${MAY_DELETE:-}" || continue
    found=$(find_object "$entry" </dev/null) || exit
    read -r _ owner _ _ kind group namespace name <<<"$found"
    # It is not deleted if it is not ours, is still wanted, or contains an object that is wanted or that its resource policy keeps.
    if [[ $owner != "$OWNER" ]] || is_wanted "$kind" "$group" "$namespace" "$name" || holds "$WANTED" "$kind" "$name"; then continue; fi
    # `retained` takes a request for each entry, so it is computed only once, and only if it is needed.
    [[ -v retained ]] || retained=$(retained_among "$1" </dev/null) || exit
    if holds "$retained" "$kind" "$name"; then continue; fi
    if [[ $kind == Namespace ]]; then echo "$kind/$name"; else echo "$(kind_defined_by "$name").${name#*.}"; fi
  done < <(among object kind 'Namespace CustomResourceDefinition' <<<"$1")
}

# retained_among ENTRIES: prints the entries whose object its resource policy keeps, as the cluster spells them.
retained_among() {
  local entry found
  while read -r entry; do
    found=$(find_object "$entry" </dev/null) || exit
    if is_retained "$found"; then cut -d ' ' -f 5- <<<"$found"; fi
  done <<<"$1"
}

# is_retained FOUND: succeeds if the object's resource policy keeps it, unless MAY_DELETE names this very object.
is_retained() {
  local owner keeps entry
  read -r _ owner _ keeps entry <<<"$1"
  [[ $keeps == true && $owner == "$OWNER" ]] && ! grep -qxF -- "$(titles_of <<<"$entry")" <<<"${MAY_DELETE:-}"
}

# titles_of < ENTRIES: prints the title of each entry.
titles_of() {
  local kind group namespace name
  while read -r kind group namespace name; do
    if is_custom_group "$group"; then kind+=.$group; fi
    [[ $namespace == - ]] || kind+=/$namespace
    [[ -z $name ]] || printf '%s\n' "$kind/$name"
  done
}

is_custom_group() {
  [[ $1 == *.* && ($1 != *.k8s.io || " $BUILT_IN_GROUPS " != *" ${1%.k8s.io} "*) ]]
}

# missing_permissions TITLE UID NAMESPACE: prints the titles that MAY_DELETE lacks before this object may be deleted.
missing_permissions() {
  # The permission to delete a Namespace covers everything in it.
  if grep -qxF "Namespace/$3" <<<"$GOING"; then return 0; fi
  {
    if needs_permission "$1"; then echo "$1"; fi
    # Each object with data that Kubernetes would delete together with this object needs a permission too.
    awk -v uid="$2" 'index($0, uid) { print $1 }' <<<"$DEPENDENTS"
  } | without_lines "${MAY_DELETE:-}"
}

# needs_permission TITLE: succeeds for an object with data, and for a custom resource (its type has a dot) whose CRD stays.
needs_permission() {
  local type=${1%%/*}
  [[ " $DATA_KINDS " == *" $type "* || ($type == *.* && $1 != "$TRAEFIK_CLASS") ]] && ! grep -qxF "$type" <<<"$GOING"
}

# prune_object ENTRY: deletes the object if it may go, and adds the entry to DONE unless it stays in the record for a later run. The object
# that the API returns decides, and not the entry, because kubectl also finds an object by a kind that is misspelled.
prune_object() {
  local found uid owner waits kind group namespace name title unpermitted
  found=$(find_object "$1") || exit
  read -r uid owner waits _ kind group namespace name <<<"$found"
  title=$(titles_of <<<"$kind $group $namespace $name")
  if [[ -z $found ]] || is_wanted "$kind" "$group" "$namespace" "$name"; then
    # The object is gone, or a manifest has it under another spelling. Only the entry leaves the record.
    :
  elif [[ $owner != "$OWNER" ]]; then
    # The object is not this owner's, so it stays. Only an object without any owner gets a warning.
    [[ $owner != - ]] || UNOWNED_TITLES+=", $title"
  elif holds "$WANTED" "$kind" "$name"; then
    warn "kept $title: it has left its manifest, but objects that need it have not" "put it back, or remove these, too"
    return
  elif is_retained "$found"; then
    note "keeping $title for its resource policy"
    RETAINED+="$kind $group $namespace $name"$'\n'
    return
  elif holds "$RETAINED" "$kind" "$name"; then
    warn "kept $title: it holds what has \`$KEEP_POLICY: keep\`: $(held_by "$RETAINED" "$kind" "$name" | titles_of | paste -sd , | sed 's/,/, /g')" \
      "to delete it, first delete these objects with kubectl; to keep it without this warning, remove its annotation $OWNER_ANNOTATION"
    return
  else
    unpermitted=$(missing_permissions "$title" "$uid" "$namespace")
    # A Namespace or a CRD also stays if an object in it has stayed for its data.
    if [[ -n $unpermitted ]] || holds "$STAYING" "$kind" "$name"; then
      KEPT_TITLES+=", $title"
      UNPERMITTED_TITLES+=$unpermitted$'\n'
      STAYING+="$kind $group $namespace $name"$'\n'
      return
    fi
    delete_object "$1" "$title" "$waits"
  fi
  DONE+=$1$'\n'
}

# on_object get|delete ENTRY OPTIONS...: runs kubectl on the object, without an API version: the manifest's may no longer be served.
on_object() {
  local kind group namespace name
  read -r kind group namespace name <<<"$2"
  # kubectl takes `KIND.GROUP`. The core group, `-`, is written `KIND.v1.`, so that no kind of another group can match.
  kube -n "$namespace" "$1" --ignore-not-found "${@:3}" -- "$kind.${group/#-/v1.}" "$name"
}

# find_object ENTRY: prints `UID OWNER WAITS KEEPS ENTRY`, or nothing if the object or its kind does not exist. OWNER is `-` unless the
# annotation is a plain word. WAITS is true if the deletion takes time, and KEEPS if the resource policy is `keep`.
# kubectl's error goes to the file $ANSWER. An unknown kind or an impossible name counts as missing, and any other error ends the step.
find_object() {
  on_object get "$1" -o json 2>"$ANSWER" | jq -r "$OBJECT_FUNCTIONS"'
    (owner // "" | capture("^(?<word>[a-z-]+)$").word // "-") as $owner
    | (.metadata.finalizers != null or .kind == "Namespace") as $waits
    | (.metadata.annotations["'$KEEP_POLICY'"] // "" | test("^\\s*keep\\s*$"; "i")) as $keeps
    | "\(.metadata.uid) \($owner) \($waits) \($keeps) \(installed_entry)"' ||
    grep -qE "doesn't have a resource type|no matches for|may not (contain|be)" "$ANSWER" ||
    die "cannot read the object $1: $(tail -n 1 "$ANSWER")" "$RUN_AGAIN when the API serves it"
}

# is_wanted KIND GROUP NAMESPACE NAME: succeeds if a manifest still has the object. For a cluster-wide object any namespace there matches.
is_wanted() {
  local conditions=(kind="$1" group="$2" name="$4")
  [[ $3 == - ]] || conditions+=(namespace="$3")
  [[ -n $(pick object line "${conditions[@]}" <<<"$WANTED") ]]
}

# holds ENTRIES KIND NAME: succeeds for a Namespace or a CRD whose deletion would take one of these objects.
holds() {
  local held
  held=$(held_by "$@") || exit
  [[ -n $held ]]
}

# held_by ENTRIES KIND NAME: prints the entries that the deletion of this Namespace or CRD would take with it.
held_by() {
  local kind
  case $2 in
    Namespace) pick object line namespace="$3" <<<"$1" ;;
    CustomResourceDefinition)
      # A CRD's name is PLURAL.GROUP. If no entry has that group, the API need not be asked for the kind.
      [[ $1 == *" ${3#*.} "* ]] || return 0
      kind=$(kind_defined_by "$3") || exit
      pick object line kind="$kind" group="${3#*.}" <<<"$1"
      ;;
  esac
}

kind_defined_by() {
  kube get CustomResourceDefinition "$1" -o 'jsonpath={.spec.names.kind}' </dev/null || die "cannot read the CustomResourceDefinition $1"
}

# delete_object ENTRY TITLE WAITS: deletes the object. Kubernetes finishes a deletion by itself, so a deletion that hangs is only a warning.
delete_object() {
  note "pruning $2"
  run_or_die "$2 has left its manifest, and cannot be deleted" "delete it with kubectl, then $RUN_AGAIN" on_object delete "$1" --wait=false
  [[ $3 == false ]] || wait_until $((PRUNE_BEGIN + PRUNE_SECONDS - SECONDS)) "the deletion of $2" is_deleted "$1" ||
    warn "$2 is still being deleted" "\`kubectl describe\` shows its finalizers; a Namespace also waits for every APIService that is down"
}

is_deleted() {
  local found
  found=$(on_object get "$1" -o name) && [[ -z $found ]]
}

warn_of_kept() {
  local how="use kubectl"
  [[ $OWNER != addons ]] || how="set addonsMayDelete: [$(awk 'NF && !seen[$0]++' <<<"$UNPERMITTED_TITLES" | paste -sd , | sed 's/,/, /g')]"
  [[ -z $KEPT_TITLES ]] || warn "no longer in a manifest, and kept because data would be lost: ${KEPT_TITLES#, }" \
    "to delete them with their data, $how; to keep one without this warning, remove its annotation $OWNER_ANNOTATION"
  [[ -z $UNOWNED_TITLES ]] || warn "no longer in a manifest, and left as they are because kubeadm-ha does not own them: ${UNOWNED_TITLES#, }" \
    "they still have what the manifest has set; change or delete them with kubectl if you need to"
}
