// Says which members a run may take out of the cluster. The cluster's own record lists all members, but an old copy of Pulumi's state
// lacks those that have joined since, and so does the stack file that was saved with it. Such members were not removed by the user.
import { hostEntriesOf, type HostEntry, type Role } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { StackState } from "./state";

/** The roles of the members that each check is responsible for. */
const rolesByCheck: Record<"check-members" | "etcd-check-members", readonly Role[]> = {
  "check-members": ["control-plane", "worker"],
  "etcd-check-members": ["etcd"],
};

/**
 * Returns the parameter REMOVED: the hosts that the state has and the stack file lacks, and those with `gone: true`. A name stays in the
 * list until a new host has it, so that the run after a removal changes no parameter, and runs no step.
 */
export function removedMembers(
  state: StackState,
  { spec, lostHosts }: { readonly spec: Spec; readonly lostHosts: readonly HostEntry[] },
  check: keyof typeof rolesByCheck,
): string | undefined {
  const known = [...state.hosts, ...lostHosts.map(({ host, role }) => ({ name: host.name, role }))]
    .filter(({ role }) => rolesByCheck[check].includes(role))
    .map(({ name }) => name);
  const removedEarlier = state.registered(check)?.REMOVED?.split(" ") ?? [];
  const wanted = hostEntriesOf(spec)
    .filter(({ role }) => rolesByCheck[check].includes(role))
    .map(({ host }) => host.name);
  const removed = new Set([...removedEarlier, ...known]).difference(new Set(wanted));
  return removed.size > 0 ? [...removed].sort().join(" ") : undefined;
}
