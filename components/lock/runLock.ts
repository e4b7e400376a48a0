// Makes `pulumi up` hold the cluster's lock while it changes hosts (docs/develop/design.md#the-clusters-lock).
import { AsyncResource } from "node:async_hooks";

import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../config/clusterConfig";
import { hostEntriesOf } from "../../config/facts/topology";
import { missingSshAgent } from "../../config/sources/sshAgent";
import type { StepOnHost } from "../engine/connectionHook";
import { whenEngineEnds } from "../engine/engineEnd";
import { beforeEachStep } from "../engine/hooks";
import { valueIfKnown } from "../engine/settle";
import { hasRestoreEnded } from "../state/restoreProgress";
import type { StackState } from "../state/state";
import { ClusterLock } from "./clusterLock";
import { holderVariable } from "./holder";
import { lockHostsOf, type LockHost } from "./lockHosts";
import { unknownMembersRefusal } from "./unknownMembers";

/** The lock of a run. */
export interface RunLock {
  /** Releases the lock when Pulumi has registered `last`, which must depend on all steps that change a host. */
  endsWith(last: pulumi.Resource): void;
}

/** The steps that change nothing. */
const readOnlySteps: readonly StepOnHost["step"][] = [
  "host-key",
  "preflight",
  "check-registries",
  "list-node-addresses",
];

/**
 * Takes the cluster's lock, now or before the first step that runs. A preview takes no lock, and neither does the creation of a cluster.
 *
 * @param component the cluster's component.
 * @param hasWork whether the plan has any action. If so, the lock is taken now, before the state records that a run has begun.
 * @throws RunError if another operation is under way, if the cluster has members that the run does not know, or
 *   if the login for the lock needs an SSH agent and there is none.
 */
export async function lockForRun(
  component: pulumi.Resource,
  state: StackState,
  config: ClusterConfig,
  hasWork: boolean,
): Promise<RunLock | undefined> {
  const engine = pulumi.runtime.getEngine();
  // The cluster exists if its step `init` has succeeded, or if the stack takes an existing cluster over. Tests with mocks have no engine.
  const clusterExists = state.applied("init") !== undefined || config.spec.adopt !== undefined;
  if (engine === undefined || pulumi.runtime.isDryRun() || !clusterExists) return undefined;
  const noAgent = hasWork && config.spec.ssh.agent ? missingSshAgent() : undefined;
  if (noAgent !== undefined) throw new pulumi.RunError(noAgent);
  const hosts = lockHostsOf(config, await valueIfKnown(config.sshPrivateKey));
  const lock = new ClusterLock({
    operation: "pulumi up",
    hosts: () => hosts,
    // A command such as `kubeadm-ha upgrade` has the lock already.
    inherited: process.env[holderVariable] || undefined,
    refusal: (text) => new pulumi.RunError(text),
    // Inside a hook, `pulumi.log` only finds the engine if it is bound to the async context that created the cluster.
    say: AsyncResource.bind((line: string) => void pulumi.log.info(line)),
    warn: AsyncResource.bind((text: string) => void pulumi.log.warn(text)),
  });
  // If Pulumi ends before `endsWith` has released the lock, the run has failed. The next holder then checks the hosts for running steps.
  const releaseAsUnfinished = (): void => lock.close(false);
  // The result is `false` if the API is down, and the run then goes on without the lock.
  let taken: Promise<boolean> | undefined;
  const takeOnce = (): Promise<boolean> =>
    (taken ??= lock
      .take()
      .finally(() => whenEngineEnds(engine, releaseAsUnfinished))
      .then(async (hasLock) => {
        if (hasLock) await refuseUnknownMembers(hosts, state, config);
        return hasLock;
      }));
  beforeEachStep(component, async (step) => {
    const hasLock = await takeOnce();
    if (readOnlySteps.includes(step)) return;
    // Two kinds of run go on even if they lose the lock, because they must not stop halfway: a restore, and a run that began without the
    // lock, which repairs a cluster that is down.
    const stopsIfLockIsLost = hasLock && config.spec.restore === undefined;
    await lock.confirm(stopsIfLockIsLost);
  });
  if (hasWork) await takeOnce();
  return { endsWith: ({ urn }) => void urn.apply(() => lock.close(true)) };
}

/** Throws if the state is an old copy that lacks members. A restore may bring back an older record, so it leaves the check to its steps. */
export async function refuseUnknownMembers(
  hosts: readonly LockHost[],
  state: StackState,
  { spec, lostHosts }: ClusterConfig,
): Promise<void> {
  if (spec.restore !== undefined && !hasRestoreEnded(state, spec.restore)) return;
  // Only members are asked, because a new machine has no record, or that of another cluster.
  const groups = ["control-plane", "etcd"].map((role) =>
    hosts.filter(({ name }) =>
      state.hosts.some((host) => host.name === name && host.role === role && host.isMember),
    ),
  );
  const listed = [...hostEntriesOf(spec), ...lostHosts].map(({ host }) => host);
  const known = new Set([...state.hosts, ...listed].map(({ name }) => name));
  const refusal = await unknownMembersRefusal(groups, known);
  if (refusal !== undefined) throw new pulumi.RunError(refusal);
}
