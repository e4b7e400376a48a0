# Takes a control plane node back to the previous minor version of Kubernetes (docs/develop/design.md#rollbacks). A rollback runs the step
# `update-control-plane` twice on each node: first with the parameter ROLLBACK, which selects a function here, and later as a normal update.
# - ROLLBACK=in-turns calls roll_back_kubelet in a running cluster. Kubelets go back first, because none may be newer than an API server.
# - ROLLBACK=in-place calls roll_back_in_place during the restore of a snapshot, while there is no API.
# KUBERNETES_VERSION is the older version. The arguments CONFIG, OWN-CONFIG and PATCHES are those of render_manifests.
# Uses api/kube.sh (kube), control-plane/control-plane-baseline.sh (BASELINE_MANIFESTS).
# Uses control-plane/control-plane-update.sh (keep_present_baseline, update_node_and_kubelet_configmap, upload_configmap).
# Uses control-plane/failover-server.sh (point_controller_manager_here).
# Uses control-plane/kubeadm-certificates.sh (issue_component_certificate).
# Uses control-plane/kubeadm-upgrade.sh (kubeadm_configmap_version, write_kubeadm_configmap).
# Uses control-plane/render-static-pods.sh (SETTINGS_FILE, delete_rendered_files, render_manifests).
# Uses control-plane/running-pods.sh (refuse_second_manifests).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, wait_for_static_pods).
# Uses control-plane/static-pods.sh (RENDERED, add_wanted_files_to_rendered, replace_static_pods, static_pods, without_kubelet, works).
# Uses etcd/etcdctl.sh (healthy_member), etcd/stacked-etcd.sh (die_without_stacked_member, stacked_hosts).
# Uses etcd/voters.sh (can_lose_voters, correct_checkpoint, refuse_lost_voters), host/membership.sh (is_set_up, joined_before).
# Uses lib/commands.sh (RUN_AGAIN), lib/files.sh (write_file), lib/flush.sh (end_work), lib/lib.sh (LOG, die, note).
# Uses lib/paths.sh (FORMER_MANIFESTS, KUBEADM_PKI, MANIFESTS, STOPPED_MANIFESTS), lib/versions.sh (later_minor).
# Uses lib/wait.sh (wait_for_output, wait_until), lib/words.sh (in_one_line), node/kubelet.sh (KUBELET_PACKAGES, kubelet_version).
# Uses node/rejoin.sh (rejoin_control_plane, replace_kubelet_in_place), os/debian.sh (has_downloads).

# roll_back_kubelet CONFIG OWN-CONFIG PATCHES: takes only the kubelet back, and leaves the static pods to the normal update. It also
# rewrites the ConfigMaps kubeadm-config and kubelet-config in the form that the older kubeadm can read, because the workers go back next.
roll_back_kubelet() {
  local config=$1 cluster_version running_kubelet
  render_manifests "$@"
  protect_etcd_voters
  # The ConfigMap kubeadm-config keeps the newer version number, because the API servers still have that version.
  cluster_version=$(kubeadm_configmap_version)
  write_kubeadm_configmap "$config" "$cluster_version"
  reissue_kubelet_client
  # With `failover: fast`, the controller manager uses the load balancer. It is pointed at this node's API server, because it must not
  # talk to the other API servers once they are older than itself.
  point_controller_manager_here
  running_kubelet=$(kubelet_version)
  # The kubelet's update ends with a smoke test, which needs this node's API server. If that server is down, only the ConfigMap is written
  # now, and the normal update takes the kubelet back.
  if later_minor "$running_kubelet" "$KUBERNETES_VERSION" && wait_until 30 "the API server" works kube-apiserver; then
    update_node_and_kubelet_configmap
    # A broken static pod is no error here, because it may be the reason for the rollback.
    wait_for_static_pods || note "$(failing_static_pod) does not work"
  elif later_minor "$cluster_version" "$KUBERNETES_VERSION"; then
    upload_configmap kubelet
  fi
  delete_rendered_files
}

# protect_etcd_voters: etcd 3.6 can forget voting members when it restarts (etcd/voters.sh). This lets the member save its voters, and
# ends the step if it would still lose any. etcd only restarts late in a rollback, but a refusal must come before any node has gone back.
protect_etcd_voters() {
  local hosts asked
  [[ $ETCD_TOPOLOGY == stacked ]] && can_lose_voters || return 0
  hosts=$(stacked_hosts)
  asked=$(healthy_member "$hosts") || die_without_stacked_member
  correct_checkpoint "$asked"
  refuse_lost_voters "$hosts"
}

