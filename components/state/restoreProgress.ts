// Reads from Pulumi's state how far a restore of etcd has come, and which restore was the last.
import { sha256Of } from "../../config/common/sha256";
import type { Spec } from "../../config/schema/spec";
import type { Applied, StackState } from "./state";

/**
 * Returns the id of the restore in the stack file, or else of the last restore; empty for none. Steps that follow a restore run again when
 * the id changes. It outlasts the section `restore`, so a host that was in maintenance still gets these steps afterwards.
 *
 * @param check the step that has recorded the id: `check-members` for Kubernetes, `etcd-check-members` for an external etcd.
 */
export function lastRestoreId(
  state: StackState,
  check: "check-members" | "etcd-check-members",
  restore: Spec["restore"],
): string {
  return restoreId(restore) || (state.registered(check)?.RESTORED ?? "");
}

/** Returns the parameters with which `fetch-snapshot` last accepted a restore's snapshot. A restore stops nothing before that step. */
export function acceptedSource(state: StackState): Applied<"fetch-snapshot"> {
  return state.applied("fetch-snapshot") ?? state.applied("etcd-fetch-snapshot") ?? {};
}

/** Whether workers are left alone until all control plane nodes are restored (docs/develop/design.md#a-restore-goes-first). */
export function workersWait(state: StackState, spec: Spec, isAdopted: boolean): boolean {
  if (spec.restore === undefined) return false;
  // A takeover protects the claims on all hosts before it changes any.
  if (isAdopted && !state.has("verify")) return false;
  if (state.registered("verify")?.RESTORED !== restoreId(spec.restore)) return true;
  // The restore has ended. Its order of steps stays, or an unchanged stack file would run steps. Only an upgrade must check workers first.
  const version = state.registered("check-workers")?.KUBERNETES_VERSION;
  return version === spec.kubernetes.version;
}

/** Derives an id from a restore's reason, so that each host takes part in that restore once. It is empty without a restore. */
export function restoreId(restore: Spec["restore"]): string {
  return restore === undefined ? "" : sha256Of(restore.reason).slice(0, 16);
}
