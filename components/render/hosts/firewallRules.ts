import { argumentValues } from "../../../config/common/extraArgs";
import { valueAt } from "../../../config/common/tree";
import { familiesOf } from "../../../config/facts/dualStack";
import { metricsPorts } from "../../../config/facts/ports";
import { isKubernetesNode, type Role } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { ciliumInterfaces, podNetworkOf } from "../../network/podNetwork";
import { rolePortsOf } from "./ports";

const table = "inet kubeadm-ha-firewall";
const standardSshPort = 22;

/**
 * Builds a host's nftables table for the setting `firewall`. The rules first accept the allowed sources, and then drop all other packets
 * for pods, for Services and for the cluster's own ports. Packets for any other port pass.
 *
 * The sets `hosts_ip` and `hosts_ip6` are empty here. The step that loads the table fills them with the addresses of the cluster's hosts.
 * The address of a host that is leaving the cluster gets a timeout.
 *
 * Three details:
 *
 * - The chain runs before DNAT, because afterwards a packet for a node port, a host port or an external IP has a pod's address.
 * - The rules that drop do not ask for `ct state new`, because the packets of Cilium's tunnel are not tracked, and would get through.
 * - The sets are declared with `typeof` instead of `type`. The nft in older kube-proxy images crashes at a set with `type` that a newer nft
 *   has written (kubernetes/kubernetes#136786).
 *
 * @param sshPort the port of the host's login. It and port 22 stay open even if they are in the range of node ports.
 */
export function firewallRules(role: Role, spec: Spec, sshPort: number): string {
  const { trustedNetworks = [], apiFrom, nodePortsFrom } = spec.firewall;
  const ports = rolePortsOf(role, spec);
  const { api, forwarded, metrics } = ports;
  const isNode = isKubernetesNode(role);
  const { podInterfaces, podsArriveBy } = podNetworkOf(spec);
  const sets = ["ip", "ip6"].map(
    (family) => `set hosts_${family} { typeof ${family} saddr; flags timeout; }`,
  );
  const rules = [
    // Packets of open connections pass. Only nodes use connection tracking for that. On other hosts, tracking would add the risk that its
    // table fills up, which drops packets of SSH too. Those hosts accept every TCP packet that does not open a connection.
    isNode ? "ct state established,related accept" : "tcp flags & (syn | ack) != syn accept",
    "iif lo accept",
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
  // Anybody can forge a pod's address. So a node knows pods by their interfaces, and addresses only count where there is no tunnel.
  if (isNode) rules.push(...podInterfaces.map((name) => `iifname "${name}" accept`));
  if (podsArriveBy !== "tunnel") {
    const podSubnets = familiesOf(spec.network).map(({ podSubnet }) => podSubnet);
    // The packet must come from where the host would send the answer. A network of the user's may rightly take different ways.
    admit("pods", podSubnets, podsArriveBy === "card" ? "fib saddr . iif oif exists " : "");
  }
  if (isNode) rules.push(...routingRules(spec));
  // Any other packet passes if it is not addressed to this host, such as one for a Service's external IP.
  rules.push("fib daddr type != local accept");
  if (spec.monitoring !== undefined)
    admit("scrapers", spec.monitoring.scrapers, `tcp dport ${listOf([...metrics, ...api])} `);

  // The API is open to all, unless `apiFrom` limits it. The ports that are forwarded to applications are always open.
  if (api.length > 0 && apiFrom !== undefined) admit("api", apiFrom, `tcp dport ${listOf(api)} `);
  const open = apiFrom === undefined ? [...api, ...forwarded] : forwarded;
  if (open.length > 0) rules.push(`tcp dport ${listOf(open)} accept`);
  // Whoever has not been admitted above cannot reach the cluster's other ports. `inner` adds the ingress's host ports, at which no program
  // listens.
  const clusterPorts = [...ports.listening, ...api, ...ports.inner, ...metrics];
  // The user's settings for kube-proxy can open its metrics even without `monitoring`.
  if (isNode) clusterPorts.push(metricsPorts.kubeProxy);
  const closed = clusterPorts.filter((port) => !open.includes(port));
  rules.push(`tcp dport ${listOf(closed)} drop`);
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

/** Returns the rules that keep a stranger from using a node as a router to pods and Services. */
function routingRules(spec: Spec): string[] {
  // What replaces kube-proxy translates node ports in eBPF, before nftables sees a packet. The packet then has a pod's address, and looks
  // like one that a stranger has routed there. So pods must stay open without kube-proxy, and behind a Cilium of the user's, which may
  // do that work beside kube-proxy.
  const hasKubeProxy = valueAt(spec.kubernetes.cluster, "proxy.disabled") !== true;
  const openInterfaces = podNetworkOf(spec).podsArriveBy === "unknown" ? ciliumInterfaces : [];
  const drops = familiesOf(spec.network).flatMap(({ section, podSubnet, serviceSubnet }) => {
    const family = section === "network" ? "ip" : "ip6";
    const closed = hasKubeProxy ? [podSubnet, serviceSubnet] : [serviceSubnet];
    return [
      // An address of the receiving card is spared, because SSH may use it. Those of `cni0` and of kube-proxy's `kube-ipvs0` are not.
      `${family} daddr ${listOf(closed)} fib daddr . iif type != local drop`,
      // The node would give a packet with a forged pod's address its own address, which the other hosts admit.
      `${family} saddr ${podSubnet} fib daddr type != local drop`,
    ];
  });
  return [...openInterfaces.map((name) => `fib daddr oifname "${name}" accept`), ...drops];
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
