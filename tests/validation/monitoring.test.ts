import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { alertsOf } from "../../cli/commands/monitoring/alerts";
import { monitoringFiles } from "../../cli/commands/monitoring/files";
import { scrapeJobs } from "../../cli/commands/monitoring/jobs";
import { specOf } from "../support/spec";
import { stackFile, type Shape } from "../support/stackFile";

const access = { caCertificate: "ca\n", clientCertificate: "certificate\n", clientKey: "key\n" };
const shapes: Readonly<Record<string, Partial<Shape>>> = {
  "external etcd, two HAProxy with a virtual IP": { balancers: 2, virtualIp: true, etcd: 3 },
  "stacked etcd, one nginx": { kind: "nginx" },
};
const clusterOf = (shape: Partial<Shape> = {}) => ({
  ...specOf(stackFile(shape, { monitoring: { scrapers: ["192.168.1.40"] }, ingress: {} })),
  name: "prod",
});

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-monitoring-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const write = (files: Readonly<Record<string, string>>): void =>
  Object.entries(files).forEach(([name, text]) => writeFileSync(join(folder, name), text));

/** @throws Error with what promtool prints if it rejects a file. */
const promtool = (...args: string[]): string =>
  execFileSync("promtool", args, { cwd: folder, encoding: "utf8", stdio: "pipe" });

it.each(Object.entries(shapes))("promtool accepts the files of a cluster with %s", (_, shape) => {
  write(monitoringFiles(clusterOf(shape), access, "docs/runbooks.md"));
  expect(promtool("check", "config", "scrape.yml")).toContain("SUCCESS");
  expect(promtool("check", "rules", "rules.yml")).toContain("SUCCESS");
});

it("the jobs of several clusters can be in one Prometheus", () => {
  write(monitoringFiles(clusterOf(), access, "docs/runbooks.md"));
  const jobs = ["prod", "staging"].flatMap((name) => scrapeJobs({ ...clusterOf(), name }));
  // JSON is YAML, too.
  write({ "prometheus.yml": JSON.stringify({ scrape_configs: jobs }) });
  expect(promtool("check", "config", "prometheus.yml")).toContain("SUCCESS");
});

/** A cluster with everything that an alert can be about. */
const spec = clusterOf(shapes["external etcd, two HAProxy with a virtual IP"]);
const hour = 3600;
/** Seconds since 1970 in promtool's tests, which begin there. */
const end = 3 * hour;

/** Values of time series, a minute apart: `A+BxN` begins with A and adds B. */
type Series = Readonly<Record<string, string>>;
const constant = (value: number): string => `${value}x${end / 60}`;
const rising = (perMinute: number): string => `0+${perMinute}x${end / 60}`;

const upSeries = (down: (job: string, host: string) => boolean = () => false): Series =>
  Object.fromEntries(
    scrapeJobs(spec).flatMap(({ static_configs }) =>
      static_configs.map(({ labels: { job, host }, targets: [instance = ""] }) => [
        `up{job="${job}",host="${host}",instance="${instance}"}`,
        constant(down(job, host) ? 0 : 1),
      ]),
    ),
  );

const members = ["etcd1", "etcd2", "etcd3"];
const ofMembers = (metric: string, value: string): Series =>
  Object.fromEntries(members.map((host) => [`${metric}{host="${host}",job="kube-etcd"}`, value]));
const service = (name: string, host: string): string =>
  `node_systemd_unit_state{name="${name}.service",host="${host}",state="active"}`;
const server = (name: string, host: string): string =>
  `haproxy_server_status{proxy="kubernetes-backend",server="${name}",host="${host}",state="UP"}`;
const forwarded = (node: string, host: string): string =>
  `kubeadm_ha_forwarded_port_up{port="https",node="${node}",host="${host}"}`;
const virtualIp = (host: string): string =>
  `node_network_address_info{address="192.168.1.9",host="${host}",job="kubeadm-ha-host"}`;
const onHost = (metric: string): string => `${metric}{host="cp1",job="kubeadm-ha-host"}`;
const ownMetrics = (host: string): string =>
  `node_textfile_mtime_seconds{host="${host}",job="kubeadm-ha-host"}`;
