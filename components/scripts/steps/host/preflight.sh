# Checks whether a host meets the requirements of its role, before a run changes any host. It changes nothing, and reports all problems at
# once. If there are none, it prints warnings, and lines `KIND VALUE` with the machine's identities and routes (peers.sh), which the Pulumi
# program compares between hosts.
# components/steps/host.ts describes the parameters. Some are only read by the files listed below, which have further checks.
# Uses host/local-volumes.sh (warn_of_open_volumes), lib/lib.sh (LIBRARY, MARKER, WITHOUT_LOCK, as_number).
# Uses lib/versions.sh (minor_of, older).
# Uses os/debian.sh (distributions_containerd, installed_version, is_installed, is_supported_system, removal_command, supported_systems).
# Uses preflight/peers.sh (check_suspected, identities, own_interface, routes, warn_of_other_interface).
# Uses preflight/preflight-findings.sh (fail_if_findings, finding, is_prepared_or_adoptee, print_late_warnings, warn_later).
# Uses preflight/preflight-firewall.sh (check_source_addresses, report_firewall).
# Uses preflight/preflight-ipv6.sh (check_ipv6_address, warn_of_ipv6), preflight/preflight-owner.sh (check_owner, check_ports).
# Uses preflight/preflight-routes.sh (report_hidden_network).
# Uses preflight/preflight-servers.sh (check_control_plane, check_virtual_ip, warn_of_dhcp).
# Uses preflight/preflight-warnings.sh (warn_of_clock, warn_of_containerd, warn_of_name_servers, warn_of_networks).
# Uses preflight/sftp.sh (announce_sftp).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${PORTS:?}"
: "${MINIMUM_CPUS:?}" "${MINIMUM_MEMORY_MIB:?}" "${MINIMUM_DISK_MIB:?}"
: "${CGROUP_V1:?}" "${REACH?}" "${SUSPECTED?}" "${VIRTUAL_IP?}" "${ENDPOINT?}"
# These are empty if the host is not a node.
: "${KUBERNETES_VERSION?}" "${CONTAINERD_PACKAGE?}" "${POD_SUBNET?}" "${SERVICE_SUBNET?}" "${NETWORK_CARD_FOR?}" "${POD_RESOLV_CONF?}"
: "${KERNEL_NEEDS?}" "${LOWEST_CONTAINERD:=}" "${ADOPT:=}" "${ENDPOINT_MOVES:=}" "${POD_FILES:=}"
: "${IPV6_ADDRESS:=}" "${IPV6_POD_SUBNET:=}" "${IPV6_SERVICE_SUBNET:=}" "${ROLLBACK_FROM:=}"
: "${FIREWALL_PEERS:=}" "${TRUSTED_NETWORKS:=}" "${VOLUMES_DIRECTORY:=}"

# A preflight changes nothing, so it must write neither a lock nor a log.
export WITHOUT_LOCK=yes
# The caller takes the exit code 1 for a refusal of sudo (components/programs/stepCommand.ts), so a preflight that fails exits with 3.
trap 'code=$?; ((code != 1)) || exit 3' EXIT

# components/programs/preflightText.ts removes the checks that a host's parameters rule out, before it sends this script. It recognizes
# the lines `[[ -z $NAME ]] || check` and `[[ $NAME == word ]] || check`, so keep that form.
main() {
  check_system
  check_resources
  check_address
  [[ -z $IPV6_ADDRESS ]] || check_ipv6_address
  check_owner
  [[ $ROLE == worker ]] || check_control_plane "$ENDPOINT"
  check_ports
  check_swap
  [[ $CGROUP_V1 == accepted ]] || check_cgroups
  check_memory_cgroup
  [[ -z $KERNEL_NEEDS ]] || check_kernel
  check_kubelet
  check_containerd
  [[ -z $LOWEST_CONTAINERD ]] || check_containerd_version
  [[ -z $REACH ]] || check_reach
  if ! report_hidden_network "$ADDRESS"; then
    [[ -z $FIREWALL_PEERS ]] || check_source_addresses
  fi
  [[ -z $SUSPECTED ]] || check_suspected <<<"$SUSPECTED"
  fail_if_findings
  announce_sftp
  identities
  routes
  print_late_warnings
  [[ -z $SUSPECTED ]] || warn_of_other_interface <<<"$SUSPECTED"
  warn_of_networks
  [[ -z $IPV6_ADDRESS ]] || warn_of_ipv6
  warn_of_name_servers
  report_firewall "$POD_SUBNET"
  warn_of_clock
  [[ $ROLE == worker ]] || warn_of_dhcp
  [[ -z $VOLUMES_DIRECTORY ]] || warn_of_open_volumes "$VOLUMES_DIRECTORY"
  [[ -z $CONTAINERD_PACKAGE ]] || warn_of_containerd "$CONTAINERD_PACKAGE"
}

# system_name: prints a text such as `debian 12`. VERSION_ID is optional, because Debian's testing release has none.
system_name() {
  # shellcheck disable=SC1091
  (
    . /etc/os-release 2>/dev/null || true
    printf '%s' "${ID:-an unknown system}${VERSION_ID:+ $VERSION_ID}"
  )
}

