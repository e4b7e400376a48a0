import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { checkout } from "../../lab/lab";
import { attached } from "../../lab/process";
import { jestOutcome, type Outcome } from "./recap";

/** Runs Jest with its output on the terminal. */
export async function runJest(args: readonly string[]): Promise<Outcome> {
  const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-tests-"));
  const file = path.join(folder, "result.json");
  try {
    const program = path.join(checkout, "node_modules", ".bin", "jest");
    const options = { cwd: checkout, env: { FORCE_COLOR: "0" } };
    const code = await attached(program, [...args, "--json", `--outputFile=${file}`], options);
    return jestOutcome(file, code);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
