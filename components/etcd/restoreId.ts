import { createHash } from "node:crypto";

import type { Spec } from "../../config/schema/spec";

/** Identifies a restore, so that each host takes part in it once. Empty for none. */
export function restoreId(restore: Spec["restore"]): string {
  return restore === undefined
    ? ""
    : createHash("sha256").update(restore.reason).digest("hex").slice(0, 16);
}
