// Chooses the name and the cluster address that each host gets in the stack file that `kubeadm-ha init` writes. The "imported file" is
// the description of an existing setup that the user may give with `--from`. A host's `name`, `address` and `device` come from that file,
// and its `facts` from the host itself.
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
 * Returns the address at which the other hosts reach a host. An address in the imported file wins. Otherwise the candidates are the host's
 * addresses, narrowed to the interface that the file names, and then to the network of the virtual IP if the host is in that network.
 * Among them, the address that SSH has reached comes first, and then the address of the default route.
 *
 * @throws Failure if the interface in the imported file has no address.
 */
export function addressOf(host: SurveyedHost, virtualIp: string | undefined): string {
  if (host.address !== undefined) return host.address;
  const { addresses, arrivedAt, defaultAddress } = host.facts;
  // A host may hold the virtual IP right now, but that address can move away.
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
  // `login.host` is the address that SSH has dialed, and `arrivedAt` the host's own address on that connection. They differ behind NAT.
  const preferred = [host.login.host, arrivedAt, defaultAddress].find((address = "") =>
    candidates.includes(address),
  );
  return preferred ?? candidates[0] ?? host.login.host;
}
