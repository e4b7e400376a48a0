# Applies and prunes metrics-server and the user's add-ons, on a control plane node. The step comes late in a run, so that a broken add-on
# holds up no change of the cluster itself. Its input:
# - ADDONS is a JSON list with each add-on's name, digest and object names (`AddonSummary` in components/state/addonSummaries.ts).
# - The add-ons' manifests are not a parameter. The run has put them into DELIVERY_FILE before this step.
# - METRICS_SERVER is the manifest of metrics-server, or empty if it is turned off.
# - MAY_DELETE has a line for each object with data that may be pruned (prune.sh). INGRESS_RULES is for ingress.sh.
# The words of this file:
# - A bootstrap is an add-on that is installed once, and then belongs to another tool. Its missing objects are not created again, because
#   that tool may have deleted them on purpose. All other add-ons are ordinary.
# - A mark is what the cluster remembers of an add-on (applied-addons.sh). It is the digest that was applied last, `stale` while a run may
#   be changing the add-on's objects, or `installing` while a bootstrap is being installed. A successful run leaves bootstraps no mark.
# - An add-on is due if this step has to apply it. Either the Pulumi program asks for that, as after a change of the add-on or a restore,
#   or the add-on's mark differs from its digest.
# - The record lists the objects that were applied, so that they can be pruned later. This step keeps two such lists, `addons` and
#   `metrics-server`. Functions such as record_objects and prune_objects take the list's name as their first argument, OWNER.
# - A takeover here means that a chart takes over a release which the user has installed with Helm.
# Uses addons/applied-addons.sh (DELIVERY_FILE, addon_marks, forget_other_manifests, store_manifest, unpacked, until_written, write_marks).
# Uses addons/built-in-addons.sh (refuse_other_classes), addons/charts.sh (install_with, placed_objects, release_objects).
# Uses addons/helm-release.sh (end_takeovers, has_postponed_takeovers), addons/ingress.sh (apply_ingress).
# Uses addons/manifests.jq (JQ_MANIFESTS).
# Uses addons/manifests.sh (HAS_SECRETS, apply_manifest, apply_part, installed_objects, object_lines, objects_in, record_objects).
# Uses addons/manifests.sh (recorded_objects, with_secrets_of), addons/metrics-server.sh (refuse_other_metrics_server, require_metrics).
# Uses addons/pod-security.sh (warn_of_refused_pods), addons/prune.sh (prune_objects, without_lines).
# Uses api/cluster-record.sh (write_cluster_record), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, attempt), lib/lib.sh (die).
: "${HOST_NAME:?}" "${METRICS_SERVER?}" "${ADDONS:?}" "${MAY_DELETE?}" "${INGRESS_RULES:=}"

# This is metrics-server's key among the marks. No add-on can have this name.
METRICS_MARK=metrics.server

# The plan of this step, which read_delivery, read_marks and classify_addon make. Objects are JSON lines, and need only have their names
# unless they are to be applied. First come the names of all add-ons, of the ordinary ones, and of the due ones.
ALL_ADDONS=() ORDINARY_ADDONS=() DUE_ADDONS=()
# The key of these maps is an add-on's name. IS_ASKED_FOR and MARK_OF also have the key METRICS_MARK.
declare -gA SETTINGS_OF=()  # its settings, in JSON
declare -gA DIGEST_OF=()    # its digest in this run
declare -gA MANIFEST_OF=()  # its compressed manifest
declare -gA STUBS_OF=()     # its objects, with only their names
declare -gA IS_ASKED_FOR=() # `true` if the Pulumi program wants it applied
declare -gA OBJECTS_OF=()   # its objects to apply, if it is due
declare -gA MARK_OF=()      # its mark
# The objects of all add-ons, which pruning spares; those of the ordinary add-ons; and those of the bootstraps, including the objects that
# only their previous manifests had.
WANTED_OBJECTS='' ORDINARY_OBJECTS='' BOOTSTRAP_OBJECTS=''
# A line `NAMESPACE RELEASE` for each removed chart whose uninstall hooks are to run.
UNINSTALLS=''

