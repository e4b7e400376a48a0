// Chooses the name and the cluster address that each host gets in the stack file that `kubeadm-ha init` writes. The "imported file" is
// that of `--from`, if there is one.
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
 * Returns a name for each host: its name in the imported file, or else its hostname, without a domain. If that name is not valid, or
 * another host has it too, the host is numbered by its role: cp1, w1.
 */
export function namesOf(hosts: readonly SurveyedHost[]): string[] {
  const proposed = hosts.map(({ name, facts }) => labelOf(name ?? "") ?? labelOf(facts.hostname));
  // A name that occurs twice is dropped for both hosts.
  const unique = proposed.map((name) =>
    proposed.indexOf(name) === proposed.lastIndexOf(name) ? name : undefined,
  );
  const taken = new Set(unique);
  return hosts.map(({ role }, i) => {
    let number = 1;
    while (taken.has(`${prefixes[role]}${number}`)) number += 1;
    const name = unique[i] ?? `${prefixes[role]}${number}`;
    taken.add(name);
    return name;
  });
}

/** The first part of a hostname as a DNS label; `undefined` if it is invalid, only digits, or localhost. */
function labelOf(name: string): string | undefined {
  const [label = ""] = name.toLowerCase().replaceAll("_", "-").split(".");
  const isName = dnsLabel.safeParse(label).success && !/^(\d+|localhost)$/.test(label);
  return isName ? label : undefined;
}

/**
 * Returns the address at which the other hosts reach a host. The first of these wins: the address in the imported file, an address in the
 * network of the virtual IP, the one that SSH has reached, and that of the default route. If the file names an interface, only its
 * addresses count.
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
  // SSH has reached `login.host` as we see it, and `arrivedAt` as the host sees it. Behind NAT, only the second is the host's own.
  const preferred = [host.login.host, arrivedAt, defaultAddress].find((address = "") =>
    candidates.includes(address),
  );
  return preferred ?? candidates[0] ?? host.login.host;
}