# roll_back_in_place CONFIG OWN-CONFIG PATCHES: gives the kubelet and the static pods the older version before a restore starts them. It
# runs no smoke test, because there is no API yet.
roll_back_in_place() {
  local config=$1 own_config=$2
  keep_present_baseline
  # A new or reinstalled machine has nothing to roll back.
  is_set_up && joined_before || return 0
  if is_rolled_back_in_place; then
    note "has Kubernetes $KUBERNETES_VERSION already"
    return
  fi
  refuse_second_manifests
  render_manifests "$@"
  add_wanted_files_to_rendered
  note "rolling back to Kubernetes $KUBERNETES_VERSION in place"
  reissue_kubelet_client
  without_kubelet replace_control_plane "${own_config:-$config}"
  delete_rendered_files
}

# is_rolled_back_in_place: succeeds if an earlier run has finished the rollback, whose last act is to delete the downloaded packages.
is_rolled_back_in_place() {
  ! has_downloads "$KUBELET_PACKAGES" && grep -qs "kube-apiserver:v$KUBERNETES_VERSION$" "$MANIFESTS/kube-apiserver.yaml"
}

# replace_control_plane CONFIG: installs the rendered manifests and the older kubelet. The restore has stopped some static pods by moving
# their manifests to STOPPED_MANIFESTS. These manifests are replaced there, so their pods stay stopped.
replace_control_plane() {
  local name running=()
  for name in $(static_pods); do
    if [[ -f $STOPPED_MANIFESTS/$name.yaml ]]; then
      write_file "$STOPPED_MANIFESTS/$name.yaml" 0600 <"$RENDERED/$name.yaml" || true
    elif [[ $name == etcd ]]; then
      # If etcd is not stopped here, this is the member that gets the snapshot. It keeps its manifest.
      continue
    else
      running+=("$name")
    fi
    # The baseline has a copy of the newer manifest. A later update would take the older one for a manual edit, and put that copy back.
    rm -f "$BASELINE_MANIFESTS/$name.yaml"
  done
  # This deletes the backup copies of the manifests that an interrupted update may have left.
  end_work "$FORMER_MANIFESTS"
  replace_static_pods "$RENDERED" "${running[@]}"
  replace_kubelet_in_place rejoin_control_plane "$1"
}

# reissue_kubelet_client: makes sure that the API server's client certificate for kubelets names an administrators' group. A newer kubeadm
# issues the certificate without a group, and relies on a role binding instead. An etcd snapshot from before the upgrade lacks that binding.
reissue_kubelet_client() {
  local name=apiserver-kubelet-client subject
  subject=$(openssl x509 -noout -subject -in "$KUBEADM_PKI/$name.crt" 2>>"$LOG" || true)
  if [[ $subject != *@(cluster-admins|system:masters)* ]]; then issue_component_certificate "$name" "$SETTINGS_FILE"; fi
}

# await_former_kube_proxy CLUSTER-VERSION: waits until no pod of kube-proxy has the minor version that the cluster is rolled back from. It
# does nothing unless CLUSTER-VERSION has a later minor version than the stack file. The normal update calls it before static pods restart.
await_former_kube_proxy() {
  local nodes
  later_minor "$1" "$KUBERNETES_VERSION" || return 0
  nodes=$(wait_for_output 600 "kube-proxy's rollback" has_no_kube_proxy "$1") ||
    die "kube-proxy must not be newer than an API server, and is not back at $KUBERNETES_VERSION on: $(in_one_line "${nodes:-any node that the API shows}")" \
      "see \`kubectl -n kube-system rollout status daemonset kube-proxy\`, then $RUN_AGAIN; no API server was changed"
}

# has_no_kube_proxy VERSION: succeeds if no pod of kube-proxy has this minor version, and otherwise prints their nodes. A pod that is being
# deleted does not count, because its node may be down.
has_no_kube_proxy() {
  local nodes
  nodes=$(kube -n kube-system get pods -l k8s-app=kube-proxy -o json | jq -r --arg tag ":v${1%.*}." '.items[]
    | select(.metadata.deletionTimestamp == null and .metadata.ownerReferences[0].name == "kube-proxy").spec
    | select(.containers[0].image | contains($tag)).nodeName') || return 1
  echo "$nodes"
  [[ -z $nodes ]]
}
