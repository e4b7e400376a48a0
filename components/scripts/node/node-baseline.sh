# Adds the kubelet's files to the baseline `update`: the record of what the last update or join has written (lib/baseline.sh). kubeadm
# writes most of these files, so write_file does not add them. With the baseline's copies, an update also undoes manual edits.
# Uses host/hardened-files.sh (hardened_files_to_baseline), lib/baseline.sh (text_to_baseline, to_baseline).
# Uses lib/files.sh (is_ours, set_access, write_file), lib/lib.sh (note), node/node-rollback.sh (keep_node_files).

# This directory has copies of the files with which the last update or join has succeeded, each under its whole path.
BASELINE_COPIES=$BASELINES/update/texts
# A node that lacks one of these paths has to join again.
KUBELET_CREDENTIALS=(/etc/kubernetes/kubelet.conf /var/lib/kubelet/pki)

kubelet_to_baseline() {
  local path
  settings_to_baseline "$KUBELET_CONFIG_FILE"
  if is_ours "$KUBELET_ARGUMENTS_FILE"; then to_baseline file "$KUBELET_ARGUMENTS_FILE"; fi
  if is_ours "$CONTAINERD_LIMITS"; then to_baseline file "$CONTAINERD_LIMITS"; fi
  for path in "${KUBELET_CREDENTIALS[@]}"; do
    [[ ! -e $path ]] || to_baseline credential "$path"
  done
  to_baseline active kubelet
  hardened_files_to_baseline
}

# settings_to_baseline FILE: adds a file that kubeadm has written, with its text. kubeadm keeps the mode of an existing file, so the mode is
# set here.
settings_to_baseline() {
  [[ -f $1 ]] || return 0
  set_access 0600 "$1"
  to_baseline file "$1"
  # shellcheck disable=SC2094 # the copy goes elsewhere
  text_to_baseline "$1" <"$1"
}

# refresh_baseline_copies FILE...: copies files that have passed the smoke test into the stored baseline at once. The update may still fail,
# and the next update must not take these files for manual changes.
refresh_baseline_copies() {
  local file
  for file; do
    [[ ! -f $BASELINE_COPIES$file ]] || write_file "$BASELINE_COPIES$file" 0600 <"$file" || true
  done
}

# undo_kubelet_edits: puts back the files that somebody has changed or deleted, because the update may start the kubelet before it writes
# them. keep_node_files first copies the edited files. update_node then sees that the files differ from the copies, and restarts the
# kubelet.
undo_kubelet_edits() {
  local file edited=()
  # An interrupted update has newer files than the baseline.
  [[ ! -d $FORMER_NODE_FILES ]] || return 0
  # A node without its credentials has to join again, which writes these files anew.
  for file in "${KUBELET_CREDENTIALS[@]}"; do [[ -e $file ]] || return 0; done
  for file in "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE"; do
    if [[ -f $BASELINE_COPIES$file ]] && ! cmp -s "$BASELINE_COPIES$file" "$file"; then edited+=("$file"); fi
  done
  ((${#edited[@]} > 0)) || return 0
  note "undoing manual changes of ${edited[*]}"
  keep_node_files
  # An empty DRAFT keeps write_file from adding the file to the new baseline, which kubelet_to_baseline does later.
  for file in "${edited[@]}"; do DRAFT='' write_file "$file" 0600 <"$BASELINE_COPIES$file" || true; done
}