main() {
  # `metrics` has the objects of metrics-server to apply. It is empty if metrics-server is turned off, or is not due.
  local metrics='' metrics_mark name due_objects
  # First the step finds out what is due, and refuses conflicts with other people's objects. That changes nothing in the cluster.
  read_delivery
  read_marks
  metrics_mark=$(printf %s "$METRICS_SERVER" | sha256sum | cut -d ' ' -f 1)
  if [[ -n $METRICS_SERVER ]] && is_due "$METRICS_MARK" "$metrics_mark"; then metrics=$(objects_in metrics-server "$METRICS_SERVER") || exit; fi
  for name in "${ALL_ADDONS[@]}"; do classify_addon "$name" "$metrics"; done
  due_objects=$(for name in "${DUE_ADDONS[@]}"; do printf '%s\n' "${OBJECTS_OF[$name]}"; done)
  [[ -z $metrics ]] || refuse_other_metrics_server "$metrics"
  refuse_other_classes "${DUE_ADDONS[@]}"

  if is_metrics_server_unchanged "$metrics"; then mark_as_stale "$metrics_mark"; else mark_as_stale stale; fi
  unrecord_bootstrap_objects "$BOOTSTRAP_OBJECTS" "$ORDINARY_OBJECTS"
  # The pattern limits this first pruning to removed webhooks and policies, because a broken one could refuse all that follows.
  prune_objects addons "$WANTED_OBJECTS" "$UNINSTALLS" '^(Validating|Mutating)(WebhookConfiguration|AdmissionPolicyBinding) '
  # If metrics-server is turned off, this call removes it.
  is_metrics_server_unchanged "$metrics" || install_metrics_server "$metrics"
  record_objects addons "$ORDINARY_OBJECTS"
  with_secrets_of "$ADDONS" create_namespaces "$due_objects"
  for name in "${DUE_ADDONS[@]}"; do
    # The mark `installing` makes the next run finish an interrupted installation. Afterwards any other mark will do, so the bootstrap
    # gets `stale`. A failed write of a mark is ignored, for the reason given at mark_as_stale.
    if is_bootstrap "$name"; then mark "$name" installing || true; fi
    install_with addons "the add-on $name" "${SETTINGS_OF[$name]}" "${OBJECTS_OF[$name]}" apply_addon "$name"
    if is_bootstrap "$name"; then mark "$name" stale || true; fi
  done
  prune_objects addons "$WANTED_OBJECTS" "$UNINSTALLS"
  with_secrets_of "$ADDONS" warn_of_refused_pods "$due_objects"
  # The check of metrics-server comes this late, because its pods need the pod network, which an add-on may have installed.
  [[ -z $metrics ]] || require_metrics
  if has_postponed_takeovers; then
    # This adds the objects of Helm's releases to the record. So the bootstraps' objects must leave the record once more, and what the
    # charts no longer have is pruned.
    end_takeovers
    unrecord_bootstrap_objects "$BOOTSTRAP_OBJECTS" "$ORDINARY_OBJECTS"
    prune_objects addons "$WANTED_OBJECTS" "$UNINSTALLS"
  fi
  write_final_marks "$metrics_mark"
}

# is_metrics_server_unchanged METRICS-OBJECTS: succeeds if metrics-server is turned on, and is not due.
is_metrics_server_unchanged() {
  [[ -n $METRICS_SERVER && -z $1 ]]
}

# is_in_this_run NAME: succeeds if the name of a mark is that of metrics-server, or of an add-on in the stack file.
is_in_this_run() {
  [[ " $METRICS_MARK ${ALL_ADDONS[*]} " == *" $1 "* ]]
}

# read_delivery: reads DELIVERY_FILE (components/render/addons/delivery.ts) into the plan, and deletes the file.
read_delivery() {
  local lines=() line fields name
  [[ ! -f $DELIVERY_FILE ]] || mapfile -t lines <"$DELIVERY_FILE"
  rm -f "$DELIVERY_FILE"
  # The first line is about the run as a whole, and each further line is one add-on.
  for line in "${lines[@]:1}"; do
    mapfile -t fields < <(jq -rc '.addon.name, .addon, .digest, .isDue' <<<"$line")
    name=${fields[0]}
    ALL_ADDONS+=("$name")
    SETTINGS_OF[$name]=${fields[1]} DIGEST_OF[$name]=${fields[2]} IS_ASKED_FOR[$name]=${fields[3]}
    MANIFEST_OF[$name]=$(jq -r .packed <<<"$line")
    STUBS_OF[$name]=$(jq -c --arg name "$name" "$JQ_MANIFESTS"' .[] | select(.name == $name).objects[] | stub_of_names' <<<"$ADDONS")
    # formerObjects are the objects of a bootstrap's previous manifest, which the other tool gets too.
    BOOTSTRAP_OBJECTS+=$(jq -c "$JQ_MANIFESTS"' .formerObjects[] | stub_of_names' <<<"$line")$'\n'
  done
  # The file must exist, and have the same digests as ADDONS. Otherwise it is left over from another run.
  [[ -n ${lines[0]:-} && $(for name in "${ALL_ADDONS[@]}"; do echo "${DIGEST_OF[$name]}"; done) == "$(jq -r '.[].digest' <<<"$ADDONS")" ]] ||
    die "the manifests of this run have not arrived on the host; no add-on was changed" "$RUN_AGAIN"
  IS_ASKED_FOR[$METRICS_MARK]=$(jq .isMetricsDue <<<"${lines[0]}")
  UNINSTALLS=$(jq -r '.uninstalls[]' <<<"${lines[0]}")
  # If the cluster has no mark for metrics-server yet, the digest of the last run's manifest takes its place.
  MARK_OF[$METRICS_MARK]=$(jq -r .formerMetricsMark <<<"${lines[0]}")
}

