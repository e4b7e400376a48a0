# Brings a control plane node to the Kubernetes version and the settings of the stack file, one node after the other. kubeadm renders the
# manifests of the static pods. The manifests that differ are replaced together, during one stop of the kubelet (docs/develop/design.md).
# With the parameter ROLLBACK, the step instead goes back to the previous minor version (version-rollback.sh):
# - `in-turns` downgrades only the kubelet, in a running cluster. A normal update downgrades the static pods later.
# - `in-place` downgrades the kubelet and the static pods, during a restore of etcd.
# Uses api/cluster-record.sh (other_control_planes), api/kube.sh (require_api_server).
# Uses backup/upgrade-snapshots.sh (snapshot_before_version), cluster/check-upgrade.sh (etcd_release_changes).
# Uses control-plane/control-plane-baseline.sh (add_control_plane_to_baseline, refresh_baseline_manifests).
# Uses control-plane/control-plane-files.sh (WANTED_FILES, install_files, reads_changed_files).
# Uses control-plane/control-plane-keys.sh (NEW_KEYS, apply_key_rotation_phase, install_keys).
# Uses control-plane/control-plane-smoke-test.sh (check_control_plane_before_change, smoke_test_control_plane_or_roll_back).
# Uses control-plane/control-plane-update.sh (keep_present_baseline, repair_and_run, update_node_and_kubelet_configmap, upload_configmap).
# Uses control-plane/existing-etcd.sh (NEW_ETCD_CA).
# Uses control-plane/failover-server.sh (replace_pods_and_set_server, return_to_chosen_server, server_for_update, uses_server).
# Uses control-plane/kubeadm-certificates.sh (add_certificate_names, api_server_must_restart, renew_certificates).
# Uses control-plane/kubeadm-certificates.sh (restart_with_renewed_certificates).
# Uses control-plane/kubeadm-upgrade.sh (kubeadm_configmap_version, update_kubeadm_rbac, use_own_api_server).
# Uses control-plane/login-kubeconfig.sh (KUBECONFIG_USER_FILE, login_user_kubeconfig, remove_login_kubeconfig).
# Uses control-plane/render-static-pods.sh (SETTINGS_FILE, delete_rendered_files, render_manifests, verifies_kubelets).
# Uses control-plane/running-pods.sh (require_running_as_written).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, save_former_manifests, wait_for_static_pods).
# Uses control-plane/static-pods.sh (RENDERED, add_wanted_files_to_rendered, static_pods, without_kubelet).
# Uses control-plane/version-rollback.sh (await_former_kube_proxy, roll_back_in_place, roll_back_kubelet), etcd/etcdctl.sh (healthy_member).
# Uses etcd/stacked-etcd.sh (die_without_stacked_member, release_stacked_member, stacked_hosts), lib/baseline.sh (BASELINES).
# Uses lib/commands.sh (RUN_AGAIN), lib/flush.sh (end_work), lib/lib.sh (AFTER_FAILURE, LOG, PKI, die, note).
# Uses lib/paths.sh (FORMER_MANIFESTS, MANIFESTS), node/key-files.sh (SIGNER_CERTIFICATE), node/kubelet.sh (kubelet_version).
# Uses node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${KUBERNETES_VERSION:?}" "${KUBEADM_CONFIG:?}" "${CERTIFICATE_NAMES:?}"
: "${CERTIFICATES_UNTIL:?}" "${KUBECONFIG_USER?}" "${ETCD_TOPOLOGY:?}" "${KUBELET_ARGUMENTS?}" "${DRAIN_SECONDS:?}"
: "${CONTAINERD_PACKAGE:?}" "${OPEN_FILES:?}" "${VERIFY_KUBELETS:=}" "${PROFILE:=}" "${PATCHES:=}" "${OWN_CONFIG:=}" "${KEYS_STAGE:=}"
: "${ROLLBACK:=}" "${SERVED_PORTS:=}" "${CLIENT_ENVIRONMENT:=}" "${FAILOVER_SERVER:=}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed
# The static pods that this step has restarted.
RESTARTED=()

