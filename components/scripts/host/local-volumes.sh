# The directory of the setting `localStorage` on a node.

# close_volumes DIRECTORY: keeps the host's other accounts out of the volumes that exist. The provisioner does the same for each new volume
# (config/addons/localStorage.ts). The kubelet mounts a volume as root, so its pods notice nothing.
close_volumes() {
  if is_open_to_all "$1" && has_only_volumes "$1"; then chmod o-rwx "$1"; fi
}

# warn_of_open_volumes DIRECTORY: the preflight gives this warning, because Pulumi shows no output of a preparation.
warn_of_open_volumes() {
  if ! is_open_to_all "$1" || has_only_volumes "$1"; then return; fi
  warn "every account of this host can read the volumes in $1, which stays open because it has other contents, too" \
    "if no other account needs these, run \`chmod o-rwx $1\` there; otherwise give localStorage.directory a directory of its own"
}

is_open_to_all() {
  [[ -d $1 && -n $(find "$1/" -maxdepth 0 -perm /o=rwx) ]]
}

has_only_volumes() {
  [[ -z $(find "$1/" -mindepth 1 -maxdepth 1 ! -name 'pvc-*' ! -name lost+found ! -name '.*' -print -quit) ]]
}
