// Lets other code treat the networks of an IPv4 cluster and of a dual-stack cluster (`network.ipv6`) alike.
import type { HostAddress, NodeSpec, Spec } from "../schema/spec";

/** The networks of pods and Services in one IP family. */
export type Subnets = Pick<Spec["network"], "podSubnet" | "serviceSubnet">;

/** The networks of IPv4, and with dual stack also those of IPv6. */
export interface Networks extends Subnets {
  readonly ipv6?: Subnets | undefined;
}

/** The networks of each family that a cluster has, IPv4 first, with the section of the stack file that names them. */
export function familiesOf({
  podSubnet,
  serviceSubnet,
  ipv6,
}: Networks): readonly (Subnets & { readonly section: "network" | "network.ipv6" })[] {
  return [
    { section: "network", podSubnet, serviceSubnet },
    ...(ipv6 === undefined ? [] : [{ section: "network.ipv6" as const, ...ipv6 }]),
  ];
}

/** A subnet setting as kubeadm takes it, with a comma between the IP families: `10.244.0.0/16,fd12:3456:789a::/56`. */
export function subnetList(networks: Networks, key: keyof Subnets): string {
  return familiesOf(networks)
    .map((family) => family[key])
    .join(",");
}

/** The IPv6 address in a host's entry. Only the nodes of a cluster with dual stack have one. */
export function ipv6AddressOf(
  host: HostAddress & Partial<Pick<NodeSpec, "ipv6Address">>,
): string | undefined {
  return host.ipv6Address;
}
