// Reads the IPv4 and IPv6 networks of a cluster for `kubeadm-ha adopt`. The parameter `configuration` is kubeadm's ClusterConfiguration,
// from the ConfigMap kubeadm-config. It lists both networks in one value, such as "10.244.0.0/16,fd00:10:244::/56". A stack file has the
// IPv6 networks in a section of their own.
import { isIPv6 } from "node:net";

import { merge } from "../../../components/text/merge";
import { listAt, type Tree } from "../../../config/common/tree";
import type { Subnets } from "../../../config/facts/dualStack";
import { canonicalAddress, canonicalList } from "../../../config/schema/ipv6";
import type { Description, Finding } from "./description";
import { note, obstacle } from "./findings";
import { moveWorkloads, setKubeletArgument } from "./fixes";
import type { FoundCluster, FoundNode } from "./foundCluster";
import { endpointIn, textAt } from "./record";

/** The keys of the two networks, in kubeadm's `networking` and in the stack file. */
export const subnetKeys = ["podSubnet", "serviceSubnet"] as const;

/**
 * Returns the configuration with its IPv6 networks in the canonical spelling, which the stack file will have. Another spelling of the same
 * network then does not count as a difference from what `pulumi up` renders.
 */
export function withCanonicalSubnets(configuration: Tree): Tree {
  const lists = subnetKeys
    .map((key) => [key, textAt(configuration, `networking.${key}`)] as const)
    .filter(([, text]) => text.includes(":"))
    .map(([key, text]) => [key, canonicalList(text)] as const);
  if (lists.length === 0) return configuration;
  return merge(configuration, { networking: Object.fromEntries(lists) });
}

/** The IPv4 network in the configuration; empty if it has none. */
export function ipv4SubnetIn(configuration: Tree, key: keyof Subnets): string {
  return subnetsIn(configuration, key)[0] ?? "";
}

/** The IPv6 network in the configuration; empty if it has none. */
export function ipv6SubnetIn(configuration: Tree, key: keyof Subnets): string {
  return subnetsIn(configuration, key)[1] ?? "";
}

/** Whether the cluster has IPv6 beside IPv4. The service subnet decides, because a configuration may lack the pod subnet. */
export function isDualStack(configuration: Tree): boolean {
  return ipv6SubnetIn(configuration, "serviceSubnet") !== "";
}

/**
 * Refuses these IP families: IPv6 alone or first, IPv6 for only pods or only Services, and a Node without IPv6 in a cluster with dual
 * stack.
 */
export function familyRefusals(
  configuration: Tree,
  nodes: readonly Pick<FoundNode, "name" | "node">[],
): Finding[] {
  const mustBeIpv4 = [
    ...subnetKeys.map((key) => ipv4SubnetIn(configuration, key)),
    endpointIn(configuration).host,
  ];
  if (mustBeIpv4.some((text) => text.includes(":"))) {
    const what =
      "the cluster has only IPv6, or IPv6 as its first family; kubeadm-ha needs an IPv4 endpoint, and IPv4 first in podSubnet and serviceSubnet";
    return [obstacle(what, moveWorkloads)];
  }
  const podSubnets = subnetsIn(configuration, "podSubnet");
  const podsHaveIpv6 = podSubnets.length > 1;
  const servicesHaveIpv6 = isDualStack(configuration);
  // A configuration without any pod subnet passes here, and podSubnet.ts asks the user for one.
  const familiesDiffer = podSubnets.length > 0 && podsHaveIpv6 !== servicesHaveIpv6;
  if (familiesDiffer) {
    const what = `only the cluster's ${podsHaveIpv6 ? "podSubnet" : "serviceSubnet"} has an IPv6 network, and kubeadm-ha needs one for both pods and Services, or for neither`;
    return [obstacle(what, moveWorkloads)];
  }
  return servicesHaveIpv6 ? nodes.flatMap(addressRefusals) : [];
}

function addressRefusals(node: Pick<FoundNode, "name" | "node">): Finding[] {
  if (ipv6AddressIn(node) !== undefined) return [];
  const what = "the cluster has dual stack, but the Node has no IPv6 address as an InternalIP";
  return [obstacle(what, setKubeletArgument("node-ip", "IPV4-ADDRESS,IPV6-ADDRESS"), [node.name])];
}

/** A Node's internal IPv6 address; `undefined` if it has none. */
export function ipv6AddressIn({ node }: Pick<FoundNode, "node">): string | undefined {
  const found = listAt(node, "status.addresses")
    .filter((entry) => textAt(entry, "type") === "InternalIP")
    .map((entry) => textAt(entry, "address"))
    .find((address) => isIPv6(address));
  return found && canonicalAddress(found);
}

/** Returns what goes into the stack file for dual stack: the IPv6 networks, and each node's IPv6 address. */
export function describeDualStack({
  configuration,
  controlPlanes,
  workers,
}: FoundCluster): Description {
  if (!isDualStack(configuration)) return { settings: {}, findings: [] };
  const nodes = [...controlPlanes, ...workers].map((host) => ({
    name: host.name,
    ipv6Address: ipv6AddressIn(host),
  }));
  const subnets = subnetKeys
    .map((key) => [key, ipv6SubnetIn(configuration, key)] as const)
    .filter(([, subnet]) => subnet !== "");
  const sysctls = note(
    "the nodes keep their own sysctls for IPv6, such as forwarding and accept_ra; only machines that join later get those of kubeadm-ha (kubeadm-ha/docs/configure/pod-networks.md#dual-stack)",
  );
  return {
    settings: { network: { ipv6: Object.fromEntries(subnets) } },
    entries: Object.fromEntries(
      nodes.flatMap(({ name, ipv6Address }) => (ipv6Address ? [[name, { ipv6Address }]] : [])),
    ),
    findings: [sysctls],
  };
}

/** The networks in `podSubnet` or `serviceSubnet`. IPv4 is the first, because `familyRefusals` refuses any other order. */
function subnetsIn(configuration: Tree, key: keyof Subnets): string[] {
  return textAt(configuration, `networking.${key}`).split(",").filter(Boolean);
}
