# Sets up the setting `monitoring` on a host: starts an exporter for Prometheus, and keeps everybody else from the ports with metrics. The
# nftables rules come first, because later steps open such ports.
# METRICS_RULES is the text of the nftables rules, and EXPORTER_UNIT the text of the exporter's unit.
# Uses host/monitoring.sh (EXPORTER, EXPORTER_UNIT_FILE, METRICS_RULES_FILE), host/nftables.sh (keep_loaded).
# Uses lib/baseline.sh (add_service_to_baseline, add_to_baseline), lib/commands.sh (run_logged, run_or_die).
# Uses lib/files.sh (write_if_changed), lib/lib.sh (die), lib/reload.sh (reload_if_needed, write_unit), lib/schedule.sh (schedule).
# Uses lib/wait.sh (wait_until), os/packages.sh (installed_by_us).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${EXPORTER_PORT:?}" "${METRICS_RULES:?}" "${EXPORTER_UNIT:?}"

main() {
  if [[ ! -f $EXPORTER_UNIT_FILE ]]; then stop_packaged_exporter; fi
  write_if_changed "$METRICS_RULES_FILE" 0644 "$METRICS_RULES"
  run_or_die "nftables rejects the rules for metrics" "" nft -f "$METRICS_RULES_FILE"
  add_to_baseline nftables "inet kubeadm-ha-metrics"
  keep_loaded "$METRICS_RULES_FILE"
  # A timer runs the step write-metrics every two minutes, with these parameters. Its first run begins at once.
  schedule write-metrics '*:0/2' "HOST_NAME=$HOST_NAME
ADDRESS=$ADDRESS"
  run_logged systemctl start --no-block kubeadm-ha-write-metrics
  # The exporter is only restarted if write_unit has changed its unit.
  write_unit "$EXPORTER_UNIT_FILE" "$EXPORTER" <<<"${EXPORTER_UNIT%$'\n'}"
  reload_if_needed "$EXPORTER" systemctl restart "$EXPORTER"
  systemctl is-enabled -q "$EXPORTER" || run_logged systemctl enable "$EXPORTER"
  run_logged systemctl start "$EXPORTER"
  add_service_to_baseline "$EXPORTER"
  wait_until 20 "the exporter" exporter_answers ||
    die "the exporter of this host's metrics does not answer at $ADDRESS:$EXPORTER_PORT" \
      "journalctl -u $EXPORTER; if another program has the port, move that one"
}

# stop_packaged_exporter: disables the package's own service, which Debian starts at each boot, at another port and with all collectors.
# The service stays if the user has installed the package.
stop_packaged_exporter() {
  if installed_by_us prometheus-node-exporter; then run_logged systemctl disable --now prometheus-node-exporter; fi
}

exporter_answers() {
  curl -sf -o /dev/null -m 3 "http://$ADDRESS:$EXPORTER_PORT/metrics"
}
