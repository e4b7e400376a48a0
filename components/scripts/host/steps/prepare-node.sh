# Makes a host ready for kubeadm: kernel settings, container runtime, packages, images.
: "${KUBERNETES_VERSION:?}" "${KUBERNETES_REPOSITORY?}" "${KUBERNETES_KEY?}" "${PACKAGES:?}" "${SERVICES?}" "${CONTAINERD_PACKAGE:?}"
: "${CONTAINERD_CONFIG:?}" "${REGISTRY_MIRROR?}" "${IMAGES?}" "${KUBEADM_IMAGES:?}" "${KUBEADM_CONFIG:?}" "${KUBELET_ARGUMENTS?}"

MODULES=(overlay br_netfilter)
KUBERNETES_PACKAGES=(kubelet kubeadm kubectl)

main() {
  refuse_moved_load_balancer
  prepare_base
  refuse_lost_settings
  load_modules
  set_sysctls
  keep_networkd_away
  provide_resolv_conf
  turn_swap_off
  wait_for_disks
  # kubeadm only sets the mode of a folder that it creates, not that of a data disk.
  if [[ $KUBEADM_IMAGES == *etcd* && -d /var/lib/etcd ]]; then chmod 0700 /var/lib/etcd; fi
  install_kubernetes
  record_containerd_source
  # A member's kubelet gets them in its turn.
  joined_before || write_kubelet_arguments
  write_registry_mirror
  configure_containerd
  run_logged systemctl enable kubelet
  if [[ $ROLE == control-plane ]]; then schedule renew-certificates "$(weekly)" "HOST_NAME=$HOST_NAME"; fi
  pull_images
  if [[ "|$KUBEADM_IMAGES|" == *"|etcd|"* ]]; then install_etcd_programs; fi
}

# refuse_moved_load_balancer: nothing would remove it from the control planes, nor pass its virtual IP on.
refuse_moved_load_balancer() {
  local has=no wants=no
  if [[ -f $LIBRARY/check-load-balancer ]]; then has=yes; fi
  if [[ " $PACKAGES " == *" "@(haproxy|nginx)" "* ]]; then wants=yes; fi
  if [[ $has == "$wants" ]]; then return; fi
  # Before it joins, a control plane has none yet.
  if [[ $has == no ]] && ! joined_before; then return; fi
  die "loadBalancer.onControlPlanes cannot change while the cluster exists" \
    "set it back, or delete the cluster first; nothing was changed"
}

