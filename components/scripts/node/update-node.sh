# Brings this node's kubelet and containerd to the version and the settings of the stack file, and runs the node's smoke test. If the test
# fails, the node gets its previous settings and programs back. The updates of workers and of control plane nodes both call update_node.
#
# - Every update copies the node's files to the directory FORMER_NODE_FILES before it writes any. A copy left over marks an unfinished run.
# - The step `prepare` has already downloaded new packages, and has put a new configuration of containerd into WANTED_CONTAINERD_TOML.
# - containerd_change_is_pending is only about the package: it succeeds while the node has yet to switch to CONTAINERD_PACKAGE.
# - A check that fails leaves its reason in FAULT. `fault TEXT` sets that variable, and fails.
# Uses api/leases.sh (renew_own_lease).
# Uses containerd/containerd-package.sh (RUNTIME_DOWNLOADS, containerd_change_is_pending, end_containerd_change).
# Uses containerd/containerd-package.sh (install_downloaded_containerd, resume_containerd_change).
# Uses containerd/containerd-service.sh (CONTAINERD_LIMITS, limit_open_files), containerd/containerd-version.sh (CONTAINERD_TOML).
# Uses containerd/containerd.sh (WANTED_CONTAINERD_TOML, has_cri, has_loaded_containers, restart_containerd).
# Uses host/service-errors.sh (containerd_error), lib/baseline.sh (without_baseline), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/fault.sh (FAULT, fault), lib/files.sh (write_if_changed), lib/flush.sh (end_work), lib/lib.sh (die, note).
# Uses lib/paths.sh (FORMER_MANIFESTS, FORMER_NODE_FILES, KUBELET_CONF, KUBELET_CONFIG_FILE), lib/versions.sh (later_minor).
# Uses lib/wait.sh (wait_until).
# Uses node/kubelet.sh (KUBELET_PACKAGES, annotate_cri_socket, delete_checkpoints, has_other_packages, install_kubelet, kubelet_version).
# Uses node/kubelet.sh (remove_old_kubelet_flag, write_kubelet_arguments).
# Uses node/node-baseline.sh (add_kubelet_to_baseline, refresh_baseline_copies).
# Uses node/node-rollback.sh (FORMER_KUBELET_UNIT, delete_former_node_files, differs_from_former, restore_former_node_files).
# Uses node/node-rollback.sh (run_installed_kubelet, save_former_kubelet, save_former_node_files).
# Uses node/node-smoke-test.sh (TEST_POD_SECONDS, WATCHED_SINCE, smoke_test_node), node/patches.sh (PATCHES_FOLDER, has_kubelet_patch).
# Uses node/restart-kubelet.sh (change_kubelet, restart_kubelet), node/servers.sh (server_in, set_server).
# Uses os/debian.sh (KUBELET_ARGUMENTS_FILE), turns/own-drain.sh (drain_this_node, is_drained).
# Uses turns/served-ports.sh (close_served_ports, open_served_ports), turns/turn-record.sh (return_this_node, try_to_return_node).
# Reads the parameters CLIENT_ENVIRONMENT, CONTAINERD_PACKAGE.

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
  local version
  version=$(kubelet_version)
  # begin_upgrade sets UPGRADE if the kubelet's package changes, and IS_DOWNGRADE if it changes to an older minor version.
  UPGRADE=no IS_DOWNGRADE=no
  # Kubernetes requires that a node is drained before it gets another minor version.
  if containerd_change_is_pending || [[ ${version%.*} != "${KUBERNETES_VERSION%.*}" ]]; then
    drain_this_node
    # The load balancers' forwarded ports are closed here too, so that new connections go to other nodes.
    close_served_ports
  fi
  # The kubelet is also installed if a failed upgrade has left the previous kubelet running (FORMER_KUBELET_UNIT), or if somebody has
  # installed other versions of the packages by hand (has_other_packages).
  if [[ $version != "$KUBERNETES_VERSION" || -f $FORMER_KUBELET_UNIT ]] || has_other_packages; then begin_upgrade "$version"; fi
  write_node_settings
  # Nothing restarts unless a program or a file has changed, in this run or in an interrupted one.
  if [[ $UPGRADE == yes || $INTERRUPTED == yes ]] || containerd_change_is_pending ||
    differs_from_former "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE" "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"; then
    change_node
    refresh_baseline_copies "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE"
  fi
  if containerd_change_is_pending; then end_containerd_change; fi
  delete_former_node_files
  rm -f "$WANTED_CONTAINERD_TOML"
  [[ $UPGRADE == no ]] || rm -rf "$KUBELET_PACKAGES"
  return_this_node
  add_kubelet_to_baseline
}

# begin_upgrade PRESENT-VERSION: keeps a copy of the present kubelet, and installs the wanted one, which may be older. Nothing restarts yet.
begin_upgrade() {
  UPGRADE=yes
  if later_minor "$1" "$KUBERNETES_VERSION"; then
    IS_DOWNGRADE=yes
    note "rolling the kubelet back from $1 to $KUBERNETES_VERSION"
  else
    note "upgrading the kubelet from $1 to $KUBERNETES_VERSION"
  fi
  save_former_kubelet
  install_kubelet
}