check_system() {
  local architecture
  is_supported_system "$(system_name)" || finding "runs $(system_name); supported are $(supported_systems)"
  architecture=$(uname -m)
  case $architecture in
    x86_64 | aarch64) ;;
    *) finding "has a $architecture processor; supported are x86_64 and aarch64" ;;
  esac
  [[ -d /run/systemd/system ]] || finding "is not run by systemd"
}

check_resources() {
  local cpus memory
  cpus=$(nproc)
  ((cpus >= MINIMUM_CPUS)) || finding "has $cpus CPU; its role, $ROLE, needs $MINIMUM_CPUS"
  memory=$(awk '/^MemTotal:/ { print int($2 / 1024) }' /proc/meminfo | as_number)
  ((memory >= MINIMUM_MEMORY_MIB)) || finding "has $memory MiB of memory; its role, $ROLE, needs $MINIMUM_MEMORY_MIB"
  check_disk /var/lib "$MINIMUM_DISK_MIB"
  case $ROLE in
    control-plane | worker) check_own_disk /var/lib/containerd "$MINIMUM_DISK_MIB" ;;
  esac
  case $ROLE in
    control-plane | etcd) check_own_disk /var/lib/etcd 2048 ;;
  esac
}

# check_own_disk DIRECTORY MIB: checks the directory's free space only if it is a separate file system.
check_own_disk() {
  ! mountpoint -q "$1" || check_disk "$1" "$2"
}

check_disk() {
  local disk
  # Only a new host is checked. On any other host, the role already uses some of the space.
  ! is_prepared_or_adoptee || return 0
  disk=$(df --output=avail -B1M "$1" | tail -n 1 | as_number)
  ((disk >= $(as_number "$2"))) || finding "has $((disk)) MiB free in $1; its role, $ROLE, needs $2"
}

check_address() {
  local interface
  interface=$(own_interface)
  if [[ -z $interface ]]; then
    finding "has no interface with the address $ADDRESS; it has $(hostname -I); set \`address\` to one of these, and ssh.host to the one for SSH"
    return
  fi
  # NETWORK_CARD_FOR is the name of the pod network, if that cannot send from the loopback interface.
  [[ -z $NETWORK_CARD_FOR || $interface != lo ]] ||
    finding "has the address $ADDRESS on its loopback interface, from which $NETWORK_CARD_FOR cannot send; use the address of a network card, or another pod network: network.cni"
  [[ -z $VIRTUAL_IP ]] || check_virtual_ip "$VIRTUAL_IP" "$interface"
}

# check_swap: reports swap that would be back at the next boot. The preparation only turns off the swap that systemd turns on.
check_swap() {
  case $ROLE in
    control-plane | worker) ;;
    *) return 0 ;;
  esac
  local listed=no device
  ! grep -qsE '^[^#]\S*\s+\S+\s+swap\s' /etc/fstab || listed=yes
  # awk finds the first swap that is zram, or that is a file while /etc/fstab lists no swap.
  device=$(awk -v listed="$listed" \
    'NR > 1 && ($1 ~ "^/dev/zram" || ($2 == "file" && listed == "no")) { print $1; exit }' /proc/swaps 2>/dev/null) || true
  [[ -z $device ]] ||
    finding "has swap on $device that is not from /etc/fstab and would be back at every boot; remove what turns it on (for example zram-tools), then \`swapoff -a\`"
}

# check_reach: reports if a new host does not reach the API endpoint, REACH (`ADDRESS PORT`). Nothing may listen there yet, so a refused
# connection is good enough: it shows that packets go there and come back.
check_reach() {
  [[ ! -f $MARKER ]] || return 0
  local address=${REACH% *} port=${REACH#* } answer
  # shellcheck disable=SC2016 # expanded by the inner shell
  answer=$(timeout 8 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$address" "$port" 2>&1) && return 0
  [[ $answer == *"Connection refused"* ]] || {
    answer=${answer##*: }
    finding "does not reach the API's endpoint $address port $port: ${answer:-no answer in 8 s}; check the routes and firewalls between them"
  }
}

# The kubelet of Kubernetes 1.35 and later does not start on cgroup v1 unless it is told to.
check_cgroups() {
  [[ -e /sys/fs/cgroup/cgroup.controllers ]] ||
    finding "uses cgroup v1, on which this Kubernetes does not start; add systemd.unified_cgroup_hierarchy=1 to the kernel's command line and reboot, a node of the cluster only with \`kubeadm-ha maintenance\` (to keep cgroup v1: kubernetes.kubelet.failCgroupV1: false, and SystemVerification in kubernetes.ignorePreflightErrors)"
}

# No kubelet starts without the memory cgroup, and the firmware of a Raspberry Pi turns it off.
check_memory_cgroup() {
  local v2=/sys/fs/cgroup/cgroup.controllers
  [[ -n $KUBERNETES_VERSION ]] || return 0
  if [[ -e $v2 ]]; then grep -qw memory $v2; else grep -qE '^memory\s.*1$' /proc/cgroups; fi ||
    finding "has no memory cgroup, which the kubelet needs; add cgroup_enable=memory to the kernel's command line (Raspberry Pi: /boot/firmware/cmdline.txt) and reboot"
}

# Checks what the pod network needs of the kernel. Each word of KERNEL_NEEDS is a lowest version, a module, or `btf`, which describes the
# kernel's types to BPF programs.
check_kernel() {
  local need release fix="install another kernel and reboot, or set network.cni.plugin to flannel"
  for need in $KERNEL_NEEDS; do
    case $need in
      [0-9]*)
        release=$(uname -r)
        ! older "$release" "$need" || finding "runs Linux $release, and the pod network needs $need or later; $fix"
        ;;
      btf) [[ -e /sys/kernel/btf/vmlinux ]] || finding "has a kernel without BTF (CONFIG_DEBUG_INFO_BTF), which the pod network needs; $fix" ;;
      *) [[ -d /sys/module/$need ]] || modinfo "$need" &>/dev/null || finding "has no kernel module $need, which the pod network needs; $fix" ;;
    esac
  done
}

