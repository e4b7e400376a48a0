// Alert rules that `kubeadm-ha monitoring` writes for Prometheus. They use these metrics:
// - The metric `up` is 1 while Prometheus can scrape a target, and otherwise 0.
// - The hosts write the metrics `kubeadm_ha_*` into a text file, which their node exporter serves.
import { haproxyBackend } from "../../../components/render/loadBalancer/haproxy";
import { portEntriesOf } from "../../../config/facts/forwardedPorts";
import { hasGuards } from "../../../config/facts/guards";
import {
  etcdHostsOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
} from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { takenOutReasons } from "../../shared/health/guardProblems";
import { lowDisk, maxBackupAgeOf, expiryMarginOf } from "../../shared/health/limits";
import { backupAgeOf, jobs, seriesOf, type SeriesOf } from "./jobs";
import { host, namePattern, ofHosts, type Rule, type Rules } from "./rule";

/** Returns the rules about hosts, load balancers, certificates and backups. */
export function hostRules(spec: NamedSpec): Rules {
  const series = seriesOf(spec);
  const balancer = managedLoadBalancerOf(spec);
  const textFileTime = series("node_textfile_mtime_seconds", ofHosts);
  const hostsWithTextFile = namePattern([...etcdHostsOf(spec), ...spec.controlPlanes]);
  const textFileIsOld = `time() - ${textFileTime} > 3600`;
  // The host's exporter answers, but reports no text file.
  const textFileIsMissing = `${series("up", ofHosts, `host=~"${hostsWithTextFile}"`)} == 1 unless on (host) ${textFileTime}`;
  const onRealDisks = 'fstype!~"tmpfs|overlay|squashfs|ramfs|iso9660"';
  const isLow = (free: string, total: string): string =>
    `${series(`node_filesystem_${free}`, onRealDisks, ofHosts)} / ${series(`node_filesystem_${total}`)} < ${lowDisk.share}`;
  return {
    HostUnreachable: {
      expr: `${series("up", ofHosts)} == 0`,
      for: "3m",
      severity: "warning",
      summary: `${host} does not answer`,
    },
    ...(balancer !== undefined && {
      LoadBalancerDown: {
        expr: `${series("node_systemd_unit_state", `name=~"(${balancer.kind}|keepalived).service"`, 'state="active"')} == 0`,
        for: "1m",
        severity: "warning",
        summary: `{{ $labels.name }} does not run on ${host}`,
      },
    }),
    ...(balancer?.virtualIp !== undefined && virtualIpRules(spec, balancer.virtualIp)),
    ...(balancer?.kind === "haproxy" && { LoadBalancerServerDown: serverDown(series) }),
    ...(hasGuards(spec) && guardRules(series)),
    ...(portEntriesOf(spec).length > 0 && {
      ForwardedPortDown: {
        // The metric is 1 for each node that answers. A load balancer writes it every two minutes, so the alert waits for a second value.
        expr: `max without (node) (${series("kubeadm_ha_forwarded_port_up")}) == 0`,
        for: "3m",
        severity: "critical",
        summary: `no node answers behind the port {{ $labels.port }} of ${host}`,
      },
    }),
    ...(spec.ingress?.enabled && { IngressErrors: ingressErrors(series) }),
    KubeletRestarting: {
      // systemd only counts automatic restarts, after a service has exited by itself. So the restarts of a run do not fire this alert.
      expr: `increase(${series("node_systemd_service_restart_total", 'name=~"(kubelet|containerd).service"', ofHosts)}[5m]) > 3`,
      for: "1m",
      severity: "critical",
      summary: `{{ $labels.name }} on ${host} starts again and again`,
    },
    PodsUnreachable: {
      // Each control plane node tries to reach the other nodes every two minutes. With `max`, one success is enough, so a control plane
      // node that is cut off itself does not make the other nodes look unreachable.
      expr: `max by (node) (${series("kubeadm_ha_pods_reachable")}) == 0`,
      for: "6m",
      severity: "critical",
      summary: "no control plane reaches {{ $labels.node }} through the pod network",
    },
    CertificateExpiresSoon: {
      expr: `${series("kubeadm_ha_certificate_expiry_timestamp_seconds")} - time() < ${expiryMarginOf(spec) / 1000} or (${series("kubeadm_ha_ca_expiry_timestamp_seconds")} - time() and ${series("kubeadm_ha_ca_notice_timestamp_seconds")} < time())`,
      for: "1h",
      severity: "warning",
      summary: `a certificate on ${host} expires in {{ $value | humanizeDuration }}`,
    },
    ...(spec.backup.enabled &&
      spec.etcd.topology !== "existing" && {
        BackupTooOld: {
          expr: `${backupAgeOf(spec)} >= ${maxBackupAgeOf(spec) / 1000}`,
          for: "15m",
          severity: "warning",
          summary: "etcd has no new backup",
        },
      }),
    FirewallDown: {
      expr: `${series("kubeadm_ha_firewall_loaded")} == 0`,
      for: "5m",
      severity: "warning",
      summary: `the rules of the firewall on ${host} are not loaded`,
    },
    DiskSpaceLow: {
      expr: `(${isLow("avail_bytes", "size_bytes")} or ${isLow("files_free", "files")}) and ${series("node_filesystem_readonly")} == 0`,
      for: "15m",
      severity: "warning",
      summary: `${host}: {{ $labels.mountpoint }} has {{ $value | humanizePercentage }} of its space or inodes left`,
    },
    ClockWrong: {
      expr: `${series("node_timex_sync_status", ofHosts)} == 0 or abs(${series("node_timex_offset_seconds", ofHosts)}) > 0.1`,
      for: "15m",
      severity: "warning",
      summary: `the clock of ${host} is not synchronized`,
    },
    MetricsOutdated: {
      expr: `${textFileIsOld} or on (host) (${textFileIsMissing})`,
      for: "15m",
      severity: "warning",
      summary: `${host} does not update its metrics about certificates and backups`,
    },
    MaintenanceDue: {
      // The label `what` says what is waiting: updates, restarts or reboot. A reboot or a failed reading leaves a gap in the metric.
      // `max_over_time` bridges such a gap, so that the three days of `for` do not begin again.
      expr: `max without (what) (max_over_time(${series("kubeadm_ha_waiting_for_maintenance")}[15m])) > 0`,
      for: "3d",
      severity: "warning",
      summary: `updates or restarts on ${host} wait for \`kubeadm-ha maintenance\``,
    },
  };
}

