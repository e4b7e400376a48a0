# Removes everything that kubeadm-ha has put on a host, when the host leaves the stack or the stack is destroyed. It never talks to the
# cluster, only acts if the host's marker names this cluster, name and role, and also succeeds on a clean or a half-prepared host.
# Uses control-plane/teardown-control-plane.sh (clean_control_plane), etcd/teardown-etcd.sh (clean_etcd).
# Uses host/firewall.sh (remove_firewall), host/hosts-file.sh (write_hosts_entries), host/monitoring.sh (remove_monitoring).
# Uses host/networkd.sh (remove_networkd_files), host/teardown-folders.sh (empty, has_mounts_below, unmount_below).
# Uses host/teardown-limits.sh (add_leftover, note_leftovers, remove_at_end, remove_folders, report_leftovers, unreported_leftovers).
# Uses host/teardown-limits.sh (within), lib/commands.sh (attempt), lib/flush.sh (flush_to_disk).
# Uses lib/lib.sh (LIBRARY, LOG, LOG_DIRECTORY, MARKER, SCRIPTS, STATE, at_end, note, owner), lib/lock.sh (take_over_lock).
# Uses lib/schedule.sh (unschedule), load-balancer/teardown-load-balancer.sh (clean_load_balancer), node/teardown-node.sh (clean_node).
# Uses os/debian-repositories.sh (remove_repository_keys), os/debian-updates.sh (allow_automatic_updates).
# Uses os/debian.sh (is_installed, remove_packages), os/packages.sh (installed_by_us), roster/standing-down.sh (unwatch_roster).
: "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${LOGIN_USER:?}"

# A step that still runs here would undo the teardown.
take_over_lock

main() {
  tear_down
  # run_step, which calls main, would flush the disks afterwards without a time limit. That is turned off in favor of a flush with a limit.
  at_end :
  within 60 '' flush_to_disk
}

tear_down() {
  if [[ ! -f $MARKER ]]; then
    note "nothing of ours here"
    # An interrupted preparation or teardown may have left the scripts and a half-written marker. They go if STATE has no other files.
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
  within 60 "the timer that restores flushed rules" unschedule restore-rules
  within 60 "the check of the roster" unwatch_roster
  clean_role
  # The rules of the monitoring and of the firewall protect ports, so they stay until the services have ended.
  within 60 "the monitoring" remove_monitoring
  within 60 "the firewall" remove_firewall
  within 60 "the settings for the network and for updates" remove_host_settings
  # An interrupted preparation of an earlier release may have left etcd's image mounted.
  within 15 "the mounts below $STATE" unmount_below "$STATE/"
  # If something could not be removed, the packages stay too. A package's removal script would wait for a service that does not stop, and
  # the next teardown needs the programs. Leftovers that an earlier teardown has reported since the last boot no longer count.
  if [[ -n $(unreported_leftovers) ]]; then
    add_leftover "the packages"
  else
    within 600 "the packages" remove_packages
    within 60 "the user of Prometheus" clean_prometheus
  fi
  within 60 "empty directories" remove_folders
  # This fails the step if there are leftovers that no earlier teardown has reported. A repeated teardown thus gets past this point.
  report_leftovers
  remove_repository_keys
  note_leftovers
  # The marker and the scripts go last, so that a teardown that is interrupted before can run again.
  has_mounts_below "$STATE/" || find "$STATE" -mindepth 1 ! -path "$MARKER" -delete
  within 60 '' flush_to_disk
  remove_our_folders
}

# clean_role: removes what is special to the host's role.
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

# remove_our_folders: removes kubeadm-ha's own directories: its state with the marker, its scripts (in LIBRARY), its logs, and the files
# that `kubeadm-ha repair` has moved aside in /usr.
remove_our_folders() {
  if has_mounts_below "$STATE/"; then empty "$STATE"; else rm -rf "$STATE"; fi
  # The log's directory is deleted below.
  LOG=/dev/null
  # The script `run`, which starts the installed steps, goes first. So begin-teardown.sh never uses a half-deleted set of scripts.
  rm -f "$SCRIPTS/run"
  rm -rf "$LIBRARY" /run/kubeadm-ha "$LOG_DIRECTORY" /usr/kubeadm-ha-aside
}

# clean_prometheus: removes the user and the directories that Debian's packages of Prometheus leave behind, if we installed the exporter.
clean_prometheus() {
  installed_by_us prometheus-node-exporter || return 0
  # An interrupted installation leaves the service masked.
  attempt systemctl unmask --runtime prometheus-node-exporter
  # If any package of Prometheus is still installed, it needs the user.
  if is_installed 'prometheus*'; then return; fi
  attempt userdel prometheus
  remove_at_end /var/{lib,log}/prometheus
}
