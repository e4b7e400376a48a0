// Works out which addresses the setting `firewall` admits, and builds the parameters of its steps (docs/develop/design.md#the-firewall).
import { Netmask } from "netmask";

import { ipv6AddressOf } from "../../../config/facts/dualStack";
import { hostsOf, type HostEntry } from "../../../config/facts/topology";
import type { HostAddress, Spec } from "../../../config/schema/spec";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { loginOf } from "../../../config/sources/logins";
import type { StackState } from "../../state/state";
import type { Values } from "../../steps/steps";
import { firewallRules } from "./firewallRules";

/** Whether the stack file asks for the firewall. */
export function hasFirewall({ firewall }: Pick<Spec, "firewall">): boolean {
  return firewall.enabled;
}

/** Whether an earlier run has loaded the firewall on any host. */
export function hasLoadedFirewall(state: StackState): boolean {
  return state.hosts.some(({ name }) => state.applied(`${name}-firewall`) !== undefined);
}

/** Whether this run brings the firewall to a running cluster, of whose hosts none has it yet. */
export function bringsFirewall(state: StackState, spec: Spec): boolean {
  const isRunning = state.applied("init") !== undefined || spec.adopt !== undefined;
  return hasFirewall(spec) && isRunning && !hasLoadedFirewall(state);
}

/** Builds the parameters of a host's firewall, for the run and for the plan alike. */
export function firewallParameters(
  { host, role }: Pick<HostEntry, "host" | "role">,
  settings: Pick<StackSettings, "spec" | "logins">,
): Values<"configure-firewall"> {
  const { spec } = settings;
  const trustedNetworkOf = trustedNetworkFinder(spec);
  // `HOSTS` lists the addresses that the firewall admits one by one. Hosts in a trusted network are admitted anyway, and are left out.
  // Adding or removing such a host then does not change the firewalls of the other hosts.
  const addresses = hostsOf(spec)
    .flatMap(addressesOf)
    .filter((address) => trustedNetworkOf(address) === undefined);
  return {
    RULES: firewallRules(role, spec, loginOf(settings, host.name).port),
    HOSTS: addresses.toSorted().join(" "),
  };
}

/**
 * Builds the parameters with which a host's preflight checks that the other hosts' firewalls will admit that host. For each address in
 * `FIREWALL_PEERS`, the preflight looks up the source address from which the host would send there.
 */
export function firewallCheckParameters(
  spec: Spec,
): Pick<Values<"preflight">, "FIREWALL_PEERS" | "TRUSTED_NETWORKS"> {
  if (!hasFirewall(spec)) return {};
  const trustedNetworkOf = trustedNetworkFinder(spec);
  // The hosts are grouped by their trusted network. A host outside of these networks is a group of its own.
  const groups = new Map<Netmask | string, string[]>();
  for (const { address } of hostsOf(spec)) {
    const key = trustedNetworkOf(address) ?? address;
    // A group keeps only its first two hosts, which stand for all. One would not do, because it may be the host that runs the preflight.
    groups.set(key, [...(groups.get(key) ?? []), address].slice(0, 2));
  }
  // Only the IPv4 networks are passed on: an IPv6 network has a colon.
  const networks = spec.firewall.trustedNetworks?.filter((network) => !network.includes(":"));
  return {
    FIREWALL_PEERS: [...groups.values()].flat().toSorted().join(" "),
    TRUSTED_NETWORKS: networks?.join(" "),
  };
}

/** Returns a host's cluster address, and with dual stack its IPv6 address. */
export function addressesOf(host: HostAddress): string[] {
  const ipv6Address = ipv6AddressOf(host);
  return ipv6Address === undefined ? [host.address] : [host.address, ipv6Address];
}

/** Whether an address is in one of the `trustedNetworks`. */
export function isTrusted(address: string, spec: Spec): boolean {
  return trustedNetworkFinder(spec)(address) !== undefined;
}

/** Makes a function that returns the first of the `trustedNetworks` that contains an address. */
function trustedNetworkFinder({ firewall }: Spec): (address: string) => Netmask | undefined {
  const networks = (firewall.trustedNetworks ?? []).map((network) => new Netmask(network));
  return (address) =>
    networks.find(
      (network) =>
        // Only an IPv6 address has a colon. An address is compared with the networks of its own family.
        network.base.includes(":") === address.includes(":") && network.contains(address),
    );
}
