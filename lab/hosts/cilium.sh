#!/bin/bash
# Runs on a host as root after each start, if its stack has Cilium: makes up for what a container lacks, and protects the machine whose
# kernel it shares. Real machines need none of this.
set -euo pipefail

# Cilium's pods mount the BPF file system for the host, which needs shared mounts. systemd makes them so, except in a container.
# Cilium also sets two sysctls that belong to the whole machine, one of them until its next boot. It goes on if they are read-only.
install_unit() {
  local unit=/etc/systemd/system/lab-mounts.service
  [ ! -e "$unit" ] || return 0
  cat >"$unit" <<'UNIT'
[Unit]
Description=Mounts for Cilium in a container
Before=containerd.service kubelet.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount --bind -o ro /proc/sys/kernel/unprivileged_bpf_disabled /proc/sys/kernel/unprivileged_bpf_disabled
ExecStart=mount --bind -o ro /proc/sys/kernel/timer_migration /proc/sys/kernel/timer_migration
ExecStart=mount --make-rshared /

[Install]
WantedBy=multi-user.target
UNIT
}

# Cilium's pods ask for CAP_SYS_RESOURCE, and runc refuses a container with a capability that the machine lacks. Since Linux 5.11 Cilium
# does not use it. containerd finds this runc before that of a package.
install_runc() {
  local bounding wrapper=/usr/local/sbin/runc sys_resource=24
  bounding=$(awk '$1 == "CapBnd:" { print $2 }' /proc/1/status)
  if ((16#$bounding >> sys_resource & 1)); then return 0; fi
  cat >"$wrapper.new" <<'WRAPPER'
#!/bin/sh
# Takes CAP_SYS_RESOURCE, which this machine lacks, out of what a container or a command in it asks for.
before='' file=''
for argument; do
  case $before in
  --bundle) file=$argument/config.json ;;
  --process) file=$argument ;;
  esac
  before=$argument
done
if [ -f "$file" ]; then sed -i -e 's/,"CAP_SYS_RESOURCE"//g' -e 's/\["CAP_SYS_RESOURCE",\?/[/g' "$file"; fi
# Debian's runc is in /usr/sbin, and that of containerd.io in /usr/bin.
if [ -x /usr/sbin/runc ]; then exec /usr/sbin/runc "$@"; fi
exec /usr/bin/runc "$@"
WRAPPER
  chmod 755 "$wrapper.new"
  mv "$wrapper.new" "$wrapper"
}

main() {
  install_runc
  install_unit
  # Just after a start, systemd does not answer yet.
  until [ -S /run/systemd/private ]; do sleep 0.1; done
  systemctl --quiet enable --now lab-mounts.service
}

main </dev/null
exit
