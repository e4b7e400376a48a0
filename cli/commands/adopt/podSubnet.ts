// Handles a cluster whose ConfigMap kubeadm-config (the "record") has no podSubnet, in `kubeadm-ha adopt`. Calico and Cilium work without
// one, but every stack needs it. So the user must name the subnet with --set, and this file checks it against the running pods.
import { isIPv4, isIPv6 } from "node:net";

import { Netmask } from "netmask";

import { merge } from "../../../components/text/merge";
import { listAt, valueAt } from "../../../config/common/tree";
import { ipv6Cidr } from "../../../config/schema/ipv6";
import { cidr } from "../../../config/schema/values";
import type { Overrides } from "../../shared/setup/overrides";
import type { Description, Finding } from "./description";
import { isDualStack } from "./dualStack";
import { note, obstacle, unchecked } from "./findings";
import type { FoundCluster } from "./foundCluster";
import { textAt } from "./record";

const missingSubnet = "the ConfigMap kubeadm-config has no podSubnet";
const fix = "name the network that your pods have: --set network.podSubnet=10.244.0.0/16";
const dualStackFix = `${fix} --set network.ipv6.podSubnet=fd00:10:244::/56`;

/**
 * Returns the cluster with the user's pod subnet filled into its record, if the record has none.
 *
 * @throws Failure if the user's subnet is invalid.
 */
export function withPodSubnet(cluster: FoundCluster, overrides: Overrides): FoundCluster {
  const podSubnet = hasPodSubnet(cluster) ? undefined : givenSubnets(cluster, overrides);
  if (podSubnet === undefined) return cluster;
  return { ...cluster, configuration: merge(cluster.configuration, { networking: { podSubnet } }) };
}

/** Checks the user's pod subnet, if the record has none. */
export async function describePodSubnet(
  cluster: FoundCluster,
  overrides: Overrides,
): Promise<Description> {
  if (hasPodSubnet(cluster)) return { settings: {}, findings: [] };
  const subnet = givenSubnets(cluster, overrides);
  if (subnet === undefined)
    return { settings: {}, findings: [obstacle(missingSubnet, fixFor(cluster))] };
  const podFindings = await podsOutside(cluster, subnet).catch((error: unknown) => [
    unchecked(`whether the pods' addresses are in ${subnet}`, error),
  ]);
  const change = `${missingSubnet}, and gets ${subnet}; the pod network keeps its own settings`;
  return { settings: {}, findings: [note(change), ...podFindings] };
}

/** The user's pod subnets in kubeadm's form: `IPV4`, or `IPV4,IPV6` with dual stack. Returns `undefined` if the user has left one out. */
function givenSubnets({ configuration }: FoundCluster, overrides: Overrides): string | undefined {
  const all = [
    overrides.get("network.podSubnet", cidr),
    ...(isDualStack(configuration) ? [overrides.get("network.ipv6.podSubnet", ipv6Cidr)] : []),
  ];
  return all.includes(undefined) ? undefined : all.join(",");
}

function fixFor({ configuration }: FoundCluster): string {
  return isDualStack(configuration) ? dualStackFix : fix;
}

function hasPodSubnet({ configuration }: FoundCluster): boolean {
  return textAt(configuration, "networking.podSubnet") !== "";
}

/** Returns an obstacle if a running pod has an address outside the subnet. Pods in the host's network have no address of their own. */
async function podsOutside(cluster: FoundCluster, subnet: string): Promise<Finding[]> {
  const pods = await cluster.get("/api/v1/pods?fieldSelector=status.phase%3DRunning");
  const networks = subnet.split(",").map((network) => new Netmask(network));
  const outside = listAt(pods, "items")
    .filter((pod) => valueAt(pod, "spec.hostNetwork") !== true)
    // With dual stack, the second of a pod's addresses is its IPv6 address.
    .flatMap((pod) => [textAt(pod, "status.podIP"), textAt(listAt(pod, "status.podIPs")[1], "ip")])
    .filter((address) => isIPv4(address) || (networks.length > 1 && isIPv6(address)))
    .filter((address) => !networks.some((network) => network.contains(address)));
  if (outside.length === 0) return [];
  const examples = outside.slice(0, 3).join(", ");
  return [
    obstacle(`running pods have addresses outside ${subnet}, such as ${examples}`, fixFor(cluster)),
  ];
}
