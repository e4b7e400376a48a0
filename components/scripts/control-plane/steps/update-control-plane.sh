# Brings a control plane to the Kubernetes version and the settings of the stack file, one control plane after the other. kubeadm renders
# the manifests of the static pods. Those that differ are replaced together, during one stop of the kubelet (docs/develop/design.md).
# Uses backup/upgrade-snapshots.sh (snapshot_before_version).
# Uses cluster/check-upgrade.sh (etcd_release_changes, record_settings, recorded_version).
# Uses cluster/cluster.sh (cluster_record, find_stacked_etcd, key_copies, login_user_kubeconfig, other_control_planes, require_api_server).
# Uses control-plane/control-plane-baseline.sh (control_plane_to_baseline, keep_proved_manifests, undo_manifest_edits).
# Uses control-plane/control-plane-files.sh (install_files, reads_changed_files).
# Uses control-plane/control-plane-smoke-test.sh (prove_control_plane, remember_control_plane).
# Uses control-plane/join-control-plane.sh (is_complete_control_plane, return_to_etcd).
# Uses control-plane/kubeadm-certificates.sh (add_certificate_names, api_server_must_restart, renew_certificates).
# Uses control-plane/kubeadm-certificates.sh (renew_kubelet_certificate, restart_with_renewed_certificates).
# Uses control-plane/kubeadm-upgrade.sh (update_kubeadm_rbac, use_own_api_server).
# Uses control-plane/render-static-pods.sh (delete_rendered_files, render_manifests, verifies_kubelets).
# Uses control-plane/running-pods.sh (refuse_second_manifests, require_running_as_written).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, keep_former_manifests, replace_with_former_manifests).
# Uses control-plane/static-pod-rollback.sh (return_to_former_manifests, wait_for_static_pods).
# Uses control-plane/static-pods.sh (static_pods, without_kubelet, works).
# Uses control-plane/teardown-control-plane.sh (remove_login_kubeconfig).
# Uses control-plane/version-rollback.sh (await_former_kube_proxy, reissue_kubelet_client, roll_back_in_place).
# Uses etcd/etcdctl.sh (can_restart, release_member), etcd/existing-etcd.sh (revive_with_new_etcd_ca).
# Uses etcd/voters.sh (can_lose_voters, refuse_lost_voters, secure_checkpoint).
# Uses failover/failover-server.sh (keep_controller_manager_home, replace_and_redirect, return_to_chosen_server, server_for_update).
# Uses failover/failover-server.sh (uses_server), host/adoption.sh (was_adopted), host/hardened-files.sh (follow_profile).
# Uses keys/control-plane-keys.sh (follow_keys, install_keys), lib/commands.sh (run_logged), lib/flush.sh (end_work).
# Uses lib/lib.sh (die, note), lib/versions.sh (later_minor), lib/wait.sh (wait_until), network/pod-range.sh (follow_pod_range).
# Uses node/kubelet.sh (kubelet_version), node/node-baseline.sh (undo_kubelet_edits), node/node.sh (is_set_up, joined_before, kube).
# Uses node/update-node.sh (return_unharmed_node, start_node, update_node).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${KUBERNETES_VERSION:?}" "${KUBEADM_CONFIG:?}" "${CERTIFICATE_NAMES:?}"
: "${CERTIFICATES_UNTIL:?}" "${KUBECONFIG_USER?}" "${ETCD_TOPOLOGY:?}" "${KUBELET_ARGUMENTS?}" "${DRAIN_SECONDS:?}"
: "${CONTAINERD_PACKAGE:?}" "${OPEN_FILES:?}" "${VERIFY_KUBELETS:=}" "${PROFILE:=}" "${PATCHES:=}" "${OWN_CONFIG:=}" "${KEYS_STAGE:=}"
: "${ROLLBACK:=}" "${SERVED_PORTS:=}" "${CLIENT_ENVIRONMENT:=}" "${FAILOVER_SERVER:=}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=return_unharmed_node

