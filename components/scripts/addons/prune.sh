# Deletes ("prunes") the objects that have left the manifests, after the manifests were applied. Manifests belong to an OWNER: `addons`,
# `pod-network` or `metrics-server`. The cluster's record lists each owner's objects, and an annotation marks the objects that the owner
# has created (manifests.sh). An object whose deletion would lose data is only deleted if the user has named it in `addonsMayDelete`, which
# arrives as MAY_DELETE, with one title a line.
# The functions pass objects around in three forms:
# - An ENTRY is a line of the record, such as `Deployment apps shop web`: kind, API group, namespace and name, with `-` for none.
# - A TITLE is how messages and MAY_DELETE name an object, such as `PersistentVolumeClaim/shop/data`.
# - FOUND is a line of find_object, which describes the object as the cluster has it.
# An argument WANTED has the entries of the objects that the manifests still have.
# Uses addons/manifests.jq (JQ_MANIFESTS), addons/manifests.sh (OWNER_ANNOTATION, installed_objects, object_lines, recorded_objects).
# Uses addons/uninstall.sh (release_secrets_among, run_uninstall_hooks), api/cluster-record.sh (write_cluster_record).
# Uses api/kube.sh (ERROR_FILE, kube), lib/commands.sh (RUN_AGAIN, run_or_die), lib/lib.sh (as_number, die, note, warn).
# Uses lib/records.sh (among, except, pick), lib/wait.sh (wait_until).
# Reads the parameters MAY_DELETE.

# Objects of these kinds take data with them. They go last, in this order, and only if MAY_DELETE names them.
DATA_KINDS='PersistentVolumeClaim PersistentVolume CustomResourceDefinition Namespace'
# Kubernetes' own API groups that end in .k8s.io, as in config/facts/kinds.ts. An object of any other group with a dot is a custom resource.
# Its controller may delete anything with it, so it also goes only if MAY_DELETE names it.
BUILT_IN_GROUPS='admissionregistration apiextensions apiregistration authentication authorization certificates coordination discovery events'
BUILT_IN_GROUPS+=' flowcontrol.apiserver internal.apiserver networking node rbac.authorization resource scheduling storage storagemigration'
# The exception among custom resources is the GatewayClass of the setting `ingress`, because Traefik deletes nothing with it.
TRAEFIK_CLASS=GatewayClass.gateway.networking.k8s.io/traefik
# An object is "retained", and not deleted, if this annotation, its resource policy, is `keep`.
KEEP_POLICY=helm.sh/resource-policy
# The deletions may wait this long for finalizers: once for all objects with data, and once for all other objects.
PRUNE_SECONDS=120
# Chains of Kubernetes' ownerReferences, which have nothing to do with OWNER, are only followed this far, because they may form a circle.
OWNER_LEVELS=5

# What missing_permissions needs to know of the cluster during one pruning: the lines of data_objects_with_owner_uids, and those of
# leaving_namespaces_and_crds.
DEPENDENTS='' GOING=''
# What prune_object has decided during one pruning. These lists have entries:
# - SETTLED: the entries that are dealt with, and leave the record.
# - RETAINED: the objects that stay for their resource policy.
# - UNPERMITTED: the objects that stay because MAY_DELETE does not permit the loss of their data.
SETTLED='' RETAINED='' UNPERMITTED=''
# These titles are for the warnings at the end: the objects in UNPERMITTED, what MAY_DELETE lacks, and the objects without any owner.
KEPT_TITLES='' LACKING_TITLES='' UNOWNED_TITLES=''

# prune_objects OWNER OBJECTS [UNINSTALLS [PATTERN]]: prunes the entries of the record that are not among OBJECTS, the objects of the
# present manifests. UNINSTALLS is for run_uninstall_hooks. With PATTERN, only the matching entries are pruned. The last entry goes first,
# so that a custom resource is deleted while its controller still runs. A chart keeps its uninstall hooks in a Secret for its release;
# `records` has the entries of those Secrets. The order is:
# 1. the pre-delete hooks of all charts that leave, whatever the pattern is, because the hooks may need any of their chart's objects;
# 2. the ordinary objects;
# 3. the post-delete hooks, which still need their release's Secret and its Namespace;
# 4. the releases' Secrets, and the objects with data.
prune_objects() {
  local owner=$1 uninstalls=${3:-} wanted recorded leaving records kind rest
  SETTLED='' RETAINED='' UNPERMITTED='' KEPT_TITLES='' LACKING_TITLES='' UNOWNED_TITLES=''
  wanted=$(object_lines "$2")
  recorded=$(recorded_objects "$owner")
  leaving=$(without_lines "$wanted" <<<"$recorded" | tac)
  run_uninstall_hooks "$owner" "$uninstalls" "$leaving" pre-delete
  leaving=$(grep -E "${4:-.}" <<<"$leaving") || return 0
  records=$(release_secrets_among <<<"$leaving")
  DEPENDENTS=$(data_objects_with_owner_uids)
  GOING=$(leaving_namespaces_and_crds "$owner" "$wanted" "$leaving") || exit
  prune_each "$owner" "$wanted" < <(except object kind "$DATA_KINDS" <<<"$leaving" | without_lines "$records")
  run_uninstall_hooks "$owner" "$uninstalls" "$records" post-delete
  prune_each "$owner" "$wanted" < <(release_secrets_among <<<"$records" &&
    for kind in $DATA_KINDS; do pick object line kind="$kind" <<<"$leaving"; done)
  rest=$(without_lines "$SETTLED" <<<"$recorded")
  [[ $rest == "$recorded" ]] || write_cluster_record "objects.$owner" "$rest"
  warn_of_kept "$owner"
}

