# Gives the pods of a node a usable list of name servers. The preparation calls this.
# Uses lib/commands.sh (run_logged), lib/files.sh (write_if_changed).

# The kubelet reads the name servers from RESOLV_CONF. Without systemd-resolved, the rule in TMPFILES makes that a link to /etc/resolv.conf.
TMPFILES=/etc/tmpfiles.d/kubeadm-ha.conf
RESOLV_CONF=/run/systemd/resolve/resolv.conf

# provide_resolv_conf: makes sure that RESOLV_CONF exists. All kubelets read this file of systemd-resolved, because it lists the real name
# servers and no loopback address. Where systemd-resolved does not run, the path becomes a link to /etc/resolv.conf.
provide_resolv_conf() {
  # This rule for systemd-tmpfiles creates the link at each boot, unless the file exists. If systemd-resolved starts, it replaces the link.
  write_if_changed "$TMPFILES" 0644 "L $RESOLV_CONF - - - - /etc/resolv.conf"
  run_logged systemd-tmpfiles --create "$TMPFILES"
}
