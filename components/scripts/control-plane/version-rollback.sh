# What a control plane needs beside its update to go back to the previous minor version (docs/develop/design.md#rollbacks).
# Uses control-plane/kubeadm-certificates.sh (issue_component_certificate).
# Uses control-plane/render-static-pods.sh (delete_rendered_files, render_manifests).
# Uses control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/static-pods.sh (replace_static_pods, static_pods, without_kubelet), lib/commands.sh (run_logged).
# Uses lib/files.sh (write_file), lib/flush.sh (end_work), lib/lib.sh (die, note), lib/wait.sh (wait_until), lib/words.sh (in_one_line).
# Uses node/node.sh (is_set_up, joined_before, kube), node/rejoin.sh (rejoin_control_plane, replace_kubelet_in_place).
# Uses os/debian.sh (has_downloads).

# await_former_kube_proxy VERSION: waits until the DaemonSet has replaced its pods of this version.
await_former_kube_proxy() {
  local nodes
  wait_until 600 "kube-proxy's rollback" has_no_kube_proxy "$1" ||
    die "kube-proxy must not be newer than an API server, and is not back at $KUBERNETES_VERSION on: $(in_one_line "${nodes:-any node that the API shows}")" \
      "see \`kubectl -n kube-system rollout status daemonset kube-proxy\`, then $RUN_AGAIN; no API server was changed"
}

# has_no_kube_proxy VERSION: sets the caller's `nodes`. A pod that is being deleted does not count, because its node may be down.
has_no_kube_proxy() {
  nodes=$(kube -n kube-system get pods -l k8s-app=kube-proxy -o json | jq -r --arg tag ":v${1%.*}." '.items[]
    | select(.metadata.deletionTimestamp == null and .metadata.ownerReferences[0].name == "kube-proxy").spec
    | select(.containers[0].image | contains($tag)).nodeName') && [[ -z $nodes ]]
}

# reissue_kubelet_client: a later kubeadm may have issued this certificate without a group, for a role binding that older snapshots lack.
reissue_kubelet_client() {
  local name=apiserver-kubelet-client
  [[ $(openssl x509 -noout -subject -in "$KUBEADM_PKI/$name.crt" 2>>"$LOG" || true) != *@(cluster-admins|system:masters)* ]] || return 0
  issue_component_certificate "$name" "$SETTINGS_FILE"
}

# roll_back_in_place: gives the kubelet and the static pods the wanted version before a restore starts them. It needs no API, and proves
# nothing: the restore waits for the API, and the update follows.
roll_back_in_place() {
  is_set_up && joined_before || return 0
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

# replace_control_plane: the static pods that the restore has stopped stay stopped. The etcd member that is restored keeps its manifest.
replace_control_plane() {
  local name running=()
  for name in $(static_pods); do
    if [[ -f $STOPPED_MANIFESTS/$name.yaml ]]; then
      write_file "$STOPPED_MANIFESTS/$name.yaml" 0600 <"$RENDERED/$name.yaml" || true
    elif [[ $name == etcd ]]; then
      continue
    else
      running+=("$name")
    fi
    # No update may return to the manifests of the newer version.
    rm -f "$UPDATED_TEXTS$MANIFESTS/$name.yaml"
  done
  end_work "$FORMER_MANIFESTS"
  replace_static_pods "$RENDERED" "${running[@]}"
  replace_kubelet_in_place rejoin_control_plane "${OWN_CONFIG:-$KUBEADM_CONFIG}"
}
