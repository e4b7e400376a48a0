# The part of the teardown that removes Kubernetes, the pod network and the containers from a node that has left the stack.
# A teardown must end even if a mount or a process hangs, so each part runs `within` a time limit.
# Uses containerd/containerd-service.sh (CONTAINERD_UNIT), containerd/registry-files.sh (CERTS_D, remove_registry_files).
# Uses host/adoption.sh (was_adopted), host/ipv6.sh (restore_ipv6).
# Uses host/teardown-folders.sh (empty_in_time, has_mounts_below, mounts_below, unmount_below).
# Uses host/teardown-limits.sh (add_leftover, has_timed_out, remove_at_end, within), lib/commands.sh (attempt).
# Uses lib/files.sh (return_original), lib/lib.sh (LOG, MARKER, STATE), lib/paths.sh (SYSCTLS, USERS_ETCD).
# Uses network/pod-networks.sh (NETWORK_FILES, NETWORK_FOLDERS, remove_network), node/hardened-files.sh (unharden_files).
# Uses node/kubelet.sh (KUBELET_MOUNTS), node/node-needs.sh (NODE_MODULES_FILE, NODE_SYSCTLS_FILE).
# Uses node/node-network.sh (RESOLV_CONF, TMPFILES), node/node-rollback.sh (FORMER_KUBELET_UNIT), node/reset.sh (run_kubeadm_reset).
# Uses node/shutdown-delay.sh (KUBELET_SHUTDOWN_DELAY, remove_shutdown_delay), os/debian.sh (KUBELET_ARGUMENTS_FILE).
# Uses os/packages.sh (installed_by_us), turns/served-ports.sh (open_served_ports).

clean_node() {
  local ours=(/etc/kubernetes /var/lib/{kubelet,cni/results} /var/log/{pods,containers})
  # The data of an etcd that the user runs may lie on this node.
  [[ -f $USERS_ETCD ]] || ours+=(/var/lib/etcd)
  ours+=("${NETWORK_FOLDERS[@]}")
  stop_kubelet_in_time disable --now
  # The next two parts undo changes to the host: a firewall rule of an interrupted turn, and the file modes of `profile: hardened`.
  within 60 "the rule that closes the served ports" open_served_ports
  within 60 "the modes of the hardened files" unharden_files
  unmount_volumes
  within 60 '' reset_if_possible
  stop_containers
  # The volumes are unmounted a second time, because a container may have mounted something before it ended.
  unmount_volumes
  within 10 "the mounts below /var/lib/kubelet" list_mounted_volumes
  within 15 "the network namespaces of the pods" unmount_below /run/netns/cni-
  within 60 "the files in /etc/cni/net.d" remove_cni_configuration
  within 300 "the pod network" remove_network
  empty_in_time "${ours[@]}"
  remove_at_end "${ours[@]}"
  # The kubelet and the runtime create these directories for optional plugins.
  remove_at_end /var/lib/cni/networks /var/lib/cni
  remove_at_end /usr/libexec/kubernetes{/kubelet-plugins{/volume{/exec,},},} /lib/modules /run/netns
  remove_at_end /etc/cni{/net.d,} /opt/cni{/bin,} /etc/containerd{/certs.d,/conf.d,} /opt/containerd{/bin,/lib,}
  # This limit is long, because the part starts swap.target, which waits 90 s for a swap device that is missing.
  within 120 "the settings of the kubelet and of the kernel" remove_node_settings
  remove_containerd
}

# stop_kubelet_in_time SYSTEMCTL-ARGUMENT...: kills the kubelet if it has not stopped in 20 s. It may hang at a dead mount, and systemd
# would only kill it after 90 s.
stop_kubelet_in_time() {
  within 20 '' attempt systemctl "$@" kubelet
  if has_timed_out; then within 10 "the kubelet, which does not stop" kill_unit kubelet; fi
}

# kill_unit UNIT: kills the unit's processes. Errors are ignored, because the unit may not exist.
kill_unit() {
  systemctl kill --signal=KILL "$1" 2>>"$LOG" || true
  systemctl stop "$1" 2>>"$LOG" || true
}

# unmount_volumes: unmounts the pods' volumes before `kubeadm reset`, which fails at a mount that is in use, and hangs at a dead one. umount
# itself may hang after it has detached a dead mount, so in a second attempt each mount gets its own process.
unmount_volumes() {
  within 15 '' in_kubelet_directory unmount_below
  if has_timed_out; then within 5 '' in_kubelet_directory unmount_below --max-args=1 --max-procs=0; fi
}

# in_kubelet_directory FUNCTION [ARGUMENT...]: calls the function with the prefix of the volumes' mount points as its first argument.
in_kubelet_directory() {
  "$1" "$(realpath -m /var/lib/kubelet)/" "${@:2}"
}

# list_mounted_volumes: adds the volumes that are still mounted to the leftovers.
list_mounted_volumes() {
  local mount
  while IFS= read -rd '' mount; do add_leftover "the mount ${mount//$'\n'/?}"; done < <(in_kubelet_directory mounts_below)
}

# reset_if_possible: runs `kubeadm reset`, unless a volume is still mounted in the kubelet's directory, which kubeadm would empty.
reset_if_possible() {
  rm -f /etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf
  if command -v kubeadm >/dev/null && ! in_kubelet_directory has_mounts_below; then run_kubeadm_reset attempt; fi
}

