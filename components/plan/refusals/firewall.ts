// Refuses to turn on or change the firewall in a run that removes a host, if the new rules would cut that host off before it is drained.
// A firewall admits the hosts of the stack file, and those that it has admitted before. So it would block a removed host that it has never
// admitted.
import type { Objection } from "../../../config/common/failure";
import { configOfHost } from "../../../config/facts/formerLoadBalancer";
import { firewallParameters, hasFirewall, isTrusted } from "../../render/hosts/firewall";
import type { Situation } from "../situation";
import { formatList } from "../words";

/** Refuses new rules that would cut off a host which the same run removes. */
export function firewallRefusals({
  state,
  wanted,
  stayingHosts,
  erasedHosts,
}: Situation): Objection[] {
  if (erasedHosts.length === 0 || !hasFirewall(wanted.spec)) return [];
  const hostsWithNewRules = stayingHosts.filter((entry) => {
    const { RULES } = firewallParameters(entry, configOfHost(wanted, entry));
    // `state.applied` returns the parameters of a step's last success.
    return state.applied(`${entry.host.name}-firewall`)?.RULES !== RULES;
  });
  // These are the addresses that each host has admitted so far: the parameter HOSTS of its last steps `firewall` and `dismiss-hosts`.
  const admittedLists = hostsWithNewRules.map(({ host }) => {
    const lastFirewall = state.applied(`${host.name}-firewall`);
    const lastDismissal = state.applied(`${host.name}-dismiss-hosts`);
    return `${lastFirewall?.HOSTS ?? ""} ${lastDismissal?.HOSTS ?? ""}`.split(" ");
  });
  const cutOff = erasedHosts.filter(({ machine }) => {
    const address = machine?.address;
    // A host that has never joined has no recorded address, and the rules admit a trusted network without a list.
    if (address === undefined || isTrusted(address, wanted.spec)) return false;
    return admittedLists.some((listed) => !listed.includes(address));
  });
  if (cutOff.length === 0) return [];
  const names = formatList(cutOff.map(({ name }) => name));
  return [
    {
      problem: `the new firewall would cut ${names} off before the run has removed ${cutOff.length > 1 ? "them" : "it"}`,
      fix: `remove ${names} with the previous section \`firewall\`, or without one, and change that section in the next run`,
    },
  ];
}
