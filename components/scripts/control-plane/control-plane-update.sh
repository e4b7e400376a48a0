# The parts that a control plane node's update (the step update-control-plane) and its rollback (version-rollback.sh) share.
# Uses api/cluster-record.sh (cluster_record, other_control_planes), api/kube.sh (ADMIN_CONF, kube).
# Uses control-plane/control-plane-baseline.sh (undo_manifest_edits), control-plane/control-plane-keys.sh (key_copies).
# Uses control-plane/existing-etcd.sh (revive_with_new_etcd_ca).
# Uses control-plane/join-control-plane.sh (is_complete_control_plane, return_to_etcd).
# Uses control-plane/kubeadm-certificates.sh (renew_kubelet_certificate), control-plane/render-static-pods.sh (SETTINGS_FILE).
# Uses control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, replace_with_former_manifests, wait_for_static_pods).
# Uses etcd/stacked-etcd.sh (release_stacked_member), host/adoption.sh (was_adopted), host/membership.sh (is_set_up, joined_before).
# Uses lib/commands.sh (run_logged), lib/lib.sh (die, note), lib/paths.sh (FORMER_MANIFESTS, JOIN_CONF), lib/wait.sh (wait_until).
# Uses network/pod-range.sh (follow_pod_range), node/hardened-files.sh (apply_or_undo_hardening), node/kubelet.sh (kubelet_version).
# Uses node/node-baseline.sh (undo_kubelet_edits), node/update-node.sh (start_node, update_node).

# The data of the ConfigMap kubelet-config before this step has changed them, for the trap that puts them back.
PREVIOUS_KUBELET_DATA=''

# repair_and_run COMMAND...: makes sure that the kubelet runs, that the API answers, and that this node is a member of stacked etcd, and
# then runs the command. On a host that has yet to join, it skips the command. An exit code could not tell the caller to skip it, because
# bash ignores all errors inside a function whose exit code is tested.
repair_and_run() {
  local node
  undo_kubelet_edits
  apply_or_undo_hardening
  if ! has_joined; then
    leave_to_join "not a member yet"
    return
  fi
  # The step could neither change nor stop a static pod that a second manifest defines too.
  refuse_second_manifests
  renew_kubelet_certificate
  start_node
  revive_with_new_etcd_ca
  # FORMER_MANIFESTS has the last working manifests while an update replaces static pods. If it exists now, that update was interrupted.
  if [[ -d $FORMER_MANIFESTS ]]; then restore_api; else undo_manifest_edits; fi
  node=$(kube get node "$HOST_NAME" --ignore-not-found -o name)
  if [[ -z $node ]]; then
    leave_to_join "its Node was deleted: \`join\` lets it join again"
    return
  fi
  # JOIN_CONF allows a join, and the step `certificates` always creates it. Normally a join deletes it, but this node will not join.
  rm -f "$JOIN_CONF"
  # If this node has lost its etcd member, the member joins again now, because the static pods cannot restart without etcd.
  return_to_etcd
  # A restore during this node's maintenance may have given its Node another pod range. flannel and the pods are then restarted.
  follow_pod_range
  if was_adopted; then add_missing_keys; fi
  "$@"
}

# has_joined: succeeds if kubeadm has set up the kubelet, and the join is recorded as complete. A join that was interrupted just before
# that record counts too, if the control plane on this host works.
has_joined() {
  is_set_up && { joined_before || is_complete_control_plane; }
}

# leave_to_join WHY: logs why this step skips the host. The step `join` will set the host up, and record its baseline.
leave_to_join() {
  note "$1"
  keep_present_baseline
}

# keep_present_baseline: keeps this step from replacing the host's baseline (lib/baseline.sh) when the step ends.
keep_present_baseline() {
  unset BASELINE
}

# restore_api: brings the API back after an interrupted update, which may have left the only control plane node with an API server that
# does not work.
restore_api() {
  local failed
  # The value is not needed. Reading the cluster's record only shows whether any API server answers at the endpoint.
  if wait_until 60 "the API" cluster_record clusterId; then return; fi
  if ! wait_for_static_pods; then
    failed=$(failing_static_pod)
    note "$failed does not work after an interrupted run; rolling back to the previous settings"
    replace_with_former_manifests "$failed"
  fi
  wait_until 150 "the API" cluster_record clusterId || die "the Kubernetes API does not answer after an interrupted update" \
    "see /var/log/pods/kube-system_kube-apiserver-$HOST_NAME*, and the load balancer's journal"
}

# add_missing_keys: installs the keys that an adopted node lacks. For example, kubeadm needs the CA's key to issue certificates.
add_missing_keys() {
  local original copy
  while read -r original copy; do [[ -e $copy ]] || run_logged install -D -m 0600 "$original" "$copy"; done < <(key_copies)
}

# upload_configmap kubeadm|kubelet: writes that part of kubeadm's configuration (SETTINGS_FILE) into its ConfigMap in the cluster.
upload_configmap() {
  run_logged kubeadm init phase upload-config "$1" --config "$SETTINGS_FILE" --kubeconfig "$ADMIN_CONF"
}

# update_node_and_kubelet_configmap: writes the ConfigMap kubelet-config, and then updates this node's kubelet from it, and containerd.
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

# release_etcd_for_new_kubelet: prepares for a stop of this node's etcd member if the kubelet changes from 1.30 to 1.31, or back. That
# change restarts all containers on the node. For all other versions, it does nothing.
release_etcd_for_new_kubelet() {
  local version others
  [[ $ETCD_TOPOLOGY == stacked && $KUBERNETES_VERSION == 1.3[01].* ]] || return 0
  version=$(kubelet_version)
  [[ $version == 1.3[01].* && ${version%.*} != "${KUBERNETES_VERSION%.*}" ]] || return 0
  others=$(other_control_planes)
  # The only control plane node has no other member that could keep etcd available.
  [[ -n $others ]] || return 0
  release_stacked_member
}
