import type { Spec } from "../../config/schema/spec";
import { sha256Of } from "../../config/sha256";

/** Identifies a restore, so that each host takes part in it once. Empty for none. */
export function restoreId(restore: Spec["restore"]): string {
  return restore === undefined ? "" : sha256Of(restore.reason).slice(0, 16);
}
