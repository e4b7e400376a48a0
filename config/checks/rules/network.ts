// Validation rules for the subnets of the pods and the Services.
import { Netmask } from "netmask";

import { argumentValues } from "../../common/extraArgs";
import type { Objection } from "../../common/failure";
import type { Problem } from "../../common/problem";
import { familiesOf, ipv6AddressOf } from "../../facts/dualStack";
import { ipv4 } from "../../schema/values";
import type { Settings } from "./rule";

/** A problem that a new cluster should avoid, but that an adopted cluster must live with, because its networks cannot change. */
export interface Conflict extends Problem {
  /** With the setting `network.allowConflicts`, this warning replaces the error. It names no host, so that equal warnings can be merged. */
  readonly warning: Objection;
}

/** Checks that the subnets of pods and Services do not overlap. */
export function subnetOverlapProblems({ network }: Settings<"network">): Conflict[] {
  return familiesOf(network).flatMap(({ section, podSubnet, serviceSubnet }) => {
    const pods = new Netmask(podSubnet);
    const services = new Netmask(serviceSubnet);
    if (!pods.contains(services.base) && !services.contains(pods.base)) return [];
    const message = `${serviceSubnet} overlaps with ${section}.podSubnet ${podSubnet}; choose another network`;
    const warning = {
      problem: `${section}.serviceSubnet ${serviceSubnet} overlaps with ${section}.podSubnet ${podSubnet}. A pod that gets the address of a Service cannot be reached.`,
      fix: `see that your pod network gives pods no addresses of ${serviceSubnet}`,
    };
    return [{ path: `${section}.serviceSubnet`, message, warning }];
  });
}

/** Checks that kubeadm accepts the sizes of the subnets. {@link podSubnetCapacityProblems} reports a pod subnet that is too small. */
export function subnetSizeProblems({
  network: { podSubnet, serviceSubnet },
}: Settings<"network">): Problem[] {
  const problems: Problem[] = [];
  // kubeadm lets a node's prefix, by default /24, be at most 16 bits longer than the pod subnet's (PodSubnetNodeMaskMaxDiff).
  if (new Netmask(podSubnet).bitmask < 8) {
    const message = `${podSubnet} is too large; kubeadm accepts at most a /8`;
    problems.push({ path: "network.podSubnet", message });
  }
  // kubeadm allows at most 20 host bits (MaximumBitsForServiceSubnet), and needs at least 10 addresses (MinimumAddressesInServiceSubnet).
  const { bitmask } = new Netmask(serviceSubnet);
  if (bitmask < 12 || bitmask > 28) {
    const size = bitmask < 12 ? "large" : "small";
    const message = `${serviceSubnet} is too ${size}; kubeadm accepts /12 to /28`;
    problems.push({ path: "network.serviceSubnet", message });
  }
  return problems;
}

/** Checks that the API's endpoint is in neither subnet, or nodes would route its packets into the cluster. A DNS name is not checked. */
export function endpointAddressProblems({
  endpoint,
  loadBalancer,
  network,
}: Settings<"endpoint" | "loadBalancer" | "network">): Problem[] {
  const isExisting = loadBalancer.kind === "existing";
  const path = isExisting ? "loadBalancer.endpoint" : "endpoint";
  const wanted = isExisting ? loadBalancer.endpoint : endpoint;
  return ipv4.safeParse(wanted).success ? addressInSubnetProblems(network, path, wanted ?? "") : [];
}

/** Checks that no host's address is in a subnet of the cluster. */
export function hostAddressProblems({ network, hosts }: Settings<"network" | "hosts">): Problem[] {
  return hosts.flatMap(({ path, host }) => {
    const ipv6 = ipv6AddressOf(host);
    return [
      ...addressInSubnetProblems(network, `${path}.address`, host.address),
      ...(ipv6 === undefined ? [] : addressInSubnetProblems(network, `${path}.ipv6Address`, ipv6)),
    ];
  });
}

/** Reports an address that is in the subnet of the pods or of the Services. */
export function addressInSubnetProblems(
  network: Settings<"network">["network"],
  path: string,
  address: string,
): Conflict[] {
  const risks = {
    podSubnet: {
      risk: "A pod that gets such an address hides it from the nodes.",
      fix: "keep the hosts' network out of the addresses that your pod network gives to pods",
    },
    serviceSubnet: {
      risk: "A Service that gets such an address hides it from the nodes.",
      fix: "see with `kubectl get services -A` that no Service has one, and choose the clusterIP of new Services yourself",
    },
  };
  return familiesOf(network).flatMap((family) =>
    (["podSubnet", "serviceSubnet"] as const)
      .filter((key) => new Netmask(family[key]).contains(address))
      .map((key) => {
        const message = `${address} is in ${family.section}.${key} ${family[key]}; choose another subnet or address`;
        const { risk, fix } = risks[key];
        const problem = `${family.section}.${key} ${family[key]} contains the address of a host or of the API's endpoint. ${risk}`;
        return { path, message, warning: { problem, fix } };
      }),
  );
}

/** The prefix length of the subnet that the controller manager gives each node. */
export function nodeMaskOf({ cluster }: Settings["kubernetes"]): number {
  const usersValues = ["node-cidr-mask-size", "node-cidr-mask-size-ipv4"].flatMap((name) =>
    argumentValues(cluster["controllerManager"], name),
  );
  return Number(usersValues.at(-1) ?? 24);
}

/** The prefix length of the IPv6 subnet that the controller manager gives each node. */
export function ipv6NodeMaskOf({ cluster }: Settings["kubernetes"]): number {
  return Number(
    argumentValues(cluster["controllerManager"], "node-cidr-mask-size-ipv6").at(-1) ?? 64,
  );
}

/** Checks that the pod subnet is large enough for all nodes. */
export function podSubnetCapacityProblems({
  network,
  controlPlanes,
  workers,
  kubernetes,
}: Settings<"network" | "controlPlanes" | "workers" | "kubernetes">): (Problem | Conflict)[] {
  return familiesOf(network).flatMap(({ section, podSubnet }) => {
    const mask = section === "network" ? nodeMaskOf(kubernetes) : ipv6NodeMaskOf(kubernetes);
    const capacity = Math.floor(2 ** (mask - new Netmask(podSubnet).bitmask));
    const nodes = controlPlanes.length + workers.length;
    if (nodes <= capacity) return [];
    const message = `${podSubnet} is too small: it has room for ${capacity} nodes (a /${mask} each), but the stack file has ${nodes}`;
    const warning = {
      problem: `${section}.podSubnet ${message}. The other nodes get no podCIDR.`,
      fix: "none if your pod network assigns addresses by itself, as Calico and Cilium usually do; flannel starts no pods on those nodes",
    };
    // The `warning` makes this a `Conflict`, which the user can allow. A subnet without room for one node gets none: kubeadm refuses it.
    return [{ path: `${section}.podSubnet`, message, ...(capacity > 0 && { warning }) }];
  });
}
