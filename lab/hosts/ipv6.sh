#!/bin/bash
# Runs on a host as root after each start, if its stack has IPv6.
# usage: ipv6.sh settle ADDRESS [CLIENT...] | ipv6.sh await_router
set -euo pipefail

# start_unit NAME < TEXT: does nothing if the unit has this text already.
start_unit() {
  local unit=/etc/systemd/system/$1.service text
  text=$(cat && printf '\n[Install]\nWantedBy=multi-user.target')
  [[ $(cat "$unit" 2>/dev/null) != "$text" ]] || return 0
  printf '%s\n' "$text" >"$unit"
  systemctl --quiet enable "$1"
  systemctl restart "$1"
}

# add_address ADDRESS: a unit adds it at each boot, before the cluster's services start.
add_address() {
  start_unit lab-ipv6 <<UNIT
[Unit]
Description=The host's IPv6 address
Wants=network.target
Before=network.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip -6 address replace $1/64 dev eth0 nodad
UNIT
}

# announce_to CLIENT...: advertisements to all would also reach other stacks and the lab's machine. The route lasts only half a minute, so
# a host that stops accepting advertisements soon loses it. Hosts also drop it if the router does not forward.
announce_to() {
  printf 'interface eth0 { AdvSendAdvert on; MinRtrAdvInterval 3; MaxRtrAdvInterval 4; AdvDefaultLifetime 30; clients { %s}; };\n' \
    "$(printf '%s; ' "$@")" >/etc/radvd.conf
  start_unit lab-router <<UNIT
[Unit]
Description=Router advertisements for $*
After=network.target

[Service]
ExecStartPre=sysctl -w net.ipv6.conf.all.forwarding=1
ExecStart=/usr/local/sbin/radvd --nodaemon --logmethod stderr --config /etc/radvd.conf --pidfile /run/radvd.pid
Restart=always
UNIT
}

settle() {
  # Just after a start, systemd does not answer yet.
  until [ -S /run/systemd/private ]; do sleep 0.1; done
  # Where netplan configures the card, its file has the address.
  [ -d /etc/netplan ] || add_address "$1"
  (($# == 1)) || announce_to "${@:2}"
}

await_router() {
  until [[ -n $(ip -6 route show default) ]]; do
    if ((SECONDS > 60)); then
      echo "$(hostname) has no IPv6 default route after a minute; on the load balancer's host, see: journalctl -u lab-router" >&2
      exit 1
    fi
    sleep 0.2
  done
}

case $1 in
  settle) settle "${@:2}" ;;
  await_router) await_router ;;
esac </dev/null
exit
