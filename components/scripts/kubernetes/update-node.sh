# Brings this node's kubelet and containerd to the version and the settings of the stack file, and proves that the node works with them. If
# it does not, it gets the former ones back. Containers keep running.

# The CPU and memory managers remember what they have given to containers, and refuse to start with other settings.
CHECKPOINTS=(/var/lib/kubelet/{cpu,memory}_manager_state)
CHECKPOINT_ERROR='state from checkpoint|(cpu|memory) manager error|policy state file'

# start_node: an interrupted run may have left the kubelet stopped, or the node without containerd.
start_node() {
  resume_containerd_change
  run_logged systemctl start kubelet
}

update_node() {
  local version
  version=$(kubelet_version)
  UPGRADE=no
  # Kubernetes requires that a node is drained before it gets another minor version.
  if changes_containerd || [[ ${version%.*} != "${KUBERNETES_VERSION%.*}" ]]; then drain_this_node; fi
  if [[ $version != "$KUBERNETES_VERSION" || -f $FORMER_KUBELET_UNIT ]] || has_other_packages; then begin_upgrade "$version"; fi
  write_node_settings
  if [[ $UPGRADE == yes || $INTERRUPTED == yes ]] || changes_containerd ||
    differs_from_former "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE" "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"; then
    change_node
    keep_proved "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE"
  fi
  if changes_containerd; then end_containerd_change; fi
  forget_former_node
  rm -f "$WANTED_CONTAINERD_TOML"
  [[ $UPGRADE == no ]] || rm -rf "$KUBELET_PACKAGES"
  end_cordon
  kubelet_to_baseline
}

# begin_upgrade VERSION: prepares the upgrade from this version.
begin_upgrade() {
  UPGRADE=yes
  note "upgrading the kubelet from $1 to $KUBERNETES_VERSION"
  keep_former_kubelet
  install_kubelet
}

# write_node_settings: also sets INTERRUPTED, which says whether the node may be running with the settings of an interrupted run.
write_node_settings() {
  local skipped=preflight,control-plane patches=()
  if has_kubelet_patch; then patches=(--patches "$PATCHES_FOLDER"); fi
  INTERRUPTED=no
  if [[ -d $FORMER_NODE_FILES ]]; then INTERRUPTED=yes; else keep_node_files; fi
  write_kubelet_arguments
  limit_open_files || true
  # This file is in the preparation's baseline.
  [[ ! -f $WANTED_CONTAINERD_TOML ]] || DRAFT='' write_if_changed "$CONTAINERD_TOML" 0644 "$(<"$WANTED_CONTAINERD_TOML")"
  if [[ $UPGRADE == yes ]]; then
    # Our own steps do the work of the skipped phases. kubeadm's preflight would create a Job, and newer releases have a phase that replaces
    # CoreDNS.
    if [[ $(kubeadm upgrade node --help) == *$'\naddon '* ]]; then skipped+=,addon; fi
    run_logged kubeadm upgrade node --skip-phases="$skipped" "${patches[@]}"
    remove_old_kubelet_flag
    run_installed_kubelet
  else
    run_logged kubeadm upgrade node phase kubelet-config "${patches[@]}"
  fi
  # kubeadm keeps a copy of the old configuration each time.
  rm -rf /etc/kubernetes/tmp/kubeadm-kubelet-*
}

change_node() {
  local why advice="kubernetes.kubelet, kubernetes.kubeletArguments or containerd.settings" what="the new settings"
  WITH_CONTAINERD=no
  if [[ -f $WANTED_CONTAINERD_TOML ]] || changes_containerd || differs_from_former "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"; then
    WITH_CONTAINERD=yes
  fi
  note "restarting the kubelet with new settings; containerd too: $WITH_CONTAINERD"
  remember_pods
  if { ! changes_containerd || use_containerd new; } && restart_node; then return; fi
  if [[ $FAULT =~ $CHECKPOINT_ERROR ]]; then
    # The checkpoints can only be deleted on a drained node. Draining needs a kubelet that runs, so it gets its former settings back first.
    return_former_node
    restart_services || true
    drain_this_node
    write_node_settings
    if restart_node without-checkpoints; then return; fi
  fi
  why=$FAULT
  if [[ $UPGRADE == yes ]]; then what="the kubelet $KUBERNETES_VERSION" advice="kubernetes.version, $advice"; fi
  note "$why; returning to the former settings"
  if changes_containerd; then
    what+=" and the package $CONTAINERD_PACKAGE" advice="containerd.package, $advice"
    use_containerd former || die "the node does not work with $what: $why"$'\n'"    and it cannot return to the former package: $FAULT" \
      "install the packages of $RUNTIME_DOWNLOADS/former on this host, then $RUN_AGAIN; the next nodes were not changed"
  fi
  return_former_node
  remember_pods
  restart_node || { [[ $FAULT =~ $CHECKPOINT_ERROR ]] && restart_node without-checkpoints; } ||
    die "the node does not work with $what: $why"$'\n'"    nor with its former settings, which it has back: $FAULT" \
      "see journalctl -u kubelet -u containerd on this host, then $RUN_AGAIN; the next nodes were not changed"
  rm -rf "$FORMER_NODE_FILES"
  end_cordon
  die "the node does not work with $what: $why" \
    "correct $advice in the stack file, or this node's own settings or its pool's, then $RUN_AGAIN;\
 this node has its former settings back, and the next ones were not changed"
}

# restart_node [without-checkpoints]: restarts the services, and succeeds if the node works afterwards.
restart_node() {
  restart_services "$@" && prove_node
}

# restart_services [without-checkpoints]
restart_services() {
  printf -v WATCHED_SINCE '%(%s)T' -1
  if [[ $WITH_CONTAINERD == yes ]]; then
    restart_containerd
    # The kubelet exits if containerd does not serve yet.
    wait_until 30 containerd has_cri || fault "containerd does not serve the kubelet: $(containerd_error)" || return 1
  fi
  if (($# > 0)); then
    run_logged systemctl stop kubelet
    rm -f "${CHECKPOINTS[@]}"
  fi
  run_logged systemctl restart kubelet
}
