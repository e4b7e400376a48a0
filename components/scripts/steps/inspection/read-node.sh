# Prints what `kubeadm-ha adopt` cannot read in a node's files: how the kubelet and containerd run, and how they were installed. The output
# includes containerd's settings, which may have passwords.
# Uses containerd/containerd-version.sh (DROP_INS, config_version), inspection/sections.sh (part).
# Uses inspection/services.sh (RENEWAL_TIMER, command_of, has_renewal_timer, property), lib/dates.sh (epoch_seconds).
# Uses os/debian.sh (is_installed, package_keys, package_origins, package_sources).
: "${HOST_NAME:?}"

main() {
  part facts facts
  part kubelet-command command_of kubelet
  part containerd-command command_of containerd
  # containerd's effective settings are printed three times: with the host's file, with no settings, and with only the drop-ins. That lets
  # `adopt` tell where a setting comes from.
  part containerd-now containerd_dump /etc/containerd/config.toml
  part containerd-defaults containerd_dump /dev/stdin <<<'version = 2'
  part containerd-drop-ins containerd_dump /dev/stdin <<<"version = $(config_version)
imports = [\"$DROP_INS/*.toml\"]"
  # This is containerd's default OCI spec for containers.
  part runtime-spec ctr oci spec </dev/null
  part images timeout 30 ctr -n k8s.io images ls -q </dev/null
  # A host without the official repository of Kubernetes gets its packages from a mirror. The stack needs that mirror's address and key.
  if ! package_sources | grep -q 'pkgs\.k8s\.io'; then
    part apt-origins package_origins kubeadm
    part apt-keys package_keys
  fi
}

# facts: prints a line `KIND VALUE` for each thing that matters to an adoption, such as `package kubeadm` or `cgroup v1`. The kinds are
# listed in cli/commands/adopt/nodes/inventory.ts.
facts() {
  local name file
  for name in kubeadm kubelet kubectl containerd containerd.io; do
    if is_installed "$name"; then echo "package $name"; fi
  done
  for name in kubeadm kubelet kubectl containerd; do
    if file=$(command -v "$name"); then echo "program $file"; fi
  done
  # A `unit` is a systemd unit or drop-in below /etc that kubeadm-ha has not written.
  for name in kubelet containerd; do
    for file in $(property "$name" FragmentPath) $(property "$name" DropInPaths); do
      [[ $file != /etc/* || ${file##*/} == kubeadm-ha* ]] || echo "unit $file"
    done
  done
  # The kubelet reads the logins for registries from these files.
  for file in /var/lib/kubelet/config.json /.docker/config.json; do
    [[ ! -f $file ]] || grep -q 'Written by kubeadm-ha' "$file" || echo "logins $file"
  done
  if has_renewal_timer; then echo "timer $RENEWAL_TIMER"; fi
  echo "kill-mode $(property containerd KillMode)"
  awk 'NR > 1 { print "swap", $1 }' /proc/swaps
  [[ -e /sys/fs/cgroup/cgroup.controllers ]] || echo "cgroup v1"
  # With systemd-resolved, kubeadm would give the kubelet this file, which only matters if /etc/resolv.conf is another file.
  file=/run/systemd/resolve/resolv.conf
  [[ ! -e $file || $file -ef /etc/resolv.conf ]] || echo "resolver systemd"
  if grep -qiE '^(export +)?https?_proxy=.' /etc/environment; then echo "proxy host"; fi
  if grep -qziE '^https?_proxy=.' "/proc/$(property containerd MainPID)/environ"; then echo "proxy containerd"; fi
  cgroup_drivers
  # `edited` means that config.toml has changed since containerd started, so containerd may run with other settings.
  if (($(stat -c %Y /etc/containerd/config.toml || echo 0) > $(start_of containerd))); then echo "edited containerd"; fi
}

# cgroup_drivers: asks the running containers, because config.toml may say systemd although nobody has restarted containerd.
# Exception for cgroup_drivers: a node of another installer may have no jq.
cgroup_drivers() {
  local file
  for file in /run/containerd/io.containerd.runtime.v2.task/k8s.io/*/options.json; do
    [[ -f $file ]] || continue
    if grep -q '"systemd_cgroup": *true' "$file"; then echo "driver systemd"; else echo "driver cgroupfs"; fi
  done | sort -u
}

# start_of SERVICE: prints when the service has started, in seconds since 1970, or the present time if that is not known.
start_of() {
  property "$1" ExecMainStartTimestamp | epoch_seconds || date +%s
}

# containerd_dump FILE: prints containerd's effective settings with this file, whatever the file's version is and whatever it imports.
containerd_dump() {
  containerd -l fatal -c "$1" config dump
}
