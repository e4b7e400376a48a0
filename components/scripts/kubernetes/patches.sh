# kubeadm's patches: those of the static pods, and this node's own settings of the kubelet. They are in no record of the cluster, so each
# step that lets kubeadm write these files brings them.

# Its path is also in kubeadm's configuration (components/kubernetes/render/ownSettings.ts).
PATCHES_FOLDER=$STATE/patches

# write_patches: fills the folder from PATCHES, an object in JSON with the patch of each file.
write_patches() {
  local name
  rm -rf "$PATCHES_FOLDER"
  [[ -n $PATCHES ]] || return 0
  install -d -m 0700 "$PATCHES_FOLDER"
  for name in $(jq -r 'keys[]' <<<"$PATCHES"); do
    jq --arg name "$name" '.[$name]' <<<"$PATCHES" >"$PATCHES_FOLDER/$name"
  done
}

has_kubelet_patch() {
  compgen -G "$PATCHES_FOLDER/kubeletconfiguration*" >/dev/null
}
