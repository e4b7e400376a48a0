# Installs the kubelet's packages and writes its arguments, for updates and joins. KUBERNETES_VERSION is the wanted version of the kubelet.
# CLUSTER_VERSION is only set for a worker whose kubelet is held at an older version than the cluster's.
# Uses api/kube.sh (kube), lib/commands.sh (repair_advice, run_logged), lib/files.sh (is_ours, keep_original, write_if_changed).
# Uses lib/lib.sh (STATE, die), lib/versions.sh (minor_of, older).
# Uses os/debian.sh (KUBELET_ARGUMENTS_FILE, has_downloads, hold_packages, install_downloads, missing_packages).
# Reads the parameters CLIENT_ENVIRONMENT, CLUSTER_VERSION, KUBELET_ARGUMENTS.

# The kubelet's unit reads kubeadm's arguments from here, and the user's from KUBELET_ARGUMENTS_FILE.
KUBEADM_FLAGS_FILE=/var/lib/kubelet/kubeadm-flags.env
# This directory has the packages that prepare-node has downloaded for the upgrade of the kubelet.
KUBELET_PACKAGES=$STATE/kubelet-packages
# This drop-in makes the kubelet wait until its data directories are mounted.
KUBELET_MOUNTS=/etc/systemd/system/kubelet.service.d/kubeadm-ha.conf

# write_kubelet_arguments: writes the kubelet's extra arguments and its environment to /etc/default/kubelet.
write_kubelet_arguments() {
  local file=$KUBELET_ARGUMENTS_FILE
  # KUBELET_ARGUMENTS has the user's arguments, and CLIENT_ENVIRONMENT the variables for the setting `failover: fast`. If both are empty,
  # the host's own file stays. A file that we have written earlier is rewritten all the same, so that old values go.
  [[ -n $KUBELET_ARGUMENTS$CLIENT_ENVIRONMENT ]] || is_ours "$file" || return 0
  keep_original "$file"
  write_if_changed "$file" 0644 "# Written by kubeadm-ha.
KUBELET_EXTRA_ARGS=$KUBELET_ARGUMENTS
$CLIENT_ENVIRONMENT"
}

wants_fast_failover() {
  [[ -n $CLIENT_ENVIRONMENT ]]
}

# install_kubelet: installs the kubelet and kubectl from the directory KUBELET_PACKAGES, into which the step prepare-node has downloaded
# them. The running kubelet keeps the old version until it is restarted.
install_kubelet() {
  lacks_kubelet_packages || return 0
  has_downloads "$KUBELET_PACKAGES" ||
    die "the packages of the kubelet $KUBERNETES_VERSION are missing in $KUBELET_PACKAGES" \
      "$(repair_advice "$HOST_NAME"); the repair downloads them"
  install_downloads "$KUBELET_PACKAGES"
  hold_packages kubelet kubectl
}

# has_other_packages: succeeds if the installed kubelet or kubectl is not the wanted version, and the wanted packages are downloaded. This
# notices packages that somebody has installed by hand, which the version of the running kubelet does not show.
has_other_packages() {
  has_downloads "$KUBELET_PACKAGES" && lacks_kubelet_packages
}

# lacks_kubelet_packages: succeeds unless the wanted kubelet and kubectl are installed. kubectl always gets the cluster's version.
lacks_kubelet_packages() {
  [[ -n $(missing_packages "kubelet=$KUBERNETES_VERSION" "kubectl=${CLUSTER_VERSION:-$KUBERNETES_VERSION}") ]]
}

# kubelet_version: prints the version of the running kubelet, without a leading v.
kubelet_version() {
  local version
  version=$(kube get node "$HOST_NAME" -o 'jsonpath={.status.nodeInfo.kubeletVersion}')
  printf '%s' "${version#v}"
}

# remove_old_kubelet_flag: removes a flag that kubelets from 1.35 on refuse. Only kubeadm 1.35 removes it, and a node that was in
# maintenance may have skipped that version.
remove_old_kubelet_flag() {
  (($(minor_of "$KUBERNETES_VERSION") < 35)) || [[ ! -f $KUBEADM_FLAGS_FILE ]] ||
    run_logged sed -i -E 's/ ?--pod-infra-container-image=[^ "]*//' "$KUBEADM_FLAGS_FILE"
}

# annotate_cri_socket: after a rollback from Kubernetes 1.34 or later to an older version, annotates the Node with containerd's socket.
# kubeadm up to 1.33 reads the socket from that annotation, while later versions use the file instance-config.yaml.
annotate_cri_socket() {
  # The file shows that the node has had kubeadm 1.34 or later. Together with an older wanted version, that means a rollback.
  [[ -f /var/lib/kubelet/instance-config.yaml ]] && older "${CLUSTER_VERSION:-$KUBERNETES_VERSION}" 1.34.0 || return 0
  run_logged kube annotate node "$HOST_NAME" --overwrite kubeadm.alpha.kubernetes.io/cri-socket=unix:///run/containerd/containerd.sock
}

# delete_checkpoints FILE...: stops the kubelet, and deletes these checkpoints, its records of the CPUs and memory that it has given to
# pods. A kubelet refuses to start with checkpoints that other settings or a later minor version have written.
delete_checkpoints() {
  run_logged systemctl stop kubelet
  rm -f "$@"
}
