// Validation rules for the ports that the load balancers forward to the nodes: `loadBalancer.ports`, and the two ports of `ingress`.
import type { Problem } from "../../common/problem";
import { sharedFormerBalancerOf } from "../../facts/formerLoadBalancer";
import { portEntriesOf } from "../../facts/forwardedPorts";
import { apiServerPort, ingressPorts, nginxHealthPort } from "../../facts/ports";
import { managedLoadBalancerOf } from "../../facts/topology";
import { usedPorts } from "./loadBalancer";
import type { Settings } from "./rule";

type PortSettings = Settings<"loadBalancer" | "formerLoadBalancer" | "ingress" | "etcd">;

/** Checks that each forwarded port has a unique name, and is free on the load balancers' hosts. */
export function portConflictProblems(settings: PortSettings): Problem[] {
  const owners = ownersOfPorts(settings);
  const pathByName = new Map<string, string>();
  const problems: Problem[] = [];
  for (const { path, entry } of portEntriesOf(settings)) {
    const { name, port } = entry;
    const owner = owners.get(port) ?? ownerOnNodes(settings, port);
    const pathWithSameName = pathByName.get(name);
    if (owner !== undefined) {
      const message = `the load balancers cannot listen on port ${port} for ${name}, because that is ${owner}; change one of the two`;
      problems.push({ path, message });
    } else if (pathWithSameName !== undefined) {
      const message = `${name} is also the name of a port of ${pathWithSameName}; choose another one`;
      problems.push({ path: `${path}.name`, message });
    }
    owners.set(port, `the port ${name} of ${path}`);
    pathByName.set(name, path);
  }
  return problems;
}

/** Returns the owner of each port that is taken on the load balancers' hosts, apart from the forwarded ports. */
function ownersOfPorts(settings: PortSettings): Map<number, string> {
  const { loadBalancer } = settings;
  const owners = new Map<number, string>();
  for (const port of usedPorts(settings))
    owners.set(
      port,
      port === apiServerPort ? "the API servers' port" : "a port of the cluster's own components",
    );
  // While the cluster moves to a new endpoint on the same hosts, those hosts still serve the former endpoint's port.
  const former = sharedFormerBalancerOf(settings);
  if (former) owners.set(former.port, "formerLoadBalancer.port");
  // The kind `none` has no `port`. Only HAProxy and nginx forward ports, so the `else` below only matters for nginx.
  if ("port" in loadBalancer) owners.set(loadBalancer.port, "loadBalancer.port");
  if (loadBalancer.kind === "haproxy")
    owners.set(loadBalancer.metrics.port, "loadBalancer.metrics.port");
  else owners.set(nginxHealthPort, "the port of nginx's own health check");
  return owners;
}

/**
 * If the load balancers run on the control plane nodes, returns the node port or host port that owns this number there. On a node, the
 * kernel sends connections for such a port straight to a pod. A load balancer that listens on the same number would never see them.
 */
function ownerOnNodes(settings: PortSettings, port: number): string | undefined {
  if (managedLoadBalancerOf(settings)?.onControlPlanes !== true) return undefined;
  // A port with a `pool` is only forwarded to that pool's workers, so its nodePort is no conflict on a control plane node.
  const toAllNodes = portEntriesOf(settings).filter(({ entry }) => entry.pool === undefined);
  const target = toAllNodes.find(({ entry }) => entry.nodePort === port)?.entry;
  if (target) return `the nodePort of ${target.name} on the same machines`;
  if (settings.ingress?.enabled && port === ingressPorts.health)
    return "the port of Traefik's health check";
  // This is Kubernetes' default range of node ports.
  return port >= 30_000 && port <= 32_767
    ? "in the range of node ports on the same machines"
    : undefined;
}

/** Checks that the load balancer can do what the ports ask for, and that their pools exist. */
export function portSettingProblems(
  settings: Settings<"loadBalancer" | "ingress" | "pools">,
): Problem[] {
  const { loadBalancer, ingress, pools = [] } = settings;
  if (ingress?.enabled && managedLoadBalancerOf(settings) === undefined) {
    const message =
      "needs loadBalancer.kind haproxy or nginx; behind your own load balancer, put an ingress controller into `addons`";
    return [{ path: "ingress", message }];
  }
  const problems: Problem[] = [];
  // The two ports of `ingress` have the same path, so this map keeps one of them, and a problem is not reported twice.
  const entries = new Map(portEntriesOf(settings).map(({ path, entry }) => [path, entry]));
  for (const [path, { pool, check }] of entries) {
    if (pool !== undefined && !pools.some(({ name }) => name === pool))
      problems.push({
        path: `${path}.pool`,
        message: `there is no pool ${pool}; add it to \`pools\``,
      });
    // The health check of the ports of `ingress` is not the user's setting, so it is not refused.
    if (check !== undefined && path !== "ingress" && loadBalancer.kind === "nginx") {
      const message = "nginx has no active health checks; remove this setting, or use haproxy";
      problems.push({ path: `${path}.check`, message });
    }
  }
  return problems;
}
