// Describes the firewall for `kubeadm-ha adopt`. A cluster only has ours if a stack has released it, or has lost its state. The settings
// are then read back from the rules, as components/render/hosts/firewallRules.ts has written them.
import { firewallRules } from "../../../components/render/hosts/firewallRules";
import { apiServerPort } from "../../../config/facts/ports";
import type { Spec } from "../../../config/schema/spec";
import type { Overrides } from "../../shared/setup/overrides";
import type { Description, Finding } from "./description";
import { ipv6AddressIn } from "./dualStack";
import { about, findingIfAny, loss } from "./findings";
import type { FoundCluster, FoundHost } from "./foundCluster";

const rulesFile = "/etc/kubeadm-ha-firewall.nft";
const balancerFiles = ["/etc/haproxy/haproxy.cfg", "/etc/nginx/nginx.conf"];

/** Returns the section `firewall`, which is left out if the cluster has the default. @param hosts all hosts of the new stack file. */
export async function describeFirewall(
  { controlPlanes, workers }: FoundCluster,
  hosts: readonly FoundHost[],
  overrides: Overrides,
): Promise<Description> {
  const rules = (await controlPlanes[0]?.readFiles([rulesFile]))?.get(rulesFile);
  if (rules === undefined) {
    const settings = overrides.has("firewall") ? {} : { firewall: { enabled: false } };
    return { settings, findings: [] };
  }
  const listed = [
    ...hosts.map(({ address }) => address),
    ...[...controlPlanes, ...workers].map(ipv6AddressIn),
  ];
  // The rules may admit hosts that the new stack does not manage, such as the former stack's load balancers.
  const admitted = itemsIn(rules, /^add element .* \{ (.+) \}/gm);
  const trustedNetworks = [
    ...sourcesIn(rules, "trusted"),
    ...admitted.filter((address) => !listed.includes(address)),
  ];
  const openPorts = itemsIn(rules, /^\s*tcp dport \{ (.+) \} accept$/gm);
  const firewall = {
    ...(trustedNetworks.length > 0 && { trustedNetworks }),
    ...(!openPorts.includes(String(apiServerPort)) && { apiFrom: sourcesIn(rules, "api") }),
    ...(/ th dport \S+ drop$/m.test(rules) && { nodePortsFrom: sourcesIn(rules, "node_ports") }),
  };
  const isScraped = sourcesIn(rules, "scrapers").length > 0;
  const scrapersLoss = loss(
    "the settings of monitoring are unknown, so the firewall no longer admits Prometheus",
    "give `monitoring` again with --settings or before `pulumi up`",
  );
  return {
    settings: Object.keys(firewall).length > 0 ? { firewall } : {},
    findings: isScraped && !overrides.has("monitoring") ? [scrapersLoss] : [],
  };
}

/** Reports the ports that the present rules close, and those of the new stack file would not. One node stands for each role. */
export async function openedPortLosses(
  { controlPlanes, workers }: FoundCluster,
  spec: Spec,
): Promise<Finding[]> {
  // Only the user turns a firewall off that the cluster has.
  if (!spec.firewall.enabled) return [];
  const losses = [controlPlanes, workers].map(async (nodes) => {
    const [first] = nodes;
    if (first === undefined) return [];
    const files = await first.readFiles([rulesFile, ...balancerFiles]);
    const harmless = [
      ...closedPortsIn(firewallRules(first.role, spec, 22)),
      ...balancerFiles.flatMap((file) => loopbackPortsIn(files.get(file) ?? "")),
    ];
    const opened = closedPortsIn(files.get(rulesFile) ?? "").filter(
      (port) => !harmless.includes(port),
    );
    const findings = findingIfAny(opened, (list) =>
      loss(
        `the firewall only protects what the stack manages, so the first run opens ${list} to everybody`,
        "give settings such as `network.cni`, `ingress` and `monitoring` as they were, with --settings; or close these ports in your network",
      ),
    );
    const names = nodes.map(({ name }) => name);
    return about(names, findings);
  });
  return (await Promise.all(losses)).flat();
}

/** Lists the closed ports, such as `8472/udp`. */
function closedPortsIn(rules: string): string[] {
  return ["tcp", "udp"].flatMap((protocol) =>
    itemsIn(rules, new RegExp(`^\\s*${protocol} dport \\{ (.+) \\} drop$`, "gm")).map(
      (port) => `${port}/${protocol}`,
    ),
  );
}

/** Lists the ports at which HAProxy or nginx only listens on the loopback address. */
function loopbackPortsIn(configuration: string): string[] {
  const listeners = [...configuration.matchAll(/^\s*(?:bind|listen) ([\d.]+):(\d+)/gm)];
  return listeners.flatMap(([, , port]) =>
    listeners.some(([, address, other]) => other === port && address !== "127.0.0.1")
      ? []
      : [`${port}/tcp`],
  );
}

/** Lists the addresses and networks of a set, in both families. */
function sourcesIn(rules: string, set: string): string[] {
  return itemsIn(rules, new RegExp(`^\\s*set ${set}_ip6? \\{.* elements = \\{ (.+?) \\}`, "gm"));
}

/** Lists the items of all matches. The pattern's group is a list with commas. */
function itemsIn(rules: string, pattern: RegExp): string[] {
  return [...rules.matchAll(pattern)].flatMap(([, list = ""]) => list.trim().split(/\s*,\s*/));
}
