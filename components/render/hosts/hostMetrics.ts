// Builds two files for the setting `monitoring`: the systemd unit of Prometheus' node exporter, and the nftables rules that say who may
// read a host's metrics.
import { metricsPorts } from "../../../config/facts/ports";
import { header } from "../../text/header";

/** The nftables table that protects the metrics, and the file that it is loaded from. */
export const metricsTable = "inet kubeadm-ha-metrics";
export const metricsRulesFile = "/etc/kubeadm-ha-metrics.nft";

/** The in-memory directory with the metrics that the host itself writes (components/scripts/steps/host/write-metrics.sh). */
export const ownMetricsDirectory = "/run/kubeadm-ha-metrics";

/**
 * Builds nftables rules that let only the `readers` reach the metrics that are served without authentication. These include etcd's metrics:
 * etcd serves them over plain HTTP, because for HTTPS Prometheus would need a client certificate with full access to etcd.
 *
 * @param ports the ports at which the host serves such metrics.
 * @param readers the IPv4 addresses and networks that may read them. They may overlap.
 */
export function metricsRules(ports: readonly number[], readers: readonly string[]): string {
  const toMetrics = `tcp dport { ${ports.join(", ")} }`;
  // The first `table` line creates the table if it is missing, so that `delete` cannot fail.
  // The set is declared with `typeof`, because the nft in older kube-proxy images crashes when the host has a set with `type`.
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

/** The settings of a host's exporter. Every exporter also reads the file systems, addresses, clock and {@link ownMetricsDirectory}. */
export interface ExporterSettings {
  /** The address at which the exporter listens. */
  readonly address: string;
  /** The systemd services whose state and number of restarts the exporter reports. */
  readonly services: readonly string[];
}

/**
 * Builds kubeadm-ha's own systemd unit for the node exporter, with few collectors. The unit in Debian's package stays free for the user.
 *
 * The unit also loads the rules of {@link metricsRules}. `Before=` makes that happen at a boot before another service serves metrics.
 * The `+` in `ExecStartPre` runs a command as root.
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