# read_marks: reads the cluster's marks into MARK_OF. Messages call the marks "the record of the add-ons".
read_marks() {
  local lines name value may_be_renamed=no
  lines=$(addon_marks) || die "the record of the add-ons cannot be read" "$RUN_AGAIN when the API answers"
  while read -r name value; do
    [[ -z $name ]] || MARK_OF[$name]=$value
    if [[ $value == stale ]] && ! is_in_this_run "$name"; then may_be_renamed=yes; fi
  done <<<"$lines"
  # A stale mark under a name that has left the stack file may belong to a renamed add-on, which a failed run has touched. Any add-on
  # without a mark could be that one, so all of those become stale.
  [[ $may_be_renamed == no ]] || for name in "${ALL_ADDONS[@]}"; do MARK_OF[$name]=${MARK_OF[$name]:-stale}; done
}

# is_due NAME DIGEST: succeeds if the run asks for the add-on, or if its mark differs from the digest. A missing mark does not differ.
is_due() {
  [[ ${IS_ASKED_FOR[$1]} == true || ${MARK_OF[$1]:-$2} != "$2" ]]
}

# classify_addon NAME METRICS-OBJECTS: adds the add-on and its objects to the plan. METRICS-OBJECTS are those that this run applies for
# metrics-server.
classify_addon() {
  local what="the add-on $1" named_objects whole_objects is_partly_due=no
  named_objects=${STUBS_OF[$1]}$'\n'$(release_objects "$what" "${SETTINGS_OF[$1]}")$'\n' || exit
  WANTED_OBJECTS+=$named_objects
  if is_bootstrap "$1"; then
    BOOTSTRAP_OBJECTS+=$named_objects
    # A bootstrap is only due if its installation was interrupted, or has never happened.
    if [[ ${MARK_OF[$1]:-} != installing ]] && ! is_missing "$what" "${STUBS_OF[$1]}"; then return 0; fi
  else
    ORDINARY_OBJECTS+=$named_objects
    ORDINARY_ADDONS+=("$1")
    if ! is_due "$1" "${DIGEST_OF[$1]}"; then
      # An add-on may change objects of metrics-server, and applying metrics-server undoes that. So if this run applies metrics-server,
      # an unchanged add-on is due too, but only with those objects.
      [[ -n $(objects_also_in "$2" <<<"${STUBS_OF[$1]}") ]] || return 0
      is_partly_due=yes
    fi
  fi
  DUE_ADDONS+=("$1")
  whole_objects=$(objects_in "$what" "$(unpacked <<<"${MANIFEST_OF[$1]}")") || exit
  OBJECTS_OF[$1]=$(placed_objects "${SETTINGS_OF[$1]}" <<<"$whole_objects")
  [[ $is_partly_due == no ]] || OBJECTS_OF[$1]=$(objects_also_in "$2" <<<"${OBJECTS_OF[$1]}")
}

apply_addon() {
  if [[ $1 == kubeadm-ha.ingress ]]; then apply_ingress "${OBJECTS_OF[$1]}"; else apply_manifest addons "the add-on $1" "${OBJECTS_OF[$1]}"; fi
}

is_bootstrap() {
  [[ $(jq .bootstrap <<<"${SETTINGS_OF[$1]}") == true ]]
}

