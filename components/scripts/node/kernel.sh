# Gives a node's kernel what Kubernetes needs, during the step `prepare`: modules, sysctls, and no swap.
# Uses lib/baseline.sh (add_to_baseline), lib/commands.sh (attempt, run_logged, run_or_die), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LOG, STATE, as_number, die), lib/paths.sh (SYSCTLS), node/inotify.sh (INOTIFY_LIMITS, raise_inotify_limits).

MODULES=(overlay br_netfilter)

# load_modules: loads the modules, now and at each boot. A feature that is built into the kernel is as good as a loaded module.
load_modules() {
  write_if_changed /etc/modules-load.d/kubeadm-ha.conf 0644 "$(printf '%s\n' "${MODULES[@]}")"
  local module
  for module in "${MODULES[@]}"; do
    # The last check is for a modprobe that fails although the feature is there.
    feature_present "$module" || modprobe "$module" 2>>"$LOG" || feature_present "$module" ||
      die "the kernel has no $module" "install the kernel's modules package"
    add_to_baseline module "$module"
  done
}

# feature_present MODULE: succeeds if the module is loaded, or built into the kernel.
feature_present() {
  local pending
  [[ -d /sys/module/${1//-/_} ]] && return
  case $1 in
    overlay) grep -qw overlay /proc/filesystems ;;
    br_netfilter) [[ -e /proc/sys/net/bridge/bridge-nf-call-iptables ]] ;;
    # Aliases and some built-in modules have no directory in /sys/module. modprobe knows them, and prints what is left to load.
    *) pending=$(modprobe --dry-run --verbose "$1" 2>>"$LOG") && [[ -z $pending ]] ;;
  esac
}

# read_sysctl NAME: prints the value with spaces between its parts, where the kernel has tabs.
read_sysctl() {
  local value
  value=$(sysctl -n "$1" 2>>"$LOG") && printf '%s' "${value//[$'\t\n']/ }"
}

# set_sysctls: sets the sysctls now, and writes them to SYSCTLS, our file in /etc/sysctl.d, for each boot. The kubelet normally sets the
# vm.* and kernel.* values itself, but with protectKernelDefaults it demands that they are set already.
set_sysctls() {
  local network=(net.bridge.bridge-nf-call-{iptables=1,ip6tables=1} net.ipv4.ip_forward=1)
  write_if_changed "$SYSCTLS" 0644 "$(printf '%s\n' "${network[@]}" vm.{overcommit_memory=1,panic_on_oom=0} \
    kernel.{panic=10,panic_on_oops=1} kernel.keys.root_{maxkeys=1000000,maxbytes=25000000})"
  run_logged sysctl -w "${network[@]}"
  # Only the network's values above must succeed. The others are only attempted, because they may be read-only if the host is a container.
  attempt sysctl -p "$SYSCTLS"
  attempt raise_inotify_limits
  add_sysctls_to_baseline
}

# add_sysctls_to_baseline: records the sysctls for `kubeadm-ha drift`, except for the values that this host does not let us set.
add_sysctls_to_baseline() {
  local setting now
  # A setting reads NAME=VALUE. It is recorded if the kernel has exactly this value.
  for setting in $(<"$SYSCTLS"); do
    now=$(sysctl -n "${setting%=*}" 2>>"$LOG") || continue
    [[ $now != "${setting#*=}" ]] || add_to_baseline sysctl "${setting%=*}" "$now"
  done
  # INOTIFY_LIMITS has the same form, but its values are minimums. A limit is recorded if the kernel has at least this value.
  for setting in "${INOTIFY_LIMITS[@]}"; do
    now=$(sysctl -n "${setting%=*}" 2>>"$LOG") || continue
    (($(as_number "${now:-0}") < $(as_number "${setting#*=}"))) || add_to_baseline limit "${setting%=*}" "${setting#*=}"
  done
}

# turn_swap_off: turns swap off, now and for later boots. Removing lines from /etc/fstab would not be enough, because systemd finds swap
# partitions by itself. All swap is turned on by swap.target, so that target is masked.
turn_swap_off() {
  if [[ $(systemctl is-enabled swap.target 2>>"$LOG") != masked ]]; then
    # The teardown unmasks the target only if this file says that we have masked it.
    write_if_changed "$STATE/swap-masked" 0600 yes
    run_logged systemctl mask swap.target
  fi
  # /proc/swaps has a heading, and then a line for each swap area in use.
  [[ $(wc -l </proc/swaps) -le 1 ]] || run_or_die "" "free some memory: the contents of the swap must fit into it" swapoff -a
  add_to_baseline swap swap.target
}
