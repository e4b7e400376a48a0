// Chooses the name that each host gets in the stack file that `kubeadm-ha init` writes. The "imported file" is the description of an
// existing setup that the user may give with `--from`.
import type { Role } from "../../../config/facts/topology";
import { dnsLabel } from "../../../config/schema/values";
import type { SurveyedHost } from "../../shared/setup/survey";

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
