import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { ensureArtefacts } from "../../lab/build/artefacts";
import { lines } from "../../lab/output";
import { attached, attempt, capture } from "../../lab/process";
import { toolchainRecipes } from "../../lab/toolchain/environment";
import { jestOutcome, type Outcome } from "./recap";
import { chosenScenarios, patternsOf, scenarios, type Wanted } from "./scenarios";

/** A kind of test, with the program that runs it. */
export interface Layer {
  readonly name: string;
  /** Takes minutes: CI runs it, but `npm test` does not. */
  readonly slow?: true;
  /** @param wanted which end-to-end scenarios to run. */
  run(wanted: Wanted): Promise<Outcome>;
}

const root = path.join(__dirname, "..", "..");
const bin = (name: string): string => path.join(root, "node_modules", ".bin", name);

/** All layers, the fastest first. */
export const layers: readonly Layer[] = [
  program("format", bin("prettier"), ["--check", "."]),
  program("lint", bin("eslint"), ["--max-warnings", "0", "."]),
  program("types", bin("tsc"), ["--noEmit", "-p", "tsconfig.check.json"]),
  shell("shellcheck", ["-x", "-P", root]),
  shell("shfmt", ["-i", "2", "-ci", "-d"]),
  { name: "units", run: () => jest(["--selectProjects", "unit"]) },
  { name: "scripts", slow: true, run: () => jest(["--selectProjects", "scripts"]) },
  { name: "go", slow: true, run: goTests },
  { name: "validation", slow: true, run: () => jest(["--selectProjects", "validation"]) },
  { name: "e2e", run: testScenarios },
];

/** A program whose exit status is the result: one test. */
function program(name: string, command: string, args: readonly string[]): Layer {
  return {
    name,
    run: async () => result((await attached(command, args, { cwd: root })) === 0),
  };
}

/** The same for every shell script in the repository. */
function shell(name: string, args: readonly string[]): Layer {
  return {
    name,
    async run() {
      const listed = await capture("git", ["ls-files", "*.sh", ".ci/run"], { cwd: root });
      const files = listed.split("\n").filter((file) => file !== "" && !file.includes("/golden/"));
      return result((await attached(name, [...args, ...files], { cwd: root })) === 0);
    },
  };
}

function result(passed: boolean): Outcome {
  return { passed: passed ? 1 : 0, failed: passed ? 0 : 1 };
}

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

/** The project's Go programs that have tests: the lab's `command` plugin, its mirror, and the writer of the scenarios. */
const goModules = ["lab/toolchain/command", "lab/mirror/server", "lab/programs/writer"];

async function goTests(): Promise<Outcome> {
  const sum = { passed: 0, failed: 0 };
  for (const module of goModules) {
    const { passed, failed } = await goTest(path.join(root, module));
    sum.passed += passed;
    sum.failed += failed;
  }
  return sum;
}

async function goTest(cwd: string): Promise<Outcome> {
  const result = await attempt("go", ["test", "-json", "./..."], { cwd, timeout: 1200 });
  const events = result.stdout.split("\n").flatMap((line) => {
    try {
      return [JSON.parse(line) as { Action?: string; Test?: string; Output?: string }];
    } catch {
      return [];
    }
  });
  const count = (action: string): number =>
    events.filter(({ Action, Test }) => Action === action && Test !== undefined).length;
  const [passed, failed] = [count("pass"), count("fail")];
  if (result.code !== 0) {
    process.stdout.write(events.map(({ Output }) => Output ?? "").join("") + result.stderr);
  }
  return { passed, failed: result.code === 0 ? failed : Math.max(failed, 1) };
}
