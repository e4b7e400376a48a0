// What is different for a cluster of commit 07d14c2, whose state and hosts have format 1.
import { createHash } from "node:crypto";

/** The id that such a cluster gets. Hosts recognize their stack by it: see `is_former_id` in components/scripts/host/adoptee.sh. */
export function idAfterFirstFormat(formerId: string): string {
  return createHash("sha256").update(`after format 1: ${formerId}\n`).digest("hex").slice(0, 16);
}
