# Undoes what kubeadm has done on this host, with `kubeadm reset`.
# Uses host/teardown-limits.sh (refuse_leftovers, within), host/unfinished-work.sh (forget_work_after_reset), lib/baseline.sh (BASELINES).
# Uses lib/commands.sh (run_logged), lib/lib.sh (STATE), lib/paths.sh (USERS_ETCD), network/pod-networks.sh (reset_network).
# Uses node/teardown-node.sh (list_mounted_volumes, stop_kubelet_in_time, unmount_volumes).

# reset_kubeadm: undoes a kubeadm run on this host without contacting the cluster.
reset_kubeadm() {
  stop_kubelet_in_time stop
  unmount_volumes
  within 10 "the mounts below /var/lib/kubelet" list_mounted_volumes
  refuse_leftovers
  # Without the administrator's kubeconfigs, `kubeadm reset` neither removes an etcd member nor waits for one.
  rm -f /etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf
  within 300 "what \`kubeadm reset\` removes, which has not ended in five minutes" run_kubeadm_reset run_logged
  refuse_leftovers
  if [[ -d /var/lib/etcd && ! -f $USERS_ETCD ]]; then find -H /var/lib/etcd -mindepth 1 -delete; fi
  # The next Node may get another pod range, but a bridge would keep its old address, and no pod would start.
  within 300 "the pod network" reset_network
  refuse_leftovers
  # The markers of unfinished work, the baseline of the step `update` and the kubelet's chosen server describe a node that no longer exists.
  forget_work_after_reset
  rm -rf "$BASELINES/update" "$STATE/failover-server"
}

# run_kubeadm_reset run_logged|attempt: runs `kubeadm reset`. With run_logged a failure ends the step, and with attempt it is only noted. If
# the user runs etcd, the phase remove-etcd-member is skipped, because it empties /var/lib/etcd when it cannot read the cluster's settings.
run_kubeadm_reset() {
  local skipped=()
  [[ ! -f $USERS_ETCD ]] || skipped=(--skip-phases=remove-etcd-member)
  "$1" kubeadm reset --force --cri-socket unix:///run/containerd/containerd.sock "${skipped[@]}"
}
