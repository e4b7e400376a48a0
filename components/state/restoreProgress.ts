// What the state says of restores: how far one has come, and which one was the last.
import { sha256Of } from "../../config/common/sha256";
import type { Spec } from "../../config/schema/spec";
import type { Applied, StackState } from "./state";

/**
 * The id of the restore in the stack file, or else of the last one that has replaced etcd's data; empty for none. Steps that follow a
 * restore run again for it. It outlasts the section `restore`, so a host that was in maintenance still gets these steps afterwards.
 *
 * @param check the step that has recorded it: that of Kubernetes, or that of an external etcd.
 */
export function lastRestoreId(
  state: StackState,
  check: "check-members" | "etcd-check-members",
  restore: Spec["restore"],
): string {
  return restoreId(restore) || (state.registered(check)?.RESTORED ?? "");
}

/** The parameters with which `fetch-snapshot` last accepted the source of a restore. Nothing is stopped before that. */
export function acceptedSource(state: StackState): Applied<"fetch-snapshot"> {
  return state.applied("fetch-snapshot") ?? state.applied("etcd-fetch-snapshot") ?? {};
}

/** Whether no worker is contacted before all control planes are back (docs/develop/design.md#a-restore-goes-first). */
export function workersWait(state: StackState, spec: Spec, isAdopted: boolean): boolean {
  if (spec.restore === undefined) return false;
  // A takeover protects the claims on all hosts before it changes any.
  if (isAdopted && !state.has("verify")) return false;
  if (state.registered("verify")?.RESTORED !== restoreId(spec.restore)) return true;
  // The restore has ended. Its order stays, or an unchanged stack file would run steps. But an upgrade must check the workers first.
  const version = state.registered("check-workers")?.KUBERNETES_VERSION;
  return version === spec.kubernetes.version;
}

/** Identifies a restore, so that each host takes part in it once. Empty for none. */
export function restoreId(restore: Spec["restore"]): string {
  return restore === undefined ? "" : sha256Of(restore.reason).slice(0, 16);
}
