// Finds the load balancers with `gone: true` whose addresses Traefik may go on trusting (docs/develop/design.md#forwarded-ports).
import { Netmask } from "netmask";

import { valueAt } from "../common/tree";
import { ingressNodesOf } from "../facts/forwardedPorts";
import { hostsOf, loadBalancerOnControlPlanes, type HostEntry } from "../facts/topology";
import type { Spec } from "../schema/spec";

/**
 * Returns the addresses of the lost load balancers from which the firewall lets nobody reach Traefik. Traefik keeps them in its list, so
 * that it restarts neither when such a host is given up, nor when it returns.
 */
export function shutOutBalancersOf(spec: Spec, lostHosts: readonly HostEntry[]): string[] {
  if (!firewallGuardsIngress(spec)) return [];
  const admitted = [
    ...hostsOf(spec).map(({ address }) => address),
    ...(spec.firewall.trustedNetworks ?? []),
  ].filter((source) => !source.includes(":"));
  const balancerRole = loadBalancerOnControlPlanes(spec) ? "control-plane" : "load-balancer";
  return lostHosts
    .filter(({ role }) => role === balancerRole)
    .map(({ host }) => host.address)
    .filter((address) => !admitted.some((source) => new Netmask(source).contains(address)));
}

/** eBPF may translate a host port before nftables sees the packet, and a node in maintenance keeps the rules that it had. */
function firewallGuardsIngress(spec: Spec): boolean {
  const { cni } = spec.network;
  const translatesAfterFirewall =
    (cni.plugin === "flannel" || (cni.plugin === "cilium" && !cni.replaceKubeProxy)) &&
    valueAt(spec.kubernetes.cluster, "proxy.disabled") !== true;
  const hasCurrentRules = ingressNodesOf(spec).every(({ maintenance }) => !maintenance);
  return spec.firewall.enabled && translatesAfterFirewall && hasCurrentRules;
}
