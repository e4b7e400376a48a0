import { rmSync } from "node:fs";
import path from "node:path";

import { unpackForLab } from "../../tests/e2e/support/suite/earlierCommit";
import type { Suite } from "../../tests/e2e/support/suite/suite";
import { checkout } from "../lab";
import { bench } from "./suite";

/** A version of the product that is measured. */
export interface Subject {
  /** The commit that the checkout is compared with; `undefined` for the checkout itself. */
  readonly earlier: string | undefined;
  /** The benchmark's stack, run with this version's program and commands. */
  readonly suite: Suite;
}

/** The product as this checkout has it. */
export const current: Subject = { earlier: undefined, suite: bench };

/** The product of an earlier commit. It has its own npm packages, but the same hosts and Pulumi. */
export async function subjectAt(commit: string): Promise<Subject> {
  const folder = path.join(checkout, ".lab", "bench-beside");
  rmSync(folder, { recursive: true, force: true });
  await unpackForLab(commit, folder);
  return { earlier: commit, suite: bench.inProject(folder) };
}
