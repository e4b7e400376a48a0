#!/bin/bash
# Runs on the building machine, in a mount namespace of its own: turns an unpacked Debian 12 host into one that imitates Ubuntu 24.04.
# usage: customize.sh ROOT FILES ARCHIVES
# FILES is a folder to lay over the root, and ARCHIVES a folder with the packages and all that they need.
set -euo pipefail

install_packages() { # ROOT ARCHIVES
  local root=$1 archives=$2
  mount -t proc proc "$root/proc"
  mkdir -p "$root/dev"
  mount -t tmpfs tmpfs "$root/dev"
  mknod -m 666 "$root/dev/null" c 1 3
  mknod -m 666 "$root/dev/urandom" c 1 9
  mount --bind "$archives" "$root/mnt"
  # No package may start its service here.
  printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
  chmod 755 "$root/usr/sbin/policy-rc.d"
  # This machine's folder for temporary files does not exist below the root.
  chroot "$root" env -u TMPDIR DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C.UTF-8 \
    sh -c 'apt-get --quiet --yes -o Dpkg::Use-Pty=false -o Dpkg::Options::=--force-unsafe-io install /mnt/*.deb'
  rm "$root/usr/sbin/policy-rc.d"
  umount "$root"/{mnt,dev,proc}
}

main() {
  local root=$1 files=$2
  install_packages "$root" "$3"

  cp -r --no-preserve=ownership "$files/." "$root/"
  echo '# The sources are in /etc/apt/sources.list.d/ubuntu.sources.' >"$root/etc/apt/sources.list"
  ln -sfn ../run/systemd/resolve/stub-resolv.conf "$root/etc/resolv.conf"
  # The kernel's log is that of the lab's machine.
  sed -i '/imklog/d' "$root/etc/rsyslog.conf"

  local systemctl=(systemctl --quiet --root "$root")
  "${systemctl[@]}" unmask systemd-logind
  "${systemctl[@]}" disable ssh.service apt-daily.timer apt-daily-upgrade.timer
  "${systemctl[@]}" enable ssh.socket systemd-resolved
  # The lab reads the host key before the first connection starts the SSH server.
  "${systemctl[@]}" add-wants multi-user.target ssh-host-keys.service
  # The machine's disks and swap are none of a container's business.
  "${systemctl[@]}" mask swap.target fstrim.timer e2scrub_all.timer e2scrub_reap.service

  rm -f "$root/var/lib/dbus/machine-id" "$root"/var/cache/apt/*.bin
  : >"$root/etc/machine-id"
}

main "$@"
