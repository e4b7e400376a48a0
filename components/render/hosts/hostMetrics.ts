// Builds the files with which a host serves metrics for the setting `monitoring`: the exporter's unit, and the rules that limit its
// readers.
import { metricsPorts } from "../../../config/facts/ports";
import { header } from "../../text/header";

/** The nftables table that protects the metrics, and the file that it is loaded from. */
export const metricsTable = "inet kubeadm-ha-metrics";
export const metricsRulesFile = "/etc/kubeadm-ha-metrics.nft";

/** The in-memory directory with the metrics that the host itself writes (components/scripts/host/steps/write-metrics.sh). */
export const ownMetricsDirectory = "/run/kubeadm-ha-metrics";

/**
 * Builds nftables rules that let only the readers reach metrics that have no password. The set has `typeof`, because the nft of older
 * kube-proxy images crashes at a set with `type`.
 *
 * etcd serves its metrics over plain HTTP, because over HTTPS, Prometheus would need a client certificate with full access to etcd.
 *
 * @param ports the ports at which the host serves such metrics.
 * @param readers addresses and networks, which may overlap.
 */
export function metricsRules(ports: readonly number[], readers: readonly string[]): string {
  const toMetrics = `tcp dport { ${ports.join(", ")} }`;
  // The first `table` line creates the table if it is missing, so that `delete` cannot fail.
  return `# Written by kubeadm-ha.
table ${metricsTable}
delete table ${metricsTable}
table ${metricsTable} {
  set readers {
    typeof ip saddr
    flags interval
    auto-merge
    elements = { ${readers.join(", ")} }
  }
  chain input {
    type filter hook input priority filter; policy accept;
    iif lo accept
    ${toMetrics} ip saddr != @readers drop
    ${toMetrics} meta nfproto ipv6 drop
  }
}
`;
}

/** What the exporter of a host reads beside its file systems, addresses, clock and {@link ownMetricsDirectory}. */
export interface ExporterSettings {
  readonly address: string;
  /** Services whose state and restarts are read. */
  readonly services: readonly string[];
}

/**
 * Builds the systemd unit of Prometheus' node exporter, with few collectors. The unit of Debian's package is left to the user. After a
 * boot, this unit loads the rules before anything serves metrics. The `+` runs those commands as root.
 */
export function exporterUnit({ address, services }: ExporterSettings): string {
  const flags = [
    `--web.listen-address=${address}:${metricsPorts.host}`,
    "--web.disable-exporter-metrics",
    "--collector.disable-defaults",
    "--collector.filesystem",
    "--collector.netdev",
    "--collector.netdev.address-info",
    "--collector.timex",
    "--collector.textfile",
    `--collector.textfile.directory=${ownMetricsDirectory}`,
    ...(services.length > 0
      ? [
          "--collector.systemd",
          "--collector.systemd.enable-restarts-metrics",
          `--collector.systemd.unit-include=(${services.join("|")}).service`,
        ]
      : []),
  ];
  return `${header}
[Unit]
Description=Metrics of this host for Prometheus, and who may read metrics here
Wants=network-online.target
After=network-online.target nftables.service
Before=haproxy.service etcd.service kubelet.service
StartLimitIntervalSec=0

[Service]
User=prometheus
ExecStartPre=+/usr/sbin/nft -f ${metricsRulesFile}
ExecStartPre=+/usr/bin/mkdir -p ${ownMetricsDirectory}
ExecStart=/usr/bin/prometheus-node-exporter \\
  ${flags.join(" \\\n  ")}
Restart=always
RestartSec=2

[Install]
WantedBy=multi-user.target
`;
}
