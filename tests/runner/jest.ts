import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { checkout } from "../../lab/lab";
import { attached } from "../../lab/process";
import { jestOutcome, skippedByFile, type Outcome } from "./recap";

/**
 * Runs Jest with its output on the terminal.
 *
 * @param lastStart in minutes since 1970. A project with tests/support/timedEnvironment.mjs leaves out the tests that would begin later.
 */
export async function runJest(
  args: readonly string[],
  lastStart = Infinity,
  variables: Readonly<Record<string, string>> = {},
): Promise<Outcome> {
  const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-tests-"));
  const file = path.join(folder, "result.json");
  try {
    const program = path.join(checkout, "node_modules", ".bin", "jest");
    const end = lastStart * 60_000;
    const env = { ...variables, FORCE_COLOR: "0", KUBEADM_HA_LAST_START: String(end) };
    const options = { cwd: checkout, env };
    const code = await attached(program, [...args, "--json", `--outputFile=${file}`], options);
    const outcome = jestOutcome(file, code);
    if (Date.now() < end || !outcome.skipped) return outcome;
    const closing = `not run, for lack of time:\n${skippedByFile(file)}`;
    return { ...outcome, isCutShort: true, closing };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