# write_node_settings: writes the files of the kubelet and containerd. It sets INTERRUPTED, which says whether the node may be running with
# the settings of an interrupted run.
write_node_settings() {
  local skipped=preflight,control-plane patches=() server
  if has_kubelet_patch; then patches=(--patches "$PATCHES_FOLDER"); fi
  INTERRUPTED=no
  if [[ -d $FORMER_NODE_FILES ]]; then INTERRUPTED=yes; else save_former_node_files; fi
  write_kubelet_arguments
  # limit_open_files succeeds if it has changed containerd's drop-in.
  if limit_open_files || [[ $INTERRUPTED == yes ]]; then run_logged systemctl daemon-reload; fi
  # containerd's configuration belongs to the baseline of the step `prepare`, and so stays out of this step's baseline.
  [[ ! -f $WANTED_CONTAINERD_TOML ]] || without_baseline write_if_changed "$CONTAINERD_TOML" 0644 "$(<"$WANTED_CONTAINERD_TOML")"
  annotate_cri_socket
  if [[ $UPGRADE == yes ]]; then
    # The phase `preflight` is skipped because it would create a Job, and `control-plane` because our own steps do its work. The phase
    # `addon`, which would replace CoreDNS, is skipped too, but only newer releases of kubeadm have it.
    if [[ $(kubeadm upgrade node --help) == *$'\naddon '* ]]; then skipped+=,addon; fi
    # kubeadm points a control plane node's kubelet at the API server on the same node. But a kubelet of another version may restart that
    # API server. So with `failover: fast`, which sets CLIENT_ENVIRONMENT, the kubelet's server is saved here and put back afterwards.
    [[ -z $CLIENT_ENVIRONMENT ]] || server=$(server_in "$KUBELET_CONF")
    run_logged kubeadm upgrade node --skip-phases="$skipped" "${patches[@]}"
    [[ -z $CLIENT_ENVIRONMENT ]] || without_baseline set_server "$KUBELET_CONF" "$server"
    remove_old_kubelet_flag
    # systemd is to start the package's kubelet from now on, and not the copy of the previous one.
    run_installed_kubelet
  else
    run_logged kubeadm upgrade node phase kubelet-config "${patches[@]}"
  fi
  # kubeadm keeps a copy of the old configuration each time.
  rm -rf /etc/kubernetes/tmp/kubeadm-kubelet-*
}

# change_node: restarts the services with the new settings, and takes the change back if the node fails its smoke test.
change_node() {
  local advice="kubernetes.kubelet, kubernetes.kubeletArguments or containerd.settings" what="the new settings"
  # If restart_node fails, change_kubelet calls undo_update, which sets IS_ROLLED_BACK, and then restart_node a second time.
  WITH_CONTAINERD=no IS_ROLLED_BACK=no
  if [[ -f $WANTED_CONTAINERD_TOML ]] || containerd_change_is_pending || differs_from_former "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"; then
    WITH_CONTAINERD=yes
  fi
  if [[ $UPGRADE == yes ]]; then what="the kubelet $KUBERNETES_VERSION" advice="kubernetes.version, $advice"; fi
  if containerd_change_is_pending; then what+=" and the package $CONTAINERD_PACKAGE" advice="containerd.package, $advice"; fi
  note "restarting the kubelet with new settings; containerd too: $WITH_CONTAINERD"
  change_kubelet "$what" "correct $advice in the stack file, or this node's own settings or its pool's" restart_node undo_update
}

# undo_update WHY: gives the node its previous containerd package and its previous files back.
undo_update() {
  IS_ROLLED_BACK=yes
  if containerd_change_is_pending && ! install_downloaded_containerd former; then
    die "the node does not work with the package $CONTAINERD_PACKAGE: $1"$'\n'"    and it cannot roll back to the previous package: $FAULT" \
      "install the packages of $RUNTIME_DOWNLOADS/former on this host, then $RUN_AGAIN; the next nodes were not changed"
  fi
  restore_former_node_files
}

# restart_node: restarts the services, and succeeds if the node works afterwards. After a successful rollback, it deletes the copies of the
# previous files, which would tell the next run that a change is half done.
restart_node() {
  restart_and_smoke_test || return 1
  [[ $IS_ROLLED_BACK == no ]] || end_work "$FORMER_NODE_FILES"
}

# restart_and_smoke_test: restarts the services, and runs the smoke test. If the kubelet refuses its checkpoints, the function drains the
# node, deletes the checkpoints, and tries again. After undo_update, it skips the drain.
restart_and_smoke_test() {
  if [[ $IS_ROLLED_BACK == no ]] && containerd_change_is_pending; then install_downloaded_containerd new || return 1; fi
  # An older kubelet cannot read the checkpoints of a later minor version.
  [[ $IS_DOWNGRADE == no ]] || delete_checkpoints /var/lib/kubelet/*_state
  if restart_services && smoke_test_node; then return; fi
  [[ $FAULT =~ $CHECKPOINT_ERROR ]] || return 1
  if [[ $IS_ROLLED_BACK == no ]] && ! is_drained; then
    # The checkpoints can only be deleted on a drained node. A drain needs a running kubelet, so the previous settings return first.
    restore_former_node_files
    restart_services || true
    drain_this_node
    write_node_settings
  fi
  delete_checkpoints "${CHECKPOINTS[@]}"
  restart_services && smoke_test_node
}

restart_services() {
  # The smoke test only quotes errors that are logged from now on.
  printf -v WATCHED_SINCE '%(%s)T' -1
  if [[ $WITH_CONTAINERD == yes ]]; then
    restart_containerd
    # The kubelet exits if containerd does not serve yet.
    wait_until 30 containerd has_cri || fault "containerd does not serve the kubelet: $(containerd_error)" || return 1
    wait_until 120 "containerd to load its containers" has_loaded_containers || true
  fi
  # With `failover: fast`, which sets CLIENT_ENVIRONMENT, a node soon counts as dead if its Lease is not renewed. The running kubelet may
  # still have the slow default interval, so its last renewal may be too old to last through the restart.
  [[ -z $CLIENT_ENVIRONMENT ]] || renew_own_lease
  # The new kubelet must stay up for this many seconds, after which the smoke test can start its pod.
  restart_kubelet "$TEST_POD_SECONDS"
}
