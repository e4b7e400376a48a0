# Takes a failed update of a node back. Before the update, it keeps the last settings of the kubelet and containerd that worked, and in an
# upgrade also the kubelet's binary. update-node.sh returns to these copies if the node fails its smoke test.
# Uses host/containerd-service.sh (allows_open_files), lib/commands.sh (run_logged), lib/files.sh (write_if_changed).
# Uses lib/flush.sh (end_work).

FORMER_NODE_FILES=$STATE/former-kubelet
# The binary is kept because its package cannot be installed again: each minor version has its own repository.
FORMER_KUBELET=$LIBRARY/former-kubelet/kubelet
# After a failed upgrade, this drop-in makes systemd run the previous kubelet instead of the installed one.
FORMER_KUBELET_UNIT=/etc/systemd/system/kubelet.service.d/kubeadm-ha-former.conf

node_files() {
  printf '%s\n' "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE" "$KUBEADM_FLAGS_FILE" "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"
}

# keep_node_files: copies the files of node_files into FORMER_NODE_FILES, which appears only when it is complete.
keep_node_files() {
  local file
  rm -rf "$FORMER_NODE_FILES.new"
  install -d -m 0700 "$FORMER_NODE_FILES.new"
  # The file must exist to get a copy, because a file without a copy never counts as changed.
  run_logged touch "$KUBELET_ARGUMENTS_FILE"
  # For the same reason, containerd's drop-in for the limit of open files is created empty if the limit is too low. Its first text then
  # counts as a change, and restarts containerd.
  if [[ ! -e $CONTAINERD_LIMITS ]] && ! allows_open_files; then run_logged install -D -m 0644 /dev/null "$CONTAINERD_LIMITS"; fi
  for file in $(node_files); do [[ ! -f $file ]] || run_logged cp -p "$file" "$FORMER_NODE_FILES.new"; done
  run_logged sync "$FORMER_NODE_FILES.new"/*
  run_logged mv "$FORMER_NODE_FILES.new" "$FORMER_NODE_FILES"
}

# keep_former_kubelet: copies the kubelet's binary. The copy of an interrupted or failed upgrade stays.
keep_former_kubelet() {
  [[ ! -f $FORMER_KUBELET ]] || return 0
  run_logged install -D -m 0755 "$(command -v kubelet)" "$FORMER_KUBELET.new"
  run_logged sync "$FORMER_KUBELET.new"
  run_logged mv "$FORMER_KUBELET.new" "$FORMER_KUBELET"
}

# differs_from_former FILE...: succeeds if one of the files differs from its kept copy.
differs_from_former() {
  local file former
  for file; do
    former=$FORMER_NODE_FILES/${file##*/}
    if [[ -f $former ]] && ! cmp -s "$former" "$file"; then return 0; fi
  done
  return 1
}

# restore_previous_node_files: puts the kept files back, and makes systemd use the kept kubelet. The caller restarts the services.
restore_previous_node_files() {
  local file
  for file in $(node_files); do
    if differs_from_former "$file"; then run_logged cp -p "$FORMER_NODE_FILES/${file##*/}" "$file"; fi
  done
  [[ ! -f $FORMER_KUBELET ]] || write_if_changed "$FORMER_KUBELET_UNIT" 0644 "[Service]
ExecStart=
ExecStart=$FORMER_KUBELET \$KUBELET_KUBECONFIG_ARGS \$KUBELET_CONFIG_ARGS \$KUBELET_KUBEADM_ARGS \$KUBELET_EXTRA_ARGS"
  run_logged systemctl daemon-reload
}

# run_installed_kubelet: makes systemd use the package's kubelet again, from its next start on.
run_installed_kubelet() {
  end_work "$FORMER_KUBELET_UNIT"
  run_logged systemctl daemon-reload
}

delete_previous_node_files() {
  end_work "$FORMER_NODE_FILES" "${FORMER_KUBELET%/*}"
}
