# What makes this host readable for Prometheus: an exporter, rules that keep everybody else out, and metrics that this host writes itself.

EXPORTER=kubeadm-ha-exporter
EXPORTER_UNIT_FILE=/etc/systemd/system/$EXPORTER.service
METRICS_RULES_FILE=/etc/kubeadm-ha-metrics.nft
NFTABLES_SETTINGS=/etc/systemd/system/nftables.service.d/kubeadm-ha-metrics.conf
# This folder is in memory, and the exporter's user can read it.
OWN_METRICS=/run/kubeadm-ha-metrics

# remove_monitoring: removes everything but the packages, which stay until the teardown.
remove_monitoring() {
  unschedule write-metrics
  if [[ -f $EXPORTER_UNIT_FILE ]]; then
    attempt systemctl disable --now "$EXPORTER"
    rm -f "$EXPORTER_UNIT_FILE"
    attempt systemctl daemon-reload
  fi
  if [[ -f $METRICS_RULES_FILE ]]; then
    attempt nft delete table inet kubeadm-ha-metrics
    rm -f "$METRICS_RULES_FILE" "$NFTABLES_SETTINGS"
    rmdir "${NFTABLES_SETTINGS%/*}" 2>>"$LOG" || true
    attempt systemctl daemon-reload
  fi
  rm -rf "$OWN_METRICS"
}
