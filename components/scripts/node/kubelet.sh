# The kubelet's packages and its arguments.
# Uses lib/commands.sh (repair_advice, run_logged), lib/files.sh (is_ours, keep_original, write_if_changed), lib/lib.sh (die).
# Uses lib/versions.sh (minor_of, older), node/node.sh (kube).
# Uses os/debian.sh (has_downloads, hold_packages, install_downloads, missing_packages).

KUBELET_CONFIG_FILE=/var/lib/kubelet/config.yaml
# The kubelet's unit reads kubeadm's arguments from here, and the user's from KUBELET_ARGUMENTS_FILE.
KUBEADM_FLAGS_FILE=/var/lib/kubelet/kubeadm-flags.env

# write_kubelet_arguments: also writes the kubelet's environment. It leaves the file alone if it has nothing of ours and needs nothing.
write_kubelet_arguments() {
  local file=$KUBELET_ARGUMENTS_FILE
  [[ -n $KUBELET_ARGUMENTS$CLIENT_ENVIRONMENT ]] || is_ours "$file" || return 0
  keep_original "$file"
  write_if_changed "$file" 0644 "# Written by kubeadm-ha.
KUBELET_EXTRA_ARGS=$KUBELET_ARGUMENTS
$CLIENT_ENVIRONMENT"
}

# install_kubelet: installs the kubelet and kubectl from the packages that prepare-node has downloaded. The running kubelet keeps the old
# version until it is restarted.
install_kubelet() {
  lacks_kubelet_packages || return 0
  has_downloads "$KUBELET_PACKAGES" ||
    die "the packages of the kubelet $KUBERNETES_VERSION are missing in $KUBELET_PACKAGES" \
      "$(repair_advice "$HOST_NAME"); the repair downloads them"
  install_downloads "$KUBELET_PACKAGES"
  hold_packages kubelet kubectl
}

# has_other_packages: succeeds if somebody has installed another version of the kubelet or kubectl, which the running kubelet does not
# show, and prepare-node has downloaded the right one.
has_other_packages() {
  has_downloads "$KUBELET_PACKAGES" && lacks_kubelet_packages
}

# lacks_kubelet_packages: succeeds unless the wanted kubelet and kubectl are installed. A worker that is held back has the cluster's kubectl.
lacks_kubelet_packages() {
  [[ -n $(missing_packages "kubelet=$KUBERNETES_VERSION" "kubectl=${CLUSTER_VERSION:-$KUBERNETES_VERSION}") ]]
}

# kubelet_version: prints the version of the running kubelet, without a leading v.
kubelet_version() {
  local version
  version=$(kube get node "$HOST_NAME" -o 'jsonpath={.status.nodeInfo.kubeletVersion}')
  printf '%s' "${version#v}"
}

# Kubelets from 1.35 on refuse this flag. Only kubeadm 1.35 removes it, which a node that was in maintenance may have skipped.
remove_old_kubelet_flag() {
  (($(minor_of "$KUBERNETES_VERSION") < 35)) || [[ ! -f $KUBEADM_FLAGS_FILE ]] ||
    run_logged sed -i -E 's/ ?--pod-infra-container-image=[^ "]*//' "$KUBEADM_FLAGS_FILE"
}

# announce_cri_socket: kubeadm up to 1.33 reads containerd's socket from an annotation of the Node, which 1.34 has replaced with a file.
announce_cri_socket() {
  [[ -f /var/lib/kubelet/instance-config.yaml ]] && older "${CLUSTER_VERSION:-$KUBERNETES_VERSION}" 1.34.0 || return 0
  run_logged kube annotate node "$HOST_NAME" --overwrite kubeadm.alpha.kubernetes.io/cri-socket=unix:///run/containerd/containerd.sock
}

# delete_checkpoints FILE...: stops the kubelet, and deletes these records of what it has given to pods. A kubelet refuses to start with those that
# other settings or a later minor version have written.
delete_checkpoints() {
  run_logged systemctl stop kubelet
  rm -f "$@"
}
