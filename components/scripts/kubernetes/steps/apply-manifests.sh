# Applies and prunes metrics-server and the user's add-ons. It is the last step of a run, so that a broken add-on holds up no other. ADDONS
# is a list in JSON, with the `name` and the `manifest` of each. MAY_DELETE has a line for each object with data that may be pruned.
: "${HOST_NAME:?}" "${METRICS_SERVER?}" "${ADDONS:?}" "${MAY_DELETE?}"

main() {
  local metrics='' names name all
  local -A objects=()
  [[ -z $METRICS_SERVER ]] || metrics=$(objects_in metrics-server "$METRICS_SERVER") || exit
  names=$(jq -r '.[].name' <<<"$ADDONS")
  for name in $names; do
    objects[$name]=$(objects_in "the add-on $name" "$(jq -r --arg name "$name" '.[] | select(.name == $name).manifest' <<<"$ADDONS")") || exit
  done
  all=$(for name in $names; do printf '%s\n' "${objects[$name]}"; done)
  [[ -z $metrics ]] || refuse_other_metrics_server "$metrics"

  # The webhook of an add-on that was removed because it is broken could refuse all that follows.
  prune_objects addons "$all" '^(Validating|Mutating)(WebhookConfiguration|AdmissionPolicyBinding) '
  install_metrics_server "$metrics"
  record_objects addons "$all"
  for name in $names; do
    apply_manifest addons "the add-on $name" "${objects[$name]}"
  done
  prune_objects addons "$all"
  # An add-on may have brought the pod network.
  [[ -z $metrics ]] || prove_metrics
}

# install_metrics_server OBJECTS: without objects it removes it.
install_metrics_server() {
  record_objects metrics-server "$1"
  apply_manifest metrics-server metrics-server "$1"
  prune_objects metrics-server "$1"
}
