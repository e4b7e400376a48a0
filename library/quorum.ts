import * as pulumi from "@pulumi/pulumi";

import { runError } from "../components/engine/plainError";
import type { StackState } from "../components/state/state";
import { hostEntriesOf, isEtcdEndpoint, quorumOf } from "../config/facts/topology";
import { isReplaced, recordOf } from "../config/settings/settingsRecord";
import type { StackSettings } from "../config/settings/stackSettings";

/**
 * Refuses a run that replaces so many of etcd's machines that the remaining members have no quorum. This protects users whose Pulumi
 * program also creates the machines: there, a new OS image would replace all machines at once.
 *
 * Pulumi replaces the machines before any step of the cluster runs. So the refusal only comes in time during the preview. An address or
 * machine id that the preview does not know yet counts as changed. Members that are gone or in maintenance do not count as remaining.
 *
 * @param name the name of the cluster's component.
 * @throws RunError for such a run, unless the run also restores etcd.
 */
export function refuseLossOfEtcd(name: string, state: StackState, settings: StackSettings): void {
  // Each run stores a record of its settings. This compares the last with the next.
  const previousRecord = state.settings;
  const presentRecord = recordOf(settings);
  // Before the step `init` has created the cluster, there is no data to lose.
  if (previousRecord === undefined || !state.has("init")) return;
  // A new `restore.reason` starts a restore, which brings the data back from a copy.
  const startsRestore =
    presentRecord.restore !== undefined && presentRecord.restore !== previousRecord.restore;
  if (startsRestore) return;

  const { etcd } = settings.spec;
  // An existing etcd is managed by the user, and has a member for each endpoint. Only the members on the stack's hosts can be replaced by
  // this run, so `members` may be fewer than `etcdSize`.
  const isExistingEtcd = etcd.topology === "existing";
  const members = previousRecord.machines.filter((machine) =>
    isExistingEtcd ? isEtcdEndpoint(machine, etcd) : machine.hasEtcd,
  );
  const etcdSize = isExistingEtcd ? etcd.endpoints.length : members.length;
  const replaced = members.filter((member) =>
    presentRecord.machines.some(
      (machine) => machine.name === member.name && isReplaced(member, machine),
    ),
  );
  const remaining = members.filter((member) => !replaced.includes(member));
  // `absent` has the remaining members that are down already.
  const absent = [...settings.lostHosts, ...hostEntriesOf(settings.spec)]
    .filter(({ host }) => host.gone || host.maintenance)
    .map(({ host }) => host.name)
    .filter((host) => remaining.some((member) => member.name === host));
  // This many members can still fail without the loss of quorum.
  const spareMembers = Math.max(0, etcdSize - quorumOf(etcdSize) - absent.length);
  if (replaced.length <= spareMembers) return;

  // Outside of a preview, Pulumi may already have replaced machines, so the message promises less.
  const outcome = pulumi.runtime.isDryRun()
    ? "nothing was changed"
    : "no host of the cluster was changed";
  const absentText = absent.length > 0 ? `, and it is without ${absent.join(", ")} already` : "";
  const fixWithoutSpare =
    absent.length > 0
      ? `replace or bring back ${absent.join(", ")} first`
      : "add two members before you replace this one";
  const fix = spareMembers > 0 ? `replace at most ${spareMembers} in a run` : fixWithoutSpare;
  throw runError(
    `The cluster ${name} would lose its data: this run replaces the machines of ${replaced.map((member) => member.name).join(", ")}, ` +
      `which are ${replaced.length} of etcd's ${etcdSize} members${absentText}; ${outcome}`,
    `${fix}; ignoreChanges for image and user data keeps Pulumi from replacing the others\n` +
      `  if no machine is replaced, give each host a machineId; if they are lost already, ${isExistingEtcd ? "restore your etcd, and leave them out of etcd.endpoints for this run" : "set restore, with a new reason"}`,
  );
}
