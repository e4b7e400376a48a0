// Reads from Pulumi's state whether a run rolls Kubernetes back to the previous minor version (docs/develop/design.md#rollbacks).
// `state.applied(step)` gives the parameters of a step's last success. `state.registered(step)` and `state.has(step)` also count a step
// that was skipped, because its host is in maintenance.
import { minor } from "semver";

import { nodesOf } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { restoreId } from "./restoreProgress";
import type { StackState } from "./state";

/**
 * How a run takes nodes back to the previous minor version.
 *
 * - `in-turns`: one node after the other, like an upgrade in reverse, while the API works.
 * - `in-place`: all control plane nodes at once and without the API, as the first part of a restore.
 */
export type RollbackMode = "in-turns" | "in-place";

/** Returns how this run rolls back; `undefined` if it does not, or if nothing is left to roll back. */
export function rollbackMode(state: StackState, spec: Spec): RollbackMode | undefined {
  if (spec.kubernetes.rollback === undefined || !mayHaveNewerNode(state, spec)) return undefined;
  const id = restoreId(spec.restore);
  // The step `verify` ends a run, and records the id of its restore.
  const isRestoring = id !== "" && state.applied("verify")?.RESTORED !== id;
  if (!isRestoring) return "in-turns";
  // The step `restore` runs after the rollback in place, so its success shows that the rollback is done.
  const isRolledBack = state.applied("restore")?.RESTORE === id;
  return isRolledBack ? undefined : "in-place";
}

/** Whether a node that the run reaches may have a later minor version than the stack file. */
function mayHaveNewerNode(state: StackState, spec: Spec): boolean {
  const { version } = spec.kubernetes;
  const ranWithNewerMinor = (step: "check-members" | `${string}-update`): boolean =>
    minor(state.applied(step)?.KUBERNETES_VERSION ?? version) > minor(version);
  // After an upgrade that failed halfway through the first node, only `check-members` has recorded the newer version. The first run of a
  // rollback overwrites that version. If this run fails too, the only trace is a `rollback-check` without a rollback step after it.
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

/** Returns the target version of the last rollback, even after the section `rollback` is gone; `undefined` if there has been none. */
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
