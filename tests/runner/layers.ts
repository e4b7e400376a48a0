import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { ensureArtefacts } from "../../lab/build/artefacts";
import { lines } from "../../lab/output";
import { attached } from "../../lab/process";
import { toolchainRecipes } from "../../lab/toolchain/environment";
import { goTests } from "./go";
import { jestOutcome, type Outcome } from "./recap";
import { chosenScenarios, patternsOf, scenarios, type Wanted } from "./scenarios";
import { staticChecks } from "./staticChecks";

/** A kind of test, with the program that runs it. */
export interface Layer {
  readonly name: string;
  /** CI runs it, but `npm test` does not. */
  readonly slow?: true;
  /** It runs at the same time as the other such layers. So it prints nothing itself, and returns its output. */
  readonly concurrent?: true;
  /** @param wanted which end-to-end scenarios to run. */
  run(wanted: Wanted): Promise<Outcome>;
}

const root = path.join(__dirname, "..", "..");
const bin = (name: string): string => path.join(root, "node_modules", ".bin", name);

/** All layers, the fastest first. */
export const layers: readonly Layer[] = [
  ...staticChecks,
  { name: "units", run: () => jest(["--selectProjects", "unit"]) },
  { name: "scripts", run: () => jest(["--selectProjects", "scripts"]) },
  { name: "go", slow: true, run: goTests },
  { name: "validation", slow: true, run: () => jest(["--selectProjects", "validation"]) },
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

/** The scenarios on the lab's hosts. Prints which ones are left out. */
async function testScenarios(wanted: Wanted): Promise<Outcome> {
  const chosen = chosenScenarios(wanted);
  const others = scenarios.filter((one) => !chosen.includes(one)).map(({ scenario }) => scenario);
  if (wanted.names.length === 0 && others.length > 0) {
    process.stdout.write(`not selected (npm run test:e2e:all runs them): ${others.join(", ")}\n`);
  }
  // First, because a scenario would exceed its time limit on a machine that has built nothing yet.
  const report = lines((text) => process.stdout.write(text));
  const kubernetes = chosen.flatMap((scenario) => scenario.kubernetes ?? []);
  await ensureArtefacts(report, { further: toolchainRecipes(), kubernetes });
  return jest(["--config", "jest.e2e.config.mjs", ...patternsOf(chosen)]);
}