# is_missing WHAT OBJECTS: succeeds if a bootstrap is not installed, which means that the cluster has none of its workloads. Its other
# objects prove nothing: they may be left over, or may have been created for it. For a bootstrap without workloads, those other objects
# decide. Namespaces and CRDs, which other add-ons may share, only count if there is nothing else. WHAT names the add-on in errors.
is_missing() {
  local evidence found
  evidence=$(jq -cs 'map(select(.kind | IN("Deployment", "StatefulSet", "DaemonSet"))) as $workloads
    | map(select(.kind | IN("Namespace", "CustomResourceDefinition") | not)) as $unshared
    | if $workloads != [] then $workloads[] elif $unshared != [] then $unshared[] else .[] end' <<<"$2")
  [[ -n $evidence ]] || return 1
  found=$(installed_objects "$evidence") || die "cannot find out whether the cluster has $1" "$RUN_AGAIN when the API answers"
  [[ -z $found ]]
}

# objects_also_in OTHERS < OBJECTS: prints the objects whose kind and name one of the others has too.
objects_also_in() {
  jq -c --slurpfile others <(printf %s "$1") 'select([.kind, .metadata.name] | IN($others[] | [.kind, .metadata.name]))'
}

# mark_as_stale METRICS-MARK: marks each add-on that this run may change or prune, and gives metrics-server this mark. After a failure the
# next run then applies the add-on, even if the stack file was reverted. A failed write is ignored, because a broken webhook may refuse it
# until one of the add-ons repairs that webhook. Only the writes of write_final_marks must succeed.
mark_as_stale() {
  local name
  for name in "${!MARK_OF[@]}"; do is_in_this_run "$name" || MARK_OF[$name]=stale; done
  for name in "${DUE_ADDONS[@]}"; do is_bootstrap "$name" || MARK_OF[$name]=stale; done
  mark "$METRICS_MARK" "$1" || true
}

# unrecord_bootstrap_objects OF-BOOTSTRAPS OF-ORDINARY: takes the objects of the bootstraps out of the record, so that no run prunes them.
# An object that an ordinary add-on has too stays in the record.
unrecord_bootstrap_objects() {
  local leaving recorded rest
  leaving=$(object_lines "$1" | without_lines "$(object_lines "$2")")
  [[ -n $leaving ]] || return 0
  recorded=$(recorded_objects addons)
  rest=$(without_lines "$leaving" <<<"$recorded")
  [[ $rest == "$recorded" ]] || write_cluster_record objects.addons "$rest"
}

# mark NAME MARK: sets one mark, and writes all of MARK_OF to the cluster.
mark() {
  local name
  MARK_OF[$1]=$2
  for name in "${!MARK_OF[@]}"; do [[ -z ${MARK_OF[$name]} ]] || echo "$name ${MARK_OF[$name]}"; done | write_marks
}

# write_final_marks METRICS-MARK: marks each ordinary add-on with its digest, and deletes the marks of bootstraps and removed add-ons. An
# add-on whose mark was not its digest yet also has its manifest stored in the cluster, for `kubeadm-ha drift`. That includes an unchanged
# add-on that was renamed, or that an earlier release of kubeadm-ha has applied.
write_final_marks() {
  local name
  for name in "${!MARK_OF[@]}"; do [[ " ${ORDINARY_ADDONS[*]} " == *" $name "* ]] || MARK_OF[$name]=''; done
  for name in "${ORDINARY_ADDONS[@]}"; do
    [[ ${MARK_OF[$name]:-} == "${DIGEST_OF[$name]}" ]] || until_written store_manifest "$name" "${MANIFEST_OF[$name]}"
    MARK_OF[$name]=${DIGEST_OF[$name]}
  done
  until_written mark "$METRICS_MARK" "$1"
  forget_other_manifests "${ORDINARY_ADDONS[@]}"
}

# create_namespaces OBJECTS: creates the missing Namespaces of all due add-ons in advance, because an add-on may need the Namespace of a
# later add-on. Failures are ignored here: a webhook may refuse a Namespace until an earlier add-on has repaired that webhook.
create_namespaces() {
  local existing missing name
  existing=$(kube get namespaces -o 'jsonpath={range .items[*]}{.metadata.name}{"\n"}{end}')
  missing=$(jq -c --rawfile existing <(printf %s "$existing") \
    'select(.kind == "Namespace" and (.metadata.name | IN($existing | split("\n")[]) | not))' <<<"$1")
  # `attempt` logs the command's output, which must not happen with secret values.
  if [[ $HAS_SECRETS == no ]]; then attempt apply_part addons first "$missing"; else apply_part addons first "$missing" &>/dev/null || true; fi
  existing+=$'\n'$(jq -r .metadata.name <<<"$missing")
  # An add-on's setting `namespace` may name a Namespace that no manifest has. The loop creates it without recording it, so it is never
  # pruned.
  for name in $(jq -r '[.[] | select(.name | IN($ARGS.positional[])).namespace | values] | unique[]' --args "${DUE_ADDONS[@]}" <<<"$ADDONS" |
    without_lines "$existing"); do
    attempt kube create namespace "$name"
  done
}

# install_metrics_server OBJECTS: applies and prunes metrics-server. With no objects, that removes it.
install_metrics_server() {
  record_objects metrics-server "$1"
  apply_manifest metrics-server metrics-server "$1"
  prune_objects metrics-server "$1"
}
