# The directory of the setting `localStorage` on a node.

# close_volumes DIRECTORY: keeps the host's other accounts out of the volumes that exist. The provisioner does the same for each new volume
# (config/addons/localStorage.ts). The kubelet mounts a volume as root, so its pods notice nothing.
close_volumes() {
  local others
  [[ -d $1 && -n $(find "$1/" -maxdepth 0 -perm /o=rwx) ]] || return 0
  others=$(find "$1/" -mindepth 1 -maxdepth 1 ! -name 'pvc-*' ! -name lost+found ! -name '.*' -print -quit)
  if [[ -z $others ]]; then
    chmod o-rwx "$1"
  else
    warn "every account of this host can read the volumes in $1, which stays open because it has other contents, too" \
      "if no other account needs these, run \`chmod o-rwx $1\` there; otherwise give localStorage.directory a directory of its own"
  fi
}
