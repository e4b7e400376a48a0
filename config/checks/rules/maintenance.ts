// Validation rules for hosts with `maintenance: true`, which stay in the cluster, but may be down and are not contacted.
import type { Problem } from "../../common/problem";
import { isOfFormerLoadBalancer } from "../../facts/formerLoadBalancer";
import { etcdHostsOf, isEtcdEndpoint, loadBalancerHostsOf, quorumOf } from "../../facts/topology";
import type { Settings } from "./rule";

/** Checks that no host is in maintenance and permanently lost at the same time. */
export function goneInMaintenanceProblems({ hosts }: Settings<"hosts">): Problem[] {
  return hosts.flatMap(({ path, host: { gone, maintenance } }) => {
    const message = "cannot be used with gone: true; remove one of them";
    return gone && maintenance ? [{ path: `${path}.maintenance`, message }] : [];
  });
}

/** Checks that an etcd which the user manages (`existing`) keeps its quorum, if some of its members run on nodes in maintenance. */
function existingEtcdProblems({ hosts, etcd }: Settings<"hosts" | "etcd">): Problem[] {
  if (etcd.topology !== "existing") return [];
  const unavailable = hosts
    .filter(({ role, host }) => role !== "load-balancer" && isEtcdEndpoint(host, etcd))
    .filter(({ host }) => host.gone || host.maintenance);
  // The problem is reported at the first node in maintenance. If all unavailable nodes are gone instead, this rule has nothing to say.
  const first = unavailable.find(({ host }) => host.maintenance);
  const memberCount = etcd.endpoints.length;
  const available = memberCount - unavailable.length;
  if (first === undefined || available >= quorumOf(memberCount)) return [];
  const names = unavailable.map(({ host }) => host.name).join(", ");
  const message = `without ${names}, only ${available} of the ${memberCount} members in etcd.endpoints would be available, but etcd needs quorum; end the maintenance of a host first, or move its member`;
  return [{ path: `${first.path}.maintenance`, message }];
}

/** Checks that the hosts outside of maintenance still have a load balancer, a control plane node, and a quorum of etcd members. */
export function maintenanceProblems(
  settings: Settings<"hosts" | "loadBalancer" | "etcd" | "controlPlanes">,
): Problem[] {
  const { hosts, controlPlanes, etcd } = settings;
  const roles = [
    {
      role: "load-balancer",
      path: "loadBalancer.hosts",
      count: loadBalancerHostsOf(settings).length,
      needsQuorum: false,
    },
    {
      role: "control-plane",
      path: "controlPlanes",
      count: controlPlanes.length,
      needsQuorum: etcd.topology === "stacked",
    },
    { role: "etcd", path: "etcd.hosts", count: etcdHostsOf(settings).length, needsQuorum: true },
  ];
  const problems = roles.flatMap(({ role, path, count, needsQuorum }) => {
    // The hosts below `formerLoadBalancer` only serve the previous endpoint during a move to a new one, and are not part of `count`.
    const hostsOfRole = hosts
      .filter((entry) => entry.role === role && !isOfFormerLoadBalancer(entry))
      .map(({ host }) => host);
    if (!hostsOfRole.some(({ maintenance }) => maintenance)) return [];
    const available =
      count - hostsOfRole.filter(({ gone, maintenance }) => gone || maintenance).length;
    if (available >= (needsQuorum ? quorumOf(count) : 1)) return [];
    const why = needsQuorum ? "etcd needs quorum" : "the cluster needs at least one";
    const message = `only ${available} of ${count} hosts would be available, but ${why}; end the maintenance of another host first`;
    return [{ path, message }];
  });
  return [...problems, ...existingEtcdProblems(settings)];
}
