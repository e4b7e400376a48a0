# Installs the units with which this host follows the cluster's roster, and takes the host back if it has stood down.
# SERVICES are those that must not run then. SERVERS are the API servers to ask until a roster lists the host.
# Uses backup/restore.sh (put_data_aside), lib/baseline.sh (add_service_to_baseline, add_to_baseline), lib/commands.sh (run_logged, unmask).
# Uses lib/files.sh (write_if_changed), lib/lib.sh (LIBRARY, PKI, SCRIPTS, STATE, owner), lib/schedule.sh (SCHEDULED, UNITS).
# Uses roster/roster.sh (KNOWN_ROSTER, ROSTER_CA, STOOD_DOWN, roster_digest).
# Uses roster/standing-down.sh (ROSTER_AT_BOOT, ROSTER_CHECK, ROSTER_DROP_IN, ROSTER_DROP_INS, check_roster_now, end_standing_down).
# Uses roster/standing-down.sh (remove_roster_drop_in, watched_services).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${IDENTITY:?}" "${CA_CERTIFICATE:?}" "${SERVERS:?}" "${SERVICES:?}"

main() {
  local cluster member
  cluster=$(roster_digest "$CLUSTER_ID")
  member=$(roster_digest "$CLUSTER_ID" "$HOST_NAME" "$IDENTITY")
  install -d -m 0700 "$PKI"
  write_if_changed "$ROSTER_CA" 0644 "$CA_CERTIFICATE"
  install_roster_units "$cluster $member \"$SERVERS\""
  # A host that has missed its own removal learns of it now, and not in the middle of this run. A new host has nothing to learn.
  [[ ! -f $KNOWN_ROSTER ]] || check_roster_now
  # Later steps start an etcd that has data, and two such members would form a quorum with the old data.
  if [[ -e $STOOD_DOWN && $(owner) == *" etcd" ]]; then put_data_aside; fi
  end_standing_down
  run_logged systemctl start "$ROSTER_CHECK.timer"
}

# install_roster_units ARGUMENTS: the arguments are those of must_stand_down, as one text.
install_roster_units() {
  local service ordered=''
  write_if_changed "$SCHEDULED/stand-down" 0600 "HOST_NAME=$HOST_NAME"
  write_if_changed "$UNITS/$ROSTER_CHECK.service" 0644 "$(roster_unit "$1" '')"
  for service in $(watched_services); do
    [[ " $SERVICES " == *" $service "* ]] || remove_roster_drop_in "$service"
  done
  for service in $SERVICES; do
    ordered+=" $service.service"
    write_if_changed "$ROSTER_DROP_INS/$service.service.d/$ROSTER_DROP_IN" 0644 "# Written by kubeadm-ha.
[Unit]
ConditionPathExists=!$STOOD_DOWN"
  done
  write_if_changed "$UNITS/$ROSTER_AT_BOOT.service" 0644 "$(roster_unit "$1" "Wants=network-online.target
After=network-online.target
Before=${ordered# }
")

[Install]
WantedBy=multi-user.target"
  write_if_changed "$UNITS/$ROSTER_CHECK.timer" 0644 "# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: when to check the roster

[Timer]
OnActiveSec=10
OnUnitActiveSec=10
AccuracySec=1

[Install]
WantedBy=timers.target"
  unmask "$ROSTER_CHECK.timer"
  unmask "$ROSTER_AT_BOOT.service"
  # `systemctl enable` also reloads systemd.
  run_logged systemctl enable "$ROSTER_CHECK.timer" "$ROSTER_AT_BOOT.service"
  add_service_to_baseline "$ROSTER_CHECK.timer"
  add_to_baseline enabled "$ROSTER_AT_BOOT.service"
}

# roster_unit ARGUMENTS ORDER-LINES: prints a service. Only its condition runs on a host that belongs to the cluster, and LogLevelMax keeps
# that out of the journal.
roster_unit() {
  cat <<UNIT
# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: stands down if the cluster has gone on without this host
RequiresMountsFor=$STATE $LIBRARY
$2
[Service]
Type=oneshot
ExecCondition=/bin/bash -c 'source $SCRIPTS/shared/roster.sh && must_stand_down $1'
ExecStart=$SCRIPTS/run stand-down
StandardInput=file:$SCHEDULED/stand-down
TimeoutStartSec=3min
LogLevelMax=notice
UNIT
}
