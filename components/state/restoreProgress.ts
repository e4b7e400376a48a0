// Reads from Pulumi's state how far a restore of etcd has come, and which restore was the last. `state.applied(step)` gives the parameters
// of a step's last success. `state.registered(step)` also gives those of a step that was skipped, because its host is in maintenance.
import { sha256Of } from "../../config/common/sha256";
import type { Spec } from "../../config/schema/spec";
import type { Applied, StackState } from "./state";

/**
 * Returns the id of the restore in the stack file, or else of the last restore; empty for none. Steps that follow a restore run again when
 * the id changes. It outlasts the section `restore`, so a host that was in maintenance still gets these steps afterwards.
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

/** Returns the parameters with which `fetch-snapshot` last accepted a restore's snapshot. A restore stops nothing before that step. */
export function acceptedSource(state: StackState): Applied<"fetch-snapshot"> {
  // The step has the second name with an external etcd.
  return state.applied("fetch-snapshot") ?? state.applied("etcd-fetch-snapshot") ?? {};
}

/**
 * Whether workers are left alone until all control plane nodes are restored. Pulumi starts no step after a failure, so a failing worker
 * could otherwise leave etcd stopped (docs/develop/design.md#a-restore-goes-first).
 */
export function workersWait(state: StackState, spec: Spec, isAdopted: boolean): boolean {
  if (spec.restore === undefined) return false;
  // An adopted cluster that has never been verified is still in its takeover, which must reach all hosts before it changes any.
  if (isAdopted && !state.has("verify")) return false;
  // `verify` ends a run, and records the restore's id. Until then the restore is unfinished.
  if (state.registered("verify")?.RESTORED !== restoreId(spec.restore)) return true;
  // The restore has ended, but its section is still in the stack file. The workers keep waiting, because another order would run steps
  // although nothing has changed. The exception is a new version of Kubernetes: an upgrade must check the workers first.
  const version = state.registered("check-workers")?.KUBERNETES_VERSION;
  return version === spec.kubernetes.version;
}

/** Derives an id from a restore's reason, so that each host takes part in that restore once. It is empty without a restore. */
export function restoreId(restore: Spec["restore"]): string {
  return restore === undefined ? "" : sha256Of(restore.reason).slice(0, 16);
}
