# Adds a control plane node's static pods, the files that they read, and the cluster's keys to the baseline of the step `update`. A baseline
# (lib/baseline.sh) records what a step has written, for `kubeadm-ha drift`, and keeps copies of some files below BASELINE_COPIES.
# With these copies, an update can also undo manual edits that have broken the API.
# Uses api/cluster-record.sh (cluster_record), control-plane/control-plane-files.sh (USED_FILES, WANTED_FILES, reads_changed_files).
# Uses control-plane/control-plane-keys.sh (is_as_installed, key_copies).
# Uses control-plane/static-pods.sh (RENDERED, add_wanted_files_to_rendered, replace_static_pods, static_pods, without_kubelet, works).
# Uses lib/baseline.sh (add_to_baseline, diff_from, without_baseline), lib/commands.sh (run_logged), lib/files.sh (set_access, write_file).
# Uses lib/lib.sh (die, note), lib/paths.sh (MANIFESTS, STOPPED_MANIFESTS), lib/wait.sh (wait_until), node/key-files.sh (mode_of_copy).
# Uses node/node-baseline.sh (BASELINE_COPIES, add_settings_to_baseline, refresh_baseline_copies).

# This directory has the baseline's copies of the manifests.
BASELINE_MANIFESTS=$BASELINE_COPIES$MANIFESTS

# add_control_plane_to_baseline: records the manifests, the files that the static pods read, and the keys. It also repairs kubeadm's keys.
add_control_plane_to_baseline() {
  local name wanted used original copy
  for name in $(static_pods); do add_settings_to_baseline "$MANIFESTS/$name.yaml"; done
  # The stack file can supply files for the static pods, such as an audit policy. The directory WANTED_FILES has them as supplied, and
  # USED_FILES has the copies that the pods read. `add_to_baseline copy A B` records that the file A must equal the file B.
  for wanted in "$WANTED_FILES"/*; do
    used=$USED_FILES/${wanted##*/}
    [[ -f $used ]] || continue
    set_access 0600 "$used"
    add_to_baseline copy "$used" "$wanted"
  done
  # Each key has an original in our directory, and a copy in kubeadm's. The copy is written again, unless somebody has changed the original.
  while read -r original copy; do
    if is_as_installed "$original"; then
      # Only the entry `copy` below records the file.
      without_baseline write_file "$copy" "$(mode_of_copy "$copy")" <"$original" || true
    fi
    add_to_baseline copy "$copy" "$original"
  done < <(key_copies)
}

# refresh_baseline_manifests: copies the manifests that have just passed the smoke test into the baseline. Otherwise undo_manifest_edits
# could return to an older etcd, which may be unable to read the data.
refresh_baseline_manifests() {
  local name
  for name in $(static_pods); do refresh_baseline_copies "$MANIFESTS/$name.yaml"; done
}

# undo_manifest_edits: if no API server answers, puts back the manifests that somebody has changed or deleted, because an update needs the
# API. While the API works, this function changes nothing: the update then replaces the manifests itself, with all its precautions.
undo_manifest_edits() {
  local name file edited=() readers=()
  for name in $(static_pods); do
    file=$MANIFESTS/$name.yaml
    # A pod that a step has stopped on purpose is no manual change.
    [[ -f $BASELINE_COPIES$file && ! -f $STOPPED_MANIFESTS/$name.yaml ]] || continue
    if ! diff_from "$BASELINE_COPIES$file" "$file" &>/dev/null; then
      edited+=("$name")
    elif reads_changed_files "$file"; then
      # This manifest is unchanged, but the pod's files in USED_FILES are outdated, and replace_static_pods replaces them below. The pod
      # must restart along with the edited ones, because no later check could see that it has read the old files.
      readers+=("$name")
    fi
  done
  ((${#edited[@]} > 0)) || return 0
  # `works` tests this host's API server. Reading the cluster's record, a ConfigMap, tests whether any API server answers at the endpoint.
  if works kube-apiserver || wait_until 30 "the API" cluster_record clusterId; then return; fi
  note "the API does not answer: undoing manual changes of ${edited[*]}"
  # RENDERED is the directory from which new manifests are installed. Here it gets the baseline's manifests.
  rm -rf "$RENDERED"
  run_logged cp -r "$BASELINE_MANIFESTS" "$RENDERED"
  add_wanted_files_to_rendered
  without_kubelet replace_static_pods "$RENDERED" "${edited[@]}" "${readers[@]}"
  wait_until 300 "the API" cluster_record clusterId || die "the Kubernetes API does not answer, although this host has its manifests back" \
    "see /var/log/pods on this host, and the other control plane nodes; etcd needs quorum (kubeadm-ha/docs/repair/disaster-recovery.md)"
}
