# Takes a control plane node back to the previous minor version of Kubernetes (docs/develop/design.md#rollbacks). No kubelet may ever be
# newer than an API server, so a run first calls one of two functions on each node, as the step `update-control-plane` with ROLLBACK:
# - `in-turns` is roll_back_kubelet, in a running cluster. When all kubelets are back, the ordinary update takes the static pods back.
# - `in-place` is roll_back_in_place, together with the restore of a snapshot, while there is no API.
# Uses cluster/check-upgrade.sh (record_settings, recorded_version), cluster/cluster.sh (find_stacked_etcd).
# Uses control-plane/control-plane-update.sh (make_member_ready, update_node_and_record, upload_config).
# Uses control-plane/kubeadm-certificates.sh (issue_component_certificate).
# Uses control-plane/render-static-pods.sh (delete_rendered_files, render_manifests).
# Uses control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, wait_for_static_pods).
# Uses control-plane/static-pods.sh (replace_static_pods, static_pods, without_kubelet, works).
# Uses etcd/voters.sh (can_lose_voters, refuse_lost_voters, secure_checkpoint), failover/failover-server.sh (keep_controller_manager_home).
# Uses lib/commands.sh (run_logged), lib/files.sh (write_file), lib/flush.sh (end_work), lib/lib.sh (die, note).
# Uses lib/versions.sh (later_minor), lib/wait.sh (wait_until), lib/words.sh (in_one_line), node/kubelet.sh (kubelet_version).
# Uses node/node.sh (is_set_up, joined_before, kube), node/rejoin.sh (rejoin_control_plane, replace_kubelet_in_place).
# Uses os/debian.sh (has_downloads).

# roll_back_kubelet: takes only the kubelet back. It also writes kubeadm's two ConfigMaps in the form that the previous kubeadm can read,
# which the workers need next.
roll_back_kubelet() {
  local recorded version
  # Without BASELINE, this step saves no record of its files for `kubeadm-ha drift`. The update that follows does that (lib/baseline.sh).
  unset BASELINE
  make_member_ready
  [[ $IS_MEMBER == yes ]] || return 0
  render_manifests
  # etcd 3.6 can forget voting members when it restarts (etcd/voters.sh). Its restart comes much later, but that is best repaired before any
  # node has gone back.
  if [[ $ETCD_TOPOLOGY == stacked ]] && can_lose_voters; then
    find_stacked_etcd
    secure_checkpoint
    refuse_lost_voters
  fi
  # kubeadm's ConfigMap is written again by the older kubeadm, but keeps its version, which the API servers still have.
  recorded=$(recorded_version)
  record_settings "$recorded"
  reissue_kubelet_client
  # With `failover: fast`, the controller manager must not reach the older API servers through the load balancer.
  keep_controller_manager_home
  version=$(kubelet_version)
  # A kubelet needs its own API server for the smoke test. If that server is down, the update takes the kubelet back, after the static pods.
  if later_minor "$version" "$KUBERNETES_VERSION" && wait_until 30 "the API server" works kube-apiserver; then
    update_node_and_record
    # A component that does not work may be the reason for the rollback, so this only gives the pods time to start again.
    wait_for_static_pods || note "$(failing_static_pod) does not work"
  elif later_minor "$recorded" "$KUBERNETES_VERSION"; then
    # The kubelet stays as it is for now, but the workers need the kubelet's ConfigMap in the older form.
    upload_config kubelet
  fi
  delete_rendered_files
}

# roll_back_in_place: gives the kubelet and the static pods the wanted version before a restore starts them. It needs no API, and runs no
# smoke test: the restore waits for the API, and the update follows.
roll_back_in_place() {
  # The update that follows writes the baseline.
  unset BASELINE
  is_set_up && joined_before || return 0
  # The downloaded packages are deleted last, so without them an earlier run has finished this work.
  if ! has_downloads "$KUBELET_PACKAGES" && grep -qs "kube-apiserver:v$KUBERNETES_VERSION$" "$MANIFESTS/kube-apiserver.yaml"; then
    note "has Kubernetes $KUBERNETES_VERSION already"
    return
  fi
  refuse_second_manifests
  render_manifests
  run_logged cp -a "$WANTED_FILES" "$RENDERED/files"
  note "rolling back to Kubernetes $KUBERNETES_VERSION in place"
  reissue_kubelet_client
  without_kubelet replace_control_plane
  delete_rendered_files
}

# replace_control_plane: installs the rendered manifests and the wanted kubelet. The static pods that the restore has stopped stay stopped,
# and the etcd member that is restored keeps its manifest.
replace_control_plane() {
  local name running=()
  for name in $(static_pods); do
    if [[ -f $STOPPED_MANIFESTS/$name.yaml ]]; then
      # write_file fails if the text is unchanged, which is no error.
      write_file "$STOPPED_MANIFESTS/$name.yaml" 0600 <"$RENDERED/$name.yaml" || true
    elif [[ $name == etcd ]]; then
      continue
    else
      running+=("$name")
    fi
    # This deletes the baseline's copy, so that no update can return to a manifest of the newer version.
    rm -f "$UPDATED_TEXTS$MANIFESTS/$name.yaml"
  done
  end_work "$FORMER_MANIFESTS"
  replace_static_pods "$RENDERED" "${running[@]}"
  replace_kubelet_in_place rejoin_control_plane "${OWN_CONFIG:-$KUBEADM_CONFIG}"
}

# reissue_kubelet_client: replaces the API server's certificate for kubelets if it has no group. A later kubeadm issues it so, for a role
# binding that older snapshots lack.
reissue_kubelet_client() {
  local name=apiserver-kubelet-client
  [[ $(openssl x509 -noout -subject -in "$KUBEADM_PKI/$name.crt" 2>>"$LOG" || true) != *@(cluster-admins|system:masters)* ]] || return 0
  issue_component_certificate "$name" "$SETTINGS_FILE"
}

# await_former_kube_proxy RECORDED-VERSION: waits until kube-proxy has no pod of this version any more, if the API servers are about to go
# back from it. The update calls this before it restarts static pods.
await_former_kube_proxy() {
  local nodes
  later_minor "$1" "$KUBERNETES_VERSION" || return 0
  wait_until 600 "kube-proxy's rollback" has_no_kube_proxy "$1" ||
    die "kube-proxy must not be newer than an API server, and is not back at $KUBERNETES_VERSION on: $(in_one_line "${nodes:-any node that the API shows}")" \
      "see \`kubectl -n kube-system rollout status daemonset kube-proxy\`, then $RUN_AGAIN; no API server was changed"
}

# has_no_kube_proxy VERSION: succeeds if no pod of kube-proxy has this minor version, and otherwise lists their nodes in the caller's
# `nodes`. A pod that is being deleted does not count, because its node may be down.
has_no_kube_proxy() {
  nodes=$(kube -n kube-system get pods -l k8s-app=kube-proxy -o json | jq -r --arg tag ":v${1%.*}." '.items[]
    | select(.metadata.deletionTimestamp == null and .metadata.ownerReferences[0].name == "kube-proxy").spec
    | select(.containers[0].image | contains($tag)).nodeName') && [[ -z $nodes ]]
}
