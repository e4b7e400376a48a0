# The part of the teardown that only concerns control plane nodes. node/teardown-node.sh removes what every node has.
# Uses control-plane/login-kubeconfig.sh (KUBECONFIG_USER_FILE, remove_login_kubeconfig).
# Uses control-plane/user-pods.sh (end_all_user_pods, remove_user_pods), guard/guards.sh (remove_guard), host/adoption.sh (was_adopted).
# Uses host/teardown-limits.sh (within), lib/lib.sh (LOG, note).
# Reads the parameters LOGIN_USER.

# clean_control_plane: gives each part a time limit. The text after the limit names what is left behind if the time runs out.
clean_control_plane() {
  within 60 "the guard of etcd" remove_guard etcd
  within 30 '' stop_user_pods
  within 60 "the files and addresses of the static pods" remove_user_pods
  # On an adopted host, the kubeconfig may be the user's own.
  if [[ -f $KUBECONFIG_USER_FILE ]] || ! was_adopted; then
    within 60 "the kubeconfig of $LOGIN_USER" remove_login_kubeconfig "$LOGIN_USER"
  fi
}

# stop_user_pods: ends the pods of the setting staticPods. It continues if containerd does not answer, because clean_node ends all
# containers.
stop_user_pods() {
  # A step that was killed while the kubelet was stopped has left this timer, which would start the kubelet again.
  systemctl stop kubeadm-ha-start-kubelet.timer 2>>"$LOG" || true
  (end_all_user_pods) >>"$LOG" 2>&1 || note "the static pods did not end; continuing"
}
