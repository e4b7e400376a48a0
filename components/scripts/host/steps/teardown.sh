# Removes from a host everything that kubeadm-ha put there. It never talks to the cluster, acts only on a host whose marker is this
# very host's, and succeeds on a clean or a half-prepared one.
: "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${LOGIN_USER:?}"

# A step that still runs here would undo the teardown, so take_lock ends it.
export TAKE_OVER=yes

main() {
  if [[ ! -f $MARKER ]]; then
    note "nothing of ours here"
    # An interrupted preparation or teardown may have left the scripts and a half-written marker.
    [[ -n $(find "$STATE" -type f ! -name 'marker.*' 2>>"$LOG" || true) ]] || remove_our_folders
    return
  fi
  if [[ $(owner) != "$CLUSTER_ID $HOST_NAME $ROLE" ]]; then
    note "this machine now belongs to $(owner): left as it is"
    return
  fi
  unschedule backup
  unschedule renew-certificates
  unschedule approve-kubelets
  clean_role
  # The rules of the monitoring and of the firewall protect ports, so they stay until the services have ended.
  remove_monitoring
  remove_firewall
  remove_networkd_files
  allow_automatic_updates
  [[ ! -e /etc/hosts ]] || write_hosts_entries ""
  remove_packages
  clean_prometheus
  remove_folders
  remove_repository_keys
  note "clean"
  # The marker and the scripts go last, so that a teardown that is interrupted before can run again.
  find "$STATE" -mindepth 1 ! -path "$MARKER" -delete
  flush_to_disk
  remove_our_folders
}

# clean_role: each of these functions is in a file teardown-*.sh of its subject.
clean_role() {
  case $ROLE in
    load-balancer) clean_load_balancer ;;
    etcd) clean_etcd ;;
    control-plane)
      # The load balancer goes first, so that another one takes the virtual IP while this host still serves.
      clean_load_balancer
      clean_control_plane
      clean_node
      ;;
    worker) clean_node ;;
  esac
}

remove_our_folders() {
  rm -rf "$STATE"
  LOG=/dev/null
  # `run` goes first, so that begin-teardown.sh never uses scripts of which some are already deleted.
  rm -f "$SCRIPTS/run"
  rm -rf "$LIBRARY" /run/kubeadm-ha "$LOG_DIRECTORY" /usr/kubeadm-ha-aside
}

# Debian's packages of Prometheus leave their user and folders behind.
clean_prometheus() {
  brought prometheus-node-exporter || return 0
  # An interrupted installation leaves the service masked.
  attempt systemctl unmask --runtime prometheus-node-exporter
  if is_installed 'prometheus*'; then return; fi
  attempt userdel prometheus
  FOLDERS+=(/var/{lib,log}/prometheus)
}
