# The parts that a control plane node's update (steps/update-control-plane.sh) and its rollback (version-rollback.sh) share.
# Uses cluster/cluster.sh (cluster_record, find_stacked_etcd, key_copies, other_control_planes).
# Uses control-plane/control-plane-baseline.sh (undo_manifest_edits).
# Uses control-plane/join-control-plane.sh (is_complete_control_plane, return_to_etcd).
# Uses control-plane/kubeadm-certificates.sh (renew_kubelet_certificate), control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, replace_with_former_manifests, wait_for_static_pods).
# Uses etcd/etcdctl.sh (can_restart, release_member), etcd/existing-etcd.sh (revive_with_new_etcd_ca), host/adoption.sh (was_adopted).
# Uses host/hardened-files.sh (follow_profile), lib/commands.sh (run_logged), lib/lib.sh (die, note), lib/wait.sh (wait_until).
# Uses network/pod-range.sh (follow_pod_range), node/kubelet.sh (kubelet_version), node/node-baseline.sh (undo_kubelet_edits).
# Uses node/node.sh (is_set_up, joined_before, kube), node/update-node.sh (start_node, update_node).

# repair_before_change: makes sure that the kubelet runs, the API answers and etcd has this node's member. It sets HOST_HAS_JOINED to `no`
# if the host has yet to join, in which case the caller has nothing to do. An exit code cannot say that, because bash ignores all errors
# inside a function whose exit code is tested.
repair_before_change() {
  local node
  HOST_HAS_JOINED=no
  undo_kubelet_edits
  # This hardens the node's files, or undoes that, as the setting `profile` says.
  follow_profile
  if ! has_joined; then
    leave_to_join "not a member yet"
    return
  fi
  refuse_second_manifests
  renew_kubelet_certificate
  start_node
  revive_with_new_etcd_ca
  # FORMER_MANIFESTS only exists now if an earlier update was interrupted while it replaced static pods.
  if [[ -d $FORMER_MANIFESTS ]]; then restore_api; else undo_manifest_edits; fi
  node=$(kube get node "$HOST_NAME" --ignore-not-found -o name)
  if [[ -z $node ]]; then
    leave_to_join "its Node was deleted: \`join\` lets it join again"
    return
  fi
  # The step `certificates` writes the join credential whenever it runs. A join would delete the credential, but a member does not join.
  rm -f "$JOIN_CONF"
  # The static pods cannot restart without etcd.
  return_to_etcd
  # A restore while the node was in maintenance may have given its Node another pod range.
  follow_pod_range
  if was_adopted; then add_missing_keys; fi
  HOST_HAS_JOINED=yes
}

# has_joined: succeeds if this host is a member, even if its join was interrupted after the last phase.
has_joined() {
  is_set_up && { joined_before || is_complete_control_plane; }
}

# leave_to_join WHY: notes why the host is left to the step `join`, which also records its baseline.
leave_to_join() {
  note "$1"
  save_no_baseline
}

# save_no_baseline: keeps this step from replacing the host's baseline (lib/baseline.sh) when the step ends.
save_no_baseline() {
  unset BASELINE
}

# restore_api: brings the API back after an interrupted update, which may have left the only control plane node with an API server that
# does not work.
restore_api() {
  local failed
  # Reading the cluster's record shows whether any API server answers at the endpoint.
  if wait_until 60 "the API" cluster_record clusterId; then return; fi
  if ! wait_for_static_pods; then
    failed=$(failing_static_pod)
    note "$failed does not work after an interrupted run; rolling back to the previous settings"
    replace_with_former_manifests "$failed"
  fi
  wait_until 150 "the API" cluster_record clusterId || die "the Kubernetes API does not answer after an interrupted update" \
    "see /var/log/pods/kube-system_kube-apiserver-$HOST_NAME*, and the load balancer's journal"
}

# add_missing_keys: installs the keys that an adopted node lacks, such as a CA's key, with which kubeadm is about to issue certificates.
add_missing_keys() {
  local original copy
  while read -r original copy; do [[ -e $copy ]] || run_logged install -D -m 0600 "$original" "$copy"; done < <(key_copies)
}

# upload_configmap kubeadm|kubelet: writes these settings into their ConfigMap.
upload_configmap() {
  run_logged kubeadm init phase upload-config "$1" --config "$SETTINGS_FILE" --kubeconfig "$ADMIN_CONF"
}

# update_node_and_kubelet_configmap: writes the ConfigMap kubelet-config, and updates the kubelet from there, and containerd.
# If that fails, the ConfigMap gets its previous data back, so that no other node gets the new settings.
update_node_and_kubelet_configmap() {
  release_etcd_for_new_kubelet
  PREVIOUS_KUBELET_DATA=$(kube -n kube-system get configmap kubelet-config -o json | jq '{ data }')
  # This is a trap because bash would ignore errors inside `if ! (update_node)`.
  trap 'run_logged kube -n kube-system patch configmap kubelet-config --type merge -p "$PREVIOUS_KUBELET_DATA"' EXIT
  upload_configmap kubelet
  update_node
  trap - EXIT
}

# release_etcd_for_new_kubelet: makes sure that etcd can do without this node's member before a change between the kubelets 1.30
# and 1.31, which restarts all containers.
release_etcd_for_new_kubelet() {
  local version others
  [[ $ETCD_TOPOLOGY == stacked && $KUBERNETES_VERSION == 1.3[01].* ]] || return 0
  version=$(kubelet_version)
  [[ $version == 1.3[01].* && ${version%.*} != "${KUBERNETES_VERSION%.*}" ]] || return 0
  others=$(other_control_planes)
  # The only control plane node has no other member that could keep etcd available.
  [[ -n $others ]] || return 0
  find_stacked_etcd "$ADDRESS"
  # This waits until etcd can do without the member, and hands its leadership over (etcd/etcdctl.sh).
  release_member can_restart
}
