import { Failure } from "../../../config/common/failure";
import type { Role } from "../../../config/facts/topology";
import { dnsLabel } from "../../../config/schema/values";
import type { SurveyedHost } from "../../shared/setup/survey";
import { targetText } from "../../shared/setup/target";

const prefixes: Readonly<Record<Role, string>> = {
  "control-plane": "cp",
  worker: "w",
  etcd: "etcd",
  "load-balancer": "lb",
};

/**
 * The names of the hosts: the one in the imported file, or the host's own, without a domain. Hosts for which that is no name, or not
 * theirs alone, are numbered: cp1, w1.
 */
export function namesOf(hosts: readonly SurveyedHost[]): string[] {
  const proposed = hosts.map(({ name, facts }) => labelOf(name ?? "") ?? labelOf(facts.hostname));
  const unique = proposed.map((name) =>
    proposed.indexOf(name) === proposed.lastIndexOf(name) ? name : undefined,
  );
  const taken = new Set(unique);
  return hosts.map(({ role }, i) => {
    let name = unique[i];
    for (let number = 1; name === undefined; number += 1) {
      if (!taken.has(`${prefixes[role]}${number}`)) name = `${prefixes[role]}${number}`;
    }
    taken.add(name);
    return name;
  });
}

function labelOf(name: string): string | undefined {
  const [label = ""] = name.toLowerCase().replaceAll("_", "-").split(".");
  const isName = dnsLabel.safeParse(label).success && !/^(\d+|localhost)$/.test(label);
  return isName ? label : undefined;
}

/**
 * The address that the other hosts use. Unless the imported file has it, it is the host's address in the network of the virtual IP,
 * else the one that SSH has reached, else that of its default route. If the file names an interface, only its addresses count.
 *
 * @throws Failure if that interface has none.
 */
export function addressOf(host: SurveyedHost, virtualIp: string | undefined): string {
  if (host.address !== undefined) return host.address;
  const { addresses, arrivedAt, defaultAddress } = host.facts;
  const withoutVirtualIp = addresses.filter(({ address }) => address !== virtualIp);
  const usable = withoutVirtualIp.filter(
    ({ device }) => host.device === undefined || device === host.device,
  );
  if (host.device !== undefined && usable.length === 0) {
    const found = withoutVirtualIp
      .map(({ address, device = "" }) => `${address} on ${device}`)
      .join(", ");
    throw new Failure(
      `${targetText(host.login)}: its privateInterface ${host.device} has no IPv4 address; the host has ${found}`,
      "correct privateInterface, or set privateAddress, in a copy of the file",
    );
  }
  const nearVirtualIp = usable.filter(
    ({ network }) => virtualIp !== undefined && network.contains(virtualIp),
  );
  const candidates = (nearVirtualIp.length > 0 ? nearVirtualIp : usable).map(
    ({ address }) => address,
  );
  const preferred = [host.login.host, arrivedAt, defaultAddress].find((address = "") =>
    candidates.includes(address),
  );
  return preferred ?? candidates[0] ?? host.login.host;
}
