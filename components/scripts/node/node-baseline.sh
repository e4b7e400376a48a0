# Adds the kubelet's files to the baseline `update`: the record of what the last update or join has written (lib/baseline.sh).
# write_file records a file by itself, but kubeadm writes most of the kubelet's files, so they are recorded here.
# The baseline also keeps copies of the files, with which the next update undoes manual edits.
# Uses containerd/containerd-service.sh (CONTAINERD_LIMITS).
# Uses lib/baseline.sh (BASELINES, add_text_to_baseline, add_to_baseline, without_baseline), lib/files.sh (is_ours, set_access, write_file).
# Uses lib/lib.sh (note), lib/paths.sh (FORMER_NODE_FILES, KUBELET_CONFIG_FILE), node/hardened-files.sh (add_hardened_files_to_baseline).
# Uses node/node-rollback.sh (save_former_node_files), os/debian.sh (KUBELET_ARGUMENTS_FILE).

# This directory has copies of the files with which the last update or join has succeeded, each under its whole path.
BASELINE_COPIES=$BASELINES/update/texts
# A node that lacks one of these paths has to join again.
KUBELET_CREDENTIALS=(/etc/kubernetes/kubelet.conf /var/lib/kubelet/pki)

# add_kubelet_to_baseline: records the kubelet's files, and that the kubelet runs.
add_kubelet_to_baseline() {
  local path
  add_settings_to_baseline "$KUBELET_CONFIG_FILE"
  if is_ours "$KUBELET_ARGUMENTS_FILE"; then add_to_baseline file "$KUBELET_ARGUMENTS_FILE"; fi
  if is_ours "$CONTAINERD_LIMITS"; then add_to_baseline file "$CONTAINERD_LIMITS"; fi
  for path in "${KUBELET_CREDENTIALS[@]}"; do
    [[ ! -e $path ]] || add_to_baseline credential "$path"
  done
  add_to_baseline active kubelet
  add_hardened_files_to_baseline
}

# add_settings_to_baseline FILE: records a file that kubeadm has written, and a copy of its text. The mode is set here, because kubeadm
# keeps whatever mode an existing file has.
add_settings_to_baseline() {
  [[ -f $1 ]] || return 0
  set_access 0600 "$1"
  add_to_baseline file "$1"
  # shellcheck disable=SC2094 # the copy goes elsewhere
  add_text_to_baseline "$1" <"$1"
}

# refresh_baseline_copies FILE...: replaces the stored baseline's copies with these files, which have passed the smoke test. This does not
# wait for the end of the update: if the update still fails, the next one must not take these files for manual edits.
refresh_baseline_copies() {
  local file
  for file; do
    [[ ! -f $BASELINE_COPIES$file ]] || write_file "$BASELINE_COPIES$file" 0600 <"$file" || true
  done
}

# undo_kubelet_edits: restores the kubelet's configuration and arguments from the baseline's copies, if they were edited or deleted.
# This comes early in an update, which may start the kubelet before it writes these files anew.
undo_kubelet_edits() {
  local file edited=()
  # FORMER_NODE_FILES is left by an interrupted update. The kubelet's files are then newer than the baseline, and are no manual edits.
  [[ ! -d $FORMER_NODE_FILES ]] || return 0
  # A node without its credentials has to join again, which writes these files anew.
  for file in "${KUBELET_CREDENTIALS[@]}"; do [[ -e $file ]] || return 0; done
  for file in "$KUBELET_CONFIG_FILE" "$KUBELET_ARGUMENTS_FILE"; do
    if [[ -f $BASELINE_COPIES$file ]] && ! cmp -s "$BASELINE_COPIES$file" "$file"; then edited+=("$file"); fi
  done
  ((${#edited[@]} > 0)) || return 0
  note "undoing manual changes of ${edited[*]}"
  # This saves the edited files in FORMER_NODE_FILES. update_node later sees that the files differ from those, and restarts the kubelet.
  save_former_node_files
  # add_kubelet_to_baseline adds the file to the new baseline later.
  for file in "${edited[@]}"; do without_baseline write_file "$file" 0600 <"$BASELINE_COPIES$file" || true; done
}