# prune_each OWNER WANTED < ENTRIES: prunes the objects in this order. They share one time limit.
prune_each() {
  local entry deadline=$((SECONDS + PRUNE_SECONDS))
  while read -r entry; do prune_object "$1" "$2" "$entry" "$deadline" </dev/null; done
}

# without_lines EXCLUDED < LINES: prints the lines that are not among the excluded lines.
without_lines() {
  grep -vxFf <(printf '%s\n' "$1") || true
}

# data_objects_with_owner_uids: prints a line `TITLE UID...` for each object of DATA_KINDS in the cluster. Deleting any object with one of
# these UIDs makes Kubernetes delete the data too. The UIDs come from the object's ownerReferences, then from those of its owners, and so
# on. A pod's ephemeral volume is not meant to last, so the search ends at a pod.
data_objects_with_owner_uids() {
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

# leaving_namespaces_and_crds OWNER WANTED ENTRIES: prints `Namespace/NAME` for each Namespace among the entries that will be deleted, and
# `KIND.GROUP` for each such CRD. The permission for a Namespace covers the objects in it, and that for a CRD covers its custom resources.
# Those contents are still deleted first, one by one, while their controllers run.
leaving_namespaces_and_crds() {
  local entry found owner kind group namespace name retained
  while read -r entry; do
    read -r kind _ _ name <<<"$entry"
    grep -qxF -- "$kind/$name" <<<"${MAY_DELETE:-}" || continue
    found=$(find_object "$entry" </dev/null) || exit
    read -r _ owner _ _ kind group namespace name <<<"$found"
    # The Namespace or CRD stays if it is not this owner's, is still wanted, or contains a wanted or a retained object.
    if [[ $owner != "$1" ]] || is_wanted "$2" "$kind" "$group" "$namespace" "$name" || holds "$2" "$kind" "$name"; then continue; fi
    # `retained` takes a request for each entry, so it is computed only once, and only if it is needed.
    [[ -v retained ]] || retained=$(retained_among "$1" "$3" </dev/null) || exit
    if holds "$retained" "$kind" "$name"; then continue; fi
    if [[ $kind == Namespace ]]; then echo "$kind/$name"; else echo "$(kind_defined_by "$name").${name#*.}"; fi
  done < <(among object kind 'Namespace CustomResourceDefinition' <<<"$3")
}

# retained_among OWNER ENTRIES: prints the entries of the retained objects. Each comes from FOUND, and so has the API's spelling.
retained_among() {
  local entry found
  while read -r entry; do
    found=$(find_object "$entry" </dev/null) || exit
    if is_retained "$1" "$found"; then cut -d ' ' -f 5- <<<"$found"; fi
  done <<<"$2"
}

# is_retained OWNER FOUND: succeeds if the object's resource policy keeps it, unless MAY_DELETE names this very object.
is_retained() {
  local owner keeps entry
  read -r _ owner _ keeps entry <<<"$2"
  [[ $keeps == true && $owner == "$1" ]] && ! grep -qxF -- "$(titles_of <<<"$entry")" <<<"${MAY_DELETE:-}"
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

# is_custom_group GROUP: succeeds if the API group has a dot, and is not one of BUILT_IN_GROUPS.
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

# prune_object OWNER WANTED ENTRY DEADLINE: deletes the object if that is allowed. A branch that returns early leaves the entry in the
# record, for a later run. All other branches add the entry to SETTLED. The tests look at the object that the API returns, and not at the
# entry, because kubectl also finds an object whose kind the entry spells differently.
prune_object() {
  local wanted=$2 entry=$3 deadline=$4 found uid owner waits kind group namespace name title lacking
  found=$(find_object "$entry") || exit
  read -r uid owner waits _ kind group namespace name <<<"$found"
  title=$(titles_of <<<"$kind $group $namespace $name")
  if [[ -z $found ]] || is_wanted "$wanted" "$kind" "$group" "$namespace" "$name"; then
    # The object is gone, or a manifest has it under another spelling. Only the entry leaves the record.
    :
  elif [[ $owner != "$1" ]]; then
    # The object is not this owner's, so it stays. Only an object without any owner gets a warning.
    [[ $owner != - ]] || UNOWNED_TITLES+=", $title"
  elif holds "$wanted" "$kind" "$name"; then
    warn "kept $title: it has left its manifest, but objects that need it have not" "put it back, or remove these, too"
    return
  elif is_retained "$1" "$found"; then
    note "keeping $title for its resource policy"
    RETAINED+="$kind $group $namespace $name"$'\n'
    return
  elif holds "$RETAINED" "$kind" "$name"; then
    warn "kept $title: it holds what has \`$KEEP_POLICY: keep\`: $(held_by "$RETAINED" "$kind" "$name" | titles_of | paste -sd , | sed 's/,/, /g')" \
      "to delete it, first delete these objects with kubectl; to keep it without this warning, remove its annotation $OWNER_ANNOTATION"
    return
  else
    lacking=$(missing_permissions "$title" "$uid" "$namespace")
    # A Namespace or a CRD also stays if an object in it has stayed for its data.
    if [[ -n $lacking ]] || holds "$UNPERMITTED" "$kind" "$name"; then
      KEPT_TITLES+=", $title"
      LACKING_TITLES+=$lacking$'\n'
      UNPERMITTED+="$kind $group $namespace $name"$'\n'
      return
    fi
    delete_object "$entry" "$title" "$waits" "$deadline"
  fi
  SETTLED+=$entry$'\n'
}

# on_object get|delete ENTRY OPTIONS...: runs kubectl on the object. It names no API version, because the manifest's may be gone by now.
on_object() {
  local kind group namespace name
  read -r kind group namespace name <<<"$2"
  # kubectl takes `KIND.GROUP`. The core group, `-`, is written `KIND.v1.`, so that no kind of another group can match.
  kube -n "$namespace" "$1" --ignore-not-found "${@:3}" -- "$kind.${group/#-/v1.}" "$name"
}

# find_object ENTRY: prints `UID OWNER WAITS KEEPS ENTRY`, or nothing if the object or its kind does not exist.
# - OWNER is the value of our annotation, or `-` if that is missing or is no plain word.
# - WAITS is true if the deletion will take time, and KEEPS if the resource policy is `keep`.
# An unknown kind or an impossible name counts as missing, and any other error ends the step.
find_object() {
  on_object get "$1" -o json 2>"$ERROR_FILE" | jq -r --arg policy "$KEEP_POLICY" "$JQ_MANIFESTS"' pruning_line($policy)' ||
    grep -qE "doesn't have a resource type|no matches for|may not (contain|be)" "$ERROR_FILE" ||
    die "cannot read the object $1: $(tail -n 1 "$ERROR_FILE")" "$RUN_AGAIN when the API serves it"
}

# is_wanted WANTED KIND GROUP NAMESPACE NAME: succeeds if WANTED has the object. For a cluster-wide object, the namespace is ignored.
is_wanted() {
  local conditions=(kind="$2" group="$3" name="$5")
  [[ $4 == - ]] || conditions+=(namespace="$4")
  [[ -n $(pick object line "${conditions[@]}" <<<"$1") ]]
}

# holds ENTRIES KIND NAME: succeeds if KIND and NAME are a Namespace or a CRD whose deletion would also delete one of the entries.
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

# delete_object ENTRY TITLE WAITS DEADLINE: deletes the object, and waits for that until SECONDS reaches DEADLINE. Kubernetes finishes a
# deletion by itself, so a deletion that hangs is only a warning.
delete_object() {
  note "pruning $2"
  run_or_die "$2 has left its manifest, and cannot be deleted" "delete it with kubectl, then $RUN_AGAIN" on_object delete "$1" --wait=false
  [[ $3 == false ]] || wait_until $(($(as_number "$4") - SECONDS)) "the deletion of $2" is_deleted "$1" ||
    warn "$2 is still being deleted" "\`kubectl describe\` shows its finalizers; a Namespace also waits for every APIService that is down"
}

is_deleted() {
  local found
  found=$(on_object get "$1" -o name) && [[ -z $found ]]
}

# warn_of_kept OWNER: warns of the objects that have left the manifests, but still exist. `addonsMayDelete` only applies to `addons`.
warn_of_kept() {
  local how="use kubectl"
  [[ $1 != addons ]] || how="set addonsMayDelete: [$(awk 'NF && !seen[$0]++' <<<"$LACKING_TITLES" | paste -sd , | sed 's/,/, /g')]"
  [[ -z $KEPT_TITLES ]] || warn "no longer in a manifest, and kept because data would be lost: ${KEPT_TITLES#, }" \
    "to delete them with their data, $how; to keep one without this warning, remove its annotation $OWNER_ANNOTATION"
  [[ -z $UNOWNED_TITLES ]] || warn "no longer in a manifest, and left as they are because kubeadm-ha does not own them: ${UNOWNED_TITLES#, }" \
    "they still have what the manifest has set; change or delete them with kubectl if you need to"
}
