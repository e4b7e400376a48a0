// Writes the lines and the warning of a plan about the setting `firewall`. The firewall closes the "inner ports", such as those of etcd
// and the kubelet, to everybody outside the cluster.
import type { Objection } from "../../../config/common/failure";
import { configOfHost } from "../../../config/facts/formerLoadBalancer";
import { hostsOf, type HostEntry } from "../../../config/facts/topology";
import { bringsFirewall, firewallParameters, hasFirewall } from "../../render/hosts/firewall";
import { groupByNonEmptyKey } from "../groupByNonEmptyKey";
import { action, type Action } from "../plan";
import type { Situation } from "../situation";
import { formatList, wordsNotIn } from "../words";

const closePortsText =
  "close the inner ports to all but the cluster's hosts and pods, and drop what strangers route to pods and Services";
const loadRulesText = "load its new rules";

/** Returns a line for each group of hosts whose firewall changes in the same way. New and removed hosts get no line. */
export function firewallActions(situation: Situation): Action[] {
  return groupByNonEmptyKey(situation.stayingHosts, (entry) =>
    firewallChangeOf(entry, situation),
  ).map(([change, entries]) => {
    const hosts = entries.map(({ host }) => host.name);
    const text = `change the firewall of ${formatList(hosts)}: ${change}`;
    // New rules may lock out a client that we do not know of.
    const interrupts = change === closePortsText || change === loadRulesText;
    return action("change", text, hosts, { interrupts });
  });
}

/** Says how a host's firewall changes. The text is empty if nothing changes. */
function firewallChangeOf(entry: HostEntry, { state, wanted }: Situation): string {
  // The host's firewall step last succeeded with these parameters: `RULES` for nftables, and `HOSTS` with the addresses that it admits.
  const before = state.applied(`${entry.host.name}-firewall`);
  if (!hasFirewall(wanted.spec))
    return before === undefined ? "" : "remove it, which opens the inner ports to everybody";
  if (before === undefined) return closePortsText;
  const after = firewallParameters(entry, configOfHost(wanted, entry));
  if (before.RULES !== after.RULES) return loadRulesText;
  const changes: string[] = [];
  const admitted = wordsNotIn(after.HOSTS, before.HOSTS);
  const dismissed = wordsNotIn(before.HOSTS, after.HOSTS);
  if (admitted.length > 0) changes.push(`admit ${formatList(admitted)}`);
  if (dismissed.length > 0) changes.push(`stop admitting ${formatList(dismissed)}`);
  return changes.join(", and ");
}

/** Warns of hosts that the firewall may shut out. */
export function firewallWarnings(situation: Situation): Objection[] {
  return [...uncheckedNodes(situation), ...missedAdmissions(situation)];
}

/** Warns if a restore brings the firewall. The run cannot ask a cluster that is down for its Nodes. */
function uncheckedNodes({ state, wanted, isRestoring }: Situation): Objection[] {
  if (!isRestoring || !bringsFirewall(state, wanted.spec)) return [];
  return [
    {
      problem:
        "the restore also brings the firewall, and cannot check first whether the cluster has Nodes outside of the stack file, which the firewall shuts out",
      fix: "add the addresses of such Nodes to firewall.trustedNetworks",
    },
  ];
}

/** Warns if hosts are added while others are in maintenance. The run skips the latter, so their firewalls keep blocking the new hosts. */
function missedAdmissions({ state, wanted, addedHosts, replacedHosts }: Situation): Objection[] {
  const [newcomer] = [...addedHosts, ...replacedHosts];
  if (newcomer === undefined || !hasFirewall(wanted.spec)) return [];
  // All hosts get the same list of addresses, so the parameters of any new host will do.
  const { HOSTS } = firewallParameters(newcomer, wanted);
  const outdatedHosts = hostsOf(wanted.spec).filter(({ name, maintenance }) => {
    const before = maintenance ? state.applied(`${name}-firewall`) : undefined;
    return before !== undefined && wordsNotIn(HOSTS, before.HOSTS).length > 0;
  });
  if (outdatedHosts.length === 0) return [];
  return [
    {
      problem: `the firewall of ${formatList(outdatedHosts.map(({ name }) => name))} drops the packets of the new hosts until the maintenance ends`,
      fix: "end the maintenance as soon as the machines run again; with the hosts' network in firewall.trustedNetworks, no host has to learn of a new one",
    },
  ];
}
