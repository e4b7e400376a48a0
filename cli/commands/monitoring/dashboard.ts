// The Grafana dashboard that `kubeadm-ha monitoring` writes.
import { haproxyBackend } from "../../../components/render/loadBalancer/haproxy";
import { managedLoadBalancerOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { backupAgeOf, jobs, seriesOf } from "./jobs";

/** A panel of the dashboard: one query over time. */
interface Panel {
  readonly title: string;
  /** The query, in PromQL. */
  readonly expr: string;
  /** The name of each line, made of the query's labels. Default: its host. */
  readonly legend?: string;
  /** The unit of the values, as Grafana names it. Default: none. */
  readonly unit?: string;
}

/** PromQL for the 99th percentile of a histogram over five minutes, with one line for each value of `label`. */
const percentile99 = (buckets: string, label: string): string =>
  `histogram_quantile(0.99, sum by (le, ${label}) (rate(${buckets}[5m])))`;

/** Returns what the dashboard shows, in the order in which requests flow. */
function panelsOf(spec: NamedSpec): readonly Panel[] {
  const series = seriesOf(spec);
  const balancer = managedLoadBalancerOf(spec);
  const managesEtcd = spec.etcd.topology !== "existing";
  // HAProxy's metrics have the name of the backend, here that of the API servers, in the label `proxy`.
  const apiBackendMatcher = `proxy="${haproxyBackend}"`;
  const panels: Panel[] = [
    {
      title: "Alerts",
      expr: `sum by (alertname) (${series("ALERTS", 'alertstate="firing"')}) or vector(0)`,
      legend: "{{alertname}}",
    },
  ];
  if (balancer?.virtualIp !== undefined) {
    panels.push({
      title: "Who has the virtual IP",
      expr: series("node_network_address_info", `address="${balancer.virtualIp}"`),
    });
  }
  if (balancer?.kind === "haproxy") {
    panels.push(
      {
        title: "API servers that each load balancer reaches",
        expr: series("haproxy_backend_active_servers", apiBackendMatcher),
      },
      {
        title: "Connections through load balancers",
        expr: series("haproxy_backend_current_sessions", apiBackendMatcher),
      },
    );
  }
  panels.push(
    {
      title: "Requests to the API, by status",
      expr: `sum by (code) (rate(${series("apiserver_request_total", `job="${jobs.apiServer}"`)}[5m]))`,
      legend: "{{code}}",
      unit: "reqps",
    },
    {
      title: "Slowest 1 % of the requests to the API",
      expr: percentile99(
        series("apiserver_request_duration_seconds_bucket", 'verb!~"WATCH|CONNECT"'),
        "verb",
      ),
      legend: "{{verb}}",
      unit: "s",
    },
  );
  if (managesEtcd) {
    panels.push(
      {
        title: "etcd: size of the database",
        expr: series("etcd_mvcc_db_total_size_in_bytes"),
        unit: "bytes",
      },
      {
        title: "etcd: slowest 1 % of the writes to disk",
        expr: percentile99(series("etcd_disk_wal_fsync_duration_seconds_bucket"), "host"),
        unit: "s",
      },
      {
        title: "etcd: who is the leader",
        expr: series("etcd_server_is_leader"),
      },
    );
  }
  panels.push(
    {
      title: "Nodes that are not Ready",
      expr: `sum(${series("node_collector_unhealthy_nodes_in_zone")})`,
      legend: "nodes",
    },
    {
      title: "Processors that Kubernetes' components use",
      expr: `sum by (job) (rate(${series("process_cpu_seconds_total")}[5m]))`,
      legend: "{{job}}",
    },
    {
      title: "Memory that Kubernetes' components use",
      expr: `sum by (job) (${series("process_resident_memory_bytes")})`,
      legend: "{{job}}",
      unit: "bytes",
    },
    {
      title: "Space left on the fullest file system",
      expr: `min by (host) (${series("node_filesystem_avail_bytes", 'fstype!="tmpfs"', `job="${jobs.host}"`)} / ${series("node_filesystem_size_bytes")})`,
      unit: "percentunit",
    },
    {
      title: "Time until the first certificate expires",
      expr: `${series("kubeadm_ha_certificate_expiry_timestamp_seconds")} - time()`,
      unit: "s",
    },
  );
  if (managesEtcd) {
    panels.push({
      title: "Age of etcd's newest backup",
      expr: backupAgeOf(spec),
      legend: "age",
      unit: "s",
    });
  }
  return panels;
}

/** Two panels fit side by side, because Grafana's grid is 24 units wide. */
const panelSize = { w: 12, h: 8 };

/** Returns a dashboard that Grafana can import. The user chooses the data source there. */
export function dashboard(spec: NamedSpec): unknown {
  // Grafana replaces `${datasource}` with the user's choice for the variable that `templating` declares below.
  const datasource = { type: "prometheus", uid: "${datasource}" };
  return {
    title: `Kubernetes cluster ${spec.name}`,
    // Grafana refuses a uid with dots, or with more than 40 characters.
    uid: `kubeadm-ha-${spec.name.replaceAll(".", "_")}`.slice(0, 40),
    schemaVersion: 39,
    refresh: "30s",
    time: { from: "now-3h", to: "now" },
    templating: {
      list: [{ name: "datasource", label: "Data source", type: "datasource", query: "prometheus" }],
    },
    panels: panelsOf(spec).map(({ title, expr, legend = "{{host}}", unit = "none" }, i) => ({
      id: i + 1,
      type: "timeseries",
      title,
      datasource,
      gridPos: { ...panelSize, x: (i % 2) * panelSize.w, y: Math.floor(i / 2) * panelSize.h },
      fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
      targets: [{ refId: "A", datasource, expr, legendFormat: legend }],
    })),
  };
}
