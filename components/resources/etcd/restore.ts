// The first part of a restore of etcd from a snapshot, for both a stacked and an external etcd. One member is restored, and the others
// join it later. Three steps prepare that, and the caller then registers the step that restores:
//
// 1. `inspect-etcd-data` reports which data each of the other members has.
// 2. `fetch-snapshot` gets the source of the data (`restore.from`, usually a snapshot) on the member that is to be restored. It checks that
//    the source is intact. Unless the user has chosen to go back in time, it also checks that the reports show no newer data. If the step
//    succeeds, the source is "accepted". For `latest`, the run first copies the newest snapshot of the other members there.
// 3. `stop-etcd` stops the other members.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import type { Spec } from "../../../config/schema/spec";
import { onlyIfDue, runStep } from "../../engine/command";
import { outputOf } from "../../engine/printed";
import { settle } from "../../engine/settle";
import { withSshBefore } from "../../engine/sshHook";
import { withoutWarnings } from "../../programs/warnings";
import { copyNewestSnapshot } from "../../ssh/copySnapshot";
import { hasRestoreEnded, lastSnapshotParameters, restoreId } from "../../state/restoreProgress";
import type { StackState } from "../../state/state";
import { yesIf } from "../../steps/definition";
import { hostLines } from "../../text/records";
import { firstAvailable, type Host, type HostWithSecrets } from "../hosts/host";

/** A restore of etcd that is ready to begin. */
export interface PreparedRestore {
  /** The source of the data: the setting `restore.from`. */
  readonly from: string;
  /** The host whose etcd member is restored. The other members then join this member. */
  readonly member: HostWithSecrets;
  /** After these steps, the source is known to be intact, and etcd is stopped on all other hosts. */
  readonly prepared: readonly remote.Command[];
}

interface RestoreOptions {
  readonly parent: pulumi.Resource;
  /**
   * What the restore waits for: the cluster's initialization, and all steps that must not fail while etcd is stopped. Pulumi starts no step
   * after a failure, so such a failure would leave etcd stopped.
   */
  readonly after: readonly pulumi.Resource[];
  readonly state: StackState;
  readonly config: ClusterConfig;
}

/**
 * Registers the steps that compare the restore's source with the data of all members, and then stop all members but one.
 *
 * @param name the prefix of the logical names of the resources.
 * @param members the hosts with an etcd member.
 * @returns `undefined` if the stack file asks for no restore.
 */
export function prepareRestore(
  name: string,
  restore: Spec["restore"],
  members: readonly HostWithSecrets[],
  { parent, after, state, config }: RestoreOptions,
): PreparedRestore | undefined {
  if (restore === undefined) return undefined;
  // The hosts in maintenance take no part.
  const available = members.filter(({ host }) => host.mode === "normal");
  const member =
    available.find(({ host }) => host.name === restore.host) ?? firstAvailable(members);
  // The steps have the id as a parameter, so they run once for each restore.
  const id = restoreId(restore);
  const memberLines = hostLines(members.map(({ host }) => host));
  const others = available.filter((other) => other !== member).map(({ host }) => host);
  const ready = [...after, ...members.map(({ secretsInstalled }) => secretsInstalled)];
  // The source is accepted if the last successful `fetch-snapshot` had this restore's id. That was in an earlier run, which may have failed
  // later.
  const lastFetch = lastSnapshotParameters(state);
  const isAccepted = lastFetch.RESTORE === id;
  const inspections = inspectData(others, restore.from, isAccepted, {
    parent,
    after: ready,
    state,
  });
  // The parameter INSPECTED has the other members' reports. Once the source is accepted, the parameter keeps its last value. A new value
  // would run `fetch-snapshot` again in the middle of the restore.
  const inspected = isAccepted ? lastFetch.INSPECTED : joinedOutputOf(inspections);
  const copiesSnapshot = restore.from === "latest" && !isAccepted;
  const afterCopy = (): pulumi.CustomResourceOptions =>
    withSshBefore(`copy-snapshot-${name}`, { parent, config }, async (hosts) => {
      const { known } = await settle(pulumi.output(inspected ?? ""));
      await copyNewestSnapshot(hosts, member.host.name, known?.value ?? "");
    });
  // The step runs on the member's host, but its resource is named after the cluster.
  const fetched = runStep({ resourceName: name, target: member.host.target }, "fetch-snapshot", {
    parameters: {
      MEMBERS: memberLines,
      FROM: restore.from,
      RESTORE: id,
      EVEN_IF_HEALTHY: restore.evenIfHealthy ? "yes" : "no",
      INSPECTED: inspected,
    },
    parent,
    dependsOn: [...ready, ...inspections],
    options: copiesSnapshot ? afterCopy() : undefined,
  });
  const stopped = others.map((host) =>
    runStep(host, "stop-etcd", {
      parameters: { RESTORE: id, MEMBERS: memberLines },
      parent,
      dependsOn: [fetched],
      options: onlyOnce(state, restore),
    }),
  );
  return { from: restore.from, member, prepared: [fetched, ...stopped] };
}

/** Returns the options of a step that stops or replaces etcd's data. After the restore's end, no changed input runs that step again. */
export function onlyOnce(
  state: StackState,
  restore: Spec["restore"],
): pulumi.CustomResourceOptions | undefined {
  return onlyIfDue(restore === undefined || !hasRestoreEnded(state, restore));
}

/**
 * Registers the steps that report which data these hosts have. The data may change between two attempts, so the steps run in every run
 * until the restore's source is accepted.
 */
function inspectData(
  hosts: readonly Host[],
  from: string,
  isAccepted: boolean,
  { parent, after, state }: Omit<RestoreOptions, "config">,
): remote.Command[] {
  const inspections: remote.Command[] = [];
  for (const host of hosts) {
    // The state has the number of this step's last attempt, if the host has had the step.
    const lastAttempt = state.registered(`${host.name}-inspect-etcd-data`)?.ATTEMPT;
    // A higher number makes Pulumi run the step again. Once the source is accepted, the number stays. A host without a number then gets no
    // step at all.
    const attempt = isAccepted ? lastAttempt : String(Number(lastAttempt ?? 0) + 1);
    if (attempt === undefined) continue;
    inspections.push(
      runStep(host, "inspect-etcd-data", {
        parameters: { ADDRESS: host.address, WITH_SNAPSHOT: yesIf(from === "latest") },
        parent,
        dependsOn: after,
        publicOutput: true,
        runsAgainFor: { ATTEMPT: attempt },
      }),
    );
  }
  return inspections;
}

/** The lines of all inspections; `undefined` if there are none. */
function joinedOutputOf(inspections: readonly remote.Command[]): pulumi.Output<string> | undefined {
  if (inspections.length === 0) return undefined;
  return pulumi
    .all(inspections.map(outputOf))
    .apply((outputs) => outputs.map((output) => withoutWarnings(output).trimEnd()).join("\n"));
}
