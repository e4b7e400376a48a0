# Brings back what a flush of the packet filter, such as `nft flush ruleset`, has removed. A timer runs restore_tables on every host, and
# on nodes also restore_network_rules (network/flushed-network.sh). It runs often, so it loads few scripts, and logs only what it restores.
# It does not take the host's lock, which a step may hold for minutes.
# Uses host/firewall.sh (FIREWALL_RULES, FIREWALL_SERVICE, FIREWALL_TABLE), host/monitoring.sh (METRICS_RULES_FILE).
# Uses host/nftables.sh (drop_in_for, drops_packets), lib/baseline.sh (add_service_to_baseline), lib/commands.sh (run_logged).
# Uses lib/files.sh (write_if_changed), lib/lib.sh (SCRIPTS, STATE), lib/schedule.sh (UNITS).

# schedule_restore_of_rules ROLE: installs the timer. `unschedule restore-rules` removes it.
schedule_restore_of_rules() {
  local name=kubeadm-ha-restore-rules script sources='' network=''
  for script in lib nftables firewall monitoring flushed-rules; do sources+="source $SCRIPTS/shared/$script.sh; "; done
  if [[ $1 == control-plane || $1 == worker ]]; then
    network=$'\n'"ExecStart=-/bin/bash -c 'source $SCRIPTS/shared/flushed-network.sh; restore_network_rules'"
  fi
  write_if_changed "$UNITS/$name.service" 0644 "# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: restore the rules of the packet filter after a flush

[Service]
Type=oneshot
ExecStart=-/bin/bash -c '${sources}restore_tables'$network
TimeoutStartSec=1min
SyslogIdentifier=kubeadm-ha
SyslogLevel=notice
LogLevelMax=notice"
  write_if_changed "$UNITS/$name.timer" 0644 "# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: when to run restore-rules

[Timer]
OnActiveSec=15s
OnUnitActiveSec=15s
AccuracySec=1s

[Install]
WantedBy=timers.target"
  run_logged systemctl enable --now "$name.timer"
  add_service_to_baseline "$name.timer"
}

restore_tables() {
  restore_table "$FIREWALL_TABLE" "$FIREWALL_RULES" systemctl is-active -q "$FIREWALL_SERVICE"
  restore_table 'inet kubeadm-ha-metrics' "$METRICS_RULES_FILE" test -f "$(drop_in_for "$METRICS_RULES_FILE")"
  restore_table 'ip kubeadm-ha-vrrp' /etc/keepalived/kubeadm-ha.nft systemctl is-active -q keepalived
  restore_table 'ip kubeadm-ha-ports' "$STATE/closed-ports.nft" test -f /etc/systemd/system/kubelet.service.d/kubeadm-ha-ports.conf
}

# restore_table 'FAMILY TABLE' RULES-FILE COMMAND...: loads the file if the table has lost its rules, and the command says that the table is
# wanted. The command comes last, and whatever removes a table makes it fail first. So a table that is being removed never comes back.
restore_table() {
  if [[ -f $2 ]] && ! drops_packets "$1" && "${@:3}"; then
    echo "restore-rules: loading the flushed table $1 again"
    nft -f "$2" || true
  fi
}
