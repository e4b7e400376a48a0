// Compares the outputs of all hosts' preflights, to find problems that no host can see alone, such as two clones with the same machine-id.
import { ip2long, Netmask } from "netmask";

import type { Role } from "../../../config/facts/topology";

/** A host, and what its preflight has printed. */
export interface CheckedHost {
  readonly name: string;
  readonly role: Role;
  /** The address at which the other hosts reach this host. */
  readonly address: string;
  /** The preflight's output, with lines such as `hostname w1` or `route 10.0.1.0/24`. */
  readonly printed: string;
}

/** A host with its address as a number. Parsing the address for each pair of a thousand hosts would take seconds. */
interface Peer extends CheckedHost {
  readonly numericAddress: number;
}

/** Matches a line that identifies a machine. The pattern is strict, because these lines are passed on to another host's shell. */
const identityLine = /^(machine-id|product_uuid|hostname) [A-Za-z0-9._-]{1,64}$/;

/** Matches `route NETWORK`, which only a host without a default route prints, and `no-route NETWORK`, for a route that leads nowhere. */
const routeLine = /^(route|no-route) ([\d.]+(?:\/\d+)?)$/;

/**
 * Finds hosts that seem to conflict with others: clones of one machine, and hosts without a route to another host. The outputs may be
 * outdated, so the caller only registers a second preflight for each such host, `<host>-recheck`. That step fails if the conflict is real.
 *
 * This function must not throw for a conflict. The first preflights' outputs stay in the state, so every later run would throw too, even
 * after a fix. A failed recheck is not stored, so the next run repeats it.
 *
 * @returns the lines of the recheck's parameter `SUSPECTED`, by the name of the host. For example, `hostname node w1` says that w1 has
 *   this host's hostname `node` too, and `peer 10.0.2.5 w2` says that this host has no route to w2.
 */
export function suspectedConflicts(hosts: readonly CheckedHost[]): ReadonlyMap<string, string> {
  const conflicts = new Map<string, string>();
  const firstHostByIdentityLine = new Map<string, string>();
  const peers = hosts.map((host) => ({ ...host, numericAddress: ip2long(host.address) }));
  for (const host of peers) {
    const lines = missingRoutes(host, peers);
    for (const line of identityLinesIn(host.printed)) {
      const first = firstHostByIdentityLine.get(line);
      if (first === undefined) firstHostByIdentityLine.set(line, host.name);
      else lines.push(`${line} ${first}`);
    }
    if (lines.length > 0) conflicts.set(host.name, lines.map((line) => `${line}\n`).join(""));
  }
  return conflicts;
}

function identityLinesIn(printed: string): string[] {
  return printed.split("\n").filter((line) => identityLine.test(line));
}

/** Returns a line for each peer that the host must reach, and seems to have no route to. */
function missingRoutes(host: Peer, all: readonly Peer[]): string[] {
  const routes = networksOf(host, "route");
  const unreachable = networksOf(host, "no-route");
  // A host that prints neither kind of line has a default route, and reaches everybody.
  if (routes.length + unreachable.length === 0) return [];
  // This is `Netmask.contains` without the parsing. `&` gives a signed number, and `>>> 0` makes it unsigned like `netLong`.
  const contains = (networks: readonly Netmask[], numericAddress: number): boolean =>
    networks.some(({ maskLong, netLong }) => (numericAddress & maskLong) >>> 0 === netLong);
  const hasDefaultRoute = routes.length === 0;
  const hasRouteTo = ({ numericAddress }: Peer): boolean =>
    !contains(unreachable, numericAddress) && (hasDefaultRoute || contains(routes, numericAddress));
  return all
    .filter((peer) => peer !== host && talkToEachOther(host.role, peer.role))
    .filter((peer) => !hasRouteTo(peer))
    .map(({ name, address }) => `peer ${address} ${name}`);
}

function networksOf({ printed }: CheckedHost, kind: string): Netmask[] {
  return printed.split("\n").flatMap((line) => {
    const [, lineKind, network = ""] = routeLine.exec(line) ?? [];
    return lineKind === kind ? [new Netmask(network)] : [];
  });
}

/** etcd hosts only talk to etcd hosts and control plane nodes. All other pairs of roles talk to each other. */
function talkToEachOther(first: Role, second: Role): boolean {
  if (first !== "etcd" && second !== "etcd") return true;
  return [first, second].every((role) => role === "etcd" || role === "control-plane");
}

/**
 * Returns the machine-id in a preflight's output, by which a reinstalled machine is recognized. The SSH host key is no part of a machine's
 * identity, because cloud-init may renew it.
 */
export function machineIdIn(printed: string): string {
  const idLine = identityLinesIn(printed).find((line) => line.startsWith("machine-id "));
  return idLine?.split(" ")[1] ?? "unknown";
}
