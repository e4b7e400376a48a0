# Installs the packages of Kubernetes and containerd when a node is prepared.
# A worker is "held back" if its pool in the stack file keeps it at an older version than the cluster. kubeadm supports kubelets that are up
# to three minor versions older.
# Uses containerd/containerd-package.sh (prepare_containerd_change, refuse_old_containerd), host/membership.sh (joined_before).
# Uses lib/baseline.sh (add_to_baseline), node/kubelet.sh (KUBELET_PACKAGES), os/debian-repositories.sh (add_repositories).
# Uses os/debian.sh (download_packages, has_downloads, hold_packages, keep_dependencies, missing_packages, unhold_packages).
# Uses os/packages.sh (install_without_start, present_containerd).
# Reads the parameters PACKAGES.

KUBERNETES_PACKAGES=(kubelet kubeadm kubectl)
# The CNI plugins come from the repository of Kubernetes too, but have versions of their own. They are installed with the parameter
# PACKAGES, which lists the other packages that a host of this role needs.
CNI_PACKAGE=kubernetes-cni

# install_kubernetes CLUSTER-VERSION CONTAINERD-PACKAGE SERVICES USERS-PACKAGES: installs the packages, and puts them on hold with apt-mark.
# The SERVICES must not start meanwhile. A node that has joined only gets the new kubeadm here. A new kubelet, a new kubectl and a
# replacement for containerd's package are only downloaded, and the node's update installs them (update-node.sh).
#
# On a worker that is held back, only the kubelet is older than the cluster. kubeadm needs the cluster's version to join and to read the
# cluster's ConfigMaps. kubectl may lag by only one minor version, so it gets the cluster's version too. It is installed here, because that
# worker has no new kubelet to wait for.
#
# Such a worker still runs its update in every upgrade, because kubeadm converts the kubelet's files then. Later releases rely on that: 1.37
# needs the file `instance-config.yaml`, which 1.34 introduces.
install_kubernetes() {
  local cluster_version=$1 wanted_runtime=$2 services=$3 users_packages=$4
  # KUBERNETES_VERSION is the version of this node's kubelet. The cluster's version is only given to a worker that is held back.
  local tools_version=${cluster_version:-$KUBERNETES_VERSION} runtime install_now package
  local final_packages=("kubelet=$KUBERNETES_VERSION" "kubeadm=$tools_version" "kubectl=$tools_version")
  runtime=$(present_containerd "$wanted_runtime")
  install_now=("$runtime" "${final_packages[@]}")
  # A name without a version accepts the installed version. kubectl only gets a version here on a worker that is held back.
  if joined_before; then install_now=("$runtime" "kubeadm=$tools_version" kubelet "kubectl${cluster_version:+=$tools_version}"); fi
  # The repositories are only set up if a package is missing. The user's packages count, because some, such as cri-tools, come from there.
  # shellcheck disable=SC2086 # a list of names
  if [[ -n $(missing_packages "$wanted_runtime" "$CNI_PACKAGE" "${final_packages[@]}" $users_packages) ]]; then
    add_repositories "$wanted_runtime" "$runtime"
    # apt does not change a package that is on hold, and kubernetes.io tells users to put these packages on hold.
    unhold_packages "${KUBERNETES_PACKAGES[@]}"
  fi
  # shellcheck disable=SC2086 # a list of names
  install_without_start "$services" $PACKAGES "${install_now[@]}"
  prepare_containerd_change "$runtime"
  refuse_old_containerd
  rm -rf "$KUBELET_PACKAGES"
  download_packages "$KUBELET_PACKAGES" "${final_packages[@]}"
  # The next kubelet may drop a dependency that the node still needs.
  # shellcheck disable=SC2086 # a list of names
  if has_downloads "$KUBELET_PACKAGES"; then keep_dependencies kubelet $PACKAGES; fi
  hold_packages "${KUBERNETES_PACKAGES[@]}"
  for package in "${final_packages[@]}"; do
    add_to_baseline package "${package%=*}" "${package#*=}"
    add_to_baseline hold "${package%=*}"
  done
}
