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
# Uses addons/built-in-addons.sh (refuse_other_classes), addons/charts.sh (has_secrets, install_with, placed_objects, release_objects).
# Uses addons/helm-release.sh (end_takeover), addons/ingress.sh (apply_ingress).
# Uses addons/manifests.sh (HAS_SECRETS, apply_manifest, apply_part, installed_objects, object_lines, objects_in, record_objects).
# Uses addons/manifests.sh (recorded_objects), addons/metrics-server.sh (refuse_other_metrics_server, require_metrics).
# Uses addons/pod-security.sh (warn_of_refused_pods), addons/prune.sh (prune_objects, without_lines).
# Uses api/cluster-record.sh (write_cluster_record), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN, attempt), lib/lib.sh (die).
: "${HOST_NAME:?}" "${METRICS_SERVER?}" "${ADDONS:?}" "${MAY_DELETE?}" "${INGRESS_RULES:=}"

# This is metrics-server's key among the marks. No add-on can have this name.
METRICS_MARK=metrics.server

# `stub` turns [apiVersion, kind, namespace, name] into an object that has only these fields.
# shellcheck disable=SC2016 # These variables are jq's.
STUB='def stub: . as [$apiVersion, $kind, $namespace, $name] | {$apiVersion, $kind, metadata: {$name, $namespace}};'

main() {
  # The functions below share main's variables. Objects are JSON lines, and need only have their names unless they are to be applied.
  #   metrics         the objects of metrics-server to apply; empty if it is turned off, or is not due
  #   metrics_mark    the digest of METRICS_SERVER
  #   former_metrics  the digest of the last run's METRICS_SERVER
  #   due_objects     the objects of the due add-ons to apply
  #   wanted          the objects of all add-ons in the stack file, which pruning spares
  #   of_ordinary     the objects of the ordinary add-ons
  #   of_bootstraps   the objects of the bootstraps, including those that only their previous manifests had
  #   UNINSTALLS      a line `NAMESPACE RELEASE` for each removed chart whose uninstall hooks are to run
  local metrics='' metrics_mark name due_objects wanted='' of_ordinary='' of_bootstraps='' UNINSTALLS former_metrics
  # `names` has the names of all add-ons, and `ordinary` and `due` have some of them. postpone_takeover fills `takeovers`.
  local -a names=() ordinary=() due=() takeovers=()
  # The key of these maps is an add-on's name. `asked` and `marks` also have the key METRICS_MARK.
  #   addons   its settings, in JSON
  #   digests  its digest in this run
  #   packed   its compressed manifest
  #   stubs    its objects, with only their names
  #   asked    `true` if the Pulumi program wants it applied
  #   objects  its objects to apply, if it is due
  #   marks    its mark
  local -A addons=() digests=() packed=() stubs=() asked=() objects=() marks=()
  # First the step finds out what is due, and refuses conflicts with other people's objects. That changes nothing in the cluster.
  read_delivery
  read_marks
  metrics_mark=$(printf %s "$METRICS_SERVER" | sha256sum | cut -d ' ' -f 1)
  if [[ -n $METRICS_SERVER ]] && is_due "$METRICS_MARK" "$metrics_mark"; then metrics=$(objects_in metrics-server "$METRICS_SERVER") || exit; fi
  for name in "${names[@]}"; do classify_addon "$name"; done
  due_objects=$(for name in "${due[@]}"; do printf '%s\n' "${objects[$name]}"; done)
  [[ -z $metrics ]] || refuse_other_metrics_server "$metrics"
  refuse_other_classes "${due[@]}"

  mark_as_stale
  unrecord_bootstrap_objects "$of_bootstraps" "$of_ordinary"
  # The pattern limits this first pruning to removed webhooks and policies, because a broken one could refuse all that follows.
  prune_objects addons "$wanted" '^(Validating|Mutating)(WebhookConfiguration|AdmissionPolicyBinding) '
  # If metrics-server is turned off, this call removes it.
  is_metrics_server_unchanged || install_metrics_server "$metrics"
  record_objects addons "$of_ordinary"
  # With HAS_SECRETS=yes, the API's answers are kept out of logs and messages, because they may quote a chart's secret values.
  HAS_SECRETS=$(has_secrets "$ADDONS") create_namespaces "$due_objects"
  for name in "${due[@]}"; do
    # The mark `installing` makes the next run finish an interrupted installation. Afterwards any other mark will do, so the bootstrap
    # gets `stale`. A failed write of a mark is ignored, for the reason given at mark_as_stale.
    if is_bootstrap "$name"; then mark "$name" installing || true; fi
    # install_with takes OWNER, the add-on's name in messages, its settings, its objects, and the command that applies them. It runs a
    # chart's hooks before and after that command. After a takeover, it calls the function named in AFTER_TAKEOVER.
    AFTER_TAKEOVER=postpone_takeover install_with addons "the add-on $name" "${addons[$name]}" "${objects[$name]}" apply_addon "$name"
    if is_bootstrap "$name"; then mark "$name" stale || true; fi
  done
  prune_objects addons "$wanted"
  HAS_SECRETS=$(has_secrets "$ADDONS") warn_of_refused_pods "$due_objects"
  # The check of metrics-server comes this late, because its pods need the pod network, which an add-on may have installed.
  [[ -z $metrics ]] || require_metrics
  end_takeovers
  write_final_marks "$metrics_mark"
}

