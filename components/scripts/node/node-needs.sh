# Gives a node, during its preparation, the packages, kernel modules and sysctls that the user has listed in `nodes` or in the node's pool.
# NODE_PACKAGES and NODE_MODULES have names, separated by spaces. NODE_SYSCTLS has a line `NAME=VALUE` for each sysctl.
# Uses lib/baseline.sh (add_to_baseline), lib/commands.sh (RUN_AGAIN, run_or_die), lib/files.sh (write_if_changed), lib/lib.sh (LOG, die).
# Uses node/kernel.sh (feature_present, read_sysctl), os/debian.sh (install_by_exact_names, missing_packages).
# Reads the parameters NODE_MODULES, NODE_PACKAGES, NODE_SYSCTLS.

NODE_MODULES_FILE=/etc/modules-load.d/kubeadm-ha-nodes.conf
# A boot reads the files in sysctl.d in the order of their names. This file must follow our own 99-zz-kubeadm-ha.conf, which turns IP
# forwarding on: that resets other sysctls, and would undo the user's values.
NODE_SYSCTLS_FILE=/etc/sysctl.d/99-zzz-kubeadm-ha.conf
# The advice in this file's error messages.
CORRECT_NEEDS="correct it in \`nodes\` or in this node's pool"

# provide_node_needs: installs packages, loads modules, and sets sysctls. A package may bring a module, and a module may bring a sysctl,
# hence this order. A failure ends the step before keep_for_boot, so a boot only repeats what has worked.
provide_node_needs() {
  local module name value
  install_node_packages
  for module in $NODE_MODULES; do load_node_module "$module"; done
  keep_for_boot "$NODE_MODULES_FILE" "${NODE_MODULES// /$'\n'}"
  while IFS='=' read -r name value; do
    [[ -z $name ]] || set_node_sysctl "$name" "$value"
  done <<<"$NODE_SYSCTLS"
  keep_for_boot "$NODE_SYSCTLS_FILE" "$NODE_SYSCTLS"
}

# install_node_packages: installs the user's packages. Unlike our own packages, they may start their services.
install_node_packages() {
  local package packages
  [[ -n $NODE_PACKAGES ]] || return 0
  read -ra packages <<<"$NODE_PACKAGES"
  install_by_exact_names "if a name is wrong, $CORRECT_NEEDS" "${packages[@]}"
  for package in "${packages[@]}"; do
    # apt also accepts a name that another package only provides. No package of that name is installed then, so it still counts as missing.
    [[ -z $(missing_packages "$package") ]] ||
      die "$package is only another name of a package" "find the real name in $LOG on the host, and $CORRECT_NEEDS"
    add_to_baseline package "$package"
  done
}

# load_node_module NAME: loads the module, unless it is loaded or built in. A blacklisted module ends the step, because
# the next boot would not load it.
load_node_module() {
  feature_present "$1" || run_or_die "the kernel module $1 cannot be loaded" \
    "$CORRECT_NEEDS, or add the package that has it to \`packages\`" modprobe --use-blacklist "$1"
  # modprobe also succeeds if it has skipped a disabled module, so the result is checked.
  feature_present "$1" || die "the kernel module $1 is disabled on this host" \
    "remove its \`blacklist\` or \`install\` line, which \`modprobe --showconfig\` prints, then $RUN_AGAIN"
  add_to_baseline module "$1"
}

# set_node_sysctl NAME VALUE: sets the sysctl and records it in the baseline, or ends the step.
set_node_sysctl() {
  local now said
  now=$(read_sysctl "$1") || die "the kernel has no sysctl $1" "$CORRECT_NEEDS, or add the module that has it to \`kernelModules\`"
  if [[ $now != "$2" ]]; then
    # sysctl exits with 0 after some errors, such as a read-only file system. So any output counts as an error, too.
    if ! said=$(sysctl -q -w "$1=$2" 2>&1) || [[ -n $said ]]; then die "the sysctl $1 cannot be set to $2: $said" "$CORRECT_NEEDS"; fi
    # The kernel may round a value, or spell it differently.
    now=$(read_sysctl "$1")
  fi
  add_to_baseline sysctl "$1" "$now"
}

# keep_for_boot FILE LINES: writes the lines into a file that each boot reads, or removes the file if there are no lines.
keep_for_boot() {
  if [[ -n $2 ]]; then
    write_if_changed "$1" 0644 "# Written by kubeadm-ha."$'\n'"$2"
  elif [[ -f $1 ]]; then
    rm "$1"
  fi
}
