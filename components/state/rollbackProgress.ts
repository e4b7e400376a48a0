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
 * - `in-place`: all control plane nodes at once and without the API, as the first part of a restore.
 */
export type RollbackMode = "in-turns" | "in-place";

/** Returns how this run rolls back; `undefined` if it has the usual order of steps. The rest of a restore has the usual order too. */
export function rollbackMode(state: StackState, spec: Spec): RollbackMode | undefined {
  if (spec.kubernetes.rollback === undefined || !mayBeNewer(state, spec)) return undefined;
  const restore = restoreId(spec.restore);
  if (restore === "" || state.applied("verify")?.RESTORED === restore) return "in-turns";
  return state.applied("restore")?.RESTORE === restore ? undefined : "in-place";
}

/** Whether a node that the run reaches may have a later minor version than the stack file. */
function mayBeNewer(state: StackState, spec: Spec): boolean {
  const { version } = spec.kubernetes;
  const isNewer = (step: "check-members" | `${string}-update`): boolean =>
    minor(state.applied(step)?.KUBERNETES_VERSION ?? version) > minor(version);
  // If an upgrade has failed halfway through the first node, no update shows it: only `check-members`, and later `rollback-check`, do.
  const hasBegun = (node: string): boolean =>
    state.has(`${node}-rollback-check`) &&
    !state.has(`${node}-kubelet-rollback`) &&
    !state.has(`${node}-rollback-in-place`);
  const reachable = nodesOf(spec).filter(({ maintenance }) => !maintenance);
  return (
    isNewer("check-members") ||
    reachable.some(({ name }) => isNewer(`${name}-update`) || hasBegun(name))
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
export function oldestVersion(state: StackState): string | undefined {
  const initialConfig = state.applied("init")?.KUBEADM_CONFIG ?? "";
  return (
    state.registered("check-members")?.ROLLED_BACK_TO ??
    /^kubernetesVersion: v(.+)$/m.exec(initialConfig)?.[1]
  );
}