# is_metrics_server_unchanged: succeeds if metrics-server is turned on, and is not due.
is_metrics_server_unchanged() {
  [[ -n $METRICS_SERVER && -z $metrics ]]
}

# is_in_this_run NAME: succeeds if the name of a mark is that of metrics-server, or of an add-on in the stack file.
is_in_this_run() {
  [[ " $METRICS_MARK ${names[*]} " == *" $1 "* ]]
}

# read_delivery: reads DELIVERY_FILE (components/render/addons/delivery.ts) into main's variables, and deletes the file.
read_delivery() {
  local lines=() line fields name
  [[ ! -f $DELIVERY_FILE ]] || mapfile -t lines <"$DELIVERY_FILE"
  rm -f "$DELIVERY_FILE"
  # The first line is about the run as a whole, and each further line is one add-on.
  for line in "${lines[@]:1}"; do
    mapfile -t fields < <(jq -rc '.addon.name, .addon, .digest, .isDue' <<<"$line")
    name=${fields[0]}
    names+=("$name")
    addons[$name]=${fields[1]} digests[$name]=${fields[2]} asked[$name]=${fields[3]}
    packed[$name]=$(jq -r .packed <<<"$line")
    stubs[$name]=$(jq -c --arg name "$name" "$STUB"' .[] | select(.name == $name).objects[] | stub' <<<"$ADDONS")
    # formerObjects are the objects of a bootstrap's previous manifest, which the other tool gets too.
    of_bootstraps+=$(jq -c "$STUB"' .formerObjects[] | stub' <<<"$line")$'\n'
  done
  # The file must exist, and have the same digests as ADDONS. Otherwise it is left over from another run.
  [[ -n ${lines[0]:-} && $(for name in "${names[@]}"; do echo "${digests[$name]}"; done) == "$(jq -r '.[].digest' <<<"$ADDONS")" ]] ||
    die "the manifests of this run have not arrived on the host; no add-on was changed" "$RUN_AGAIN"
  asked[$METRICS_MARK]=$(jq .isMetricsDue <<<"${lines[0]}")
  # shellcheck disable=SC2034 # uninstall.sh reads it
  UNINSTALLS=$(jq -r '.uninstalls[]' <<<"${lines[0]}")
  former_metrics=$(jq -r .formerMetricsMark <<<"${lines[0]}")
}

# read_marks: reads the cluster's marks into main's `marks`. Messages call the marks "the record of the add-ons".
read_marks() {
  local lines name value may_be_renamed=no
  lines=$(addon_marks) || die "the record of the add-ons cannot be read" "$RUN_AGAIN when the API answers"
  while read -r name value; do
    [[ -z $name ]] || marks[$name]=$value
    if [[ $value == stale ]] && ! is_in_this_run "$name"; then may_be_renamed=yes; fi
  done <<<"$lines"
  # A stale mark under a name that has left the stack file may belong to a renamed add-on, which a failed run has touched. Any add-on
  # without a mark could be that one, so all of those become stale.
  [[ $may_be_renamed == no ]] || for name in "${names[@]}"; do : "${marks[$name]:=stale}"; done
  # A cluster that has no mark for metrics-server yet gets the digest of the last run's manifest.
  : "${marks[$METRICS_MARK]:=$former_metrics}"
}

# is_due NAME DIGEST: succeeds if the run asks for the add-on, or if its mark differs from the digest. A missing mark does not differ.
is_due() {
  [[ ${asked[$1]} == true || ${marks[$1]:-$2} != "$2" ]]
}

# classify_addon NAME: adds the add-on's objects to main's `wanted`, and to `of_ordinary` or `of_bootstraps`. If the add-on is
# to be applied, its name goes to `due`, and its whole objects to `objects`.
classify_addon() {
  local what="the add-on $1" named_objects whole_objects filter=cat
  # release_objects adds what a chart has besides its manifest: its hooks, and the Secret that says which rendering is installed.
  named_objects=${stubs[$1]}$'\n'$(release_objects "$what" "${addons[$1]}")$'\n' || exit
  wanted+=$named_objects
  if is_bootstrap "$1"; then
    of_bootstraps+=$named_objects
    # A bootstrap is only due if its installation was interrupted, or has never happened.
    if [[ ${marks[$1]:-} != installing ]] && ! is_missing "$what" "${stubs[$1]}"; then return 0; fi
  else
    of_ordinary+=$named_objects
    ordinary+=("$1")
    if ! is_due "$1" "${digests[$1]}"; then
      # An add-on may change objects of metrics-server, and applying metrics-server undoes that. So if this run applies metrics-server,
      # an unchanged add-on is due too, but only with those objects.
      [[ -n $(of_metrics_server <<<"${stubs[$1]}") ]] || return 0
      filter=of_metrics_server
    fi
  fi
  due+=("$1")
  whole_objects=$(objects_in "$what" "$(unpacked <<<"${packed[$1]}")") || exit
  # placed_objects gives each object without a namespace the add-on's namespace.
  objects[$1]=$(placed_objects "${addons[$1]}" <<<"$whole_objects" | "$filter")
}

