import type { Problem } from "../../common/problem";
import type { Settings } from "./rule";

/** Refuses `firewall.nodePortsFrom` if Cilium replaces kube-proxy, because the hosts' nftables rules could not enforce it then. */
export function firewallProblems({
  firewall,
  network: { cni },
}: Settings<"firewall" | "network">): Problem[] {
  const limitsNodePorts = firewall.enabled && firewall.nodePortsFrom !== undefined;
  if (!limitsNodePorts || cni.plugin !== "cilium" || !cni.replaceKubeProxy) return [];
  const message =
    "has no effect with network.cni.replaceKubeProxy, because Cilium then serves node ports before the firewall sees a packet; remove this setting, and limit the node ports in your network";
  return [{ path: "firewall.nodePortsFrom", message }];
}
