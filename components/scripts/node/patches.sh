# kubeadm's patches: those of the static pods, and this node's own settings of the kubelet. They are in no record of the cluster, so each
# step that lets kubeadm write these files brings them.

# Its path is also in kubeadm's configuration (components/render/kubernetes/ownSettings.ts).
PATCHES_FOLDER=$STATE/patches

# write_patches OBJECT: fills the folder from an object in JSON with the patch of each file. An empty text means no patches.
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
