import { argumentValues } from "../../../config/common/extraArgs";
import { familiesOf } from "../../../config/facts/dualStack";
import { metricsPorts } from "../../../config/facts/ports";
import { isKubernetesNode, type Role } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { podNetworkOf } from "../../network/podNetwork";
import { rolePortsOf } from "./ports";

const table = "inet kubeadm-ha-firewall";
const standardSshPort = 22;

/**
 * Builds a host's nftables table for the setting `firewall`. The rules first accept the allowed sources, and then drop all other packets
 * for the cluster's own ports. Packets for any other port pass.
 *
 * The sets `hosts_ip` and `hosts_ip6` are empty here. The step that loads the table fills them with the addresses of the cluster's hosts.
 * The address of a host that is leaving the cluster gets a timeout.
 *
 * Three details:
 *
 * - The chain runs before DNAT, because afterwards a packet for a node port or a host port has a pod's address.
 * - The rules that drop do not ask for `ct state new`, because the packets of Cilium's tunnel are not tracked, and would get through.
 * - The sets are declared with `typeof` instead of `type`. The nft in older kube-proxy images crashes at a set with `type` that a newer nft
 *   has written (kubernetes/kubernetes#136786).
 *
 * @param sshPort the port of the host's login. It and port 22 stay open even if they are in the range of node ports.
 */
export function firewallRules(role: Role, spec: Spec, sshPort: number): string {
  const { trustedNetworks = [], apiFrom, nodePortsFrom } = spec.firewall;
  const ports = rolePortsOf(role, spec);
  // These are the ports of the Kubernetes API, those that a load balancer forwards to applications, and those that Prometheus reads.
  const { api, forwarded, metrics } = ports;
  const isNode = isKubernetesNode(role);
  const { podInterfaces } = podNetworkOf(spec);
  const sets = ["ip", "ip6"].map(
    (family) => `set hosts_${family} { typeof ${family} saddr; flags timeout; }`,
  );
  const rules = [
    // Packets of open connections pass. Only nodes use connection tracking for that. On other hosts, tracking would add the risk that its
    // table fills up, which drops packets of SSH too. Those hosts accept every TCP packet that does not open a connection.
    isNode ? "ct state established,related accept" : "tcp flags & (syn | ack) != syn accept",
    "iif lo accept",
    // A packet passes if it is not addressed to this host, which only routes it.
    "fib daddr type != local accept",
    "ip saddr @hosts_ip accept",
    "ip6 saddr @hosts_ip6 accept",
  ];
  // Adds a set with these sources for each address family, and a rule that accepts their packets if the condition holds.
  const admit = (name: string, sources: readonly string[], condition = ""): void => {
    for (const family of ["ip", "ip6"]) {
      const addresses = sources.filter((source) => source.includes(":") === (family === "ip6"));
      if (addresses.length === 0) continue;
      const contents = `flags interval; auto-merge; elements = ${listOf(addresses)};`;
      sets.push(`set ${name}_${family} { typeof ${family} saddr; ${contents} }`);
      rules.push(`${family} saddr @${name}_${family} ${condition}accept`);
    }
  };

  admit("trusted", trustedNetworks);
  // A node admits pods by the interfaces through which their packets arrive. If those are not known, every host admits the pod subnets.
  if (isNode) rules.push(...podInterfaces.map((name) => `iifname "${name}" accept`));
  if (podInterfaces.length === 0) {
    const podSubnets = familiesOf(spec.network).map(({ podSubnet }) => podSubnet);
    admit("pods", podSubnets);
  }
  if (spec.monitoring !== undefined)
    admit("scrapers", spec.monitoring.scrapers, `tcp dport ${listOf([...metrics, ...api])} `);

  // The API is open to all, unless `apiFrom` limits it. The ports that are forwarded to applications are always open.
  if (api.length > 0 && apiFrom !== undefined) admit("api", apiFrom, `tcp dport ${listOf(api)} `);
  const open = apiFrom === undefined ? [...api, ...forwarded] : forwarded;
  if (open.length > 0) rules.push(`tcp dport ${listOf(open)} accept`);
  // Whoever has not been admitted above cannot reach the cluster's other ports. Most of them are in `listening`, the ports of the host's
  // own programs. `inner` has the ports that only the cluster's hosts use, and adds the ingress's host ports, at which no program listens.
  const clusterPorts = [...ports.listening, ...api, ...ports.inner, ...metrics];
  // The user's settings for kube-proxy can open its metrics even without `monitoring`.
  if (isNode) clusterPorts.push(metricsPorts.kubeProxy);
  const closed = clusterPorts.filter((port) => !open.includes(port));
  rules.push(`tcp dport ${listOf(closed)} drop`);
  // The pod network's tunnel between the nodes uses UDP.
  const tunnelPorts = ports.overlay;
  if (tunnelPorts.length > 0) rules.push(`udp dport ${listOf(tunnelPorts)} drop`);

  // Node ports are open to all, unless `nodePortsFrom` limits them.
  if (isNode && nodePortsFrom !== undefined) {
    // 6, 17 and 132 are TCP, UDP and SCTP. nft only knows their names if the host has /etc/protocols.
    const toNodePorts = `meta l4proto { 6, 17, 132 } th dport ${nodePortRangeOf(spec)} `;
    rules.push(`tcp dport ${listOf([standardSshPort, sshPort])} accept`);
    admit("node_ports", nodePortsFrom, toNodePorts);
    rules.push(`${toNodePorts}drop`);
  }
  // The first `table` line creates the table if it is missing, so that `delete` cannot fail. nft applies the whole text at once.
  return `# Written by kubeadm-ha.
table ${table}
delete table ${table}
table ${table} {
  ${sets.join("\n  ")}
  chain prerouting {
    # This priority comes after connection tracking, and before the translation of node ports and host ports.
    type filter hook prerouting priority -110; policy accept;
    ${rules.join("\n    ")}
  }
}
`;
}

function listOf(items: readonly (string | number)[]): string {
  return `{ ${[...new Set(items)].join(", ")} }`;
}

/** Returns the range of node ports for nft. The API server takes it as `FIRST-LAST`, as `FIRST+OFFSET`, or as a single port. */
function nodePortRangeOf({ kubernetes }: Spec): string {
  const given = argumentValues(kubernetes.cluster["apiServer"], "service-node-port-range").at(-1);
  const [, first, sign, second] = /^\s*(\d+)(?:([-+])(\d+))?\s*$/.exec(String(given)) ?? [];
  // This is Kubernetes' default.
  if (first === undefined) return "30000-32767";
  const last = sign === "+" ? Number(first) + Number(second) : Number(second ?? first);
  return last === Number(first) ? String(last) : `${Number(first)}-${last}`;
}
