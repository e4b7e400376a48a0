# Installs the pods of the setting staticPods, on one control plane node after the other. PODS has the lines that user-pods.sh explains. The
# step needs no API, because these pods may be what serves the endpoint.
# Uses control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/user-pods-smoke-test.sh (endpoint_still_answers, keep_former_pods, return_to_former_pods, user_pods_work).
# Uses control-plane/user-pods.sh (changed_user_pods, install_user_pods, wanted_pod_files), lib/baseline.sh (text_to_baseline, to_baseline).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (end_work), lib/lib.sh (die, note), node/node.sh (is_set_up, joined_before).
# Uses node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ENDPOINT:?}" "${PODS?}"

# If the step fails, `die` calls this function, which uncordons the node.
# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed

main() {
  local changed
  install -d -m 0700 "$USER_PODS"
  write_if_changed "$WANTED_PODS" 0600 "$PODS"
  user_pods_to_baseline
  # A virtual IP must not go to a host without an API server.
  if ! { is_set_up && joined_before; } || [[ -f $STOPPED_MANIFESTS/kube-apiserver.yaml ]]; then
    note "the join starts the static pods"
    return
  fi
  refuse_second_manifests
  changed=$(changed_user_pods)
  [[ -z $changed ]] || keep_former_pods "$changed"
  install_user_pods
  # keep_former_pods has copied the previous files into FORMER_PODS. The copies also exist after an interrupted run, which has replaced the
  # pods and not seen them work, so the smoke test runs then too. If the test fails, it sets FAULT to the reason.
  [[ -d $FORMER_PODS ]] || return 0
  user_pods_work "$(<"$FORMER_PODS/names")" || undo "$FAULT"
  endpoint_still_answers || undo "the API does not answer at $ENDPOINT with the new static pods"
  end_work "$FORMER_PODS"
}

# undo ERROR: puts the previous pods back, and ends the step with this error.
undo() {
  return_to_former_pods
  die "$1" "correct staticPods in the stack file, or this host's staticPodValues, then $RUN_AGAIN;\
 this control plane node has its previous static pods back, and the next ones were not changed"
}

# user_pods_to_baseline: records the wanted files for `kubeadm-ha drift`, and not the present ones, because a later join may write them.
user_pods_to_baseline() {
  local path mode secrecy text sum
  while read -r _ path mode secrecy text; do
    sum=$(base64 -d <<<"$text" | sha256sum)
    to_baseline wanted_file "$path" "${mode#0} root:root ${sum%% *}"
    # The text is kept so that `drift` can show a difference, which it must not do for a secret.
    [[ $secrecy == secret ]] || text_to_baseline "$path" < <(base64 -d <<<"$text")
  done < <(wanted_pod_files)
}
