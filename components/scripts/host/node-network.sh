# Fits a node's own network services to pods.
# Uses lib/commands.sh (run_logged), lib/files.sh (write_if_changed).

# provide_resolv_conf: all kubelets read systemd-resolved's list of name servers, because it has no local address. Where
# systemd-resolved does not run, its path becomes a link to /etc/resolv.conf.
provide_resolv_conf() {
  # A file that is there stays, and systemd-resolved replaces the link.
  write_if_changed "$TMPFILES" 0644 "L $RESOLV_CONF - - - - /etc/resolv.conf"
  run_logged systemd-tmpfiles --create "$TMPFILES"
}