function virtualIpRules(spec: NamedSpec, virtualIp: string): Rules {
  const series = seriesOf(spec);
  const balancers = namePattern(loadBalancerHostsOf(spec));
  const holders = `count(${series("node_network_address_info", `address="${virtualIp}"`, ofHosts)})`;
  return {
    VirtualIpMissing: {
      // The alert is silent while a load balancer does not answer, because that host may have the address.
      expr: `absent(${holders}) unless on () ${series("up", ofHosts, `host=~"${balancers}"`)} == 0`,
      for: "1m",
      severity: "critical",
      summary: `no load balancer has the virtual IP ${virtualIp}`,
    },
    VirtualIpDuplicate: {
      expr: `${holders} > 1`,
      for: "1m",
      severity: "critical",
      summary: `{{ $value }} load balancers have the virtual IP ${virtualIp}`,
    },
  };
}

function guardRules(series: SeriesOf): Rules {
  const takenOut = (matcher: string): string => series("kubeadm_ha_server_taken_out", matcher);
  // `ServerTakenOut` ignores servers that are down, unless the reason is `no-etcd`. A host only writes its metrics every two minutes, so it
  // may still list a server as taken out after that server has come back. Therefore a server counts as down if it was down at any time in
  // the last three minutes.
  const wasZero = (health: string): string => `min_over_time(${health}[3m]) == 0`;
  const scraped = series("up", `job=~"${jobs.host}|${jobs.apiServer}|${jobs.etcd}"`);
  const downHosts = `${wasZero(scraped)} or ${wasZero(series("etcd_server_has_leader"))}`;
  // `label_replace` copies the label `host` to `server`, by which the guards name a server.
  const downServers = `label_replace(${downHosts}, "server", "$1", "host", "(.*)")`;
  const outForLackOfEtcd = takenOut('reason="no-etcd"');
  // The reason "held" is no fault: kubeadm-ha has told the guard to keep the server out for a while.
  const outForFault = takenOut('reason!="held"');
  // Prometheus expands these templates, which turn the label `reason` into words.
  const reasons = Object.entries(takenOutReasons).map(
    ([reason, words]) => `{{ if eq $labels.reason "${reason}" }}${words}{{ end }}`,
  );
  return {
    ServerTakenOut: {
      // Servers that are down are left out, because they have alerts of their own. An API server that has lost etcd (`no-etcd`) is always
      // reported, because those alerts would not name that cause.
      expr: `${outForLackOfEtcd} or (${outForFault} unless on (server) ${downServers})`,
      for: "5m",
      severity: "warning",
      summary: `${host} has taken the {{ if or (eq $labels.guard "api") (eq $labels.reason "no-etcd") }}API server{{ else }}etcd member{{ end }} on {{ $labels.server }} out, because ${reasons.join("")}`,
    },
    GuardDown: {
      expr: series("kubeadm_ha_guard_stopped"),
      for: "5m",
      severity: "warning",
      summary: `kubeadm-ha-guard-{{ $labels.guard }} does not run on ${host}`,
    },
  };
}

function serverDown(series: SeriesOf): Rule {
  // HAProxy lists each API server twice. The second entry, NAME_unchecked, is a backup without health checks, and is ignored here.
  const serverMatchers = [`proxy="${haproxyBackend}"`, 'server!~".*_unchecked"'];
  const up = series("haproxy_server_status", ...serverMatchers, 'state="UP"');
  return {
    // One load balancer sees the server down, and another sees it up. So the server is ready, and the path from the first one is broken.
    expr: `${up} == 0 and on (server) ${up} == 1`,
    for: "5m",
    severity: "warning",
    summary: `${host} does not reach the API server of {{ $labels.server }}`,
  };
}

/** Fires if over 5 % of the requests get 502, 503 or 504, which Traefik answers when it reaches no pod of an application. */
function ingressErrors(series: SeriesOf): Rule {
  const rate = (...matchers: string[]): string =>
    `sum(rate(${series("traefik_entrypoint_requests_total", 'entrypoint=~"web|websecure"', ...matchers)}[5m]))`;
  return {
    expr: `${rate('code=~"50[234]"')} / ${rate()} > 0.05`,
    for: "10m",
    severity: "warning",
    summary: "{{ $value | humanizePercentage }} of the requests through the ingress fail",
  };
}
