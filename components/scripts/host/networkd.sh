# Keeps systemd-networkd from deleting what the cluster has set up. At each start, networkd deletes the addresses, routes and routing rules
# that it does not know. A reload does the same if netplan has rewritten its files, which netplan does at every `systemctl daemon-reload`.
# The step `prepare` runs on all hosts at once, so it must never reload networkd.
# Uses lib/commands.sh (RUN_AGAIN, run_or_die), lib/files.sh (write_file), lib/lib.sh (LOG, note), lib/wait.sh (wait_until).

# This file's name sorts first, because the first file that matches an interface decides.
NETWORKD_SETTINGS=/etc/systemd/network/00-kubeadm-ha.network
# networkd reads this file only when it starts.
NETWORKD_CONF=/etc/systemd/networkd.conf.d/kubeadm-ha.conf
# This file has the id of the networkd process that was running when its files changed.
NETWORKD_OUTDATED=/run/kubeadm-ha/networkd-outdated

# configure_networkd: writes our settings for networkd. It only restarts networkd on a host that serves no cluster yet. On other hosts the
# restart is left to `kubeadm-ha maintenance`. If something else restarts networkd first, no harm is done: a starting networkd reads our
# settings before it deletes anything.
configure_networkd() {
  local file
  if [[ $ROLE != load-balancer ]]; then keep_networkd_from_pods; fi
  for file in $(networkd_files); do keep_addresses "$file"; done
  networkd_is_outdated || return 0
  # is-active succeeds if any of these services runs, which means that the host serves a cluster.
  systemctl is-active -q kubelet haproxy nginx keepalived || restart_networkd
}

# keep_networkd_from_pods: makes networkd ignore the pod network's interfaces and routes. If the host's configuration matches every Ethernet
# interface, networkd would also manage the interfaces of pods, and take them off their bridge.
keep_networkd_from_pods() {
  write_networkd_file "$NETWORKD_SETTINGS" "[Match]
Name=cni* flannel* veth* cali* vxlan.calico cilium* lxc* kube-*

[Link]
Unmanaged=yes"
  write_networkd_file "$NETWORKD_CONF" "[Network]
ManageForeignRoutes=no
ManageForeignRoutingPolicyRules=no"
}

# networkd_files: prints the .network files with which networkd has configured an interface. networkctl would need D-Bus.
networkd_files() {
  grep -hs '^NETWORK_FILE=' /run/systemd/netif/links/* | cut -d = -f 2- | sort -u || true
}

# keep_addresses NETWORK-FILE: adds a drop-in that makes networkd keep static addresses, such as a virtual IP. It uses the value `static`,
# because `yes` would also keep an expired DHCP lease. Two kinds of hosts get no drop-in: a host whose user has chosen a value, and a host
# with its root file system on the network, where networkd's default is `yes` already.
keep_addresses() {
  local name=${1##*/}
  local ours=/etc/systemd/network/$name.d/kubeadm-ha.conf
  if sets_keep_configuration "$1" || has_network_root; then
    rm -f "$ours"
  else
    write_networkd_file "$ours" "[Network]
KeepConfiguration=static"
  fi
}

# sets_keep_configuration NETWORK-FILE: succeeds if the file, or a drop-in of the user's, says what networkd keeps.
sets_keep_configuration() {
  grep -qsE --exclude=kubeadm-ha.conf '^\s*(KeepConfiguration|CriticalConnection)\s*=' "$1" \
    {/etc,/run,/usr/lib}/systemd/network/"${1##*/}".d/*.conf
}

has_network_root() {
  grep -qsE '^\S+\s+/\s+(nfs|\S+\s+\S*_netdev)' /proc/mounts /etc/fstab
}

# write_networkd_file PATH TEXT: writes the file. If that is a change, it records that the running networkd is outdated.
write_networkd_file() {
  write_file "$1" 0644 mark_networkd_outdated <<<"# Written by kubeadm-ha.
$2" || true
}

mark_networkd_outdated() {
  main_pid_of systemd-networkd >"$NETWORKD_OUTDATED"
}

# networkd_is_outdated: succeeds if networkd runs, and has not started since its files changed.
networkd_is_outdated() {
  # The pattern [1-9]* excludes the id 0, which was recorded if networkd did not run.
  [[ -f $NETWORKD_OUTDATED && $(<"$NETWORKD_OUTDATED") == [1-9]* && $(<"$NETWORKD_OUTDATED") == "$(main_pid_of systemd-networkd)" ]]
}

# main_pid_of SERVICE: prints the id of the service's main process, or 0 if the service does not run.
main_pid_of() {
  systemctl show --property=MainPID --value "$1" 2>>"$LOG"
}

# restart_networkd: restarts networkd, and waits for the host's addresses, because networkd asks a DHCP server for them again.
restart_networkd() {
  local before
  before=$(leased_addresses)
  run_or_die "systemd-networkd does not start again" "journalctl -u systemd-networkd; then $RUN_AGAIN" systemctl restart systemd-networkd
  [[ -n $before ]] || return 0
  sleep 2
  wait_until 60 "the host's addresses" has_leases "$before" || note "these addresses have not all come back: ${before//$'\n'/ }"
}

leased_addresses() {
  ip -4 -oneline address show dynamic | awk '{ print $4 }' | sort
}

# has_leases ADDRESSES: succeeds if the host has exactly these addresses from DHCP.
has_leases() {
  [[ $(leased_addresses) == "$1" ]]
}

# remove_networkd_files: removes our settings, which networkd forgets at its next start. A reload now could cut this host off.
remove_networkd_files() {
  local file
  rm -f "$NETWORKD_SETTINGS"
  for file in "$NETWORKD_CONF" /etc/systemd/network/*.network.d/kubeadm-ha.conf; do
    rm -f "$file"
    rmdir "${file%/*}" 2>/dev/null || true
  done
}
