# Brings this node's kubelet and containerd to the version and the settings of the stack file, and runs the node's smoke test. If the test
# fails, the node gets its previous settings and programs back. The updates of workers and of control plane nodes both call update_node.
#
# - Every update copies the node's files to the directory FORMER_NODE_FILES before it writes any. A copy left over marks an unfinished run.
# - The step `prepare` has already downloaded new packages, and has put a new configuration of containerd into WANTED_CONTAINERD_TOML.
# - The argument CHANGE is `upgrade` if the kubelet's package changes, `downgrade` if it changes to an older minor version, or `settings`.
# Uses api/leases.sh (renew_own_lease).
# Uses containerd/containerd-package.sh (containerd_change_is_pending, end_containerd_change, install_downloaded_containerd).
# Uses containerd/containerd-package.sh (pending_containerd_package, resume_containerd_change, undo_containerd_change).
# Uses containerd/containerd-service.sh (CONTAINERD_LIMITS, limit_open_files), containerd/containerd-version.sh (CONTAINERD_TOML).
# Uses containerd/containerd.sh (WANTED_CONTAINERD_TOML, has_cri, has_loaded_containers, restart_containerd).
# Uses host/service-errors.sh (containerd_error, ignore_earlier_errors), lib/baseline.sh (without_baseline), lib/commands.sh (run_logged).
# Uses lib/fault.sh (FAULT, fault), lib/files.sh (write_if_changed), lib/flush.sh (end_work), lib/lib.sh (note).
# Uses lib/paths.sh (FORMER_MANIFESTS, FORMER_NODE_FILES, KUBELET_CONF, KUBELET_CONFIG_FILE), lib/versions.sh (later_minor).
# Uses lib/wait.sh (wait_until).
# Uses node/kubelet.sh (KUBELET_PACKAGES, annotate_cri_socket, delete_checkpoints, has_other_packages, install_kubelet, kubelet_version).
# Uses node/kubelet.sh (remove_old_kubelet_flag, wants_fast_failover, write_kubelet_arguments).
# Uses node/node-baseline.sh (add_kubelet_to_baseline, refresh_baseline_copies).
# Uses node/node-rollback.sh (FORMER_KUBELET_UNIT, delete_former_node_files, differs_from_former, restore_former_node_files).
# Uses node/node-rollback.sh (run_installed_kubelet, save_former_kubelet, save_former_node_files).
# Uses node/node-smoke-test.sh (TEST_POD_SECONDS, remember_pods, smoke_test_node), node/patches.sh (PATCHES_FOLDER, has_kubelet_patch).
# Uses node/restart-kubelet.sh (fail_after_rollback, fail_despite_rollback, restart_kubelet), node/servers.sh (server_in, set_server).
# Uses os/debian.sh (KUBELET_ARGUMENTS_FILE), turns/own-drain.sh (drain_this_node, is_drained).
# Uses turns/served-ports.sh (close_served_ports, open_served_ports), turns/turn-record.sh (return_this_node, try_to_return_node).

# In these checkpoints, the kubelet's CPU and memory managers remember what they have given to containers. The kubelet refuses to start if
# its settings no longer fit them, and then logs an error that matches CHECKPOINT_ERROR.
CHECKPOINTS=(/var/lib/kubelet/{cpu,memory}_manager_state)
CHECKPOINT_ERROR='state from checkpoint|(cpu|memory) manager error|policy state file'

# start_node: makes sure that containerd is installed and that the kubelet runs. An interrupted run may have left neither.
start_node() {
  resume_containerd_change
  run_logged systemctl start kubelet
}

# uncordon_unless_half_changed: uncordons the node after a step has failed in its turn (turns/turn.sh), because Pulumi then starts no step
# that would end the turn. A node whose change is only half done stays cordoned.
uncordon_unless_half_changed() {
  # The forwarded ports open in any case, because the load balancers' health checks notice if the node does not serve them.
  open_served_ports
  # FORMER_MANIFESTS is the counterpart of FORMER_NODE_FILES for static pods.
  if [[ ! -d $FORMER_NODE_FILES && ! -d $FORMER_MANIFESTS ]]; then try_to_return_node "$HOST_NAME"; fi
}

# update_node: drains the node if necessary, applies the change, and returns the node to service.
update_node() {
  local version change=settings was_interrupted=no
  version=$(kubelet_version)
  # Kubernetes requires that a node is drained before it gets another minor version.
  if containerd_change_is_pending || [[ ${version%.*} != "${KUBERNETES_VERSION%.*}" ]]; then
    drain_this_node
    # The load balancers' forwarded ports are closed here too, so that new connections go to other nodes.
    close_served_ports
  fi
  # The kubelet is also installed if a failed upgrade has left the previous kubelet running (FORMER_KUBELET_UNIT), or if somebody has
  # installed other versions of the packages by hand (has_other_packages).
  if [[ $version != "$KUBERNETES_VERSION" || -f $FORMER_KUBELET_UNIT ]] || has_other_packages; then
    if later_minor "$version" "$KUBERNETES_VERSION"; then
      change=downgrade
      note "rolling the kubelet back from $version to $KUBERNETES_VERSION"
    else
      change=upgrade
      note "upgrading the kubelet from $version to $KUBERNETES_VERSION"
    fi
    save_former_kubelet
    install_kubelet
  fi
  [[ ! -d $FORMER_NODE_FILES ]] || was_interrupted=yes
  write_node_settings "$change"
  # Nothing restarts unless a program or a file has changed, in this run or in an interrupted one.
  if [[ $change != settings || $was_interrupted == yes ]] || containerd_change_is_pending ||
    differs_from_former "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE" "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"; then
    change_node "$change"
    refresh_baseline_copies "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE"
  fi
  if containerd_change_is_pending; then end_containerd_change; fi
  delete_former_node_files
  rm -f "$WANTED_CONTAINERD_TOML"
  [[ $change == settings ]] || rm -rf "$KUBELET_PACKAGES"
  return_this_node
  add_kubelet_to_baseline
}

