import { ip2long, Netmask } from "netmask";

import type { Role } from "../../../config/facts/topology";

/** A host, and what its preflight has printed. */
export interface CheckedHost {
  readonly name: string;
  readonly role: Role;
  /** The cluster address. */
  readonly address: string;
  /** `kind value` a line. */
  readonly printed: string;
}

/** A host with its address as a number: parsing it for each pair of a thousand hosts takes seconds. */
interface Peer extends CheckedHost {
  readonly number: number;
}

/** What identifies a machine; anything else is not passed on to another host's shell. */
const identityLine = /^(machine-id|product_uuid|hostname) [A-Za-z0-9._-]{1,64}$/;

/** A route that a preflight prints: where the host has no default route, or routes that lead nowhere. */
const routeLine = /^(route|no-route) ([\d.]+(?:\/\d+)?)$/;

/**
 * Hosts that seem to conflict with others: clones of one machine, and hosts without a route to another one. Only the host itself can
 * tell for certain: it is checked again with these lines.
 *
 * @returns by host, the lines of the preflight's parameter `SUSPECTED`.
 */
export function suspectedConflicts(hosts: readonly CheckedHost[]): ReadonlyMap<string, string> {
  const conflicts = new Map<string, string>();
  const firstHostWith = new Map<string, string>();
  const peers = hosts.map((host) => ({ ...host, number: ip2long(host.address) }));
  for (const host of peers) {
    const lines = missingRoutes(host, peers);
    for (const line of host.printed
      .split("\n")
      .filter((printedLine) => identityLine.test(printedLine))) {
      const first = firstHostWith.get(line);
      if (first === undefined) firstHostWith.set(line, host.name);
      else lines.push(`${line} ${first}`);
    }
    if (lines.length > 0) conflicts.set(host.name, lines.map((line) => `${line}\n`).join(""));
  }
  return conflicts;
}

/** A line for each host that this one has to reach and seems to have no route to. */
function missingRoutes(host: Peer, all: readonly Peer[]): string[] {
  const routes = networksOf(host, "route");
  const blocked = networksOf(host, "no-route");
  if (routes.length + blocked.length === 0) return [];
  const contains = (networks: readonly Netmask[], number: number): boolean =>
    networks.some(({ maskLong, netLong }) => (number & maskLong) >>> 0 === netLong);
  return all
    .filter((peer) => peer !== host && communicate(host.role, peer.role))
    .filter(
      ({ number }) => contains(blocked, number) || (routes.length > 0 && !contains(routes, number)),
    )
    .map(({ name, address }) => `peer ${address} ${name}`);
}

function networksOf({ printed }: CheckedHost, kind: string): Netmask[] {
  return printed.split("\n").flatMap((line) => {
    const [, lineKind, network = ""] = routeLine.exec(line) ?? [];
    return lineKind === kind ? [new Netmask(network)] : [];
  });
}

/** Whether hosts of two roles talk to each other: etcd's with etcd and control planes, all others with all others. */
function communicate(first: Role, second: Role): boolean {
  const talksToEtcd = (role: Role): boolean => role === "etcd" || role === "control-plane";
  return (first !== "etcd" || talksToEtcd(second)) && (second !== "etcd" || talksToEtcd(first));
}

/** The machine's id in what a preflight has printed: a reinstalled machine prints another one. */
export function machineId(printed: string): string {
  const line = printed
    .split("\n")
    .find((printedLine) => printedLine.startsWith("machine-id ") && identityLine.test(printedLine));
  return line?.split(" ")[1] ?? "unknown";
}
