# Makes a host ready for kubeadm: kernel settings, container runtime, packages, images.
: "${KUBERNETES_VERSION:?}" "${KUBERNETES_REPOSITORY?}" "${PACKAGES:?}" "${SERVICES?}" "${CONTAINERD_PACKAGE:?}"
: "${CONTAINERD_CONFIG:?}" "${CONTAINERD_2_CONFIG:?}" "${OPEN_FILES:?}" "${LOWEST_CONTAINERD:=}"
: "${REGISTRY_MIRROR?}" "${IMAGES?}" "${KUBEADM_IMAGES:?}" "${KUBEADM_CONFIG:?}" "${KUBELET_ARGUMENTS?}"
: "${HAS_ETCD:?}" "${HAS_LOAD_BALANCER:?}" "${APPROVES_KUBELETS:=}" "${EXISTING_ETCD:=}" "${ADDRESS:=}" "${IPV6_ADDRESS:=}"
: "${CLUSTER_VERSION:=}" "${KUBELET_REPOSITORY:=}" "${SANDBOX_IMAGE:=}" "${SHUTDOWN_SECONDS:=}" "${CLIENT_ENVIRONMENT:=}"
: "${NODE_PACKAGES:=}" "${NODE_MODULES:=}" "${NODE_SYSCTLS:=}" "${VOLUMES_DIRECTORY:=}"

main() {
  prepare_base
  if [[ $ROLE == control-plane && $HAS_LOAD_BALANCER == no ]]; then give_up_load_balancer; fi
  fit_adopted_node
  refuse_lost_settings
  load_modules
  set_sysctls
  forward_ipv6
  fit_networkd
  provide_resolv_conf
  turn_swap_off
  allow_shutdown_delay "$SHUTDOWN_SECONDS"
  wait_for_disks
  # kubeadm only sets the mode of a folder that it creates, not that of a data disk.
  if [[ $HAS_ETCD == yes && -d /var/lib/etcd ]]; then chmod 0700 /var/lib/etcd; fi
  close_volumes "$VOLUMES_DIRECTORY"
  [[ -z $VOLUMES_DIRECTORY ]] || attempt mark_below_disk "$VOLUMES_DIRECTORY"
  install_kubernetes
  provide_node_needs
  remember_images
  record_containerd_source
  # A member's kubelet gets new arguments when it is this node's turn to be updated (update-node.sh), whose baseline has them.
  joined_before || DRAFT='' write_kubelet_arguments
  unmask kubelet.service
  run_logged systemctl enable --no-reload kubelet
  to_baseline enabled kubelet
  write_registry_mirror
  # This reloads systemd, also for the changes of the kubelet's unit.
  configure_containerd
  # When a wrong clock is corrected, the certificates that it has dated may stop being valid.
  if [[ $ROLE == control-plane ]]; then schedule renew-certificates "$(weekly)" "HOST_NAME=$HOST_NAME" oneshot OnClockChange=true; fi
  schedule_approvals
  pull_images
  if [[ $HAS_ETCD == yes || (-n $EXISTING_ETCD && $ROLE == control-plane) ]]; then install_etcd_programs; fi
}

# wait_for_disks: makes the kubelet wait for its disks, which a boot does not do where /etc/fstab has `nofail`. The same drop-in raises
# the limits of inotify after a boot, and finds a disk for volumes that has been added since this step.
wait_for_disks() {
  local volumes="
ExecStartPre=-/usr/bin/timeout 10 /bin/bash -c 'source $SCRIPTS/shared/local-volumes.sh && mark_below_disk $VOLUMES_DIRECTORY'"
  write_if_changed "$KUBELET_MOUNTS" 0644 "# Written by kubeadm-ha.
[Unit]
RequiresMountsFor=$(realpath -m /var/lib/{etcd,kubelet} | xargs)
[Service]
ExecStartPre=-/bin/bash -c 'source $SCRIPTS/shared/inotify.sh && raise_inotify_limits'${VOLUMES_DIRECTORY:+$volumes}"
}

# schedule_approvals: the step must run before the first kubelet asks for a serving certificate, and with the scripts of this release.
schedule_approvals() {
  if [[ -n $APPROVES_KUBELETS ]]; then
    schedule approve-kubelets minutely "HOST_NAME=$HOST_NAME" exec
    run_logged systemctl restart kubeadm-ha-approve-kubelets.service
  else
    unschedule approve-kubelets
  fi
}

# weekly: prints a weekly time in systemd's calendar format. The day comes from the host's name, so that control planes whose names
# only differ in a number get different days.
weekly() {
  local days=(Mon Tue Wed Thu Fri Sat Sun) sum=0 i code
  for ((i = 0; i < ${#HOST_NAME}; i++)); do
    printf -v code %d "'${HOST_NAME:i:1}"
    sum=$((sum + code))
  done
  printf '%s *-*-* 03:00:00' "${days[sum % 7]}"
}
