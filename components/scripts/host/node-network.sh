# Fits a node's own network services to pods.

# keep_networkd_away: where somebody's configuration of systemd-networkd matches every Ethernet interface, it also manages those of pods,
# and takes them off their bridge.
keep_networkd_away() {
  if write_file "$NETWORKD_SETTINGS" 0644; then reload_networkd; fi <<<"# Written by kubeadm-ha.
[Match]
Name=cni* flannel* veth* cali* vxlan.calico cilium* lxc* kube-*

[Link]
Unmanaged=yes"
}

# provide_resolv_conf: all kubelets read systemd-resolved's list of name servers, because it has no local address. Where
# systemd-resolved does not run, its path becomes a link to /etc/resolv.conf.
provide_resolv_conf() {
  # A file that is there stays, and systemd-resolved replaces the link.
  write_if_changed "$TMPFILES" 0644 "L $RESOLV_CONF - - - - /etc/resolv.conf"
  run_logged systemd-tmpfiles --create "$TMPFILES"
}