# Checks that the kubelet of a node that has joined can change to the wanted version. A host that has not joined simply gets that version.
check_kubelet() {
  local version program=kubelet setting=kubernetes.version former=$LIBRARY/former-kubelet/kubelet
  [[ -n $KUBERNETES_VERSION && -e /etc/kubernetes/kubelet.conf ]] && is_prepared_or_adoptee || return 0
  if [[ $ROLE == worker ]]; then
    setting="kubernetes.version, and its pool's kubeletVersion if it has one,"
    # After a failed upgrade, a systemd drop-in runs a copy of the previous kubelet (node-rollback.sh). The copy's version then counts,
    # because the user may hold the worker's pool at that version.
    [[ ! -f /etc/systemd/system/kubelet.service.d/kubeadm-ha-former.conf || ! -x $former ]] || program=$former
  fi
  if ! version=$("$program" --version 2>/dev/null); then
    # This is only a warning, because this very run may be the one that installs the kubelet again.
    warn_later "not checked: whether this node can change to $KUBERNETES_VERSION" "see why \`kubelet --version\` fails"
    return
  fi
  version=${version#*v}
  if (($(minor_of "$KUBERNETES_VERSION") < $(minor_of "$version"))); then
    # An older minor version is only allowed if kubernetes.rollback.from (ROLLBACK_FROM) names the minor version that runs now.
    [[ ${version%.*} == "${ROLLBACK_FROM%.*}" ]] ||
      finding "runs Kubernetes $version, and only a rollback goes to an older minor version; set $setting to $version or later, or set kubernetes.rollback: { from: $version } (kubeadm-ha/docs/operate/rollback.md)"
  elif [[ $ROLE == control-plane ]] && (($(minor_of "$KUBERNETES_VERSION") > $(minor_of "$version") + 1)); then
    finding "runs Kubernetes $version, which upgrades one minor version at a time; set kubernetes.version to the newest 1.$(($(minor_of "$version") + 1)) first"
  fi
}

# The distribution's package `containerd` conflicts with Docker's `containerd.io`. Installing one would remove the other, and Docker with
# it. Only hosts without a marker are checked here. On the others, the preparation checks what a change of the package would remove.
check_containerd() {
  local other docker='' removal=''
  case $CONTAINERD_PACKAGE in
    containerd) other=containerd.io ;;
    containerd.io) other=containerd ;;
    *) return 0 ;;
  esac
  [[ ! -f $MARKER ]] && is_installed "$other" || return 0
  if is_installed docker-ce || is_installed docker.io; then docker="Docker with "; fi
  is_prepared_or_adoptee ||
    removal=", for which a running cluster drains every node; or if none of this host's containers is needed: $(removal_command "$other")"
  finding "has ${docker}the package $other, which cannot be installed beside $CONTAINERD_PACKAGE; set containerd.package: $other$removal"
}

# check_containerd_version: reports a containerd that is too old. Where the version is not known yet, the preparation checks it.
check_containerd_version() {
  local version usual fix="update it with \`kubeadm-ha maintenance\`, or on a new host with the package manager"
  version=$(installed_version "$CONTAINERD_PACKAGE")
  # If the distribution's version is known, it stands in for a package that is not installed yet. The fix is then Docker's package.
  usual=$(distributions_containerd "$(system_name)")
  if [[ $CONTAINERD_PACKAGE == containerd && -n $usual ]]; then
    version=${version:-$usual} fix="set containerd.package: containerd.io (kubeadm-ha/docs/configure/containerd.md)"
  fi
  [[ -z $version ]] || ! older "$version" "$LOWEST_CONTAINERD" ||
    finding "gets containerd $version from the package $CONTAINERD_PACKAGE, and Kubernetes $KUBERNETES_VERSION needs $LOWEST_CONTAINERD or later; $fix"
}
