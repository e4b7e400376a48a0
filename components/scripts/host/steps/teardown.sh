# Removes everything that kubeadm-ha has put on a host, when the host leaves the stack or the stack is destroyed. It never talks to the
# cluster, only acts if the host's marker names this cluster, name and role, and also succeeds on a clean or a half-prepared host.
# Uses control-plane/teardown-control-plane.sh (clean_control_plane), etcd/teardown-etcd.sh (clean_etcd).
# Uses host/firewall.sh (remove_firewall), host/hosts-file.sh (write_hosts_entries), host/monitoring.sh (remove_monitoring).
# Uses host/networkd.sh (remove_networkd_files), host/teardown-folders.sh (empty, has_mounts_below, remove_folders, unmount_below).
# Uses host/teardown-limits.sh (report_leftovers, unreported_leftovers, within), lib/commands.sh (attempt), lib/flush.sh (flush_to_disk).
# Uses lib/lib.sh (note, owner), lib/schedule.sh (unschedule), load-balancer/teardown-load-balancer.sh (clean_load_balancer).
# Uses node/teardown-node.sh (clean_node), os/debian-repositories.sh (remove_repository_keys).
# Uses os/debian-updates.sh (allow_automatic_updates), os/debian.sh (is_installed, remove_packages), os/packages.sh (installed_by_us).
: "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${LOGIN_USER:?}"

# A step that still runs here would undo the teardown. With TAKE_OVER, the teardown ends the step that holds the host's lock.
export TAKE_OVER=yes

main() {
  tear_down
  # run_step would flush without a time limit.
  # shellcheck disable=SC2034
  FLUSH_AT_END=no
  within 60 '' flush_to_disk
}

# tear_down: does the work. `within SECONDS WHAT COMMAND...` gives up a part that hangs, and adds WHAT to LEFTOVERS (teardown-limits.sh).
tear_down() {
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
  within 60 "the timer of the backups" unschedule backup
  within 60 "the timer that renews certificates" unschedule renew-certificates
  within 60 "the timer that approves certificates" unschedule approve-kubelets
  clean_role
  # The rules of the monitoring and of the firewall protect ports, so they stay until the services have ended.
  within 60 "the monitoring" remove_monitoring
  within 60 "the firewall" remove_firewall
  within 60 "the settings for the network and for updates" remove_host_settings
  # An interrupted preparation of an earlier release may have left etcd's image mounted.
  within 15 "the mounts below $STATE" unmount_below "$STATE/"
  # If something had to stay, so do the packages: a package's script would wait for a service that does not stop, and the next teardown
  # needs the programs.
  if [[ -n $(unreported_leftovers) ]]; then
    LEFTOVERS+=("the packages")
  else
    within 600 "the packages" remove_packages
    within 60 "the user of Prometheus" clean_prometheus
  fi
  within 60 "empty directories" remove_folders
  # This ends the step if there are leftovers that no earlier teardown has reported.
  report_leftovers
  remove_repository_keys
  if ((${#LEFTOVERS[@]} == 0)); then note "clean"; else note "ended, and has left: $(printf '%s; ' "${LEFTOVERS[@]}")"; fi
  # The marker and the scripts go last, so that a teardown that is interrupted before can run again.
  has_mounts_below "$STATE/" || find "$STATE" -mindepth 1 ! -path "$MARKER" -delete
  within 60 '' flush_to_disk
  remove_our_folders
}

# clean_role: removes what is special to the host's role. The functions are in the files teardown-*.sh of their subjects.
clean_role() {
  case $ROLE in
    load-balancer) within 60 "the load balancer" clean_load_balancer ;;
    etcd) within 60 "etcd and its data" clean_etcd ;;
    control-plane)
      # The load balancer goes first, so that another one takes the virtual IP while this host still serves.
      within 60 "the load balancer" clean_load_balancer
      clean_control_plane
      clean_node
      ;;
    worker) clean_node ;;
  esac
}

remove_host_settings() {
  remove_networkd_files
  allow_automatic_updates
  [[ ! -e /etc/hosts ]] || write_hosts_entries ""
}

remove_our_folders() {
  if has_mounts_below "$STATE/"; then empty "$STATE"; else rm -rf "$STATE"; fi
  LOG=/dev/null
  # `run` goes first, so that begin-teardown.sh never uses scripts of which some are already deleted.
  rm -f "$SCRIPTS/run"
  rm -rf "$LIBRARY" /run/kubeadm-ha "$LOG_DIRECTORY" /usr/kubeadm-ha-aside
}

# clean_prometheus: removes the user and the directories that Debian's packages of Prometheus leave behind, if we installed the exporter.
clean_prometheus() {
  installed_by_us prometheus-node-exporter || return 0
  # An interrupted installation leaves the service masked.
  attempt systemctl unmask --runtime prometheus-node-exporter
  if is_installed 'prometheus*'; then return; fi
  attempt userdel prometheus
  # remove_folders later removes the directories in FOLDERS that are empty.
  FOLDERS+=(/var/{lib,log}/prometheus)
}
