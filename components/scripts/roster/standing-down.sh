# Takes back a host that has stood down, and removes the units with which a host follows the roster (roster.sh).
# Uses lib/commands.sh (RUN_AGAIN, attempt, run_or_die), lib/flush.sh (end_work), lib/lib.sh (LOG, note), lib/schedule.sh (UNITS).
# Uses roster/roster.sh (ROSTER_ANSWERS, SERVICES_STOPPED, STOOD_DOWN).

# The first unit runs at the boot, before the host's services, and the second at each tick of its timer. They are two, because a service
# that restarts would wait for a running unit that is ordered before it.
ROSTER_AT_BOOT=kubeadm-ha-roster-at-boot
ROSTER_CHECK=kubeadm-ha-roster
# The drop-ins are not in /etc, because the takeover of an etcd member empties its directory there.
ROSTER_DROP_INS=/usr/local/lib/systemd/system
ROSTER_DROP_IN=kubeadm-ha-roster.conf

# watched_services: prints the services that STOOD_DOWN holds back, in the order in which they stop. The virtual IP goes first.
watched_services() {
  local service
  for service in keepalived haproxy nginx kubelet etcd; do
    [[ ! -f $ROSTER_DROP_INS/$service.service.d/$ROSTER_DROP_IN ]] || echo "$service"
  done
}

# check_roster_now: runs the check, or waits for the one that runs. Afterwards a host that must stand down has done so.
check_roster_now() {
  run_or_die "this host cannot finish standing down" "see journalctl -u $ROSTER_CHECK, then $RUN_AGAIN" systemctl start "$ROSTER_CHECK.service"
}

# end_standing_down: lets the services of a host that has stood down run again. Two stay stopped: etcd until its member joins again, and
# keepalived until the step configure-load-balancer has given it today's peers.
end_standing_down() {
  local service
  [[ -e $STOOD_DOWN ]] || return 0
  check_roster_now
  note "taking this host back"
  end_work "$STOOD_DOWN"
  rm -f "$SERVICES_STOPPED"
  for service in $(watched_services); do
    [[ $service == @(keepalived|etcd) ]] || attempt systemctl start "$service"
  done
}

# remove_roster_drop_in SERVICE
remove_roster_drop_in() {
  rm -f "$ROSTER_DROP_INS/$1.service.d/$ROSTER_DROP_IN"
  rmdir "$ROSTER_DROP_INS/$1.service.d" "$ROSTER_DROP_INS" "${ROSTER_DROP_INS%/*}" 2>/dev/null || true
}

# unwatch_roster: removes the units and the drop-ins. It starts no service.
unwatch_roster() {
  local service
  [[ -e $UNITS/$ROSTER_CHECK.service ]] || return 0
  attempt systemctl disable --now "$ROSTER_CHECK.timer" "$ROSTER_AT_BOOT.service"
  attempt systemctl stop "$ROSTER_CHECK.service"
  # A failed unit stays in systemd's memory, even without its file.
  systemctl reset-failed "$ROSTER_CHECK.service" "$ROSTER_AT_BOOT.service" >>"$LOG" 2>&1 || true
  for service in $(watched_services); do remove_roster_drop_in "$service"; done
  rm -rf "$ROSTER_ANSWERS" "$SERVICES_STOPPED" "$UNITS/$ROSTER_AT_BOOT.service" "$UNITS/$ROSTER_CHECK".{timer,service}
  attempt systemctl daemon-reload
}
