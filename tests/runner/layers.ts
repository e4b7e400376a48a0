import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { attached } from "../../lab/process";
import { goTests } from "./go";
import { prepareScenarios } from "./prepareScenarios";
import { jestOutcome, type Outcome } from "./recap";
import { patternsOf, type Wanted } from "./scenarios";
import { staticChecks } from "./staticChecks";

/** A kind of test, with the program that runs it. */
export interface Layer {
  readonly name: string;
  /** CI runs it, but `npm test` does not. */
  readonly slow?: true;
  /** It runs at the same time as the other such layers. So it prints nothing itself, and returns its output. */
  readonly concurrent?: true;
  /**
   * @param wanted which end-to-end scenarios to run.
   * @param taken the seconds of the layers before, by name.
   */
  run(wanted: Wanted, taken: ReadonlyMap<string, number>): Promise<Outcome>;
}

const root = path.join(__dirname, "..", "..");
const bin = (name: string): string => path.join(root, "node_modules", ".bin", name);

/** All layers, the fastest first. */
export const layers: readonly Layer[] = [
  ...staticChecks,
  { name: "units", run: () => jest(["--selectProjects", "unit"]) },
  { name: "scripts", slow: true, run: () => jest(["--selectProjects", "scripts"]) },
  { name: "go", slow: true, run: goTests },
  { name: "validation", slow: true, run: () => jest(["--selectProjects", "validation"]) },
  { name: "engine", slow: true, run: () => jest(["--selectProjects", "engine"]) },
  { name: "e2e", run: testScenarios },
];

async function jest(args: readonly string[]): Promise<Outcome> {
  const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-tests-"));
  const file = path.join(folder, "result.json");
  try {
    const flags = ["--json", `--outputFile=${file}`];
    const options = { cwd: root, env: { FORCE_COLOR: "0" } };
    const code = await attached(bin("jest"), [...args, ...flags], options);
    return jestOutcome(file, code);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The scenarios on the lab's hosts. */
async function testScenarios(wanted: Wanted, taken: ReadonlyMap<string, number>): Promise<Outcome> {
  const { chosen, notRun } = await prepareScenarios(wanted, taken);
  return { ...(await jest(["--config", "jest.e2e.config.mjs", ...patternsOf(chosen)])), notRun };
}
