# Sets a joined node's kubelet up again, for a repair or a rollback. Unlike `kubeadm reset` and a new join, these functions leave the
# containers and their volumes alone.
# Uses lib/commands.sh (RUN_AGAIN, error_lines, run_logged), lib/files.sh (write_file, write_if_changed), lib/flush.sh (end_work).
# Uses lib/lib.sh (LOG, PKI, STATE, die), lib/paths.sh (JOIN_CONF, KUBEADM_PKI, KUBELET_CONFIG_FILE), lib/wait.sh (wait_until).
# Uses node/kubelet.sh (KUBELET_PACKAGES, delete_checkpoints, write_kubelet_arguments), node/node-baseline.sh (refresh_baseline_copies).
# Uses node/node-rollback.sh (delete_former_node_files, run_installed_kubelet).
# Uses os/debian.sh (KUBELET_ARGUMENTS_FILE, has_downloads, hold_packages, install_downloads).

# use_join_credential KUBECONFIG: puts a worker's join credential where kubeadm reads it, until the step ends, however it ends. kubeadm
# leaves a copy for the kubelet, which needs none once it has its own certificate.
use_join_credential() {
  trap 'rm -f "$JOIN_CONF" /etc/kubernetes/bootstrap-kubelet.conf' EXIT
  write_if_changed "$JOIN_CONF" 0600 "$1"
}

# rejoin_worker JOIN-CONFIGURATION: lets kubeadm write the kubelet's files and start the kubelet. kubeadm needs the join credential for
# that.
rejoin_worker() {
  write_file "$KUBEADM_PKI/ca.crt" 0644 <"$PKI/ca.crt" || true
  write_if_changed "$STATE/kubeadm-join.yaml" 0600 "$1"
  # kubeadm refuses the name of a Node that is Ready, and this Node stays Ready for most of a minute after its kubelet has stopped.
  wait_until 120 "the Node to count as down" kubeadm join phase kubelet-start --config "$STATE/kubeadm-join.yaml" ||
    die "kubeadm does not set the kubelet up again: $(error_lines <"$LOG" | tail -n 3)" "see $LOG on the host, then $RUN_AGAIN"
}

# rejoin_control_plane INIT-CONFIGURATION: lets kubeadm write a control plane node's kubelet files and start the kubelet, without the API.
rejoin_control_plane() {
  run_logged kubeadm init phase kubelet-start --config /dev/stdin <<<"$1"
}

# replace_kubelet_in_place REJOIN CONFIGURATION: installs the kubelet that the preparation has downloaded, without a drain and without a way
# back. REJOIN is one of the two functions above. The downloads are deleted last, so they tell the next run that this work has not ended.
replace_kubelet_in_place() {
  delete_checkpoints /var/lib/kubelet/*_state
  if has_downloads "$KUBELET_PACKAGES"; then install_downloads "$KUBELET_PACKAGES"; fi
  hold_packages kubelet kubectl
  write_kubelet_arguments
  # After a failed upgrade, systemd may still start a saved copy of the previous kubelet. This makes it start the package's kubelet again.
  run_installed_kubelet
  "$1" "$2"
  # The baseline gets the new files, or the next update would take them for manual changes.
  refresh_baseline_copies "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE"
  delete_former_node_files
  end_work "$KUBELET_PACKAGES"
}
