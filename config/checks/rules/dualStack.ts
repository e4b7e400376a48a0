// Validation rules for a cluster with IPv4 and IPv6 (`network.ipv6`).
import { Netmask } from "netmask";

import { argumentValues } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import { ipv6AddressOf } from "../../facts/dualStack";
import { isKubernetesNode } from "../../facts/topology";
import type { CniSpec } from "../../schema/spec";
import { ipv6NodeMaskOf } from "./network";
import type { Settings } from "./rule";

/** Linux turns IPv6 off on an interface with a smaller MTU (RFC 8200). */
const smallestMtu = 1280;

/** Checks that all nodes have an IPv6 address if the cluster has IPv6 networks, and that none has otherwise. */
export function ipv6AddressProblems({ network, hosts }: Settings<"network" | "hosts">): Problem[] {
  const isDual = network.ipv6 !== undefined;
  const message = isDual
    ? "is missing; with network.ipv6, every control plane and worker needs its IPv6 address"
    : "has no effect without network.ipv6; remove it, or give a new cluster that section (kubeadm-ha/docs/configure/pod-networks.md#dual-stack)";
  const nodes = hosts.filter(({ role, host }) => isKubernetesNode(role) && !host.gone);
  return nodes.flatMap(({ path, host }) => {
    const hasIpv6Address = ipv6AddressOf(host) !== undefined;
    return hasIpv6Address === isDual ? [] : [{ path: `${path}.ipv6Address`, message }];
  });
}

/** Checks that kubeadm and the controller manager accept the sizes of the IPv6 networks. network.ts checks those of IPv4. */
export function ipv6SizeProblems({
  network: { ipv6 },
  kubernetes,
}: Settings<"network" | "kubernetes">): Problem[] {
  if (ipv6 === undefined) return [];
  const { podSubnet, serviceSubnet } = ipv6;
  const problems: Problem[] = [];
  // The controller manager gives each node a part of the pod subnet, by default a /64. kubeadm lets that prefix be at most 16 bits longer
  // than the pod subnet's, so the pod subnet can then be at most a /48.
  const shortestPrefix = ipv6NodeMaskOf(kubernetes) - 16;
  if (new Netmask(podSubnet).bitmask < shortestPrefix) {
    const message = `${podSubnet} is too large; kubeadm accepts at most a /${shortestPrefix}`;
    problems.push({ path: "network.ipv6.podSubnet", message });
  }
  const { bitmask } = new Netmask(serviceSubnet);
  if (bitmask < 108 || bitmask > 124) {
    const message = `${serviceSubnet} is too ${bitmask < 108 ? "large" : "small"}; kubeadm accepts /108 to /124`;
    problems.push({ path: "network.ipv6.serviceSubnet", message });
  }
  if (argumentValues(kubernetes.cluster["controllerManager"], "node-cidr-mask-size").length > 0) {
    const message =
      "the controller manager refuses node-cidr-mask-size with dual stack; use node-cidr-mask-size-ipv4 and node-cidr-mask-size-ipv6";
    problems.push({ path: "kubernetes.cluster.controllerManager.extraArgs", message });
  }
  return problems;
}

/** Checks that `mtu` is still large enough for IPv6 after the pod network has taken its overhead. */
export function ipv6MtuProblems({ network: { ipv6, cni } }: Settings<"network">): Problem[] {
  if (ipv6 === undefined || !("mtu" in cni) || cni.mtu === undefined) return [];
  const lowest = smallestMtu + overheadOf(cni);
  if (cni.mtu >= lowest) return [];
  const message = `must be at least ${lowest} with network.ipv6, because IPv6 needs ${smallestMtu} bytes inside the pod network`;
  return [{ path: "network.cni.mtu", message }];
}

/**
 * Returns the bytes that a pod network adds to a packet. flannel, the only other plugin with the setting `mtu`, tunnels IPv6 in VXLAN over
 * IPv6, which adds 70. Cilium tunnels both families in VXLAN over IPv4, which adds 50, and it reserves 95 for WireGuard.
 */
function overheadOf(cni: CniSpec): number {
  if (cni.plugin !== "cilium") return 70;
  return (cni.routing === "tunnel" ? 50 : 0) + (cni.encryption === "wireguard" ? 95 : 0);
}
