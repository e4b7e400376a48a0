# What teardown removes from a control plane beside what every node has.

clean_control_plane() {
  # A step that was killed while the kubelet was stopped has left this timer, which would start the kubelet again.
  systemctl stop kubeadm-ha-start-kubelet.timer 2>>"$LOG" || true
  remove_guard etcd
  remove_user_pods
  # A host that was taken over may have the user's own.
  if [[ -f $KUBECONFIG_USER_FILE ]] || ! was_adopted; then remove_login_kubeconfig; fi
}

remove_login_kubeconfig() {
  local home file
  home=$(getent passwd "$LOGIN_USER" | cut -d: -f6) || return 0
  file=$home/.kube/config
  [[ -f $file && -f $PKI/ca.crt ]] || return 0
  if is_of_this_cluster "$file"; then
    rm -rf "$file" "$home/.kube/cache"
    rmdir "$home/.kube" 2>/dev/null || true
  fi
}
