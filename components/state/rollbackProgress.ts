// Reads from Pulumi's state whether a run rolls Kubernetes back to the previous minor version (docs/develop/design.md#rollbacks).
import { minor } from "semver";

import { nodesOf } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { restoreId } from "./restoreProgress";
import type { StackState } from "./state";

/**
 * How a run takes nodes back to the previous minor version.
 *
 * - `in-turns`: one node after the other, like an upgrade in reverse, while the API works.
 * - `in-place`: all control plane nodes at once and without the API, as the first part of a restore of etcd.
 */
export type RollbackMode = "in-turns" | "in-place";

/** Returns how this run rolls back; `undefined` if it does not, or if nothing is left to roll back. */
export function rollbackMode(state: StackState, spec: Spec): RollbackMode | undefined {
  if (spec.kubernetes.rollback === undefined || !mayHaveNewerNode(state, spec)) return undefined;
  const id = restoreId(spec.restore);
  // The restore is unfinished until the step `verify`, which ends a run, has recorded its id.
  const isRestoring = id !== "" && state.applied("verify")?.RESTORED !== id;
  if (!isRestoring) return "in-turns";
  // The step `restore` runs after the rollback in place, so its success shows that the rollback is done.
  const isRolledBack = state.applied("restore")?.RESTORE === id;
  return isRolledBack ? undefined : "in-place";
}

/** Whether a node that is not in maintenance may have a later minor version than the stack file. */
function mayHaveNewerNode(state: StackState, spec: Spec): boolean {
  const { version } = spec.kubernetes;
  const ranWithNewerMinor = (step: "check-members" | `${string}-update`): boolean =>
    minor(state.applied(step)?.KUBERNETES_VERSION ?? version) > minor(version);
  // If an upgrade fails during the first node's update, only `check-members`, which runs earlier, has recorded the newer version.
  // The first run of a rollback overwrites that record. If that run fails too, one trace is left: the state has a node's `rollback-check`,
  // but neither of the steps that roll the node back.
  const hasUnfinishedRollback = (node: string): boolean =>
    state.has(`${node}-rollback-check`) &&
    !state.has(`${node}-kubelet-rollback`) &&
    !state.has(`${node}-rollback-in-place`);
  const reachable = nodesOf(spec).filter(({ maintenance }) => !maintenance);
  return (
    ranWithNewerMinor("check-members") ||
    reachable.some(({ name }) => ranWithNewerMinor(`${name}-update`) || hasUnfinishedRollback(name))
  );
}

/**
 * Returns the target version of the last rollback; `undefined` if there has been none. After the section `rollback` has left the stack
 * file, the version is still in the parameter ROLLED_BACK_TO of `check-members`.
 */
export function rolledBackTo(state: StackState, { kubernetes }: Spec): string | undefined {
  if (kubernetes.rollback !== undefined) return kubernetes.version;
  return state.registered("check-members")?.ROLLED_BACK_TO;
}

/**
 * Returns the version below which no rollback can go: the target of an earlier rollback, or else the version with which the stack created
 * or adopted the cluster. Upgrades skip no minor version, so the cluster has had every minor version since.
 */
export function oldestRollbackVersion(state: StackState): string | undefined {
  const initialConfig = state.applied("init")?.KUBEADM_CONFIG ?? "";
  return (
    state.registered("check-members")?.ROLLED_BACK_TO ??
    /^kubernetesVersion: v(.+)$/m.exec(initialConfig)?.[1]
  );
}
