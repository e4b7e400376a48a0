# Prints what `kubeadm-ha convert` has to do on this node, as `kind value` a line, or refuses the node. It changes nothing.
: "${HOST_NAME:?}" "${KEYS_FOLDER?}"
export WITHOUT_LOCK=yes

main() {
  local name
  [[ $(owner) =~ ^(released-|$) ]] ||
    die "a stack of kubeadm-ha manages this host" "change the cluster with its stack file; for another endpoint, see kubeadm-ha/docs/operate/endpoint.md"
  if [[ -f $BEGUN ]]; then
    echo "begun $(head -n 1 "$BEGUN")"
    return
  fi
  refuse_unfit_host
  for name in $(parts_to_convert); do
    [[ $name != containerd ]] || refuse_containerd_arguments
    [[ $name != kubernetes ]] || refuse_kubelet_arguments
    echo "part $name"
  done
  for name in containerd containerd.io; do
    if is_installed "$name"; then echo "package $name"; fi
  done
}

refuse_unfit_host() {
  local system name file
  # shellcheck disable=SC1091
  system=$(. /etc/os-release && echo "$ID ${VERSION_ID:-}")
  is_supported_system "$system" || die "the host runs $system" "replace it by a host with one of these systems: $(supported_systems)"
  for name in containerd kubelet; do
    systemctl is-active -q "$name" || die "the service $name does not run" "start it, then $RUN_AGAIN"
  done
  command -v ctr >/dev/null || die "ctr is not in root's PATH" "link the ctr of containerd's archive into /usr/local/bin, then $RUN_AGAIN"
  for file in $(programs_named containerd) $(programs_named kubelet kubeadm kubectl); do
    name=$(package_of "$file")
    [[ -z $name || ${name%.io} == "${file##*/}" ]] ||
      die "$file comes from the package $name" "replace that package by the package ${file##*/}, then $RUN_AGAIN"
  done
}

refuse_containerd_arguments() {
  local names
  names=$(arguments_of containerd | sed -E "\#^(-c|--config)=$CONTAINERD_TOML\$#d; s/=.*//" | paste -sd ' ')
  [[ -z $names ]] || die "containerd runs with arguments that the package's unit lacks: $names" \
    "move these settings into $CONTAINERD_TOML, remove the arguments from the unit, and restart containerd; then $RUN_AGAIN"
}

refuse_kubelet_arguments() {
  local names
  [[ -f $(kubelet_argument config) && $(kubelet_argument kubeconfig) == /etc/kubernetes/kubelet.conf ]] ||
    die "the kubelet does not run with a --config file and --kubeconfig=/etc/kubernetes/kubelet.conf" \
      "give it both in the files that \`systemctl cat kubelet\` names, and restart it; then $RUN_AGAIN"
  names=$(arguments_of kubelet | sed -nE "/[[:space:]\"'\\\\]/s/=.*//p" | paste -sd ' ')
  [[ -z $names ]] || die "kubeadm's file for the kubelet's arguments cannot have the spaces, quotes or backslashes of $names" \
    "move these settings into $(kubelet_argument config), and restart the kubelet; then $RUN_AGAIN"
}
