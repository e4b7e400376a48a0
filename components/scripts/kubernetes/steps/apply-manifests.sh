# Applies and prunes metrics-server and the user's add-ons. It is the last step of a run, so that a broken add-on holds up no other. ADDONS
# is a list in JSON, with the `name` and the `manifest` of each, and perhaps further keys of config/sources/addons.ts. MAY_DELETE has a
# line for each object with data that may be pruned.
: "${HOST_NAME:?}" "${METRICS_SERVER?}" "${ADDONS:?}" "${MAY_DELETE?}"

main() {
  local metrics='' names name all wanted=''
  local -A addons=() objects=()
  [[ -z $METRICS_SERVER ]] || metrics=$(objects_in metrics-server "$METRICS_SERVER") || exit
  names=$(jq -r '.[].name' <<<"$ADDONS")
  for name in $names; do
    addons[$name]=$(jq -c --arg name "$name" '.[] | select(.name == $name)' <<<"$ADDONS")
    objects[$name]=$(addon_objects "the add-on $name" "${addons[$name]}" .manifest) || exit
    wanted+=${objects[$name]}$'\n'$(release_objects "the add-on $name" "${addons[$name]}")$'\n' || exit
  done
  all=$(for name in $names; do printf '%s\n' "${objects[$name]}"; done)
  [[ -z $metrics ]] || refuse_other_metrics_server "$metrics"

  # The webhook of an add-on that was removed because it is broken could refuse all that follows.
  prune_objects addons "$wanted" '^(Validating|Mutating)(WebhookConfiguration|AdmissionPolicyBinding) '
  install_metrics_server "$metrics"
  record_objects addons "$wanted"
  HAS_SECRETS=$(has_secrets "$ADDONS") create_namespaces "$all"
  for name in $names; do
    install_with addons "the add-on $name" "${addons[$name]}" "${objects[$name]}" \
      apply_manifest addons "the add-on $name" "${objects[$name]}"
  done
  prune_objects addons "$wanted"
  HAS_SECRETS=$(has_secrets "$ADDONS") warn_of_refused_pods "$all"
  # An add-on may have brought the pod network.
  [[ -z $metrics ]] || prove_metrics
}

# create_namespaces OBJECTS: creates the missing Namespaces of all add-ons, because an earlier add-on may need that of a later one. An
# add-on's `namespace` that no manifest has is not recorded, and so is never pruned. A failure is left to the add-on that needs the
# Namespace: an earlier one may repair the webhook that refuses it.
create_namespaces() {
  local existing missing name
  existing=$(kube get namespaces -o 'jsonpath={range .items[*]}{.metadata.name}{"\n"}{end}')
  missing=$(jq -c --rawfile existing <(printf %s "$existing") \
    'select(.kind == "Namespace" and (.metadata.name | IN($existing | split("\n")[]) | not))' <<<"$1")
  if [[ $HAS_SECRETS == no ]]; then attempt apply_part addons first "$missing"; else apply_part addons first "$missing" &>/dev/null || true; fi
  existing+=$'\n'$(jq -r .metadata.name <<<"$missing")
  for name in $(jq -r '[.[].namespace | values] | unique[]' <<<"$ADDONS" | without_lines "$existing"); do
    attempt kube create namespace "$name"
  done
}

# install_metrics_server OBJECTS: without objects it removes it.
install_metrics_server() {
  record_objects metrics-server "$1"
  apply_manifest metrics-server metrics-server "$1"
  prune_objects metrics-server "$1"
}
