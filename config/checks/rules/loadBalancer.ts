// Validation rules for the section `loadBalancer` and the setting `endpoint`.
import type { Problem } from "../../common/problem";
import { isOfFormerLoadBalancer } from "../../facts/formerLoadBalancer";
import {
  apiServerPort,
  etcdPorts,
  metricsPorts,
  nginxHealthPort,
  nodeHealthPorts,
} from "../../facts/ports";
import {
  loadBalancerOfRole,
  managedLoadBalancerOf,
  type HostEntry,
  loadBalancerOnControlPlanes,
} from "../../facts/topology";
import { addressInSubnetProblems } from "./network";
import type { Settings } from "./rule";

/** Checks that the virtual IP is no host's address, and in no subnet of the cluster. */
export function virtualIpProblems({
  loadBalancer,
  network,
  hosts,
}: Settings<"loadBalancer" | "network" | "hosts">): Problem[] {
  const virtualIp = managedLoadBalancerOf({ loadBalancer })?.virtualIp;
  if (virtualIp === undefined) return [];
  const path = "loadBalancer.virtualIp";
  const ownerPath = hosts.find(({ host }) => host.address === virtualIp)?.path;
  const message = `${virtualIp} is already the address of ${ownerPath ?? ""}; choose a free address`;
  return [
    ...(ownerPath === undefined ? [] : [{ path, message }]),
    ...addressInSubnetProblems(network, path, virtualIp),
  ];
}

/**
 * Lists the ports that the cluster's other programs will use on the load balancers' hosts. The preflight cannot find a conflict with them,
 * because on a new host these programs do not run yet.
 */
export function usedPorts({
  loadBalancer,
  etcd,
}: Settings<"loadBalancer" | "etcd">): readonly number[] {
  // `metricsPorts.host` is reserved even without `monitoring`, which may be added later.
  if (!loadBalancerOnControlPlanes({ loadBalancer })) return [metricsPorts.host];
  const ofEtcd = etcd.topology === "stacked" ? Object.values(etcdPorts) : [];
  return [apiServerPort, ...Object.values(metricsPorts), ...nodeHealthPorts, ...ofEtcd];
}

/** Checks that the load balancer's ports differ from one another, and from the ports of other programs on the same machines. */
export function loadBalancerPortProblems({
  loadBalancer,
  etcd,
}: Settings<"loadBalancer" | "etcd">): Problem[] {
  if (!("hosts" in loadBalancer)) return [];
  const { kind, port } = loadBalancer;
  const used = usedPorts({ loadBalancer, etcd });
  const problem = (setting: string, message: string): Problem[] => [
    { path: `loadBalancer.${setting}`, message: `${message}; choose another one` },
  ];
  const takenMessage = (takenPort: number): string =>
    takenPort === apiServerPort
      ? `the API servers already use port ${takenPort} on the control planes`
      : `other programs on these hosts use port ${takenPort}`;
  if (used.includes(port)) return problem("port", takenMessage(port));
  if (kind === "nginx") {
    const isTaken = port === nginxHealthPort;
    return isTaken
      ? problem("port", `nginx already uses port ${port} for its own health check`)
      : [];
  }
  // Only HAProxy is left, which has a second port for its metrics.
  const metricsPort = loadBalancer.metrics.port;
  if (metricsPort === port) return problem("metrics.port", `${port} is already loadBalancer.port`);
  return used.includes(metricsPort) ? problem("metrics.port", takenMessage(metricsPort)) : [];
}

/** Checks that a load balancer that kubeadm-ha installs either has dedicated hosts or runs on the control plane nodes. */
export function loadBalancerHostProblems({ loadBalancer }: Settings<"loadBalancer">): Problem[] {
  const hosts = managedLoadBalancerOf({ loadBalancer })?.hosts;
  if (hosts === undefined) return [];
  const hasHosts = hosts.length > 0;
  const hasExactlyOnePlace = hasHosts !== loadBalancerOnControlPlanes({ loadBalancer });
  if (hasExactlyOnePlace) return [];
  const message = hasHosts
    ? "cannot be used with loadBalancer.onControlPlanes: true; remove one of them"
    : "is missing; add a host, or set loadBalancer.onControlPlanes: true";
  return [{ path: "loadBalancer.hosts", message }];
}