# weekly: when, as systemd understands it. Control planes take turns: those whose names only differ in a number have different days.
weekly() {
  local days=(Mon Tue Wed Thu Fri Sat Sun) sum=0 i code
  for ((i = 0; i < ${#HOST_NAME}; i++)); do
    printf -v code %d "'${HOST_NAME:i:1}"
    sum=$((sum + code))
  done
  printf '%s *-*-* 03:00:00' "${days[sum % 7]}"
}

# A member's kubelet is upgraded in its turn (update-node.sh): here its packages are only downloaded.
install_kubernetes() {
  local own=("${KUBERNETES_PACKAGES[@]/%/=$KUBERNETES_VERSION-*}") wanted
  wanted=("$CONTAINERD_PACKAGE" "${own[@]}")
  if joined_before; then wanted=("$CONTAINERD_PACKAGE" "kubeadm=$KUBERNETES_VERSION-*" kubelet kubectl); fi
  if [[ -n $(missing "$CONTAINERD_PACKAGE" "${own[@]}") ]]; then
    if [[ -n $KUBERNETES_REPOSITORY ]]; then add_repositories; fi
    # Another version that was there before is on hold, if it was installed as kubernetes.io describes.
    retry_apt apt-mark unhold "${KUBERNETES_PACKAGES[@]}" >>"$LOG" 2>&1 || true
  fi
  # shellcheck disable=SC2086 # a list of names
  packages_without_start "$SERVICES" $PACKAGES "${wanted[@]}"
  mapfile -t wanted < <(missing "${own[@]}")
  rm -rf "$KUBELET_PACKAGES"
  if ((${#wanted[@]} > 0)); then
    note "downloading ${wanted[*]}"
    mkdir -p "$KUBELET_PACKAGES/partial"
    run_or_die "not all of these can be downloaded: ${wanted[*]}" "$SEE_SOURCE" \
      install_packages -o "Dir::Cache::archives=$KUBELET_PACKAGES" --download-only "${wanted[@]}"
  fi
  run_logged retry_apt apt-mark hold "${KUBERNETES_PACKAGES[@]}"
}

add_repositories() {
  # Only if missing: an interrupted installation may need these repositories to be finished.
  [[ -z $(missing curl ca-certificates) ]] || packages curl ca-certificates
  add_repository kubeadm-ha "$KUBERNETES_KEY" "$KUBERNETES_REPOSITORY /"
  [[ $CONTAINERD_PACKAGE == containerd.io ]] || return 0
  local source
  source=$(docker_repository)
  add_repository kubeadm-ha-docker "${source%% *}/gpg" "$source"
}

docker_repository() {
  # shellcheck disable=SC1091
  (. /etc/os-release && echo "https://download.docker.com/linux/$ID $VERSION_CODENAME stable")
}

# record_containerd_source: for `npm run maintenance`, because the host's own sources do not have containerd.io.
record_containerd_source() {
  local keyring=$KEYRINGS/kubeadm-ha-docker.asc
  if [[ $CONTAINERD_PACKAGE == containerd.io && (-n $APT_SOURCE || -f $keyring) ]]; then
    write_if_changed "$CONTAINERD_SOURCE" 0644 "${APT_SOURCE:-deb [signed-by=$keyring] $(docker_repository)}"
  else
    rm -f "$CONTAINERD_SOURCE"
  fi
}

# add_repository NAME KEY-URL SOURCE: the publisher's own. The key is fetched each time, because such keys expire; if that fails, the
# last one may still be valid.
add_repository() {
  local keyring=$KEYRINGS/$1.asc said
  mkdir -p "$KEYRINGS"
  if said=$(curl -fsSL --retry 3 --connect-timeout 10 -m 60 -o "$keyring.new" "$2" 2>&1); then
    chmod 0644 "$keyring.new"
    mv -f "$keyring.new" "$keyring"
  elif [[ -s $keyring ]]; then
    note "$2 cannot be fetched, the last key is used: $said"
  else
    die "the package repository's key cannot be fetched from $2: $said" \
      "let this host reach that address (by a proxy: /etc/environment), or set mirror.apt"
  fi
  REPOSITORIES+="deb [signed-by=$keyring] $3"$'\n'
}

# A feature that is built into the kernel is as good as a loaded module.
load_modules() {
  write_if_changed /etc/modules-load.d/kubeadm-ha.conf 0644 "$(printf '%s\n' "${MODULES[@]}")"
  local module
  for module in "${MODULES[@]}"; do
    feature_present "$module" || modprobe "$module" 2>>"$LOG" || feature_present "$module" ||
      die "the kernel has no $module" "install the kernel's modules package"
  done
}

feature_present() {
  [[ -d /sys/module/$1 ]] && return
  case $1 in
    overlay) grep -qw overlay /proc/filesystems ;;
    br_netfilter) [[ -e /proc/sys/net/bridge/bridge-nf-call-iptables ]] ;;
  esac
}

# The kubelet sets the last six itself, except with protectKernelDefaults: then it demands them at each boot.
set_sysctls() {
  local network=(net.bridge.bridge-nf-call-{iptables=1,ip6tables=1} net.ipv4.ip_forward=1)
  write_if_changed "$SYSCTLS" 0644 "$(printf '%s\n' "${network[@]}" vm.{overcommit_memory=1,panic_on_oom=0} \
    kernel.{panic=10,panic_on_oops=1} kernel.keys.root_{maxkeys=1000000,maxbytes=25000000})"
  run_logged sysctl -w "${network[@]}"
  # In a container, the others may be read-only.
  attempt sysctl -p "$SYSCTLS"
  attempt raise_inotify_limits
}

# keep_networkd_away: where somebody's configuration of systemd-networkd matches every Ethernet interface, it also manages those of pods,
# and takes them off their bridge.
keep_networkd_away() {
  if write_file "$NETWORKD_SETTINGS" 0644; then reload_networkd; fi <<<"# Written by kubeadm-ha.
[Match]
Name=cni* flannel* veth* cali* vxlan.calico cilium* lxc* kube-*

[Link]
Unmanaged=yes"
}

# provide_resolv_conf: all kubelets read systemd-resolved's file, which has no local address. Where it does not run, that is /etc/resolv.conf.
provide_resolv_conf() {
  # A file that is there stays, and systemd-resolved replaces the link.
  write_if_changed "$TMPFILES" 0644 "L $RESOLV_CONF - - - - /etc/resolv.conf"
  run_logged systemd-tmpfiles --create "$TMPFILES"
}

# Off now, and after a reboot. Without a line in /etc/fstab systemd finds swap partitions itself and turns them on. Whatever the source,
# this target turns on all swap at a boot.
turn_swap_off() {
  if [[ $(systemctl is-enabled swap.target 2>>"$LOG") != masked ]]; then
    # For the teardown, which leaves alone what somebody else has masked.
    write_if_changed "$STATE/swap-masked" 0600 yes
    run_logged systemctl mask swap.target
  fi
  [[ $(wc -l </proc/swaps) -le 1 ]] || run_or_die "" "free some memory: the contents of the swap must fit into it" swapoff -a
}

# wait_for_disks: where /etc/fstab has `nofail`, a boot does not wait for a disk. The same file raises the limits after a boot.
wait_for_disks() {
  mkdir -p "${KUBELET_MOUNTS%/*}"
  if write_file "$KUBELET_MOUNTS" 0644; then run_logged systemctl daemon-reload; fi <<<"# Written by kubeadm-ha.
[Unit]
RequiresMountsFor=$(realpath -m /var/lib/{etcd,kubelet} | xargs)
[Service]
ExecStartPre=-/bin/bash -c 'source $SCRIPTS/shared/inotify.sh && raise_inotify_limits'"
}

# In advance, on all hosts at the same time: so the joins are fast.
pull_images() {
  local image have from="its registry"
  [[ -z $REGISTRY_MIRROR ]] || from="the mirror (mirror.images)"
  have=$(ctr -n k8s.io images ls -q)
  for image in $(wanted_images); do
    grep -qxF "$image" <<<"$have" || run_or_die "the image $image cannot be pulled" \
      "check that $from answers and has the whole image, then $RUN_AGAIN" pull "$image"
  done
}

# pull IMAGE: a registry may fail once.
pull() {
  local tries=1
  until ctr -n k8s.io images pull --hosts-dir "$CERTS_D" "$1"; do
    ((tries++ < 3)) || return 1
    sleep 5
  done
}

wanted_images() {
  kubeadm_images | grep -E "/($KUBEADM_IMAGES):"
  [[ -z $IMAGES ]] || printf '%s\n' "$IMAGES"
}
