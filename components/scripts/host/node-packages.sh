# Installs the packages of Kubernetes and containerd when a node is prepared.
# A pool may hold its workers at an older kubelet: kubeadm supports kubelets that are three minor versions older. Such a worker's update
# still runs in every upgrade, because kubeadm converts the kubelet's files, and later releases rely on that: 1.37 needs the file
# `instance-config.yaml`, which 1.34 introduces.
# Uses host/containerd-package.sh (prepare_containerd_change, present_containerd, refuse_old_containerd), lib/baseline.sh (to_baseline).
# Uses node/node.sh (joined_before), os/debian-repositories.sh (add_repositories).
# Uses os/debian.sh (download_packages, has_downloads, hold_packages, keep_dependencies, missing_packages, unhold_packages).
# Uses os/packages.sh (install_without_start).

KUBERNETES_PACKAGES=(kubelet kubeadm kubectl)
# The CNI plugins come from the repository of Kubernetes too, but have versions of their own. A node's PACKAGES include this one.
CNI_PACKAGE=kubernetes-cni

# install_kubernetes: installs the packages, and puts them on hold. On a node that has joined, a new kubelet, a new kubectl and another
# package of containerd are only downloaded here. The node's update installs them (update-node.sh).
#
# On a worker that is held back, only the kubelet is older than the cluster. kubeadm must have the cluster's version to join it and to read
# its ConfigMaps, and kubectl may be only one minor version older. That kubectl is installed at once, because the kubelet stays as it is.
install_kubernetes() {
  # KUBERNETES_VERSION is this node's kubelet. CLUSTER_VERSION is only given to a worker that is held back. `own` has the versions that the
  # node must have in the end, and `wanted` what is installed now. There a name without a version accepts the installed version.
  local tools=${CLUSTER_VERSION:-$KUBERNETES_VERSION} runtime wanted package
  local own=("kubelet=$KUBERNETES_VERSION" "kubeadm=$tools" "kubectl=$tools")
  runtime=$(present_containerd)
  wanted=("$runtime" "${own[@]}")
  if joined_before; then wanted=("$runtime" "kubeadm=$tools" kubelet "kubectl${CLUSTER_VERSION:+=$tools}"); fi
  # A package of the user's, such as cri-tools, may come from these repositories too.
  # shellcheck disable=SC2086 # a list of names
  if [[ -n $(missing_packages "$CONTAINERD_PACKAGE" "$CNI_PACKAGE" "${own[@]}" ${NODE_PACKAGES:-}) ]]; then
    if [[ -n $KUBERNETES_REPOSITORY ]]; then add_repositories "$CONTAINERD_PACKAGE" "$runtime"; fi
    # Another version that was there before is on hold, if it was installed as kubernetes.io describes.
    unhold_packages "${KUBERNETES_PACKAGES[@]}"
  fi
  # shellcheck disable=SC2086 # a list of names
  # PACKAGES are the distribution's packages for this role. SERVICES must not start when their packages are installed.
  install_without_start "$SERVICES" $PACKAGES "${wanted[@]}"
  prepare_containerd_change "$runtime"
  refuse_old_containerd
  rm -rf "$KUBELET_PACKAGES"
  download_packages "$KUBELET_PACKAGES" "${own[@]}"
  # The next kubelet may drop a dependency that the node still needs.
  # shellcheck disable=SC2086 # a list of names
  if has_downloads "$KUBELET_PACKAGES"; then keep_dependencies kubelet $PACKAGES; fi
  hold_packages "${KUBERNETES_PACKAGES[@]}"
  for package in "${own[@]}"; do
    to_baseline package "${package%=*}" "${package#*=}"
    to_baseline hold "${package%=*}"
  done
}
