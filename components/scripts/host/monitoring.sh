# The step configure-monitoring gives a host an exporter for Prometheus, nftables rules that limit who may read metrics, and metrics that
# the host writes itself. This script has their paths, and the function with which the steps remove-monitoring and teardown remove them.
# Uses host/nftables.sh (unload_table), lib/commands.sh (attempt), lib/schedule.sh (unschedule).

EXPORTER=kubeadm-ha-exporter
EXPORTER_UNIT_FILE=/etc/systemd/system/$EXPORTER.service
METRICS_RULES_FILE=/etc/kubeadm-ha-metrics.nft
# This directory is in memory, and the exporter's user can read it.
OWN_METRICS=/run/kubeadm-ha-metrics

# remove_monitoring: removes everything but the packages, which stay until the teardown.
remove_monitoring() {
  unschedule write-metrics
  if [[ -f $EXPORTER_UNIT_FILE ]]; then
    attempt systemctl disable --now "$EXPORTER"
    rm -f "$EXPORTER_UNIT_FILE"
    attempt systemctl daemon-reload
  fi
  if [[ -f $METRICS_RULES_FILE ]]; then unload_table "$METRICS_RULES_FILE"; fi
  rm -rf "$OWN_METRICS"
}
