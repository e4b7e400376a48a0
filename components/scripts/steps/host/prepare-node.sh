# Makes a node ready for kubeadm: kernel settings, container runtime, packages and images. It runs on all nodes at once, before their joins
# and updates. So it does not change a running kubelet, which is left to the step `update`.
# Most parameters are read by the functions that the `# Uses` lines name. components/steps/host.ts describes the parameters.
# Uses containerd/containerd.sh (configure_containerd, refuse_lost_settings), containerd/images.sh (pull_images, remember_images).
# Uses containerd/registry-files.sh (write_registry_mirror), control-plane/dead-endpoint.sh (dead_endpoint_hooks).
# Uses etcd/etcd-programs.sh (install_etcd_programs), host/ipv6.sh (forward_ipv6), host/local-volumes.sh (close_volumes, mark_below_disk).
# Uses host/membership.sh (joined_before), host/networkd.sh (configure_networkd), host/prepare-base.sh (prepare_base).
# Uses lib/baseline.sh (add_to_baseline, without_baseline), lib/commands.sh (attempt, run_logged, unmask), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (SCRIPTS), lib/schedule.sh (schedule, unschedule), load-balancer/teardown-load-balancer.sh (give_up_load_balancer).
# Uses node/adopted-node.sh (fit_adopted_node), node/kernel.sh (load_modules, set_sysctls, turn_swap_off).
# Uses node/kubelet.sh (KUBELET_MOUNTS, write_kubelet_arguments), node/node-needs.sh (provide_node_needs).
# Uses node/node-network.sh (provide_resolv_conf), node/node-packages.sh (install_kubernetes).
# Uses node/shutdown-delay.sh (allow_shutdown_delay), os/debian-repositories.sh (record_containerd_source).
: "${KUBERNETES_VERSION:?}" "${KUBERNETES_REPOSITORY?}" "${PACKAGES:?}" "${SERVICES?}" "${CONTAINERD_PACKAGE:?}"
: "${CONTAINERD_CONFIG:?}" "${CONTAINERD_2_CONFIG:?}" "${OPEN_FILES:?}" "${LOWEST_CONTAINERD:=}"
: "${REGISTRY_MIRROR?}" "${IMAGES?}" "${KUBEADM_IMAGES:?}" "${KUBEADM_CONFIG:?}" "${KUBELET_ARGUMENTS?}"
: "${HAS_ETCD:?}" "${HAS_LOAD_BALANCER:?}" "${APPROVES_KUBELETS:=}" "${EXISTING_ETCD:=}" "${ADDRESS:=}" "${IPV6_ADDRESS:=}"
: "${CLUSTER_VERSION:=}" "${KUBELET_REPOSITORY:=}" "${SANDBOX_IMAGE:=}" "${SHUTDOWN_SECONDS:=}" "${CLIENT_ENVIRONMENT:=}"
: "${NODE_PACKAGES:=}" "${NODE_MODULES:=}" "${NODE_SYSCTLS:=}" "${VOLUMES_DIRECTORY:=}"

main() {
  prepare_base
  # A control plane node may still run a load balancer that the stack file no longer puts there.
  if [[ $ROLE == control-plane && $HAS_LOAD_BALANCER == no ]]; then give_up_load_balancer; fi
  fit_adopted_node "$IPV6_ADDRESS"
  refuse_lost_settings
  load_modules
  set_sysctls
  forward_ipv6 "$IPV6_ADDRESS"
  configure_networkd
  provide_resolv_conf
  turn_swap_off
  allow_shutdown_delay "$SHUTDOWN_SECONDS"
  write_kubelet_drop_in
  # etcd's directory may be a mounted disk. kubeadm only sets the mode of a directory that it creates itself.
  if [[ $HAS_ETCD == yes && -d /var/lib/etcd ]]; then chmod 0700 /var/lib/etcd; fi
  close_volumes "$VOLUMES_DIRECTORY"
  [[ -z $VOLUMES_DIRECTORY ]] || attempt mark_below_disk "$VOLUMES_DIRECTORY"
  install_kubernetes "$CLUSTER_VERSION" "$CONTAINERD_PACKAGE" "$SERVICES" "$NODE_PACKAGES"
  provide_node_needs
  # This caches kubeadm's list of images, so kubeadm must not change after this line.
  remember_images
  record_containerd_source "$CONTAINERD_PACKAGE"
  # The kubelet of a node that has joined gets new arguments in the step `update`, whose baseline has the file with the arguments.
  joined_before || without_baseline write_kubelet_arguments
  unmask kubelet.service
  run_logged systemctl enable --no-reload kubelet
  add_to_baseline enabled kubelet
  write_registry_mirror "$REGISTRY_MIRROR"
  # configure_containerd also reloads systemd, which applies the above changes of the kubelet's unit.
  configure_containerd
  # The timer also fires when the clock is set, because certificates that were issued while the clock was wrong may be invalid afterwards.
  if [[ $ROLE == control-plane ]]; then schedule renew-certificates "$(weekly)" "HOST_NAME=$HOST_NAME" oneshot OnClockChange=true; fi
  schedule_approvals
  pull_images
  if [[ $HAS_ETCD == yes || (-n $EXISTING_ETCD && $ROLE == control-plane) ]]; then install_etcd_programs; fi
}

# write_kubelet_drop_in: writes a drop-in for the kubelet's unit, which does three things before each start of the kubelet:
# - It waits for the disks of etcd and the kubelet. A boot does not wait for a disk that has `nofail` in /etc/fstab.
# - It raises the limits of inotify.
# - With local volumes, it runs mark_below_disk, in case a disk for the volumes has been added since this step.
# A control plane node also gets the lines of control-plane/dead-endpoint.sh.
write_kubelet_drop_in() {
  local hooks='' volumes="
ExecStartPre=-/usr/bin/timeout 10 /bin/bash -c 'source $SCRIPTS/shared/local-volumes.sh && mark_below_disk $VOLUMES_DIRECTORY'"
  [[ $ROLE != control-plane ]] || hooks=$'\n'$(dead_endpoint_hooks)
  write_if_changed "$KUBELET_MOUNTS" 0644 "# Written by kubeadm-ha.
[Unit]
RequiresMountsFor=$(realpath -m /var/lib/{etcd,kubelet} | xargs)
[Service]
ExecStartPre=-/bin/bash -c 'source $SCRIPTS/shared/inotify.sh && raise_inotify_limits'${VOLUMES_DIRECTORY:+$volumes}$hooks"
}

# schedule_approvals: starts or removes the service that approves the kubelets' serving certificates. The service is restarted here, so
# that it runs before the first kubelet asks for a certificate, and uses the scripts of this release of kubeadm-ha.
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
