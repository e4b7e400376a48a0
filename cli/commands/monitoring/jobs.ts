// The scrape jobs that `kubeadm-ha monitoring` writes for Prometheus, and the pieces of PromQL that alerts and the dashboard share.
import { lt } from "semver";

import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import { apiServerPort, etcdPorts, ingressPorts, metricsPorts } from "../../../config/facts/ports";
import {
  endpointOf,
  etcdMembersOf,
  hostsOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
  nodesOf,
} from "../../../config/facts/topology";
import type { HostAddress, NamedSpec } from "../../../config/schema/spec";
import { isKubeadmAddonEnabled } from "../../shared/health/expected";
import { dateTolerance } from "../../shared/health/limits";

/** The files with which Prometheus logs in to Kubernetes' components. They lie beside its configuration. */
export const accessFiles = {
  caCertificate: "ca.crt",
  clientCertificate: "client.crt",
  clientKey: "client.key",
} as const;

/** The values of the label `job`. Most dashboards and rules that others have written expect these names of Kubernetes' components. */
export const jobs = {
  endpoint: "kubernetes-endpoint",
  apiServer: "apiserver",
  controllerManager: "kube-controller-manager",
  scheduler: "kube-scheduler",
  kubelet: "kubelet",
  kubeProxy: "kube-proxy",
  etcd: "kube-etcd",
  haproxy: "haproxy",
  traefik: "traefik",
  host: "kubeadm-ha-host",
} as const;

/** A job of Prometheus' scrape configuration. */
export interface ScrapeJob {
  /** The name must be unique among all jobs of a Prometheus. */
  readonly job_name: string;
  readonly scheme?: "https";
  readonly metrics_path?: string;
  readonly tls_config?: Readonly<Record<string, string | boolean>>;
  readonly static_configs: readonly {
    readonly targets: readonly string[];
    readonly labels: Readonly<Record<"cluster" | "job" | "host", string>>;
  }[];
}

/**
 * Builds a PromQL selector that only matches one cluster, since one Prometheus may scrape several clusters.
 * For example, `series("up", 'job="x"')` gives `up{cluster="prod",job="x"}`.
 */
export type SeriesOf = (metric: string, ...matchers: string[]) => string;

/** Returns the function that selects this cluster's time series. */
export function seriesOf({ name }: NamedSpec): SeriesOf {
  return (metric, ...matchers) => `${metric}{${[`cluster="${name}"`, ...matchers].join(",")}}`;
}

/** Selects series that are 1 while etcd works, and otherwise 0. For an etcd that the user manages, only the API server can tell. */
export function etcdHealthOf(spec: NamedSpec): string {
  const series = seriesOf(spec);
  return spec.etcd.topology === "existing"
    ? series("kubernetes_healthcheck", `job="${jobs.endpoint}"`, 'name="etcd"', 'type="readyz"')
    : series("etcd_server_has_leader");
}

/** Returns the jobs for everything in a cluster that Prometheus can scrape. */
export function scrapeJobs(spec: NamedSpec): readonly ScrapeJob[] {
  const { name, controlPlanes, kubernetes } = spec;
  const endpoint = endpointOf(spec);
  const nodes = nodesOf(spec);
  const list: ScrapeJob[] = [
    {
      ...withTls(
        issuedByCa,
        httpJob(name, jobs.endpoint, [{ name: "endpoint", address: endpoint.host }], endpoint.port),
      ),
      // This job only checks that the API works through the endpoint. Of the paths that need a working API server, this answer is shortest.
      metrics_path: "/metrics/slis",
    },
    withTls(issuedByCa, httpJob(name, jobs.apiServer, controlPlanes, apiServerPort)),
    withTls(
      selfSigned,
      httpJob(name, jobs.controllerManager, controlPlanes, metricsPorts.controllerManager),
    ),
    withTls(selfSigned, httpJob(name, jobs.scheduler, controlPlanes, metricsPorts.scheduler)),
  ];
  // Before 1.34, the API servers do not authorize Prometheus' client certificate to read a kubelet's metrics. Only their version counts,
  // also for a worker pool that stays at an older kubelet.
  if (!lt(kubernetes.version, "1.34.0"))
    list.push(withTls(selfSigned, httpJob(name, jobs.kubelet, nodes, metricsPorts.kubelet)));
  if (isKubeadmAddonEnabled(spec, "proxy"))
    list.push(httpJob(name, jobs.kubeProxy, nodes, metricsPorts.kubeProxy));
  if (spec.etcd.topology !== "existing")
    list.push(httpJob(name, jobs.etcd, etcdMembersOf(spec), etcdPorts.metrics));
  return [...list, ...hostJobs(spec)];
}

/**
 * Returns the jobs for what kubeadm-ha installs besides Kubernetes: HAProxy, Traefik and the hosts' own metrics. A user of the chart
 * kube-prometheus-stack needs only these jobs, because that chart finds Kubernetes' components itself.
 */
export function hostJobs(spec: NamedSpec): readonly ScrapeJob[] {
  const { name } = spec;
  const balancer = managedLoadBalancerOf(spec);
  const list: ScrapeJob[] = [];
  if (balancer?.kind === "haproxy")
    list.push(httpJob(name, jobs.haproxy, loadBalancerHostsOf(spec), balancer.metrics.port));
  if (spec.ingress?.enabled) {
    // The load balancers forward ports to nodes. The first forwarded port is the ingress's, so its nodes are those that run Traefik.
    const ingressNodes = forwardedPortsOf(spec)[0]?.nodes ?? [];
    list.push(httpJob(name, jobs.traefik, ingressNodes, ingressPorts.health));
  }
  list.push(httpJob(name, jobs.host, hostsOf(spec), metricsPorts.host));
  return list;
}

function httpJob(
  cluster: string,
  job: string,
  targets: readonly HostAddress[],
  port: number,
): ScrapeJob {
  return {
    job_name: `${cluster}/${job}`,
    static_configs: targets.map(({ name: host, address }) => ({
      targets: [`${address}:${port}`],
      labels: { cluster, job, host },
    })),
  };
}

/** The TLS settings for servers whose certificates the cluster's CA has issued. */
const issuedByCa = { ca_file: accessFiles.caCertificate };
/** The TLS settings for servers with self-signed certificates, which Prometheus cannot verify. */
const selfSigned = { insecure_skip_verify: true };

function withTls(verification: typeof issuedByCa | typeof selfSigned, job: ScrapeJob): ScrapeJob {
  const { clientCertificate: cert_file, clientKey: key_file } = accessFiles;
  return { ...job, scheme: "https", tls_config: { ...verification, cert_file, key_file } };
}

/** Returns PromQL for the age of etcd's newest backup in seconds. A date in the future, from a wrong clock, counts as no backup. */
export function backupAgeOf(spec: NamedSpec): string {
  const newest = seriesOf(spec)("kubeadm_ha_newest_backup_timestamp_seconds");
  // `<=` drops the dates that are more than `dateTolerance` (milliseconds) in the future. If no date is left, the part after `or` gives
  // the timestamp 0. The age is then huge rather than missing.
  return `time() - (max(${newest} <= time() + ${dateTolerance / 1000}) or max(${newest}) * 0)`;
}