main() {
  local node version limit
  # An interrupted run has left its settings behind, and must be finished.
  if [[ $VERIFY_KUBELETS == now && ! -f $SETTINGS_FILE ]] && verifies_kubelets "$MANIFESTS"; then
    note "the API server verifies kubelets already"
    unset BASELINE
    return
  fi
  # The update that follows a part of a rollback writes the baseline.
  [[ -z $ROLLBACK ]] || unset BASELINE
  if [[ $ROLLBACK == in-place ]]; then
    roll_back_in_place
    return
  fi
  undo_kubelet_edits
  follow_profile
  if ! has_joined; then
    leave_to_join "not a member yet"
    return
  fi
  refuse_second_manifests
  renew_kubelet_certificate
  start_node
  revive_with_new_etcd_ca
  if [[ -d $FORMER_MANIFESTS ]]; then restore_api; else undo_manifest_edits; fi
  node=$(kube get node "$HOST_NAME" --ignore-not-found -o name)
  if [[ -z $node ]]; then
    leave_to_join "its Node was deleted: \`join\` lets it join again"
    return
  fi
  # New files or certificates come with the join credential, and no join follows that would delete it.
  rm -f "$JOIN_CONF"
  # Its static pods cannot restart without etcd.
  return_to_etcd
  # It may have been in maintenance during a restore.
  follow_pod_range
  if was_adopted; then add_missing_keys; fi
  render_manifests
  if [[ $ROLLBACK == in-turns ]]; then
    roll_back_kubelet
    return
  fi
  update_kubeadm_rbac
  if [[ -n $KEYS_STAGE ]]; then
    follow_keys
  elif [[ -d $BASELINES/update ]]; then
    # Somebody may have changed a key. Before its first baseline, a host that is taken over may only have the same key in another format.
    install_keys
  fi
  add_certificate_names "$SETTINGS_FILE"
  remove_former_kubeconfig
  [[ -z $KUBECONFIG_USER ]] || login_user_kubeconfig
  # An upgrade renews all certificates, as kubeadm's own does. kubeadm gets the settings as a file, because the cluster's record does not
  # have a changed validity yet.
  version=$(kubelet_version)
  if [[ $version == "$KUBERNETES_VERSION" ]]; then limit=$(date -d "$CERTIFICATES_UNTIL" +%s); fi
  renew_certificates "${limit:-1e12}" --config "$SETTINGS_FILE"
  update_static_pods
  require_running_as_written
  restart_with_renewed_certificates "${RESTARTED[@]}"
  # Nodes that join later read the settings from kubeadm's own record.
  upload_config kubeadm
  if [[ $version != "$KUBERNETES_VERSION" ]]; then
    use_own_api_server
    return_to_chosen_server kubelet
  fi
  update_node_and_record
  # A new kubelet may restart all containers, as that of 1.31 does.
  [[ $version == "$KUBERNETES_VERSION" ]] || wait_for_static_pods ||
    die "$(failing_static_pod) does not work with the new kubelet" "see /var/log/pods on this host, then $RUN_AGAIN"
  control_plane_to_baseline
  delete_rendered_files
}

# leave_to_join WHY: the join will also write this step's baseline.
leave_to_join() {
  note "$1"
  unset BASELINE
}

# add_missing_keys: a control plane that was taken over may lack a CA's key, with which kubeadm is about to issue certificates.
add_missing_keys() {
  local original copy
  while read -r original copy; do [[ -e $copy ]] || run_logged install -D -m 0600 "$original" "$copy"; done < <(key_copies)
}

# remove_former_kubeconfig: deletes that of a login user who no longer gets one.
remove_former_kubeconfig() {
  local former
  former=$(cat "$KUBECONFIG_USER_FILE" 2>>"$LOG") || return 0
  [[ $former != "$KUBECONFIG_USER" ]] || return 0
  LOGIN_USER=$former remove_login_kubeconfig
  rm -f "$KUBECONFIG_USER_FILE"
}

upload_config() {
  run_logged kubeadm init phase upload-config "$1" --config "$SETTINGS_FILE" --kubeconfig "$ADMIN_CONF"
}

# restore_api: brings the API back, which everything that follows needs. An interrupted run may have left the only control plane with an API
# server that does not work.
restore_api() {
  local failed
  if wait_until 60 "the API" cluster_record clusterId; then return; fi
  if ! wait_for_static_pods; then
    failed=$(failing_static_pod)
    note "$failed does not work after an interrupted run; rolling back to the previous settings"
    replace_with_former_manifests "$failed"
  fi
  wait_until 150 "the API" cluster_record clusterId || die "the Kubernetes API does not answer after an interrupted update" \
    "see /var/log/pods/kube-system_kube-apiserver-$HOST_NAME*, and the load balancer's journal"
}

# The kubelet reads its settings from the cluster's record. If it does not work with them, the record is set back, so that no other node
# gets them.
update_node_and_record() {
  release_for_new_kubelet
  FORMER_RECORD=$(kube -n kube-system get configmap kubelet-config -o json | jq '{ data }')
  # This is a trap because bash would ignore errors inside `if ! (update_node)`.
  trap 'run_logged kube -n kube-system patch configmap kubelet-config --type merge -p "$FORMER_RECORD"' EXIT
  upload_config kubelet
  update_node
  trap - EXIT
}

