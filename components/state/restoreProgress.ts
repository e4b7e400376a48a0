// Reads from Pulumi's state how far a restore of etcd has come, and which restore was the last.
import { sha256Of } from "../../config/common/sha256";
import type { Spec } from "../../config/schema/spec";
import type { Applied, StackState } from "./state";

/**
 * Returns the id of the restore in the stack file, or else of the last restore; empty if there was none. The steps that follow a restore
 * get this id as a parameter, and so run again when it changes. The id stays when the user removes the section `restore`. That way, a host
 * that was in maintenance during the restore still runs these steps later.
 *
 * @param checkStep the step that has recorded the id: `check-members` for Kubernetes, `etcd-check-members` for an external etcd.
 */
export function lastRestoreId(
  state: StackState,
  checkStep: "check-members" | "etcd-check-members",
  restore: Spec["restore"],
): string {
  return restoreId(restore) || (state.registered(checkStep)?.RESTORED ?? "");
}

/** Returns the parameters of the last success of `fetch-snapshot`, the step that accepts a snapshot before a restore stops anything. */
export function lastSnapshotParameters(state: StackState): Applied<"fetch-snapshot"> {
  // With an external etcd, the step's name has the prefix `etcd-`.
  return state.applied("fetch-snapshot") ?? state.applied("etcd-fetch-snapshot") ?? {};
}

/**
 * Whether workers are left alone until all control plane nodes are restored. Pulumi starts no step after a failure, so a failing worker
 * could otherwise leave etcd stopped (docs/develop/design.md#a-restore-goes-first).
 *
 * @param isAdopted whether the stack has taken the cluster over, or is about to.
 */
export function workersWaitForRestore(state: StackState, spec: Spec, isAdopted: boolean): boolean {
  if (spec.restore === undefined) return false;
  // The takeover of an adopted cluster must reach all hosts before it changes any. It lasts until the step `verify` first exists.
  const isInTakeover = isAdopted && !state.has("verify");
  if (isInTakeover) return false;
  if (!hasRestoreEnded(state, spec.restore)) return true;
  // The restore has ended, but the stack file still has the section `restore`. The steps keep the order of a restore, because a new order
  // would make some steps run again although nothing has changed. The exception is an upgrade, which must check the workers first.
  const versionOfLastRun = state.registered("check-workers")?.KUBERNETES_VERSION;
  const isUpgrade = versionOfLastRun !== spec.kubernetes.version;
  return !isUpgrade;
}

/** Whether the restore of this section has ended. The smoke test (`verify`) ends it, and keeps its id when the section is removed. */
export function hasRestoreEnded(state: StackState, restore: NonNullable<Spec["restore"]>): boolean {
  return state.registered("verify")?.RESTORED === restoreId(restore);
}

/** Derives an id from the user's text `restore.reason`, so that each host takes part in that restore once; empty without a restore. */
export function restoreId(restore: Spec["restore"]): string {
  return restore === undefined ? "" : sha256Of(restore.reason).slice(0, 16);
}
