# Looks after the files for registries: those of the step configure-registries (components/render/hosts/registries.ts), and the mirror's.
# Uses lib/files.sh (is_ours, return_original, write_if_changed).

CERTS_D=/etc/containerd/certs.d
KUBELET_LOGINS=/.docker/config.json

# is_our_registry_file FILE: succeeds if the file exists and configure-registries has written it.
is_our_registry_file() {
  grep -qsF 'kubeadm-ha for the setting registries.' "$1"
}

# write_registry_mirror TEXT: writes the default hosts.toml for `mirror.images`, or removes it if the text is empty. The setting
# `registries` can write the same file, which then stays.
write_registry_mirror() {
  local file=$CERTS_D/_default/hosts.toml
  if [[ -n $1 ]]; then
    write_if_changed "$file" 0644 "$1"
  elif is_ours "$file" && ! is_our_registry_file "$file"; then
    rm -f "$file"
  fi
}

# remove_registry_files [KEPT-PATH...]: removes our files except the given ones, and puts back the user's files that they replaced. A CA is
# removed after all files that may name it.
# shellcheck disable=SC2120 # configure-registries passes them
remove_registry_files() {
  local file
  for file in "$KUBELET_LOGINS" "$CERTS_D"/*/hosts.toml "$CERTS_D"/*/kubeadm-ha-ca.crt; do
    if [[ " $* " == *" $file "* ]] || ! is_our_registry_file "$file"; then continue; fi
    return_original "$file"
    rmdir "${file%/*}" 2>/dev/null || true
  done
}

# undo_early_registries: removes our files from a host without a marker, whose preparation never began. configure-registries runs before
# the preparation, which installs the teardown. So such a host may have the files, but has no teardown that would remove them.
undo_early_registries() {
  [[ ! -f /var/lib/kubeadm-ha/marker ]] || return 0
  remove_registry_files
  rm -rf /var/lib/kubeadm-ha/baselines
  rmdir "$CERTS_D" "${CERTS_D%/*}" 2>/dev/null || true
}
