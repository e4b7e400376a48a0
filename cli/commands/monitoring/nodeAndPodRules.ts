// Alert rules that `kubeadm-ha monitoring` writes for Prometheus. The metric `up` is 1 while Prometheus can scrape a target. In PromQL,
// `A and on () B` keeps A only if B has any result, and `A unless on () B` only if B has none. The label `host` names the scraped host.
import { podNetworkOf } from "../../../components/network/podNetwork";
import { nodesOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { isKubeadmAddonEnabled, usesLease, type Leader } from "../../shared/health/expected";
import { etcdHealthOf, jobs, seriesOf } from "./jobs";
import { host, namePattern, ofHosts, ofJob, type Rule, type Rules } from "./rule";

/** Returns the rules about what pods need to start and work: the controller manager, the scheduler, the kubelets, the network and DNS. */
export function nodeAndPodRules(spec: NamedSpec): Rules {
  const series = seriesOf(spec);
  // This selects the controller manager or the scheduler that has won the leader election.
  const leading = (job: string): string =>
    `${series("leader_election_master_status", ofJob(job), `name="${job}"`)} == 1`;
  const apiAndEtcdWork = `${series("up", ofJob(jobs.endpoint))} == 1 and on () sum(${etcdHealthOf(spec)}) > 0`;
  const noLeader = (job: Leader): Rule => ({
    // Without the API or etcd, nobody could be the leader, and other alerts say so.
    expr: `${apiAndEtcdWork} unless on () ${leading(job)}`,
    for: "2m",
    severity: "critical",
    summary: `no ${job} is the leader`,
  });
  // Appended to an expression, this clause silences the alert while any node is not Ready. Another alert reports such a node.
  const unlessNodesDown = `unless on () sum(${series("node_collector_unhealthy_nodes_in_zone")}) > 0`;
  const reachableNodes = `${series("up", ofHosts, `host=~"${namePattern(nodesOf(spec))}"`)} == 1`;
  const failedKubeletRequests = series(
    "apiserver_request_total",
    ofJob(jobs.apiServer),
    'subresource=~"log|exec|attach|portforward"',
    'code=~"5.."',
  );
  const kubeletIsSilent = `${series("up", ofJob(jobs.kubelet))} == 0 and on (host) ${reachableNodes}`;
  const kubeletRequestsFail = `sum by (host) (increase(${failedKubeletRequests}[15m])) > 3`;
  const kubeletRestarts = `increase(${series("node_systemd_service_restart_total", 'name="kubelet.service"')}[5m]) > 3`;
  // This metric is 1 for each ready system pod, with the labels `app` and `node`. Each control plane node whose API server answers writes
  // the metric every two minutes. The alerts on it wait six minutes, so that they have seen three values.
  const podReady = (...matchers: string[]): string => series("kubeadm_ha_pod_ready", ...matchers);
  // This selects the reachable nodes without a ready pod of an app. `label_replace` copies `node` to `host`, so that both sides match.
  const nodesWithoutPod = (app: string): string =>
    `${reachableNodes} unless on (host) label_replace(${podReady(`app="${app}"`)} == 1, "host", "$1", "node", "(.*)")`;
  const { daemonSets, needsKubeProxy } = podNetworkOf(spec);
  const withoutNetwork = daemonSets.map(nodesWithoutPod);
  if (isKubeadmAddonEnabled(spec, "proxy")) {
    // A pod network may replace kube-proxy. Unless the network is known to need kube-proxy, the alert only fires if some node runs it.
    const ifAnyNodeHasIt = needsKubeProxy ? "" : ` and on () ${podReady('app="kube-proxy"')}`;
    withoutNetwork.push(nodesWithoutPod("kube-proxy") + ifAnyNodeHasIt);
  }
  return {
    ...(usesLease(spec, jobs.controllerManager) && {
      ControllerManagerMissing: noLeader(jobs.controllerManager),
    }),
    ...(usesLease(spec, jobs.scheduler) && { SchedulerMissing: noLeader(jobs.scheduler) }),
    NodeUnderPressure: {
      expr: `max by (node, condition) (${series("kubeadm_ha_node_pressure")}) == 1`,
      for: "6m",
      severity: "warning",
      summary: "{{ $labels.node }} has {{ $labels.condition }}",
    },
    NoNodeForPods: {
      expr: `max(${series("kubeadm_ha_pods_without_node")}) > 0`,
      for: "6m",
      severity: "critical",
      summary: "{{ $value }} pods wait, and no node accepts ordinary pods",
    },
    KubeletUnreachable: {
      // The last clause silences this alert while any kubelet keeps restarting, which another alert reports.
      expr: `(${kubeletIsSilent} or ${kubeletRequestsFail}) ${unlessNodesDown} unless on () ${kubeletRestarts}`,
      for: "10m",
      severity: "warning",
      summary: `${host}: its kubelet does not answer, or its API server does not reach kubelets`,
    },
    ...(withoutNetwork.length > 0 && {
      NodeNetworkDown: {
        // `and on ()` requires that some pod is reported. Without any report, every node would seem to lack its pod.
        expr: `(${withoutNetwork.join(" or ")}) and on () ${podReady()} ${unlessNodesDown}`,
        for: "6m",
        severity: "critical",
        summary: `${host} has no working pod of the pod network or of kube-proxy`,
      },
    }),
    ...(isKubeadmAddonEnabled(spec, "dns") && {
      DnsDown: {
        // Some pods are reported, but no ready pod of CoreDNS is among them.
        expr: `count(${podReady()}) unless on () ${podReady('app="kube-dns"')} == 1`,
        for: "6m",
        severity: "critical",
        summary: "no CoreDNS pod is ready",
      },
    }),
    PodRestarting: {
      // The kubelet waits for up to five minutes between two starts, so even a slow loop has more than two restarts in 20 minutes.
      expr: `max by (pod, node) (increase(${series("kubeadm_ha_pod_restarts_total")}[20m])) > 2`,
      for: "20m",
      severity: "warning",
      summary: "{{ $labels.pod }} on {{ $labels.node }} starts again and again",
    },
    PodsNotScheduled: {
      // The schedulers that are not the leader never look at their queues.
      expr: `${series("scheduler_pending_pods", 'queue="active"')} > 0 and on (host) ${leading(jobs.scheduler)}`,
      for: "10m",
      severity: "critical",
      summary: `{{ $value }} pods wait for the scheduler on ${host}`,
    },
  };
}