# release_for_new_kubelet: the change between the kubelets 1.30 and 1.31 restarts all containers, and with them the etcd member.
release_for_new_kubelet() {
  local version others
  [[ $ETCD_TOPOLOGY == stacked && $KUBERNETES_VERSION == 1.3[01].* ]] || return 0
  version=$(kubelet_version)
  [[ ${version%.*} != "${KUBERNETES_VERSION%.*}" && $version == 1.3[01].* ]] || return 0
  others=$(other_control_planes)
  [[ -n $others ]] || return 0
  find_stacked_etcd "$ADDRESS"
  release_member can_restart
}

# roll_back_kubelet: also writes kubeadm's two records in the form that the previous kubeadm can read, which the workers need next.
roll_back_kubelet() {
  local recorded version
  # etcd restarts much later, but a lost voter is best repaired before any node has gone back.
  if [[ $ETCD_TOPOLOGY == stacked ]] && can_lose_voters; then
    find_stacked_etcd
    secure_checkpoint
    refuse_lost_voters
  fi
  recorded=$(recorded_version)
  record_settings "$recorded"
  reissue_kubelet_client
  keep_controller_manager_home
  version=$(kubelet_version)
  # A kubelet cannot pass its smoke test without its own API server. Then the update takes it back, after the static pods.
  if later_minor "$version" "$KUBERNETES_VERSION" && wait_until 30 "the API server" works kube-apiserver; then
    update_node_and_record
    # A component that does not work may be the reason for the rollback, so this only gives them time to start again.
    wait_for_static_pods || note "$(failing_static_pod) does not work"
  elif later_minor "$recorded" "$KUBERNETES_VERSION"; then
    upload_config kubelet
  fi
  delete_rendered_files
}

# has_joined: also succeeds for a join that was interrupted after its last step.
has_joined() {
  is_set_up && { joined_before || is_complete_control_plane; }
}

# update_static_pods: replaces those that have changed, and sets RESTARTED to their names.
update_static_pods() {
  local name server changed=()
  RESTARTED=()
  for name in $(static_pods); do
    if has_changed "$name" || { [[ $name == kube-apiserver ]] && api_server_must_restart; }; then changed+=("$name"); fi
  done
  run_logged cp -a "$WANTED_FILES" "$RENDERED/files"
  if ((${#changed[@]} > 0)); then
    server=$(server_for_update)
    [[ -z $server || " ${changed[*]} " == *" kube-controller-manager "* ]] || uses_server controller-manager "$server" ||
      changed+=(kube-controller-manager)
    remember_control_plane
    prepare_restart "${changed[@]}"
    note "restarting with new settings: ${changed[*]}"
    keep_former_manifests "${changed[@]}"
    without_kubelet replace_and_redirect "$server" "${changed[@]}"
    RESTARTED=("${changed[@]}")
    end_work "$NEW_ETCD_CA" "$NEW_KEYS"
  else
    install_files "$WANTED_FILES"
  fi
  # The proof also runs after an interrupted run, which has replaced the static pods and not seen them work.
  [[ -d $FORMER_MANIFESTS ]] || return 0
  prove_control_plane || return_to_former_manifests "${FAILED:?}" "$FAULT"
  keep_proved_manifests
  end_work "$FORMER_MANIFESTS"
  [[ -f $PKI/signer.crt ]] || rm -f "$SIGNER_CERTIFICATE"
}

# has_changed NAME: succeeds if the static pod's manifest has changed, or the files or keys that it reads.
has_changed() {
  ! cmp -s "$RENDERED/$1.yaml" "$MANIFESTS/$1.yaml" || [[ $1 == kube-apiserver && -f $NEW_ETCD_CA ]] || grep -qsxF "$1" "$NEW_KEYS" ||
    reads_changed_files "$RENDERED/$1.yaml"
}

# prepare_restart NAME...: makes sure that the API and etcd go on while these static pods restart.
prepare_restart() {
  local others recorded
  # Only the first control plane finds the old versions in kubeadm's record.
  recorded=$(recorded_version)
  if later_minor "$recorded" "$KUBERNETES_VERSION"; then await_former_kube_proxy "$recorded"; fi
  if [[ $ETCD_TOPOLOGY == stacked ]] && { [[ $recorded != "$KUBERNETES_VERSION" ]] || etcd_release_changes; }; then
    find_stacked_etcd
    snapshot_before_version "$recorded"
  fi
  others=$(other_control_planes)
  if [[ -z $others ]]; then
    note "this is the only control plane: the API is unavailable while it restarts"
    return
  fi
  require_api_server "$others"
  if [[ " $* " == *" etcd "* ]]; then
    find_stacked_etcd "$ADDRESS"
    release_member can_restart
  fi
}
