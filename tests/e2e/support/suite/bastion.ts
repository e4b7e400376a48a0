import { readFileSync } from "node:fs";

import { findHostKey } from "../../../support/findHostKey";
import { updateKnownHosts } from "../../../../lab/hosts/knownHosts";
import { readStack } from "../../../../lab/stack";
import { entriesOf, small } from "./smallCluster";
import type { Edit } from "./stackFile";
import { balancer } from "./stackedCluster";

/** Writes the small cluster's stack file without a jump host, which the lab needs to manage the hosts. */
export function writeForTheLab(edit?: Edit): void {
  small.writeStackFile(edit);
}

/**
 * Writes the small cluster's stack file so that SSH connects to the hosts' own addresses, with the load balancer as the jump host.
 * This machine cannot reach these addresses directly.
 *
 * @param edit a further change.
 * @param port the jump host's SSH port. Default: the one that the lab publishes.
 * @throws if the lab does not know the key of a host yet.
 */
export function writeBehindBastion(edit: Edit = () => undefined, port?: number): void {
  writeForTheLab(edit);
  const { hosts, knownHosts } = readStack(small.lab);
  const known = readFileSync(knownHosts, "utf8");
  const published = new Map(hosts.map((host) => [host.name, host.port]));
  const keyOf = (name: string): string => {
    const key = findHostKey(known, "127.0.0.1", published.get(name) ?? 0);
    if (key === undefined) throw new Error(`the key of ${name} is not known`);
    return key;
  };
  const jump = { host: "127.0.0.1", port: port ?? published.get(balancer) };
  if (port !== undefined) {
    updateKnownHosts(knownHosts, [{ port, key: keyOf(balancer) }], { only: false });
  }
  small.writeStackFile((stack) => {
    edit(stack);
    for (const entry of entriesOf(stack)) {
      Object.assign(entry, { ssh: { hostKey: keyOf(entry.name) } });
    }
    Object.assign(stack.config["kubeadm-ha:ssh"] as object, { bastion: jump });
  });
}

/** The port on which the lab publishes the jump host's SSH. */
export function bastionPort(): number {
  writeForTheLab();
  const found = readStack(small.lab).hosts.find(({ name }) => name === balancer);
  if (found === undefined) throw new Error("the stack file has no load balancer");
  return found.port;
}