apply_addon() {
  if [[ $1 == kubeadm-ha.ingress ]]; then apply_ingress "${objects[$1]}"; else apply_manifest addons "the add-on $1" "${objects[$1]}"; fi
}

is_bootstrap() {
  [[ $(jq .bootstrap <<<"${addons[$1]}") == true ]]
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

# of_metrics_server < OBJECTS: prints the objects that this run also applies for metrics-server.
of_metrics_server() {
  jq -c --slurpfile own <(printf %s "$metrics") 'select([.kind, .metadata.name] | IN($own[] | [.kind, .metadata.name]))'
}

# mark_as_stale: marks each add-on that this run may change or prune. After a failure the next run then applies it, even if the stack file
# was reverted. A failed write is ignored, because a broken webhook may refuse it until one of the add-ons repairs that webhook. Only the
# writes of write_final_marks must succeed.
mark_as_stale() {
  local name value=stale
  for name in "${!marks[@]}"; do is_in_this_run "$name" || marks[$name]=stale; done
  for name in "${due[@]}"; do is_bootstrap "$name" || marks[$name]=stale; done
  if is_metrics_server_unchanged; then value=$metrics_mark; fi
  mark "$METRICS_MARK" "$value" || true
}

# postpone_takeover OWNER WHAT ADDON OBJECTS HELMS-OBJECTS: appends these arguments of end_takeover (helm-release.sh) to `takeovers`. They
# are the first four of install_with, and the objects that Helm has installed. Helm keeps its release until all add-ons have succeeded, so
# that reverting the stack file after a failure deletes none of the release's objects.
postpone_takeover() {
  takeovers+=("$@")
}

# end_takeovers: calls end_takeover for each postponed takeover, whose five arguments are in `takeovers`. end_takeover adds the objects of
# Helm's release to the record. So the bootstraps' objects must leave the record once more, and what the charts no longer have is pruned.
end_takeovers() {
  local at
  ((${#takeovers[@]} > 0)) || return 0
  for ((at = 0; at < ${#takeovers[@]}; at += 5)); do end_takeover "${takeovers[@]:at:5}"; done
  unrecord_bootstrap_objects "$of_bootstraps" "$of_ordinary"
  prune_objects addons "$wanted"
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

# mark NAME MARK: sets one mark, and writes all of main's `marks` to the cluster.
mark() {
  local name
  marks[$1]=$2
  for name in "${!marks[@]}"; do [[ -z ${marks[$name]} ]] || echo "$name ${marks[$name]}"; done | write_marks
}

# write_final_marks METRICS-MARK: marks each ordinary add-on with its digest, and deletes the marks of bootstraps and removed add-ons. An
# add-on whose mark was not its digest yet also has its manifest stored in the cluster, for `kubeadm-ha drift`. That includes an unchanged
# add-on that was renamed, or that an earlier release of kubeadm-ha has applied.
write_final_marks() {
  local name
  for name in "${!marks[@]}"; do [[ " ${ordinary[*]} " == *" $name "* ]] || marks[$name]=''; done
  for name in "${ordinary[@]}"; do
    [[ ${marks[$name]:-} == "${digests[$name]}" ]] || until_written store_manifest "$name" "${packed[$name]}"
    marks[$name]=${digests[$name]}
  done
  until_written mark "$METRICS_MARK" "$1"
  forget_other_manifests "${ordinary[@]}"
}

# create_namespaces OBJECTS: creates the missing Namespaces of all due add-ons in advance, because an add-on may need the Namespace of a
# later add-on. Failures are ignored here: a webhook may refuse a Namespace until an earlier add-on has repaired that webhook.
create_namespaces() {
  local existing missing name
  existing=$(kube get namespaces -o 'jsonpath={range .items[*]}{.metadata.name}{"\n"}{end}')
  missing=$(jq -c --rawfile existing <(printf %s "$existing") \
    'select(.kind == "Namespace" and (.metadata.name | IN($existing | split("\n")[]) | not))' <<<"$1")
  # Manifests are applied in three parts (manifests.sh), and Namespaces belong to the part `first`. `attempt` logs the command's output,
  # which must not happen with secret values.
  if [[ $HAS_SECRETS == no ]]; then attempt apply_part addons first "$missing"; else apply_part addons first "$missing" &>/dev/null || true; fi
  existing+=$'\n'$(jq -r .metadata.name <<<"$missing")
  # An add-on's setting `namespace` may name a Namespace that no manifest has. The loop creates it without recording it, so it is never
  # pruned.
  for name in $(jq -r '[.[] | select(.name | IN($ARGS.positional[])).namespace | values] | unique[]' --args "${due[@]}" <<<"$ADDONS" |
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