main() {
  case $ROLLBACK in
    in-turns)
      keep_present_baseline
      repair_and_run roll_back_kubelet "$KUBEADM_CONFIG" "$OWN_CONFIG" "$PATCHES"
      ;;
    in-place) roll_back_in_place "$KUBEADM_CONFIG" "$OWN_CONFIG" "$PATCHES" ;;
    *) update_control_plane ;;
  esac
}

update_control_plane() {
  # At its end, a run repeats this step with VERIFY_KUBELETS=now, to make the API server verify the kubelets' certificates. If the server
  # does that already, nothing is left to do. The exception is an interrupted update, which has left its SETTINGS_FILE behind.
  if [[ $VERIFY_KUBELETS == now && ! -f $SETTINGS_FILE ]] && verifies_kubelets "$MANIFESTS"; then
    note "the API server verifies kubelets already"
    keep_present_baseline
    return
  fi
  repair_and_run update_joined_node
}

update_joined_node() {
  local running_kubelet renew_before
  render_manifests "$KUBEADM_CONFIG" "$OWN_CONFIG" "$PATCHES"
  update_kubeadm_rbac "$KUBEADM_CONFIG"
  # KEYS_STAGE is empty unless the cluster's keys are being rotated, or have been.
  if [[ -n $KEYS_STAGE ]]; then
    apply_key_rotation_phase
  elif [[ -d $BASELINES/update ]]; then
    # install_keys puts the stack's keys back if somebody has changed them by hand. The first update, which has no baseline yet, skips that:
    # an adopted host may have the same keys in another format, which would count as a change and restart the static pods.
    install_keys
  fi
  add_certificate_names "$SETTINGS_FILE"
  remove_former_kubeconfig
  # KUBECONFIG_USER is the user who gets a ~/.kube/config, if any.
  [[ -z $KUBECONFIG_USER ]] || login_user_kubeconfig
  # Certificates that expire before CERTIFICATES_UNTIL are renewed. An upgrade renews them all, as `kubeadm upgrade` does: 1e12 seconds is
  # later than any expiry. kubeadm gets the settings as a file, because its ConfigMap does not have a changed validity yet.
  running_kubelet=$(kubelet_version)
  if [[ $running_kubelet == "$KUBERNETES_VERSION" ]]; then renew_before=$(date -d "$CERTIFICATES_UNTIL" +%s); else renew_before=1e12; fi
  renew_certificates "$renew_before" --config "$SETTINGS_FILE"
  update_static_pods
  require_running_as_written
  restart_with_renewed_certificates "${RESTARTED[@]}"
  # Nodes that join later read the settings from kubeadm's ConfigMap.
  upload_configmap kubeadm
  if [[ $running_kubelet != "$KUBERNETES_VERSION" ]]; then
    # The new kubelet must not reach an older API server, so it is pointed at this node's API server. The second call only acts with
    # `failover: fast`. It overrides the first with the load balancer, if no other control plane node is older (failover-server.sh).
    use_own_api_server
    return_to_chosen_server kubelet
  fi
  update_node_and_kubelet_configmap
  # A new kubelet may restart all containers, as the kubelet 1.31 does.
  [[ $running_kubelet == "$KUBERNETES_VERSION" ]] || wait_for_static_pods ||
    die "$(failing_static_pod) does not work with the new kubelet" "see /var/log/pods on this host, then $RUN_AGAIN"
  add_control_plane_to_baseline
  delete_rendered_files
}

# remove_former_kubeconfig: deletes the kubeconfig of a login user who no longer gets one.
remove_former_kubeconfig() {
  local former
  former=$(cat "$KUBECONFIG_USER_FILE" 2>>"$LOG") || return 0
  [[ $former != "$KUBECONFIG_USER" ]] || return 0
  remove_login_kubeconfig "$former"
  rm -f "$KUBECONFIG_USER_FILE"
}

