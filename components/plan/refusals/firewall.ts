// A host that is removed needs its connections until it is drained. The firewalls of the other hosts only keep admitting it if they have
// listed its address before. So new rules must not come in the same run as the removal of a host that is not listed.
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
  // A host admits the addresses of its last step `firewall`, and those of its last step `dismiss-hosts`, which ends a run.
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