const ingressRequests = (code: number, entrypoint = "websecure"): string =>
  `traefik_entrypoint_requests_total{job="traefik",host="w1",entrypoint="${entrypoint}",code="${code}"}`;
const requests = (code: number): string =>
  `apiserver_request_total{job="apiserver",host="cp1",code="${code}"}`;
const latency = (le: string): string =>
  `apiserver_request_duration_seconds_bucket{job="apiserver",host="cp1",verb="GET",le="${le}"}`;
const fsync = (le: string): string =>
  `etcd_disk_wal_fsync_duration_seconds_bucket{host="etcd1",le="${le}"}`;

const unhealthyNodes = 'node_collector_unhealthy_nodes_in_zone{job="kube-controller-manager"}';

const leader = (job: string, host: string): string =>
  `leader_election_master_status{job="${job}",name="${job}",host="${host}"}`;
const queue = (name: string, host: string): string =>
  `scheduler_pending_pods{job="kube-scheduler",queue="${name}",host="${host}"}`;
const kubeletRestarts =
  'node_systemd_service_restart_total{name="kubelet.service",host="w1",job="kubeadm-ha-host"}';
const pod = (metric: string, app: string, node: string): string =>
  `kubeadm_ha_pod_${metric}{pod="${app}-${node}",app="${app}",node="${node}",host="cp1",job="kubeadm-ha-host"}`;
const reachable = (node: string, host: string): string =>
  `kubeadm_ha_pods_reachable{node="${node}",host="${host}"}`;
const pressure = 'kubeadm_ha_node_pressure{node="w1",condition="DiskPressure",host="cp1"}';
const apiService = (host: string): string =>
  `aggregator_unavailable_apiservice{job="apiserver",host="${host}",name="v1beta1.metrics.k8s.io"}`;
const found = (problem: string): string => `kubeadm_ha_status_problem{problem="${problem}"}`;
/** The alerts that use the metrics of `kubeadm-ha status`. */
const ofStatus = alertsOf(spec, { source: "all", runbooks: "" }).flatMap(({ alert, expr }) =>
  expr.startsWith("kubeadm_ha_status_problem") ? [alert] : [],
);
const takenOut = (guard: string, name: string, reason: string): string =>
  `kubeadm_ha_server_taken_out{host="cp1",guard="${guard}",server="${name}",reason="${reason}"}`;

const healthy: Series = {
  [takenOut("etcd", "etcd3", "held")]: constant(1),
  ...upSeries(),
  ...Object.fromEntries(
    ["kube-controller-manager", "kube-scheduler"].flatMap((job) => [
      [leader(job, "cp2"), constant(1)],
      [leader(job, "cp3"), constant(0)],
    ]),
  ),
  [queue("active", "cp2")]: constant(0),
  [queue("unschedulable", "cp2")]: constant(5),
  [queue("active", "cp3")]: constant(5),
  [kubeletRestarts]: constant(40),
  ...Object.fromEntries(
    ["cp1", "cp2", "cp3", "w1", "w2"].flatMap((node) =>
      ["kube-proxy", "kube-flannel-ds"].map((app) => [pod("ready", app, node), constant(1)]),
    ),
  ),
  [pod("ready", "kube-dns", "w1")]: constant(1),
  [pod("ready", "kube-dns", "w2")]: constant(0),
  [pod("restarts_total", "kube-scheduler", "cp3")]: constant(40),
  ...Object.fromEntries(ofStatus.map((name) => [found(name), constant(0)])),
  [pressure]: constant(0),
  [apiService("cp1")]: constant(0),
  [apiService("cp2")]: constant(0),
  [onHost("kubeadm_ha_pods_without_node")]: constant(0),
  [reachable("w1", "cp1")]: constant(1),
  [reachable("w1", "cp2")]: constant(0),
  [service("haproxy", "lb1")]: constant(1),
  [service("keepalived", "lb1")]: constant(1),
  [virtualIp("lb1")]: constant(1),
  [forwarded("w1", "lb1")]: constant(1),
  [forwarded("w1", "lb2")]: constant(1),
  [forwarded("w2", "lb2")]: constant(0),
  [server("cp1", "lb1")]: constant(1),
  [server("cp1", "lb2")]: constant(1),
  [server("cp1_unchecked", "lb1")]: constant(0),
  ...ofMembers("etcd_server_has_leader", constant(1)),
  ...ofMembers("etcd_mvcc_db_total_size_in_bytes", constant(100)),
  ...ofMembers("etcd_server_quota_backend_bytes", constant(1000)),
  ...ofMembers("etcd_server_leader_changes_seen_total", constant(1)),
  [fsync("0.256")]: rising(100),
  [fsync("1.024")]: rising(100),
  [fsync("+Inf")]: rising(100),
  [ingressRequests(200)]: rising(100),
  [ingressRequests(500)]: rising(50),
  [ingressRequests(503, "health")]: rising(50),
  [requests(200)]: rising(100),
  [requests(504)]: rising(1),
  [latency("1")]: rising(100),
  [latency("5")]: rising(100),
  [latency("+Inf")]: rising(100),
  [unhealthyNodes]: constant(0),
  [onHost("kubeadm_ha_certificate_expiry_timestamp_seconds")]: constant(300 * 24 * hour),
  [onHost("kubeadm_ha_ca_notice_timestamp_seconds")]: constant(24 * hour),
  [onHost("kubeadm_ha_ca_expiry_timestamp_seconds")]: constant(366 * 24 * hour),
  [onHost("kubeadm_ha_newest_backup_timestamp_seconds")]: constant(0),
  ...Object.fromEntries(
    [...members, "cp1", "cp2", "cp3"].map((host) => [ownMetrics(host), rising(60)]),
  ),
  [onHost("node_filesystem_avail_bytes")]: constant(50),
  [onHost("node_filesystem_size_bytes")]: constant(100),
  [onHost("node_filesystem_files_free")]: constant(50),
  [onHost("node_filesystem_files")]: constant(100),
  [onHost("node_filesystem_readonly")]: constant(0),
  [onHost("node_timex_sync_status")]: constant(1),
  [onHost("node_timex_offset_seconds")]: constant(0.001),
};