# update_static_pods: replaces the static pods that have changed, runs their smoke test, and sets RESTARTED to their names.
update_static_pods() {
  local name server changed=()
  for name in $(static_pods); do
    if has_changed "$name" || { [[ $name == kube-apiserver ]] && api_server_must_restart; }; then changed+=("$name"); fi
  done
  # The static pods may read files of the stack, such as an audit policy (WANTED_FILES). Those files are replaced with the manifests.
  add_wanted_files_to_rendered
  if ((${#changed[@]} > 0)); then
    # `server` is the address at which the kubelet and the controller manager are to reach the API. It is empty without `failover: fast`.
    # The controller manager must restart to use another address.
    server=$(server_for_update "$FAILOVER_SERVER")
    if [[ -n $server && " ${changed[*]} " != *" kube-controller-manager "* ]] && ! uses_server controller-manager "$server"; then
      changed+=(kube-controller-manager)
    fi
    # This tests the control plane before the change. The smoke test afterwards only demands what has worked now.
    check_control_plane_before_change
    prepare_restart "${changed[@]}"
    note "restarting with new settings: ${changed[*]}"
    save_former_manifests "${changed[@]}"
    without_kubelet replace_pods_and_set_server "$server" "${changed[@]}"
    RESTARTED=("${changed[@]}")
    # The restart is done, so this deletes the two markers that ask for one: after a change of etcd's CA, and of the cluster's keys.
    end_work "$NEW_ETCD_CA" "$NEW_KEYS"
  else
    install_files "$WANTED_FILES"
  fi
  # The directory FORMER_MANIFESTS keeps the previous manifests until the new pods pass the smoke test. An interrupted run may have left it.
  # A failed smoke test sets FAILED to the component, and FAULT to the reason.
  [[ -d $FORMER_MANIFESTS ]] || return 0
  smoke_test_control_plane_or_roll_back
  refresh_baseline_manifests
  end_work "$FORMER_MANIFESTS"
  # During a rotation of the CA, signer.crt has the CA that signs, and SIGNER_CERTIFICATE is the controller manager's copy of it. The step
  # `certificates` deletes the original after the rotation. The copy can only go now that the controller manager has restarted without it.
  [[ -f $PKI/signer.crt ]] || rm -f "$SIGNER_CERTIFICATE"
}

# has_changed NAME: succeeds if the static pod's manifest has changed, or the files or keys that it reads. The marker NEW_ETCD_CA says that
# etcd's CA has changed, and the marker NEW_KEYS lists the pods that have not read the new keys yet.
has_changed() {
  ! cmp -s "$RENDERED/$1.yaml" "$MANIFESTS/$1.yaml" || [[ $1 == kube-apiserver && -f $NEW_ETCD_CA ]] || grep -qsxF "$1" "$NEW_KEYS" ||
    reads_changed_files "$RENDERED/$1.yaml"
}

# prepare_restart NAME...: makes sure that the API and etcd stay available while these static pods restart. Before a change of version, it
# also takes a snapshot of a stacked etcd.
prepare_restart() {
  local others recorded asked
  # `recorded` is the version in kubeadm's ConfigMap. The first node to be updated changes it, so it is only old on that node.
  recorded=$(kubeadm_configmap_version)
  await_former_kube_proxy "$recorded"
  if [[ $ETCD_TOPOLOGY == stacked ]] && { [[ $recorded != "$KUBERNETES_VERSION" ]] || etcd_release_changes; }; then
    asked=$(healthy_member "$(stacked_hosts)") || die_without_stacked_member
    snapshot_before_version "$asked" "$recorded"
  fi
  others=$(other_control_planes)
  if [[ -z $others ]]; then
    note "this is the only control plane: the API is unavailable while it restarts"
    return
  fi
  require_api_server "$others"
  if [[ " $* " == *" etcd "* ]]; then release_stacked_member; fi
}
