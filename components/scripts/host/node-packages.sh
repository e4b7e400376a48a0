# The packages of Kubernetes and containerd on a node.

KUBERNETES_PACKAGES=(kubelet kubeadm kubectl)

# install_kubernetes: a member's kubelet and kubectl, and another package of containerd, are only downloaded here. They are installed when
# it is this node's turn to be updated (update-node.sh).
install_kubernetes() {
  local own=("${KUBERNETES_PACKAGES[@]/%/=$KUBERNETES_VERSION}") runtime wanted name
  runtime=$(present_containerd)
  wanted=("$runtime" "${own[@]}")
  if joined_before; then wanted=("$runtime" "kubeadm=$KUBERNETES_VERSION" kubelet kubectl); fi
  if [[ -n $(missing_packages "$CONTAINERD_PACKAGE" "${own[@]}") ]]; then
    if [[ -n $KUBERNETES_REPOSITORY ]]; then add_repositories "$CONTAINERD_PACKAGE" "$runtime"; fi
    # Another version that was there before is on hold, if it was installed as kubernetes.io describes.
    unhold_packages "${KUBERNETES_PACKAGES[@]}"
  fi
  # shellcheck disable=SC2086 # a list of names
  install_without_start "$SERVICES" $PACKAGES "${wanted[@]}"
  prepare_containerd_change "$runtime"
  refuse_old_containerd
  rm -rf "$KUBELET_PACKAGES"
  download_packages "$KUBELET_PACKAGES" "${own[@]}"
  hold_packages "${KUBERNETES_PACKAGES[@]}"
  for name in "${KUBERNETES_PACKAGES[@]}"; do
    to_baseline package "$name" "$KUBERNETES_VERSION"
    to_baseline hold "$name"
  done
}
