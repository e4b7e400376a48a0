# Makes a node ready for kubeadm: kernel settings, container runtime, packages and images. It runs on all nodes at once, before their joins
# and updates, so it leaves changes of a running kubelet to the node's update.
# Most parameters are read by the files above. components/steps/host.ts describes them.
# Uses etcd/etcd-programs.sh (install_etcd_programs), host/adopted-node.sh (fit_adopted_node).
# Uses host/containerd.sh (configure_containerd, refuse_lost_settings, write_registry_mirror), host/images.sh (pull_images).
# Uses host/ipv6.sh (forward_ipv6), host/kernel.sh (load_modules, set_sysctls, turn_swap_off).
# Uses host/local-volumes.sh (close_volumes, mark_below_disk), host/networkd.sh (fit_networkd), host/node-needs.sh (provide_node_needs).
# Uses host/node-network.sh (provide_resolv_conf), host/node-packages.sh (install_kubernetes), host/prepare-base.sh (prepare_base).
# Uses host/shutdown-delay.sh (allow_shutdown_delay), lib/baseline.sh (to_baseline), lib/commands.sh (attempt, run_logged, unmask).
# Uses lib/files.sh (write_if_changed), lib/schedule.sh (schedule, unschedule).
# Uses load-balancer/teardown-load-balancer.sh (give_up_load_balancer), node/kubelet.sh (write_kubelet_arguments).
# Uses node/node.sh (joined_before, remember_images), os/debian-repositories.sh (record_containerd_source).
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
  # kubeadm only sets the mode of a directory that it creates, and not the mode of a mounted data disk.
  if [[ $HAS_ETCD == yes && -d /var/lib/etcd ]]; then chmod 0700 /var/lib/etcd; fi
  close_volumes "$VOLUMES_DIRECTORY"
  [[ -z $VOLUMES_DIRECTORY ]] || attempt mark_below_disk "$VOLUMES_DIRECTORY"
  install_kubernetes
  provide_node_needs
  remember_images
  record_containerd_source
  # A member's kubelet gets new arguments in this node's update (update-node.sh). That step's baseline has the file, so DRAFT='' keeps it
  # out of this step's baseline.
  joined_before || DRAFT='' write_kubelet_arguments
  unmask kubelet.service
  run_logged systemctl enable --no-reload kubelet
  to_baseline enabled kubelet
  write_registry_mirror
  # This reloads systemd, also for the changes of the kubelet's unit.
  configure_containerd
  # The timer also fires when the clock is set: after a wrong clock is corrected, the certificates that it has dated may be invalid.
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

# schedule_approvals: starts or removes the service that approves the kubelets' serving certificates. It must run before the first kubelet
# asks for a certificate, and with the scripts of this release.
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
    # A leading quote makes printf give the character's code.
    printf -v code %d "'${HOST_NAME:i:1}"
    sum=$((sum + code))
  done
  printf '%s *-*-* 03:00:00' "${days[sum % 7]}"
}