/** Refuses several control plane nodes without a load balancer: all clients and nodes would use one API server. */
export function missingLoadBalancerProblems({
  loadBalancer,
  hosts,
}: Settings<"loadBalancer" | "hosts">): Problem[] {
  const count = hosts.filter(({ role, host }) => role === "control-plane" && !host.gone).length;
  if (loadBalancer.kind !== "none" || count < 2) return [];
  const message = `is none, but ${count} control planes need a load balancer, such as { kind: haproxy, onControlPlanes: true, port: 8443, virtualIp: a free address }; see kubeadm-ha/docs/operate/endpoint.md`;
  return [{ path: "loadBalancer.kind", message }];
}

/**
 * Whether a host serves the API endpoint: as a load balancer, or as the control plane node of a cluster without one. The hosts of
 * `formerLoadBalancer` do not count, because they serve the endpoint that the cluster is leaving.
 */
function servesEndpoint(entry: HostEntry, loadBalancer: Settings["loadBalancer"]): boolean {
  if (loadBalancer.kind === "none") return entry.role === "control-plane";
  const balances = loadBalancerOfRole(entry.role, { loadBalancer }) !== undefined;
  return balances && !isOfFormerLoadBalancer(entry);
}

/** Checks that every load balancer can listen at the address for its metrics: HAProxy would not start otherwise. */
export function metricsAddressProblems({
  loadBalancer,
  hosts,
}: Settings<"loadBalancer" | "hosts">): Problem[] {
  if (loadBalancer.kind !== "haproxy") return [];
  const { address } = loadBalancer.metrics;
  // All load balancers share this one address. A host's address therefore only works if there is no other load balancer.
  const hasOtherAddress = hosts.some(
    (entry) => servesEndpoint(entry, loadBalancer) && entry.host.address !== address,
  );
  if (["127.0.0.1", "0.0.0.0"].includes(address) || !hasOtherAddress) return [];
  const message = `${address} is not an address of every load balancer; use 0.0.0.0, or monitoring.scrapers`;
  return [{ path: "loadBalancer.metrics.address", message }];
}

/** Checks that there is exactly one endpoint, and that it does not name a host that runs no load balancer. */
export function endpointProblems({
  endpoint,
  loadBalancer,
  hosts,
}: Settings<"endpoint" | "loadBalancer" | "hosts">): Problem[] {
  const isExisting = loadBalancer.kind === "existing";
  const problems: Problem[] = [];
  if (isExisting && endpoint !== undefined) {
    const message =
      "cannot be used with an existing load balancer; remove it and use loadBalancer.endpoint";
    problems.push({ path: "endpoint", message });
  }
  // Several managed load balancers have several addresses, so a virtual IP or a DNS name must stand for all of them.
  const lacksVirtualIp = "hosts" in loadBalancer && loadBalancer.virtualIp === undefined;
  const endpointHosts = hosts.filter((entry) => servesEndpoint(entry, loadBalancer));
  if (endpoint === undefined && lacksVirtualIp && endpointHosts.length > 1) {
    const message =
      "is missing; with several load balancers set loadBalancer.virtualIp, or set this to a DNS name for all of them";
    problems.push({ path: "endpoint", message });
  }
  const path = isExisting ? "loadBalancer.endpoint" : "endpoint";
  const chosenEndpoint = isExisting ? loadBalancer.endpoint : endpoint;
  const wrongHost = hosts.find(
    (entry) =>
      !servesEndpoint(entry, loadBalancer) &&
      (entry.host.address === chosenEndpoint || entry.host.name === chosenEndpoint),
  )?.host;
  if (wrongHost !== undefined) {
    const what = chosenEndpoint === wrongHost.name ? "name" : "address";
    const message = `${chosenEndpoint ?? ""} is the ${what} of the host ${wrongHost.name}; the endpoint must point to the load balancer`;
    problems.push({ path, message });
  }
  return problems;
}
