// The TCP ports that the load balancers forward to the nodes: those of `loadBalancer.ports`, and the two of `ingress`.
import type { ManagedLoadBalancerSpec, NodeSpec, Spec } from "../schema/spec";
import { ingressPorts } from "./ports";
import { managedLoadBalancerOf, nodesForPods } from "./topology";

/** One item of `loadBalancer.ports` in the stack file. */
export type PortSpec = NonNullable<ManagedLoadBalancerSpec["ports"]>[number];

/** Limits that keep one client from using up a port's connections. They suit protocols in which the client sends first: HTTP and TLS. */
export interface ClientLimits {
  /** The most connections from one address. */
  readonly connections: number;
  /** The addresses and networks to which `connections` does not apply. */
  readonly exempt: readonly string[];
  /** A connection that has sent nothing after this time is closed. */
  readonly silentSeconds: number;
}

/** A forwarded port from either source: an item of `loadBalancer.ports`, or a port of `ingress`. Only the latter has `clients`. */
interface PortEntry extends PortSpec {
  readonly clients?: ClientLimits;
}

/** A forwarded port, with the nodes that get its connections. */
export interface ForwardedPort extends PortEntry {
  readonly nodes: readonly NodeSpec[];
}

/** How long a connection to a forwarded port may be idle. */
export function idleSecondsOf({ idleSeconds = 3600 }: Pick<PortSpec, "idleSeconds">): number {
  return idleSeconds;
}

/** Lists all forwarded ports, each with the path of its setting in the stack file. The list is empty if the user runs the load balancer. */
export function portEntriesOf(
  settings: Pick<Spec, "loadBalancer" | "ingress">,
): { readonly path: string; readonly entry: PortEntry }[] {
  const balancer = managedLoadBalancerOf(settings);
  if (balancer === undefined) return [];
  return [
    ...portsOfIngress(settings).map((entry) => ({ path: "ingress", entry })),
    ...(balancer.ports ?? []).map((entry, i) => ({ path: `loadBalancer.ports[${i}]`, entry })),
  ];
}

/** Returns the ports 80 and 443, which lead to the ingress controller's fixed node ports (`ingressPorts`). */
function portsOfIngress({ ingress }: Pick<Spec, "ingress">): PortEntry[] {
  if (ingress?.enabled !== true) return [];
  const { pool, maxConnections, idleSeconds } = ingress;
  const clients = {
    connections: ingress.maxConnectionsPerClient ?? Math.ceil(maxConnections / 4),
    exempt: ingress.trustedProxies ?? [],
    silentSeconds: 30,
  };
  const check = { port: ingressPorts.health, path: "/" };
  const shared = { pool, maxConnections, idleSeconds, clients, check, proxyProtocol: true };
  return [
    { name: "http", port: 80, nodePort: ingressPorts.http, ...shared },
    { name: "https", port: 443, nodePort: ingressPorts.https, ...shared },
  ];
}

/** The nodes that get the connections of `ingress`. Traefik reads all Secrets, so without a pool it stays on the control plane nodes. */
export function ingressNodesOf(spec: Spec): readonly NodeSpec[] {
  if (spec.ingress?.enabled !== true) return [];
  return workersOfPool(spec, spec.ingress.pool) ?? spec.controlPlanes;
}

function workersOfPool(spec: Spec, pool: string | undefined): readonly NodeSpec[] | undefined {
  return pool === undefined ? undefined : spec.workers.filter((worker) => worker.pool === pool);
}

/**
 * Lists all forwarded ports with their nodes. An item of `loadBalancer.ports` without a pool has all nodes that run ordinary pods.
 * A node in maintenance stays in the list, and the load balancer's health checks find that it is down.
 */
export function forwardedPortsOf(spec: Spec): ForwardedPort[] {
  return portEntriesOf(spec).map(({ path, entry }) => ({
    ...entry,
    nodes:
      path === "ingress"
        ? ingressNodesOf(spec)
        : (workersOfPool(spec, entry.pool) ?? nodesForPods(spec)),
  }));
}
