// The cluster's lock for a run of Pulumi (docs/develop/design.md#the-clusters-lock).
import { AsyncResource } from "node:async_hooks";

import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../config/clusterConfig";
import { missingSshAgent } from "../../config/sources/sshAgent";
import type { Dialling } from "../engine/connectionHook";
import { beforeEachStep } from "../engine/hooks";
import { settle } from "../engine/settle";
import type { StackState } from "../state/state";
import { ClusterLock } from "./clusterLock";
import { holderVariable } from "./holder";
import { lockHostsOf } from "./lockHosts";

/** The lock of a run. */
export interface RunLock {
  /** Gives the lock up when Pulumi has registered this resource, which follows all steps that change a host. */
  endsWith(last: pulumi.Resource): void;
}

/** The steps that change nothing. */
const readOnlySteps: readonly Dialling["step"][] = ["host-key", "preflight", "check-registries"];

/**
 * Takes the cluster's lock, now or before the first step that runs. A preview has no lock, and neither has a cluster that is still to be created.
 *
 * @param component the cluster's.
 * @param hasWork whether the plan has any action. A refusal then comes before the state records that a run has begun.
 * @throws RunError if another operation is under way, or if the login for the lock needs an SSH agent and there is none.
 */
export async function lockForRun(
  component: pulumi.Resource,
  state: StackState,
  config: ClusterConfig,
  hasWork: boolean,
): Promise<RunLock | undefined> {
  const engine = pulumi.runtime.getEngine();
  const exists = state.applied("init") !== undefined || config.spec.adopt !== undefined;
  if (engine === undefined || pulumi.runtime.isDryRun() || !exists) return undefined;
  const noAgent = hasWork && config.spec.ssh.agent ? missingSshAgent() : undefined;
  if (noAgent !== undefined) throw new pulumi.RunError(noAgent);
  const key = config.sshPrivateKey && (await settle(config.sshPrivateKey)).known?.value;
  const hosts = lockHostsOf(config, key);
  const lock = new ClusterLock({
    operation: "pulumi up",
    hosts: () => hosts,
    inherited: process.env[holderVariable] || undefined,
    refusal: (text) => new pulumi.RunError(text),
    // In a hook, `pulumi.log` only finds the engine in the context that has created the cluster.
    say: AsyncResource.bind((line: string) => void pulumi.log.info(line)),
    warn: AsyncResource.bind((text: string) => void pulumi.log.warn(text)),
  });
  let taken: Promise<boolean> | undefined;
  const take = (): Promise<boolean> =>
    (taken ??= lock.take().finally(() => whenEngineEnds(engine, () => lock.close(false))));
  beforeEachStep(component, async (step) => {
    const hasLock = await take();
    // A repair of a cluster that is down, and a restore, are not stopped halfway.
    if (!readOnlySteps.includes(step))
      await lock.confirm(hasLock && config.spec.restore === undefined);
  });
  if (hasWork) await take();
  return { endsWith: ({ urn }) => void urn.apply(() => lock.close(true)) };
}

/** The process of an inline program outlives a run that has failed. Only the connection to the engine shows that the run is over. */
function whenEngineEnds(engine: object, act: () => void): void {
  const client = engine as { getChannel(): { getConnectivityState(connects: boolean): number } };
  // gRPC's states TRANSIENT_FAILURE and SHUTDOWN.
  const closedStates = [3, 4];
  const timer = setInterval(() => {
    if (!closedStates.includes(client.getChannel().getConnectivityState(true))) return;
    clearInterval(timer);
    act();
  }, 500).unref();
}
