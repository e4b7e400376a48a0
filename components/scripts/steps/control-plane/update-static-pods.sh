# Installs the user's own static pods (the setting staticPods), on one control plane node after the other, and rolls them back if they do
# not work. PODS lists the pods' containers and files, one a line (see user-pods.sh). The step must work without the Kubernetes API,
# because these pods, such as kube-vip, may be what serves the API's endpoint.
# Uses control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/user-pods-smoke-test.sh (FORMER_PODS, endpoint_still_answers, keep_former_pods, return_to_former_pods, user_pods_work).
# Uses control-plane/user-pods.sh (USER_PODS, WANTED_PODS, changed_user_pods, install_user_pods, wanted_pod_files).
# Uses host/membership.sh (is_set_up, joined_before), lib/baseline.sh (add_text_to_baseline, add_to_baseline), lib/commands.sh (RUN_AGAIN).
# Uses lib/fault.sh (FAULT), lib/files.sh (write_if_changed), lib/flush.sh (end_work), lib/lib.sh (AFTER_FAILURE, die, note).
# Uses lib/paths.sh (STOPPED_MANIFESTS), node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ENDPOINT:?}" "${PODS?}"

# An earlier step may have cordoned the node, and after a failure no later step uncordons it.
# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed

main() {
  local changed
  install -d -m 0700 "$USER_PODS"
  # The functions of user-pods.sh read the pods from this file, here and in the join.
  write_if_changed "$WANTED_PODS" 0600 "$PODS"
  add_user_pods_to_baseline
  # A pod may hold the virtual IP, which must not go to a host without an API server. So no pod is started if the host has not joined yet,
  # or if its API server's manifest has been moved away to stop it.
  if ! { is_set_up && joined_before; } || [[ -f $STOPPED_MANIFESTS/kube-apiserver.yaml ]]; then
    note "the join starts the static pods"
    return
  fi
  refuse_second_manifests
  changed=$(changed_user_pods)
  [[ -z $changed ]] || keep_former_pods "$changed" "$ENDPOINT"
  install_user_pods
  # FORMER_PODS has the previous files of the changed pods, and their names. keep_former_pods has just created it, or an interrupted run
  # has left it. In both cases the new pods are untested.
  [[ -d $FORMER_PODS ]] || return 0
  user_pods_work "$(<"$FORMER_PODS/names")" || undo "$FAULT"
  endpoint_still_answers "$ENDPOINT" || undo "the API does not answer at $ENDPOINT with the new static pods"
  end_work "$FORMER_PODS"
}

# undo ERROR: puts the previous pods back, and ends the step with this error.
undo() {
  return_to_former_pods "$ENDPOINT"
  die "$1" "correct staticPods in the stack file, or this host's staticPodValues, then $RUN_AGAIN;\
 this control plane node has its previous static pods back, and the next ones were not changed"
}

# add_user_pods_to_baseline: records the pods' files for `kubeadm-ha drift`. It records what the files should be, and not what is on the
# disk, because on a new node only the join writes them. An entry's value is `MODE OWNER SHA256`.
add_user_pods_to_baseline() {
  local path mode secrecy text sum
  while read -r _ path mode secrecy text; do
    sum=$(base64 -d <<<"$text" | sha256sum)
    add_to_baseline wanted_file "$path" "${mode#0} root:root ${sum%% *}"
    # The text is kept so that `drift` can show a difference, which it must not do for a secret.
    [[ $secrecy == secret ]] || add_text_to_baseline "$path" < <(base64 -d <<<"$text")
  done < <(wanted_pod_files)
}