/** For each alert, what is different from a healthy cluster. */
const faults: Readonly<Record<string, Series>> = {
  ...Object.fromEntries(ofStatus.map((name) => [name, { [found(name)]: constant(1) }])),
  ApiUnavailable: upSeries((job) => job === "kubernetes-endpoint"),
  HostUnreachable: {
    ...upSeries((_, host) => host === "cp1"),
    [unhealthyNodes]: constant(1),
  },
  LoadBalancerDown: { [service("keepalived", "lb1")]: constant(0) },
  VirtualIpMissing: { [virtualIp("lb1")]: "_" },
  VirtualIpDuplicate: { [virtualIp("lb2")]: constant(1) },
  LoadBalancerServerDown: { [server("cp1", "lb2")]: constant(0) },
  ForwardedPortDown: { [forwarded("w1", "lb2")]: constant(0) },
  ApiServerDown: upSeries((job, host) => job === "apiserver" && host === "cp1"),
  EtcdNoMajority: {
    ...upSeries((job, host) => job === "kube-etcd" && host !== "etcd1"),
    ...ofMembers("etcd_server_has_leader", "_"),
    'etcd_server_has_leader{host="etcd1",job="kube-etcd"}': constant(0),
  },
  EtcdMemberDown: {
    ...upSeries((job, host) => job === "kube-etcd" && host === "etcd1"),
    'etcd_server_has_leader{host="etcd1",job="kube-etcd"}': "_",
    [takenOut("etcd", "etcd1", "unreachable")]: constant(1),
  },
  EtcdSpaceLow: ofMembers("etcd_mvcc_db_total_size_in_bytes", constant(900)),
  ServerTakenOut: { [takenOut("etcd", "etcd2", "silent")]: constant(1) },
  GuardDown: { 'kubeadm_ha_guard_stopped{host="cp1",guard="etcd"}': constant(1) },
  ControllerManagerMissing: { [leader("kube-controller-manager", "cp2")]: "_" },
  SchedulerMissing: { [leader("kube-scheduler", "cp2")]: constant(0) },
  ControllerDown: upSeries((job, host) => job === "kube-scheduler" && host === "cp1"),
  KubeletRestarting: {
    ...upSeries((job, host) => job === "kubelet" && host === "w1"),
    [kubeletRestarts]: rising(5),
  },
  NodeNotReady: {
    ...upSeries((job, host) => job === "kubelet" && host === "w1"),
    [pod("ready", "kube-proxy", "w1")]: constant(0),
    [unhealthyNodes]: constant(1),
  },
  NodeUnderPressure: { [pressure]: constant(1) },
  KubeletUnreachable: upSeries((job, host) => job === "kubelet" && host === "w1"),
  NodeNetworkDown: { [pod("ready", "kube-flannel-ds", "w2")]: "_" },
  PodsUnreachable: { [reachable("w1", "cp1")]: constant(0) },
  DnsDown: { [pod("ready", "kube-dns", "w1")]: "_" },
  // Once in five minutes, which is the kubelet's longest pause.
  PodRestarting: {
    [pod("restarts_total", "kube-scheduler", "cp3")]: Array.from({ length: end / 60 + 1 }, (_, i) =>
      Math.floor(i / 5),
    ).join(" "),
  },
  PodsNotScheduled: { [queue("active", "cp2")]: constant(5) },
  NoNodeForPods: { [onHost("kubeadm_ha_pods_without_node")]: constant(3) },
  ApiServiceUnavailable: { [apiService("cp2")]: constant(1) },
  FirewallDown: { [onHost("kubeadm_ha_firewall_loaded")]: constant(0) },
  DiskSpaceLow: { [onHost("node_filesystem_avail_bytes")]: constant(9) },
  ClockWrong: { [onHost("node_timex_sync_status")]: constant(0) },
  CertificateExpiresSoon: {
    [onHost("kubeadm_ha_certificate_expiry_timestamp_seconds")]: constant(20 * 24 * hour),
  },
  BackupTooOld: {
    [onHost("kubeadm_ha_newest_backup_timestamp_seconds")]: constant(-3 * 24 * hour),
  },
  ApiErrors: { [requests(504)]: rising(10) },
  ApiSlow: { [latency("1")]: rising(90) },
  IngressErrors: { [ingressRequests(502)]: rising(20) },
  EtcdDiskSlow: { [fsync("0.256")]: rising(90) },
  EtcdLeaderUnstable: ofMembers("etcd_server_leader_changes_seen_total", rising(1)),
  MetricsOutdated: { [ownMetrics("cp1")]: constant(0), [ownMetrics("etcd1")]: "_" },
};

