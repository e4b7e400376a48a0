// Alert rules that `kubeadm-ha monitoring` writes for Prometheus. The metric `up` is 1 while Prometheus can scrape a target, and
// otherwise 0. Every target has the label `host`.
import { etcdMembersOf, quorumOf, nodesOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { maxEtcdQuotaShare } from "../../shared/health/limits";
import { etcdHealthOf, jobs, seriesOf } from "./jobs";
import { host, namePattern, ofHosts, ofJob, type Rules } from "./rule";

/** Returns the rules about the control plane's components and etcd. */
export function componentRules(spec: NamedSpec): Rules {
  const series = seriesOf(spec);
  const nodeNamePattern = namePattern(nodesOf(spec));
  const ofApiServers = ofJob(jobs.apiServer);
  const requests = series("apiserver_request_total", ofApiServers);
  const failed = series("apiserver_request_total", ofApiServers, 'code=~"5.."');
  const latency = series(
    "apiserver_request_duration_seconds_bucket",
    ofApiServers,
    // Watches and connections such as `kubectl exec` stay open on purpose.
    'verb!~"WATCH|CONNECT"',
  );
  // A host whose exporter does not answer only gets the alert HostUnreachable.
  const onReachableHost = `and on (host) ${series("up", ofHosts)} == 1`;
  const notReadyCount = `sum(${series("node_collector_unhealthy_nodes_in_zone")})`;
  const nodeTargets = series(
    "up",
    `job=~"${jobs.host}|${jobs.apiServer}"`,
    `host=~"${nodeNamePattern}"`,
  );
  // This counts the nodes whose exporter or API server is down. The inner `count` makes a node with both faults count once.
  const downCount = `(count(count by (host) (${nodeTargets} == 0)) or vector(0))`;
  return {
    ApiUnavailable: {
      expr: `${series("up", ofJob(jobs.endpoint))} == 0`,
      for: "1m",
      severity: "critical",
      summary: "the Kubernetes API does not answer at {{ $labels.instance }}",
    },
    ApiServerDown: {
      expr: `${series("up", ofApiServers)} == 0 ${onReachableHost}`,
      for: "3m",
      severity: "warning",
      summary: `the API server on ${host} does not answer`,
    },
    ...(spec.etcd.topology === "existing"
      ? existingEtcdRules(spec)
      : memberRules(spec, onReachableHost)),
    NodeNotReady: {
      // A node whose host or API server is down has another alert, and must not fire this one too. The metric names no nodes, so the
      // rule fires if more nodes are not Ready than are down.
      expr: `${notReadyCount} > ${downCount}`,
      for: "5m",
      severity: "warning",
      summary: "{{ $value }} nodes are not Ready",
    },
    ApiServiceUnavailable: {
      // Each API server checks the aggregated APIs itself, so `max` combines their reports.
      expr: `max by (name) (${series("aggregator_unavailable_apiservice", ofApiServers)}) == 1`,
      for: "10m",
      severity: "warning",
      summary: "the APIService {{ $labels.name }} is unavailable, so no namespace can be deleted",
    },
    ControllerDown: {
      expr: `${series("up", `job=~"${jobs.controllerManager}|${jobs.scheduler}"`)} == 0 ${onReachableHost}`,
      for: "10m",
      severity: "warning",
      summary: `{{ $labels.job }} on ${host} does not answer`,
    },
    ApiErrors: {
      expr: `sum(rate(${failed}[5m])) / sum(rate(${requests}[5m])) > 0.03`,
      for: "10m",
      severity: "critical",
      summary: "{{ $value | humanizePercentage }} of the requests to the Kubernetes API fail",
    },
    ApiSlow: {
      expr: `histogram_quantile(0.99, sum by (le) (rate(${latency}[5m]))) > 1`,
      for: "15m",
      severity: "warning",
      summary:
        "1 % of the requests to the Kubernetes API take longer than {{ $value | humanizeDuration }}",
    },
  };
}

/**
 * Returns the rules about the members of a stacked or an external etcd.
 *
 * @param onReachableHost the PromQL clause that drops the series of hosts that do not answer.
 */
function memberRules(spec: NamedSpec, onReachableHost: string): Rules {
  const series = seriesOf(spec);
  const members = etcdMembersOf(spec).length;
  const quorum = quorumOf(members);
  const hasLeader = etcdHealthOf(spec);
  // Each member that knows a leader reports 1, so the sum counts the working members. Without any answer, `or vector(0)` below gives 0.
  const workingCount = `sum(${hasLeader})`;
  const isMemberDown = `${series("up", ofJob(jobs.etcd))} == 0 ${onReachableHost} or ${hasLeader} == 0`;
  return {
    EtcdNoMajority: {
      expr: `(${workingCount} or vector(0)) < ${quorum}`,
      for: "1m",
      severity: "critical",
      summary: `{{ $value }} of ${members} etcd members have a leader, and ${quorum} are needed`,
    },
    EtcdMemberDown: {
      // Without quorum, EtcdNoMajority fires instead.
      expr: `(${isMemberDown}) and on () ${workingCount} >= ${quorum}`,
      for: "3m",
      severity: "warning",
      summary: `the etcd member on ${host} does not work`,
    },
    EtcdSpaceLow: {
      expr: `${series("etcd_mvcc_db_total_size_in_bytes")} / ${series("etcd_server_quota_backend_bytes")} > ${maxEtcdQuotaShare}`,
      for: "10m",
      severity: "critical",
      summary: `etcd on ${host} uses {{ $value | humanizePercentage }} of its quota, at which it refuses all writes`,
    },
    EtcdDiskSlow: {
      expr: `histogram_quantile(0.99, rate(${series("etcd_disk_wal_fsync_duration_seconds_bucket")}[5m])) > 0.5`,
      for: "10m",
      severity: "warning",
      summary: `1 % of etcd's writes to the disk of ${host} take longer than {{ $value | humanizeDuration }}`,
    },
    EtcdLeaderUnstable: {
      expr: `max(increase(${series("etcd_server_leader_changes_seen_total")}[15m])) > 3`,
      for: "5m",
      severity: "warning",
      summary: "etcd has elected {{ $value | humanize }} leaders in 15 minutes",
    },
  };
}

/** Returns the rules about an etcd that the user manages. Prometheus does not scrape its members, so the rules use indirect signs. */
function existingEtcdRules(spec: NamedSpec): Rules {
  return {
    EtcdNoMajority: {
      expr: `max(${etcdHealthOf(spec)}) == 0`,
      for: "1m",
      severity: "critical",
      summary: "your etcd does not serve the API server",
    },
  };
}
