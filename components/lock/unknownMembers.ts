// Asks the cluster, before a run's first step, whether it has members that the run does not know. The steps that remove members refuse
// such members too (lib/members.sh), but by then the firewalls and the load balancers would have dropped them.
import { failureText } from "../../config/common/failure";
import { printableLine } from "../text/printable";
import type { LockHost } from "./lockHosts";

/** A node, or a member of an external etcd, as the cluster has recorded it. */
interface RecordedMember {
  readonly name: string;
  readonly address: string;
}

/**
 * Returns the message that refuses the run; `undefined` if all recorded members are known, or if no host can tell.
 *
 * @param groups lists of hosts that all have the same record: the control plane nodes, and the hosts of an external etcd.
 * @param known the names of the hosts in the state and in the stack file.
 */
export async function unknownMembersRefusal(
  groups: readonly (readonly LockHost[])[],
  known: ReadonlySet<string>,
): Promise<string | undefined> {
  const recorded = (await Promise.all(groups.map(recordedMembersAt))).flat();
  const unknown = recorded
    .filter(({ name }) => !known.has(name))
    .map(({ name, address }) => printableLine(`${name} (${address})`));
  if (unknown.length === 0) return undefined;
  return failureText(
    `the cluster has members that neither the stack file nor Pulumi's state knows, so the state is an old copy: ${unknown.join(", ")}; nothing was changed`,
    "to keep them, add their entries to the stack file. To remove one, add its entry for one run, and then delete it; if its machine is lost, add it with `gone: true` (kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost)",
  );
}

/** Returns the answer of the first host that can read the record. */
async function recordedMembersAt(hosts: readonly LockHost[]): Promise<RecordedMember[]> {
  for (const host of hosts) {
    const lines = await host
      .ask({ ACTION: "members", HOLDER: "-", LEASE_SECONDS: "0" })
      .catch(() => undefined);
    if (lines === undefined) continue;
    return lines.flatMap(([word, name = "", address = ""]) =>
      word === "member" ? [{ name, address }] : [],
    );
  }
  return [];
}
