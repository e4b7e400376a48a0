#!/bin/bash
# Runs on a host as root after each start: configures it like an installer (its name, DNS, the user's SSH key), waits until it has
# created its host keys, and prints the public one. With a second network card the default route uses that card.
# usage: settle.sh USER PUBLIC_KEY RESOLV_CONF NETPLAN [SECOND_CARD_GATEWAY]
set -euo pipefail

replace() { # FILE MODE < TEXT
  cat >"$1.new"
  chmod "$2" "$1.new"
  mv "$1.new" "$1"
}

# Sets the host's name, its DNS and its default route, on a system that has no program for these.
configure_by_hand() { # NAME RESOLV_CONF GATEWAY
  local name=$1 resolv_conf=$2 gateway=$3
  # Only if the name is missing: the file may have been changed since the first start.
  if ! grep -qsw "$name" /etc/hosts; then
    printf '127.0.0.1\tlocalhost\n127.0.1.1\t%s\n::1\tlocalhost ip6-localhost ip6-loopback\n' "$name" | replace /etc/hosts 644
  fi
  printf '%s\n' "$resolv_conf" | replace /etc/resolv.conf 644

  if [ -n "$gateway" ]; then
    while ip route delete default 2>/dev/null; do :; done
    ip route add default via "$gateway" dev eth1
  fi
}

# The same on the system that imitates Ubuntu: cloud-init writes /etc/hosts, and networkd takes the cards over from podman.
configure_by_netplan() { # NETPLAN GATEWAY
  local netplan=$1 gateway=$2 file=/etc/netplan/50-cloud-init.yaml last=/var/lib/lab-netplan.yaml
  # Just after a start, systemd does not answer yet.
  until [ -S /run/systemd/private ]; do sleep 0.1; done
  # Only for the stage of cloud-init that SSH waits for, too. Its last stage goes on.
  systemctl start sysinit.target

  # Compared with the lab's own copy: the file may have been changed since the first start.
  if [ "$(cat "$last" 2>/dev/null)" != "$netplan" ]; then
    printf '%s\n' "$netplan" | replace "$file" 600
    systemctl daemon-reload
    systemctl restart systemd-networkd
    printf '%s\n' "$netplan" >"$last"
  fi
  /lib/systemd/systemd-networkd-wait-online --timeout 60 --interface eth0 ${gateway:+--interface eth1}
  # At every start podman gives each card a default route with this metric, which networkd leaves beside its own.
  while ip route delete default metric 100 2>/dev/null; do :; done
}

main() {
  local user=$1 public_key=$2 resolv_conf=$3 netplan=$4 gateway=${5:-}
  local name key=/etc/ssh/ssh_host_ed25519_key.pub
  name=$(hostname)

  if [ -d /etc/netplan ] && [ -d /var/lib/cloud/seed ]; then
    configure_by_netplan "$netplan" "$gateway"
  else
    configure_by_hand "$name" "$resolv_conf" "$gateway"
  fi

  local home
  home=$(getent passwd "$user" | cut -d: -f6)
  install -d -m 700 -o "$user" -g "$user" "$home/.ssh"
  printf '%s\n' "$public_key" | replace "$home/.ssh/authorized_keys" 600
  chown "$user:$user" "$home/.ssh/authorized_keys"

  local deadline=$((SECONDS + 120))
  until [ -s "$key" ]; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      echo "$name has not created its SSH host key within two minutes; see: journalctl -b" >&2
      exit 1
    fi
    sleep 0.1
  done
  cut -d' ' -f1,2 "$key"
}

main "$@" </dev/null
exit
