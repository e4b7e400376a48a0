# Functions with which update-node.sh rolls back a failed update of a node. Before the update, they copy the working settings of the kubelet
# and containerd, and in an upgrade also the kubelet's binary. If the node then fails its smoke test, they put the copies back.
# The word "former" in a name refers to these copies.
# Uses containerd/containerd-service.sh (CONTAINERD_LIMITS, allows_open_files), containerd/containerd-version.sh (CONTAINERD_TOML).
# Uses lib/commands.sh (run_logged), lib/files.sh (write_if_changed), lib/flush.sh (end_work), lib/lib.sh (LIBRARY).
# Uses lib/paths.sh (FORMER_NODE_FILES, KUBELET_CONFIG_FILE), node/kubelet.sh (KUBEADM_FLAGS_FILE), os/debian.sh (KUBELET_ARGUMENTS_FILE).

# The binary is copied because apt cannot install the old package again: each minor version has its own repository.
FORMER_KUBELET=$LIBRARY/former-kubelet/kubelet
# After a failed upgrade, this drop-in makes systemd run the former kubelet instead of the installed one.
FORMER_KUBELET_UNIT=/etc/systemd/system/kubelet.service.d/kubeadm-ha-former.conf

# node_files: prints the paths of the kubelet's and containerd's settings, which an update may change.
node_files() {
  printf '%s\n' "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE" "$KUBEADM_FLAGS_FILE" "$CONTAINERD_TOML" "$CONTAINERD_LIMITS"
}

# save_former_node_files: copies the files of node_files into FORMER_NODE_FILES, which appears only when it is complete.
save_former_node_files() {
  local file
  rm -rf "$FORMER_NODE_FILES.new"
  install -d -m 0700 "$FORMER_NODE_FILES.new"
  # differs_from_former only sees changes of files that have a copy. So a missing file of arguments is first created empty.
  run_logged touch "$KUBELET_ARGUMENTS_FILE"
  # CONTAINERD_LIMITS is the drop-in that raises containerd's limit of open files. If the limit is too low, the update will write this file,
  # and must then restart containerd. So it is created empty, too.
  if [[ ! -e $CONTAINERD_LIMITS ]] && ! allows_open_files; then run_logged install -D -m 0644 /dev/null "$CONTAINERD_LIMITS"; fi
  for file in $(node_files); do [[ ! -f $file ]] || run_logged cp -p "$file" "$FORMER_NODE_FILES.new"; done
  run_logged sync -d "$FORMER_NODE_FILES.new"{/*,}
  run_logged mv "$FORMER_NODE_FILES.new" "$FORMER_NODE_FILES"
}

# save_former_kubelet: copies the kubelet's binary. A copy from an interrupted or failed upgrade stays, since it is the version that worked.
save_former_kubelet() {
  [[ ! -f $FORMER_KUBELET ]] || return 0
  run_logged install -D -m 0755 "$(command -v kubelet)" "$FORMER_KUBELET.new"
  run_logged sync -d "$FORMER_KUBELET.new"
  run_logged mv "$FORMER_KUBELET.new" "$FORMER_KUBELET"
}

# differs_from_former FILE...: succeeds if one of the files differs from its copy.
differs_from_former() {
  local file former
  for file; do
    former=$FORMER_NODE_FILES/${file##*/}
    if [[ -f $former ]] && ! cmp -s "$former" "$file"; then return 0; fi
  done
  return 1
}

# restore_former_node_files: puts the copies back, and makes systemd use the former kubelet. The caller restarts the services.
restore_former_node_files() {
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

# delete_former_node_files: deletes the copies of the settings and of the binary, once no rollback needs them.
delete_former_node_files() {
  end_work "$FORMER_NODE_FILES" "${FORMER_KUBELET%/*}"
}
