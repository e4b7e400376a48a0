import type { Problem } from "../../common/problem";
import { managedFormerBalancerOf, sharedFormerBalancerOf } from "../../facts/formerLoadBalancer";
import { managedLoadBalancerOf } from "../../facts/topology";
import { loadBalancerPortProblems } from "./loadBalancer";
import type { Settings } from "./rule";

/**
 * Validates `formerLoadBalancer`, which keeps the old API endpoint working while a cluster moves to a new one. If kubeadm-ha has installed
 * the old load balancer, it needs hosts to run on, and its port and virtual IP must be free.
 */
export function formerLoadBalancerProblems(
  settings: Settings<"loadBalancer" | "formerLoadBalancer" | "etcd">,
): Problem[] {
  const former = managedFormerBalancerOf(settings);
  if (former === undefined) return [];
  const present = managedLoadBalancerOf(settings);
  const problem = (key: string, message: string): Problem[] => [
    { path: `formerLoadBalancer.${key}`, message },
  ];
  // The ports are checked by the rule for `loadBalancer`, and its problems are moved to this section.
  const portProblems = (loadBalancer: typeof former): Problem[] =>
    loadBalancerPortProblems({ loadBalancer, etcd: settings.etcd }).map((portProblem) => ({
      ...portProblem,
      path: portProblem.path.replace("loadBalancer", "formerLoadBalancer"),
    }));
  // If both endpoints are on the same hosts, the present load balancer also serves the former port, and nothing else needs a check.
  if (present !== undefined && sharedFormerBalancerOf(settings) !== undefined)
    return portProblems({ ...present, port: former.port });
  if (former.hosts.length > 0 && former.onControlPlanes)
    return problem("hosts", "cannot be used with onControlPlanes: true; remove one of them");
  if (former.hosts.length === 0 && !former.onControlPlanes) {
    const message =
      "is missing; move the entries of the former load balancers here, or set onControlPlanes: true if they ran on the control planes";
    return problem("hosts", message);
  }
  // The former virtual IP is free again if all its hosts are permanently lost.
  const isRunning = former.onControlPlanes || former.hosts.some(({ gone }) => !gone);
  if (isRunning && former.virtualIp !== undefined && former.virtualIp === present?.virtualIp) {
    const message = `${former.virtualIp} is also loadBalancer.virtualIp, and two groups of hosts cannot share an address; give loadBalancer another one`;
    return problem("virtualIp", message);
  }
  return portProblems(former);
}
