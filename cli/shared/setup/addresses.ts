// Chooses the address at which the other hosts reach each host of a new cluster. One host's address is settled first, and the other hosts
// take the address from which they reach it.
import { Failure, failureText } from "../../../config/common/failure";
import type { Role } from "../../../config/facts/topology";
import { machineAddress } from "../../../config/schema/values";
import { say } from "../terminal/print";
import type { InterfaceAddress, SurveyFacts } from "./facts";
import type { Overrides } from "./overrides";
import type { SurveyedHost } from "./survey";
import { targetText } from "./target";

/** A quality that a host's address should have. It is ignored if none of the remaining candidates has it. */
type Preference = (candidate: InterfaceAddress) => boolean;

const listOfRole: Readonly<Record<Role, string>> = {
  "control-plane": "controlPlanes",
  worker: "workers",
  etcd: "etcd.hosts",
  "load-balancer": "loadBalancer.hosts",
};

/** The address of every guest behind the NAT of VirtualBox or QEMU. */
const natGuest = "10.0.2.15";

/**
 * Returns the hosts, each with its `address`. An address from `--set` or from the file of `--from` is kept.
 *
 * @throws Failure if nothing tells a host's candidates apart.
 */
export function withAddresses(
  hosts: readonly SurveyedHost[],
  overrides: Overrides,
): SurveyedHost[] {
  const virtualIp = overrides.get("loadBalancer.virtualIp", machineAddress);
  const settingOf = (host: SurveyedHost): string =>
    `${listOfRole[host.role]}[${hosts.filter(({ role }) => role === host.role).indexOf(host)}].address`;
  const givenFor = (host: SurveyedHost): string | undefined =>
    machineAddress.safeParse(overrides.ofEntry(settingOf(host))).data ?? host.address;
  // A NAT and the bridges of Docker or libvirt give every host the same address.
  const owners = Map.groupBy(
    hosts.flatMap(({ facts }) => [...new Set(facts.addresses.map(({ address }) => address))]),
    (address) => address,
  );
  const isUnique: Preference = ({ address }) => owners.get(address)?.length === 1;
  const choose = (host: SurveyedHost, preferences: readonly Preference[]): string => {
    const [best, ...equals] = bestAddressesOf(host, virtualIp, [isUnique, ...preferences]);
    if (best === undefined) return host.login.host;
    const name = targetText(host.login);
    const option = `--set '${settingOf(host)}=ADDRESS'`;
    if (equals.length > 0) {
      throw new Failure(
        `${name}: init cannot tell which address the cluster should use: ${listed([best, ...equals])}`,
        `choose one with ${option}; the other hosts then take the address from which they reach it`,
      );
    }
    const others = host.facts.addresses.filter((other) => other !== best && isUnique(other));
    const isBehindNat = best.address === natGuest && host.login.host !== natGuest;
    if ((best.isTunnel || isBehindNat) && others.length > 0) {
      say(
        failureText(
          `warning: ${name} gets the address of a ${isBehindNat ? "NAT" : "VPN"}, ${listed([best])}; it also has ${listed(others)}.`,
          `if all hosts, also later ones, reach one of those, choose it with ${option}`,
        ),
      );
    }
    return best.address;
  };
  const first = hosts.find(givenFor) ?? hosts[0];
  if (first === undefined) return [];
  const peers = hosts.filter((host) => host !== first).map(({ facts }) => facts);
  const peerAddresses = peers[0]?.addresses.filter(isUnique) ?? [];
  const firstAddress =
    givenFor(first) ??
    choose(first, [
      (own) => peers.every(({ addresses }) => addresses.some((other) => shareLan(own, other))),
      (own) => peerAddresses.some(({ address }) => sendsFrom(first.facts, address)(own)),
    ]);
  return hosts.map((host) => ({
    ...host,
    address:
      host === first
        ? firstAddress
        : (givenFor(host) ?? choose(host, towards(host.facts, firstAddress))),
  }));
}

/** Returns the address for a machine that takes the place of the host with the address `former`; `undefined` if it has none. */
export function successorAddress(
  host: SurveyedHost,
  former: string,
  virtualIp: string | undefined,
): InterfaceAddress | undefined {
  const isFormer: Preference = ({ address }) => address === former;
  return bestAddressesOf(host, virtualIp, [isFormer, ...towards(host.facts, former)])[0];
}

/**
 * Narrows a host's addresses down: to the interface that the file of `--from` names, to the network of the virtual IP, by `preferences`,
 * and at last to the address that SSH has reached, or else to that of the default route.
 *
 * @throws Failure if the named interface has no address.
 */
function bestAddressesOf(
  { facts, login, device }: SurveyedHost,
  virtualIp: string | undefined,
  preferences: readonly Preference[],
): readonly InterfaceAddress[] {
  // A host may hold the virtual IP right now, but that address can move away.
  const lasting = facts.addresses.filter(({ address }) => address !== virtualIp);
  const usable = lasting.filter((candidate) => device === undefined || candidate.device === device);
  if (device !== undefined && usable.length === 0) {
    throw new Failure(
      `${targetText(login)}: its privateInterface ${device} has no IPv4 address; the host has ${listed(lasting)}`,
      "correct privateInterface, or set privateAddress, in a copy of the file",
    );
  }
  const isNearVirtualIp: Preference = ({ network }) =>
    virtualIp !== undefined && network.contains(virtualIp);
  // The address that SSH has dialed and the one at which it has arrived differ behind NAT.
  const lastResorts = [login.host, facts.arrivedAt, facts.defaultAddress].map(
    (wanted): Preference =>
      ({ address }) =>
        address === wanted,
  );
  return [isNearVirtualIp, ...preferences, ...lastResorts].reduce(
    (left, isPreferred) => (left.some(isPreferred) ? left.filter(isPreferred) : left),
    usable,
  );
}

/** The peer's network comes before the routes, because a VPN's route may hide it. The preflight then names that route. */
function towards(facts: SurveyFacts, peer: string): Preference[] {
  return [({ network }) => network.contains(peer), sendsFrom(facts, peer)];
}

/** Prefers the source address of the host's packets to `peer`, because the firewall there admits only the host's address in the cluster. */
function sendsFrom({ routes }: SurveyFacts, peer: string): Preference {
  const source = routes.find(({ network }) => network.contains(peer))?.source;
  return ({ address }) => address === source;
}

/** Two sites may both use 192.168.1.0/24, and then differ in their routers. */
function shareLan(a: InterfaceAddress, b: InterfaceAddress): boolean {
  const hasTwoRouters = [...a.routers].some(([ip, mac]) => (b.routers.get(ip) ?? mac) !== mac);
  const isOneNetwork = a.network.contains(b.address) && b.network.contains(a.address);
  return isOneNetwork && !hasTwoRouters && !a.isTunnel && !b.isTunnel;
}

function listed(addresses: readonly InterfaceAddress[]): string {
  return addresses.map(({ address, device = "" }) => `${address} on ${device}`).join(", ");
}