# remove_node_settings: removes our settings for the kubelet and the kernel.
remove_node_settings() {
  restore_ipv6
  rm -f "$KUBELET_SHUTDOWN_DELAY"
  remove_shutdown_delay
  return_original "$KUBELET_ARGUMENTS_FILE"
  rm -f "${NETWORK_FILES[@]}" /run/xtables.lock /etc/modules-load.d/kubeadm-ha.conf "$SYSCTLS" "$TMPFILES" \
    "$NODE_MODULES_FILE" "$NODE_SYSCTLS_FILE"
  # A link is ours (node/node-network.sh). A regular file belongs to systemd-resolved.
  if [[ -L $RESOLV_CONF ]]; then rm -f "$RESOLV_CONF"; fi
  # Swap is only turned on again if we have turned it off.
  if [[ -f $STATE/swap-masked ]]; then
    attempt systemctl unmask swap.target
    attempt systemctl start swap.target
  fi
  rm -f "$KUBELET_MOUNTS" "$FORMER_KUBELET_UNIT"
  rmdir "${KUBELET_MOUNTS%/*}" 2>/dev/null || true
}

# remove_cni_configuration: deletes the pod network's files in /etc/cni/net.d. They are the files that are newer than MARKER, which the
# host's preparation has written. An older file, such as Podman's, stays. If Cilium has renamed it to *.cilium_bak, that is undone.
remove_cni_configuration() {
  local folder=/etc/cni/net.d originals=$STATE/cni-originals file kept=()
  [[ -d $folder ]] || return 0
  # Renaming changes a file's ctime, by which the files are deleted below. So the files to keep are listed first. The list is stored,
  # because a repeated teardown would no longer find them as *.cilium_bak.
  find "$folder" -maxdepth 1 -name '*.cilium_bak' ! -newer "$MARKER" -printf '%f\n' >>"$originals"
  while read -r file; do
    [[ ! -e $folder/$file ]] || attempt mv -f "$folder/$file" "$folder/${file%.cilium_bak}"
    kept+=(! -name "${file%.cilium_bak}")
  done <"$originals"
  attempt find "$folder" -mindepth 1 -cnewer "$MARKER" "${kept[@]}" -delete
  # On an adopted node, the pod network's files are older than the marker. They are found by their names, such as 10-calico.conflist.
  if was_adopted; then attempt find "$folder" -maxdepth 1 -regex '.*/[01].-.*' -delete; fi
}

# remove_containerd: removes our settings, and stops containerd. Its data are only erased if kubeadm-ha has installed containerd.
remove_containerd() {
  local run=/run/containerd
  within 60 "the settings of containerd" remove_containerd_settings
  command -v containerd >/dev/null || return 0
  within 60 "containerd, which does not stop" stop_containerd_and_shims
  if installed_by_us containerd containerd.io; then
    within 30 "the mounts below $run" unmount_below "$run/"
    empty_in_time /var/lib/containerd "$run"
    remove_at_end /var/lib/containerd "$run"
  else
    # containerd was there before. It keeps its images, and may run other containers, such as Docker's.
    within 30 "the mounts of containers below $run" unmount_below "$run/io.containerd.runtime.v2.task/k8s.io/"
    within 30 "the mounts of pods below $run" unmount_below "$run/io.containerd.grpc.v1.cri/"
    within 60 '' attempt systemctl start containerd
  fi
}

remove_containerd_settings() {
  remove_registry_files
  return_original "$CERTS_D/_default/hosts.toml"
  rmdir "$CERTS_D/_default" 2>/dev/null || true
  return_original /etc/containerd/config.toml
  rm -f "$CONTAINERD_UNIT"/kubeadm-ha{,-start,-limits,-guard}.conf
  rmdir "$CONTAINERD_UNIT" 2>/dev/null || true
}

stop_containerd_and_shims() {
  attempt systemctl daemon-reload
  attempt systemctl stop containerd
  # A pod that was being created while the kubelet ended leaves a shim that containerd does not know. containerd does not end shims when it
  # stops.
  pkill -KILL -f 'containerd-shim[^ ]* -namespace k8s\.io ' || true
}

# stop_containers: ends the containers that `kubeadm reset` has left, because kubeadm is not installed, has failed, or took too long.
stop_containers() {
  local is_stuck=no
  within 30 '' delete_containers
  if has_timed_out; then is_stuck=yes; fi
  # The kubelet creates this slice, and does not remove it.
  within 30 "processes of pods, in kubepods.slice" kill_unit kubepods.slice
  # If the deletion has timed out, the user is told which containers still run.
  [[ $is_stuck == no ]] || within 10 "the containers, which containerd does not list" list_running_containers
}

# delete_containers: deletes each container in its own process, so that a container that does not end holds up no other. With cgroup v1, the
# signal of `--force` may reach nothing, so a plain signal comes first.
delete_containers() {
  command -v ctr >/dev/null && systemctl is-active -q containerd || return 0
  # shellcheck disable=SC2016 # The inner shell expands it.
  { ctr -n k8s.io containers ls -q 2>>"$LOG" || true; } | attempt xargs -r --max-args=1 --max-procs=32 sh -c '
    ctr -n k8s.io tasks kill --signal SIGKILL "$1"
    ctr -n k8s.io tasks delete --force "$1"
    ctr -n k8s.io containers delete "$1"' -
}

# list_running_containers: adds the containers that still run to the leftovers.
list_running_containers() {
  local id pod
  for id in $(ctr -n k8s.io tasks ls 2>>"$LOG" | awk 'NR > 1 && $3 != "STOPPED" { print $1 }' || true); do
    pod=$(ctr -n k8s.io containers info "$id" 2>>"$LOG" |
      jq -r '.Labels | [.["io.kubernetes.pod.namespace", "io.kubernetes.pod.name"] | values] | join("/")' 2>>"$LOG") || true
    add_leftover "the container ${id:0:12}${pod:+ of the pod $pod}, which does not end"
  done
}
