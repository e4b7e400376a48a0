// The TCP ports that the load balancers forward to the nodes: those of `loadBalancer.ports`, and the two of `ingress`.
import type { ManagedLoadBalancerSpec, NodeSpec, Spec } from "../schema/spec";
import { ingressPorts } from "./ports";
import { managedLoadBalancerOf, nodesForPods } from "./topology";

/** The settings of a forwarded port. */
export type PortSpec = NonNullable<ManagedLoadBalancerSpec["ports"]>[number];

/** Limits that keep a single client from using up a port's connections. They suit protocols whose client speaks first: HTTP and TLS. */
export interface ClientLimits {
  /** The most connections from one address. */
  readonly connections: number;
  /** The addresses and networks without that limit. */
  readonly exempt: readonly string[];
  /** A connection that has sent nothing after this time is closed. */
  readonly silentSeconds: number;
}

/** The settings of a forwarded port. Only the ports of `ingress` have `clients`. */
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

/** The settings of all forwarded ports, each with its path in the stack file. */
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

/** All forwarded ports. A node in maintenance stays in each port's list, and the health checks find that it is down. */
export function forwardedPortsOf(spec: Spec): ForwardedPort[] {
  return portEntriesOf(spec).map(({ entry }) => ({
    ...entry,
    nodes:
      entry.pool === undefined
        ? nodesForPods(spec)
        : spec.workers.filter(({ pool }) => pool === entry.pool),
  }));
}
