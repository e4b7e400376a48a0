// Tells the user what to allow in a firewall that a host already has, such as ufw. The host's preflight only reports which firewall it has
// found, because the advice needs the addresses of all hosts.
// Two firewalls appear here. The advice is about the user's firewall. `hasFirewall` says whether kubeadm-ha's own firewall is enabled.
import { failureText } from "../../../config/common/failure";
import { familiesOf } from "../../../config/facts/dualStack";
import { takeoverOfferPort } from "../../../config/facts/ports";
import {
  hostsOf,
  isKubernetesNode,
  loadBalancerOfRole,
  type Role,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { addressesOf, hasFirewall } from "./firewall";
import { rolePortsOf } from "./ports";

/** What the user's firewall on a host must allow. Ports are written as `6443/tcp`. */
interface FirewallNeeds {
  /** The ports that everybody may reach. */
  readonly open: readonly string[];
  /** The ports that only some addresses may reach. */
  readonly limited: readonly {
    readonly ports: readonly string[];
    readonly from: readonly string[];
  }[];
  /** The subnets of the pods, whose traffic a node must accept and forward; empty for a host that is no node. */
  readonly podSubnets: readonly string[];
  /** Whether the host is a load balancer with a virtual IP, for which keepalived needs the protocol VRRP. */
  readonly hasVrrp: boolean;
}

/** The firewalls that a preflight can report, with the text that names each and the instructions. `rules` is plain nftables or iptables. */
const firewalls: Readonly<
  Record<string, { finding: string; stepsFor: (needs: FirewallNeeds) => string[] }>
> = {
  ufw: { finding: "the firewall ufw is active", stepsFor: ufwCommands },
  firewalld: { finding: "the firewall firewalld is active", stepsFor: firewalldCommands },
  rules: {
    finding:
      "there are firewall rules that refuse whatever no other rule accepts (nft list ruleset)",
    stepsFor: instructionsInWords,
  },
};

/**
 * Builds the warning for a new host that has a firewall of its own; `undefined` if its preflight has found none.
 *
 * @param host the host. `printed` is the output of its preflight, which has a line such as "firewall ufw".
 */
export function firewallAdvice(
  { name, role, printed }: { readonly name: string; readonly role: Role; readonly printed: string },
  spec: Spec,
): string | undefined {
  const [, firewallName = ""] = /^firewall (ufw|firewalld|rules)$/m.exec(printed) ?? [];
  const firewall = firewalls[firewallName];
  if (firewall === undefined) return undefined;
  const { finding, stepsFor } = firewall;
  const needs = needsOf(name, role, spec);
  const ports = new Set([...needs.open, ...needs.limited.flatMap((rule) => rule.ports)]);
  if (needs.hasVrrp) ports.add("vrrp");
  // kubeadm-ha's own firewall admits a new host on the other hosts. Without it, the user must do that.
  const otherHostsAdvice = hasFirewall(spec) ? "" : ", and their firewalls must admit this host";
  // The pattern is strict, because a host's words become part of a command.
  const [, client, sshPort] = /^ssh-limit ([\da-f.:]+) (\d+)$/m.exec(printed) ?? [];
  const limit =
    client === undefined
      ? ""
      : ", and its `ufw limit` refuses the sixth SSH connection in 30 s, of which a run opens many more";
  const exemption =
    client === undefined
      ? []
      : [`ufw prepend allow from ${client} to any port ${sshPort} proto tcp`];
  return failureText(
    `${name}: preflight: ${finding}${limit}; other hosts must reach this one at ${[...ports].join(" ")}${otherHostsAdvice}`,
    `where that is not so yet: ${[...exemption, ...stepsFor(needs)].join("; ")} (kubeadm-ha/docs/configure/firewall.md#a-firewall-of-your-own)`,
  );
}

function needsOf(name: string, role: Role, spec: Spec): FirewallNeeds {
  const { api, forwarded, inner, overlay, metrics } = rolePortsOf(role, spec);
  const tcp = (ports: readonly number[]): string[] => ports.map((port) => `${port}/tcp`);
  const hasVrrp = loadBalancerOfRole(role, spec)?.virtualIp !== undefined;
  // Like VRRP, the offers to take the virtual IP over have a filter of ours, which knows the peers.
  const open = [...tcp([...api, ...forwarded]), ...(hasVrrp ? [`${takeoverOfferPort}/udp`] : [])];
  const limited = [
    {
      ports: [...tcp(inner), ...overlay.map((port) => `${port}/udp`)],
      from: hostsOf(spec).flatMap((host) => (host.name === name ? [] : addressesOf(host))),
    },
    { ports: tcp(metrics), from: spec.monitoring?.scrapers ?? [] },
  ];
  const podSubnets = isKubernetesNode(role)
    ? familiesOf(spec.network).map(({ podSubnet }) => podSubnet)
    : [];
  if (hasFirewall(spec)) {
    // kubeadm-ha's own firewall limits the ports, and also admits hosts that join later. So the user's firewall can open them all.
    const allPorts = new Set([...open, ...limited.flatMap(({ ports }) => ports)]);
    return { open: [...allPorts], limited: [], podSubnets, hasVrrp };
  }
  const nonEmptyRules = limited.filter(({ ports, from }) => ports.length > 0 && from.length > 0);
  return { open, limited: nonEmptyRules, podSubnets, hasVrrp };
}

function ufwCommands({ open, limited, podSubnets, hasVrrp }: FirewallNeeds): string[] {
  const commands = [
    ...open.map((port) => `ufw allow ${port}`),
    // In the printed loop, `$port` is a text such as 6443/tcp. `${port%/*}` is its number, and `${port#*/}` its protocol.
    ...loopsOverSourcesAndPorts(
      limited,
      "ufw allow from $from to any port ${port%/*} proto ${port#*/}",
    ),
    ...podSubnets.flatMap((subnet) => [
      `ufw allow from ${subnet}`,
      `ufw route allow from ${subnet}`,
      `ufw route allow to ${subnet}`,
    ]),
  ];
  if (!hasVrrp) return commands;
  // Before 0.36.2, ufw's commands cannot name VRRP, the IP protocol 112, so sed writes the rule into ufw's file. It first deletes any
  // earlier copy of the rule. It inserts the rule after the line `:ufw-not-local`, which ufw requires the file to have.
  const rule = "-A ufw-before-input -p 112 -j ACCEPT";
  const edit = `sed -i -e '/^${rule}/d' -e '/^:ufw-not-local /a ${rule}' /etc/ufw/before.rules`;
  return [...commands, edit, "ufw reload"];
}

function firewalldCommands({ open, limited, podSubnets, hasVrrp }: FirewallNeeds): string[] {
  const command = "firewall-cmd --permanent";
  const richRule = (family: string): string =>
    `${command} --add-rich-rule="rule family=${family} source address=$from port port=\${port%/*} protocol=\${port#*/} accept"`;
  const loopsOfFamily = (family: "ipv4" | "ipv6"): string[] => {
    const isOfFamily = (source: string): boolean =>
      (source.includes(":") ? "ipv6" : "ipv4") === family;
    const rules = limited
      .map(({ ports, from }) => ({ ports, from: from.filter(isOfFamily) }))
      .filter(({ from }) => from.length > 0);
    return loopsOverSourcesAndPorts(rules, richRule(family));
  };
  const commands = [
    ...open.map((port) => `${command} --add-port=${port}`),
    ...loopsOfFamily("ipv4"),
    ...loopsOfFamily("ipv6"),
    ...podSubnets.map((subnet) => `${command} --zone=trusted --add-source=${subnet}`),
  ];
  if (hasVrrp) commands.push(`${command} --add-protocol=vrrp`);
  return [...commands, "firewall-cmd --reload"];
}

function instructionsInWords({ open, limited, podSubnets, hasVrrp }: FirewallNeeds): string[] {
  const steps = limited.map(
    ({ ports, from }) => `accept ${ports.join(" ")} from ${from.join(" ")}`,
  );
  if (open.length > 0) steps.unshift(`accept ${open.join(" ")}`);
  if (hasVrrp) steps.push("accept vrrp");
  if (podSubnets.length > 0)
    steps.push(`forward what comes from and goes to the pods, ${podSubnets.join(" and ")}`);
  return steps;
}

/** Builds shell loops that run a command with each `$from` and each `$port` of a rule. */
function loopsOverSourcesAndPorts(limited: FirewallNeeds["limited"], command: string): string[] {
  return limited.map(
    ({ ports, from }) =>
      `for from in ${from.join(" ")}; do for port in ${ports.join(" ")}; do ${command}; done; done`,
  );
}
