# Gives the login user of a control plane node a copy of the administrator's kubeconfig.
# Uses lib/files.sh (write_if_changed), lib/key-digests.sh (shares_key), lib/lib.sh (LOG, PKI, STATE, note).
# Reads the parameters KUBECONFIG_USER.

# This file names the login user who has got a copy of the administrator's kubeconfig.
KUBECONFIG_USER_FILE=$STATE/kubeconfig-user

# login_user_kubeconfig: gives KUBECONFIG_USER the copy.
login_user_kubeconfig() {
  copy_kubeconfig_to "$KUBECONFIG_USER"
}

# copy_kubeconfig_to USER: copies admin.conf to the user's ~/.kube/config, as kubeadm's own instructions do.
copy_kubeconfig_to() {
  local user=$1 home group file
  write_if_changed "$KUBECONFIG_USER_FILE" 0600 "$user"
  home=$(getent passwd "$user" | cut -d: -f6)
  group=$(id -g "$user")
  file=$home/.kube/config
  # There is nothing to do if the copy is up to date, or if the file is the user's own.
  ! cmp -s /etc/kubernetes/admin.conf "$file" || return 0
  if [[ -e $file ]] && ! is_of_this_cluster "$file"; then return; fi
  install -d -m 0700 -o "$user" -g "$group" "$home/.kube"
  install -m 0600 -o "$user" -g "$group" /etc/kubernetes/admin.conf "$file.new"
  mv -f "$file.new" "$file"
  # The home directory may be on another disk.
  sync -d "$file" "$home/.kube"
}

# remove_login_kubeconfig USER: deletes the user's ~/.kube/config, if that file is for this cluster.
remove_login_kubeconfig() {
  local home file
  home=$(getent passwd "$1" | cut -d: -f6) || return 0
  file=$home/.kube/config
  [[ -f $file && -f $PKI/ca.crt ]] || return 0
  if is_of_this_cluster "$file"; then
    rm -rf "$file" "$home/.kube/cache"
    rmdir "$home/.kube" 2>/dev/null || true
  fi
}

# is_of_this_cluster KUBECONFIG: succeeds if the file has this cluster and no other. A file with other clusters belongs to its owner, and is
# never changed.
is_of_this_cluster() {
  local authorities
  authorities=$(kubectl --kubeconfig "$1" config view --raw \
    -o 'jsonpath={range .clusters[*]}{.cluster.certificate-authority-data};{end}' 2>>"$LOG") || true
  [[ $authorities != "$(base64 -w0 "$PKI/ca.crt");" ]] || return 0
  # The CA may have been renewed, or have a second CA beside it during a rotation. So a kubeconfig with exactly one cluster, which is what
  # the pattern matches, also counts if one of its CAs has the same key as one of ours.
  if [[ $authorities =~ ^[^\;]+\;$ ]] && shares_key "$PKI/ca.crt" < <(base64 -d <<<"${authorities%;}"); then return; fi
  note "$1 has other clusters: left as it is"
  return 1
}
