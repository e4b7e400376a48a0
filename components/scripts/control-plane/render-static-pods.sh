# Lets kubeadm render the manifests of the static pods into a directory of ours, for an update or a rollback. Nothing that runs is changed.
# Uses control-plane/control-plane-baseline.sh (BASELINE_MANIFESTS), control-plane/static-pods.sh (RENDERED).
# Uses lib/commands.sh (RUN_AGAIN, run_or_die), lib/files.sh (write_if_changed), lib/lib.sh (STATE, note), lib/paths.sh (MANIFESTS).
# Uses node/patches.sh (write_patches).
# Reads the parameters VERIFY_KUBELETS.

# This file has kubeadm's configuration while the step runs.
SETTINGS_FILE=$STATE/kubeadm-settings.yaml
# This copy also has the node's own settings and the patches. It is only for the manifests, and never goes into kubeadm's ConfigMap.
OWN_SETTINGS_FILE=$STATE/kubeadm-own-settings.yaml

# render_manifests CONFIG OWN-CONFIG PATCHES: writes kubeadm's configuration and the patches, and lets kubeadm render into RENDERED.
# CONFIG is the configuration of all nodes. OWN-CONFIG, if it is not empty, is the same with this node's own settings and patches.
# The running manifests, in the directory MANIFESTS, are only read.
render_manifests() {
  local config=$1 own_config=$2 patches=$3 settings=$SETTINGS_FILE
  write_if_changed "$SETTINGS_FILE" 0600 "$config"
  write_patches "$patches"
  if [[ -n $own_config ]]; then
    settings=$OWN_SETTINGS_FILE
    write_if_changed "$settings" 0600 "$own_config"
  fi
  # The phases of `kubeadm init` would only warn of an unknown key, so the configuration is validated first.
  run_or_die "kubeadm rejects the settings" "correct kubernetes in the stack file, then $RUN_AGAIN; nothing was changed" \
    kubeadm config validate --config "$settings"
  rm -rf "$RENDERED"
  install -d -m 0700 "$RENDERED"
  render "$settings" control-plane all
  [[ $ETCD_TOPOLOGY != stacked ]] || render "$settings" etcd local
  # Up to 1.31, kubeadm writes the manifests into new subdirectories.
  find "$RENDERED" -mindepth 2 -name '*.yaml' -exec mv -t "$RENDERED" {} +
  if [[ -f $RENDERED/etcd.yaml ]]; then keep_initial_cluster; fi
  # The API server can only verify kubelets once they have their serving certificates. So a run that gives them such certificates updates
  # this node twice: first with VERIFY_KUBELETS=later, and at the end of the run with VERIFY_KUBELETS=now.
  if [[ $VERIFY_KUBELETS == later ]]; then postpone_verification; fi
}

# postpone_verification: removes from the rendered manifest the argument with which the API server would begin to verify kubelets. It
# prints the current time, so that the step's output changes, which makes Pulumi run the second update.
postpone_verification() {
  verifies_kubelets "$RENDERED" || return 0
  # An API server that verifies kubelets already keeps doing so. Somebody may have edited the running manifest, so the copy that the last
  # update has kept (BASELINE_MANIFESTS) counts too.
  if verifies_kubelets "$MANIFESTS" || verifies_kubelets "$BASELINE_MANIFESTS"; then return; fi
  note "the API server will verify kubelets when all have their certificates"
  sed -i '/^ *- --kubelet-certificate-authority=/d' "$RENDERED/kube-apiserver.yaml"
  printf '%(%s)T' -1
}

# verifies_kubelets DIRECTORY: succeeds if the API server's manifest in this directory has a CA for the kubelets' certificates.
verifies_kubelets() {
  grep -qs -e '^ *- --kubelet-certificate-authority=.' "$1/kube-apiserver.yaml"
}

# render SETTINGS-FILE PHASE...: runs a phase of `kubeadm init` as a dry run, which writes its manifests into RENDERED.
render() {
  KUBEADM_INIT_DRYRUN_DIR=$RENDERED run_or_die "kubeadm rejects the settings" \
    "correct kubernetes.cluster in the stack file, the patches, or this node's own settings, then $RUN_AGAIN; nothing was changed" \
    kubeadm init phase "${@:2}" --dry-run --config "$1"
}

# keep_initial_cluster: copies etcd's list of members from the running manifest. kubeadm renders this host as the only member, and a change
# of the list would restart etcd.
keep_initial_cluster() {
  local line
  # If somebody has deleted the manifest, any list will do: a member with data does not use it.
  line=$(grep -s -m 1 -e '^ *- --initial-cluster=' "$MANIFESTS/etcd.yaml") || return 0
  sed -i "s|.*--initial-cluster=.*|$line|" "$RENDERED/etcd.yaml"
}

delete_rendered_files() {
  rm -rf "$RENDERED" "$SETTINGS_FILE" "$OWN_SETTINGS_FILE"
}