const ofCluster = (cluster: string, series: Series): readonly object[] =>
  Object.entries(series).map(([name, values]) => ({
    series: name.replace("{", `{cluster="${cluster}",`),
    values,
  }));

/** Another cluster of the same Prometheus, in which everything is wrong. No alert may be about it. */
const broken = ofCluster("staging", Object.assign({}, healthy, ...Object.values(faults)) as Series);

/** Tests with promtool that exactly these alerts fire in the end. */
function expectAlerts(series: Series, names: readonly string[]): void {
  const test = {
    interval: "1m",
    input_series: [...ofCluster("prod", series), ...broken],
    promql_expr_test: [
      {
        expr: 'group by (alertname, cluster) (ALERTS{alertstate="firing"})',
        eval_time: `${end}s`,
        exp_samples: names.map((name) => ({
          labels: `{alertname="${name}",cluster="prod"}`,
          value: 1,
        })),
      },
    ],
  };
  write({
    ...monitoringFiles(spec, access, "docs/runbooks.md"),
    "test.yml": JSON.stringify({ rule_files: ["rules.yml"], tests: [test] }),
  });
  expect(promtool("test", "rules", "test.yml")).toContain("SUCCESS");
}

describe("alerts", () => {
  it("do not fire in a healthy cluster", () => expectAlerts(healthy, []));

  it("give a year's notice of a CA", () =>
    expectAlerts({ ...healthy, [onHost("kubeadm_ha_ca_notice_timestamp_seconds")]: constant(0) }, [
      "CertificateExpiresSoon",
    ]));

  it.each(Object.entries(faults))("%s fires alone", (name, fault) =>
    expectAlerts({ ...healthy, ...fault }, [name]),
  );

  it("KubeletUnreachable fires if an API server's requests to kubelets fail", () => {
    const logs = 'apiserver_request_total{job="apiserver",host="cp1",subresource="log",code="500"}';
    expectAlerts({ ...healthy, [logs]: rising(1) }, ["KubeletUnreachable"]);
  });

  it("ServerTakenOut says why an API server that has taken itself out does not answer", () => {
    const out = { [takenOut("etcd", "cp1", "no-etcd")]: constant(1) };
    expectAlerts({ ...healthy, ...faults["ApiServerDown"], ...out }, [
      "ApiServerDown",
      "ServerTakenOut",
    ]);
  });

  it.each([
    ["etcd", "etcd2", "silent", "etcd member on etcd2 out, because it does not answer in time"],
    ["api", "cp2", "unreachable", "API server on cp2 out, because it accepts no connection"],
    ["etcd", "cp1", "no-etcd", "API server on cp1 out, because it reaches no healthy etcd member"],
  ])("ServerTakenOut has words for %s %s %s", (guard, name, reason, words) => {
    const rules = alertsOf(spec, { source: "hosts", runbooks: "" }).filter(
      ({ alert }) => alert === "ServerTakenOut",
    );
    const alert = {
      exp_labels: { ...rules[0]?.labels, host: "cp1", guard, server: name, reason },
      exp_annotations: { ...rules[0]?.annotations, summary: `cp1 has taken the ${words}` },
    };
    const test = {
      interval: "1m",
      input_series: ofCluster("prod", { [takenOut(guard, name, reason)]: constant(1) }),
      alert_rule_test: [{ alertname: "ServerTakenOut", eval_time: "6m", exp_alerts: [alert] }],
    };
    write({
      "rules.yml": JSON.stringify({ groups: [{ name: "prod", rules }] }),
      "test.yml": JSON.stringify({ rule_files: ["rules.yml"], tests: [test] }),
    });
    expect(promtool("test", "rules", "test.yml")).toContain("SUCCESS");
  });

  it("DiskSpaceLow fires for inodes", () =>
    expectAlerts({ ...healthy, [onHost("node_filesystem_files_free")]: constant(9) }, [
      "DiskSpaceLow",
    ]));

  it("BackupTooOld is not silenced by a date in the future", () => {
    const future = { 'kubeadm_ha_newest_backup_timestamp_seconds{host="cp2"}': constant(9e9) };
    expectAlerts({ ...healthy, ...faults["BackupTooOld"], ...future }, ["BackupTooOld"]);
  });

  it("KubeletRestarting does not fire for deliberate restarts, which set systemd's count to 0", () =>
    expectAlerts({ ...healthy, [kubeletRestarts]: `40x${end / 60 - 4} 0 0 1 0` }, []));

  it("about leaders do not fire without the API", () => {
    const none = { ...faults["SchedulerMissing"], ...faults["ControllerManagerMissing"] };
    expectAlerts({ ...healthy, ...none, ...faults["ApiUnavailable"] }, ["ApiUnavailable"]);
  });

  it.each([
    ["fires after three days, also across a gap", "2x2000 stale _x5 2x2400", 1],
    ["does not fire before", "0x120 2x4300", 0],
    ["ends after a maintenance", "2x4340 0x60", 0],
  ])("MaintenanceDue %s", (_, values, count) => {
    const series = 'kubeadm_ha_waiting_for_maintenance{host="w1",what="restarts"}';
    const test = {
      interval: "1m",
      input_series: ofCluster("prod", { [series]: values }),
      promql_expr_test: [
        {
          expr: 'count(ALERTS{alertname="MaintenanceDue",alertstate="firing",host="w1"}) or vector(0)',
          eval_time: "73h",
          exp_samples: [{ labels: "{}", value: count }],
        },
      ],
    };
    // Evaluating all alerts for three days would take minutes.
    const rules = alertsOf(spec, { source: "hosts", runbooks: "" }).filter(
      ({ alert }) => alert === "MaintenanceDue",
    );
    write({
      "rules.yml": JSON.stringify({ groups: [{ name: "prod", rules }] }),
      "test.yml": JSON.stringify({ rule_files: ["rules.yml"], tests: [test] }),
    });
    expect(promtool("test", "rules", "test.yml")).toContain("SUCCESS");
  });

  it("are all tested here", () => {
    const rules = monitoringFiles(spec, access, "")["rules.yml"] ?? "";
    const names = [...rules.matchAll(/alert: (\w+)/g)].map(([, name]) => name);
    expect(names.sort()).toEqual([...Object.keys(faults), "MaintenanceDue"].sort());
  });
});
