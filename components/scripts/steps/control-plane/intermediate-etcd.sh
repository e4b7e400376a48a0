# Upgrades a stacked etcd member to the patch release INTERMEDIATE_ETCD, which etcd must run before its next minor version (such as 3.5.32
# before 3.6). The step runs on one control plane node after the other. It only replaces the image in etcd's manifest with IMAGE. kubeadm
# cannot write the manifest, because the installed kubeadm would already render the arguments of etcd's next minor version.
# Uses api/cluster-record.sh (cluster_record, other_control_planes), api/kube.sh (require_api_server).
# Uses cluster/check-upgrade.sh (etcd_release_in), containerd/images.sh (fetch_image), control-plane/control-plane-files.sh (USED_FILES).
# Uses control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, last_error, wait_for_static_pods).
# Uses control-plane/static-pods.sh (replace_static_pods, without_kubelet), etcd/etcd-upgrade.sh (running_versions).
# Uses etcd/etcdctl.sh (healthy_member), etcd/snapshots.sh (snapshot_before).
# Uses etcd/stacked-etcd.sh (die_without_stacked_member, release_stacked_member, stacked_hosts).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check, run_logged), lib/flush.sh (end_work, flush_to_disk).
# Uses lib/lib.sh (AFTER_FAILURE, STATE, die, note), lib/paths.sh (MANIFESTS), lib/proxy.sh (use_proxy), lib/versions.sh (older).
# Uses lib/wait.sh (wait_until), node/node-baseline.sh (refresh_baseline_copies), node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ETCD_TOPOLOGY:?}" "${INTERMEDIATE_ETCD:?}" "${IMAGE:?}" "${REGISTRY_MIRROR?}" "${PROXY_EXCEPTIONS:?}"

# This directory has the previous manifest in `former/`, and the new manifest in `new/`. It exists until one of them is known to work.
INTERMEDIATE=$STATE/intermediate-etcd

# An earlier step may have cordoned the node, and after a failure no later step uncordons it.
# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed

main() {
  local release
  if [[ ! -f $MANIFESTS/etcd.yaml ]]; then
    note "not a member yet"
    return
  fi
  refuse_second_manifests
  release=$(etcd_release_in <"$MANIFESTS/etcd.yaml")
  [[ -n $release ]] || cannot_check "whether this member needs etcd $INTERMEDIATE_ETCD, because the tag of its image is no version" \
    "keep the versions that the cluster has, and set kubernetes.cluster.etcd.local.imageTag to $INTERMEDIATE_ETCD-0 for one run"
  if older "$release" "$INTERMEDIATE_ETCD"; then
    replace_etcd_image
  elif [[ $release == "$INTERMEDIATE_ETCD" && -d $INTERMEDIATE ]]; then
    # An interrupted run has replaced the manifest, but has not checked the result. It may also have left the kubelet stopped.
    run_logged systemctl start kubelet
  else
    note "etcd has $release already"
    return
  fi
  wait_for_static_pods || return_to_former_etcd
  # The baseline gets the new manifest, or a later update would take it for a manual change.
  refresh_baseline_copies "$MANIFESTS/etcd.yaml"
  end_work "$INTERMEDIATE"
}

# replace_etcd_image: downloads the image, waits until the cluster can spare this node's etcd and API server, and restarts etcd.
replace_etcd_image() {
  local asked others name
  # This is a subshell, so that only the download uses the proxy.
  grep -qxF "$IMAGE" <(ctr -n k8s.io images ls -q) || (use_proxy && fetch_image "$IMAGE") || exit 1
  # An interrupted run may have stopped the kubelet and etcd.
  run_logged systemctl start kubelet
  # Reading a field of the cluster's record only serves to test the API.
  wait_until 300 "the API" cluster_record clusterId || die "the Kubernetes API does not answer" \
    "see /var/log/pods on this host, and the other control planes, then $RUN_AGAIN; nothing was restarted"
  asked=$(healthy_member "$(stacked_hosts)") || die_without_stacked_member
  # The last line is the newest version of any member. If that is still older, this node is the first to upgrade, and takes a snapshot.
  if older "$(running_versions "$asked" | tail -n 1)" "$INTERMEDIATE_ETCD"; then snapshot_before "$asked" "etcd $INTERMEDIATE_ETCD"; fi
  others=$(other_control_planes)
  if [[ -n $others ]]; then
    # This node's API server stops with its etcd, so another API server must be ready.
    require_api_server "$others"
    release_stacked_member
  fi
  # This deletes the copies that an interrupted run may have left.
  end_work "$INTERMEDIATE"
  for name in former new; do
    install -d -m 0700 "$INTERMEDIATE/$name"
    install -m 0600 "$MANIFESTS/etcd.yaml" "$INTERMEDIATE/$name/"
    # replace_static_pods also installs the files that static pods read, from `files`. The link to the present files leaves them unchanged.
    ln -s "$USED_FILES" "$INTERMEDIATE/$name/files"
  done
  sed -i -E "s|^([ -]*image: ).*/etcd:.*|\1$IMAGE|" "$INTERMEDIATE/new/etcd.yaml"
  flush_to_disk "$INTERMEDIATE"
  note "restarting etcd with $INTERMEDIATE_ETCD"
  without_kubelet replace_static_pods "$INTERMEDIATE/new" etcd
}

# return_to_former_etcd: puts the previous manifest back, and ends the step with an error.
return_to_former_etcd() {
  local failed said
  failed=$(failing_static_pod)
  # The pod may have recovered at the last moment.
  [[ -n $failed ]] || return 0
  said=$(last_error "$failed")
  note "$failed does not work with etcd $INTERMEDIATE_ETCD; rolling back to the previous release"
  without_kubelet replace_static_pods "$INTERMEDIATE/former" etcd
  wait_for_static_pods || die "$failed does not work, neither with etcd $INTERMEDIATE_ETCD nor with the previous release: $said" \
    "see /var/log/pods/kube-system_$failed-$HOST_NAME*; the next control planes were not changed"
  end_work "$INTERMEDIATE"
  die "$failed does not work with etcd $INTERMEDIATE_ETCD, which the upgrade needs first: $said" \
    "check the image $IMAGE, then $RUN_AGAIN; this member has its previous release back, and the next ones were not changed"
}
