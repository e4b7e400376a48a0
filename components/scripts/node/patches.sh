# Writes the files for kubeadm's `--patches`: the patches of the static pods, and this node's own settings of the kubelet. The cluster
# stores no patches, so every step that lets kubeadm write the patched files gets them as a parameter.
# Uses lib/lib.sh (STATE).

# This path is also in kubeadm's configuration (components/render/kubernetes/ownSettings.ts).
PATCHES_FOLDER=$STATE/patches

# write_patches JSON: fills the directory from an object that has the patch for each file name. An empty text means no patches.
write_patches() {
  local name
  rm -rf "$PATCHES_FOLDER"
  [[ -n $1 ]] || return 0
  install -d -m 0700 "$PATCHES_FOLDER"
  for name in $(jq -r 'keys[]' <<<"$1"); do
    jq --arg name "$name" '.[$name]' <<<"$1" >"$PATCHES_FOLDER/$name"
  done
}

has_kubelet_patch() {
  compgen -G "$PATCHES_FOLDER/kubeletconfiguration*" >/dev/null
}