# write_node_settings CHANGE: writes the files of the kubelet and containerd.
write_node_settings() {
  local skipped=preflight,control-plane patches=() server has_copies=no
  if has_kubelet_patch; then patches=(--patches "$PATCHES_FOLDER"); fi
  if [[ -d $FORMER_NODE_FILES ]]; then has_copies=yes; else save_former_node_files; fi
  write_kubelet_arguments
  # An earlier attempt may have changed containerd's drop-in without a reload.
  if limit_open_files || [[ $has_copies == yes ]]; then run_logged systemctl daemon-reload; fi
  # containerd's configuration belongs to the baseline of the step `prepare`, and so stays out of this step's baseline.
  [[ ! -f $WANTED_CONTAINERD_TOML ]] || without_baseline write_if_changed "$CONTAINERD_TOML" 0644 "$(<"$WANTED_CONTAINERD_TOML")"
  annotate_cri_socket
  if [[ $1 != settings ]]; then
    # The phase `preflight` is skipped because it would create a Job, and `control-plane` because our own steps do its work. The phase
    # `addon`, which would replace CoreDNS, is skipped too, but only newer releases of kubeadm have it.
    if [[ $(kubeadm upgrade node --help) == *$'\naddon '* ]]; then skipped+=,addon; fi
    # kubeadm points a control plane node's kubelet at the API server on the same node. But a kubelet of another version may restart that
    # API server. So with `failover: fast`, the kubelet's server is saved here and put back afterwards.
    if wants_fast_failover; then server=$(server_in "$KUBELET_CONF"); fi
    run_logged kubeadm upgrade node --skip-phases="$skipped" "${patches[@]}"
    if wants_fast_failover; then without_baseline set_server "$KUBELET_CONF" "$server"; fi
    remove_old_kubelet_flag
    run_installed_kubelet
  else
    run_logged kubeadm upgrade node phase kubelet-config "${patches[@]}"
  fi
  # kubeadm keeps a copy of the old configuration each time.
  rm -rf /etc/kubernetes/tmp/kubeadm-kubelet-*
}

# change_node CHANGE: restarts the services with the new settings. If the node fails its smoke test, it gets its previous containerd package
# and its previous files back, and the step ends.
change_node() {
  local change=$1 package with_containerd=no why
  local advice="kubernetes.kubelet, kubernetes.kubeletArguments or containerd.settings" what="the new settings"
  package=$(pending_containerd_package)
  if [[ -f $WANTED_CONTAINERD_TOML || -n $package ]] || differs_from_former "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"; then
    with_containerd=yes
  fi
  if [[ $change != settings ]]; then what="the kubelet $KUBERNETES_VERSION" advice="kubernetes.version, $advice"; fi
  if [[ -n $package ]]; then what+=" and the package $package" advice="containerd.package, $advice"; fi
  note "restarting the kubelet with new settings; containerd too: $with_containerd"
  remember_pods
  if restart_and_smoke_test new "$change" "$with_containerd"; then return; fi

  why=$FAULT
  note "$why; rolling back to the previous settings"
  undo_containerd_change "$why"
  restore_former_node_files
  remember_pods
  restart_and_smoke_test former "$change" "$with_containerd" || fail_despite_rollback "$what" "$why"
  # The copies of the previous files would tell the next run that a change is half done.
  end_work "$FORMER_NODE_FILES"
  fail_after_rollback "$what" "$why" "correct $advice in the stack file, or this node's own settings or its pool's"
}

# restart_and_smoke_test new|former CHANGE WITH-CONTAINERD: restarts the services with these settings, and runs the smoke test. If the
# kubelet refuses its checkpoints, the function deletes them, and tries again. For new settings, it drains the node first.
restart_and_smoke_test() {
  local settings=$1 change=$2 with_containerd=$3
  if [[ $settings == new ]] && containerd_change_is_pending; then install_downloaded_containerd new || return 1; fi
  # An older kubelet cannot read the checkpoints of a later minor version.
  [[ $change != downgrade ]] || delete_checkpoints /var/lib/kubelet/*_state
  if restart_services "$change" "$with_containerd" && smoke_test_node; then return; fi
  [[ $FAULT =~ $CHECKPOINT_ERROR ]] || return 1
  if [[ $settings == new ]] && ! is_drained; then
    # The checkpoints can only be deleted on a drained node. A drain needs a running kubelet, so the previous settings return first.
    restore_former_node_files
    restart_services "$change" "$with_containerd" || true
    drain_this_node
    write_node_settings "$change"
  fi
  delete_checkpoints "${CHECKPOINTS[@]}"
  restart_services "$change" "$with_containerd" && smoke_test_node
}

# restart_services CHANGE WITH-CONTAINERD: restarts the kubelet, and with `yes` containerd before it.
restart_services() {
  local upgrade=''
  [[ $1 == settings ]] || upgrade=upgrade
  ignore_earlier_errors
  if [[ $2 == yes ]]; then
    restart_containerd
    # The kubelet exits if containerd does not serve yet.
    wait_until 30 containerd has_cri || fault "containerd does not serve the kubelet: $(containerd_error)" || return 1
    wait_until 120 "containerd to load its containers" has_loaded_containers || true
  fi
  # With `failover: fast`, a node soon counts as dead if its Lease is not renewed. The running kubelet may
  # still have the slow default interval, so its last renewal may be too old to last through the restart.
  if wants_fast_failover; then renew_own_lease; fi
  restart_kubelet "$TEST_POD_SECONDS" "$upgrade"
}
