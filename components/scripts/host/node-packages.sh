# Installs the packages of Kubernetes and containerd when a node is prepared.
# A pool may hold its workers back at an older kubelet: kubeadm supports kubelets that are three minor versions older.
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
# The worker's update still runs in every upgrade, because kubeadm converts the kubelet's files, and later releases rely on that: 1.37
# needs the file `instance-config.yaml`, which 1.34 introduces.
install_kubernetes() {
  # KUBERNETES_VERSION is the version of this node's kubelet. CLUSTER_VERSION is only given to a worker that is held back.
  local tools_version=${CLUSTER_VERSION:-$KUBERNETES_VERSION} runtime install_now package
  local final_packages=("kubelet=$KUBERNETES_VERSION" "kubeadm=$tools_version" "kubectl=$tools_version")
  runtime=$(present_containerd)
  install_now=("$runtime" "${final_packages[@]}")
  # A name without a version accepts the installed version.
  if joined_before; then install_now=("$runtime" "kubeadm=$tools_version" kubelet "kubectl${CLUSTER_VERSION:+=$tools_version}"); fi
  # A package of the user's, such as cri-tools, may come from these repositories too.
  # shellcheck disable=SC2086 # a list of names
  if [[ -n $(missing_packages "$CONTAINERD_PACKAGE" "$CNI_PACKAGE" "${final_packages[@]}" ${NODE_PACKAGES:-}) ]]; then
    if [[ -n $KUBERNETES_REPOSITORY ]]; then add_repositories "$CONTAINERD_PACKAGE" "$runtime"; fi
    # A version that the user has installed as kubernetes.io describes is on hold.
    unhold_packages "${KUBERNETES_PACKAGES[@]}"
  fi
  # shellcheck disable=SC2086 # a list of names
  # PACKAGES are the distribution's packages for this role. SERVICES must not start when their packages are installed.
  install_without_start "$SERVICES" $PACKAGES "${install_now[@]}"
  prepare_containerd_change "$runtime"
  refuse_old_containerd
  rm -rf "$KUBELET_PACKAGES"
  download_packages "$KUBELET_PACKAGES" "${final_packages[@]}"
  # The next kubelet may drop a dependency that the node still needs.
  # shellcheck disable=SC2086 # a list of names
  if has_downloads "$KUBELET_PACKAGES"; then keep_dependencies kubelet $PACKAGES; fi
  hold_packages "${KUBERNETES_PACKAGES[@]}"
  for package in "${final_packages[@]}"; do
    to_baseline package "${package%=*}" "${package#*=}"
    to_baseline hold "${package%=*}"
  done
}
