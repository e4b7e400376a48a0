import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { ensureArtefacts } from "../build/artefacts";
import { ensure } from "../build/recipe";
import { conformanceImageNames } from "../build/recipes/conformanceImages";
import { e2eTests } from "../build/recipes/conformancePrograms";
import { kubernetes } from "../build/recipes/kubernetes";
import { requireGo } from "../build/systemPackages";
import { currentVersion } from "../build/versions";
import { Failure } from "../failure";
import type { Lab } from "../lab";
import type { Progress } from "../output";
import { attached, capture } from "../process";
import { readStack } from "../stack";
import { startLab } from "../up";
import { describeResults, resultsOf, type Results } from "./results";
import { labelFilter, leftOut } from "./selection";

/** Options of {@link runSuite}. */
export interface SuiteOptions {
  /** How many tests run at the same time. */
  readonly processes: number;
  /** The time limit of all tests together. */
  readonly minutes: number;
  /** Only tests with this text in their names run. Default: all tests in question. */
  readonly focus?: string;
  /** Whether the tests are only selected, for which no cluster is needed. Default: false. */
  readonly dryRun?: boolean;
}

/** The folder with the reports of the last run: Ginkgo's `report.json`, and `summary.txt`. */
export function reportFolder(lab: Lab): string {
  return path.join(lab.directory, "conformance");
}

/**
 * Builds Kubernetes' e2e tests and their images, brings the stack up, and runs the tests of selection.ts on this machine against its
 * cluster. After Ctrl-C or the time limit, Ginkgo still reports the tests that have run.
 *
 * @throws Failure if a build fails, the cluster does not come up, or Ginkgo writes no report.
 */
export async function runSuite(
  lab: Lab,
  options: SuiteOptions,
  report: Progress,
): Promise<Results> {
  await requireGo();
  const built = await ensure([e2eTests], report);
  const own = (name: string): string => path.join(built.get(e2eTests.name) ?? "", name);
  const kubectl = path.join(built.get(kubernetes(currentVersion).name) ?? "", "bin/kubectl");
  await checkImageNames(own("e2e.test"));
  if (options.dryRun !== true) {
    // Once the images are built, the mirror has them for every stack.
    await ensureArtefacts(report, { kubernetes: [currentVersion], extras: ["conformance"] });
    await startLab(lab, {}, report);
  }

  const folder = reportFolder(lab);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const status = await attached(
    own("ginkgo"),
    [
      ...ginkgoOptions(options),
      ...[`--output-dir=${folder}`, "--json-report=report.json", own("e2e.test"), "--"],
      ...[`--kubeconfig=${path.join(lab.directory, "kubeconfig")}`, `--kubectl-path=${kubectl}`],
      "--provider=skeleton",
      // Only Ginkgo's first process counts the nodes itself. The others would skip the tests that need two.
      `--num-nodes=${readStack(lab).hosts.filter(({ role }) => role === "worker").length}`,
    ],
    // A proxy of this machine could not reach the lab's hosts.
    { env: { NO_PROXY: "*", KUBECACHEDIR: path.join(folder, "kubectl-cache") } },
  );
  const file = path.join(folder, "report.json");
  if (!existsSync(file)) {
    throw new Failure(`Ginkgo has ended with status ${status} and no report: see its output above`);
  }
  const results = resultsOf(JSON.parse(readFileSync(file, "utf8")), options.focus);
  writeFileSync(path.join(folder, "summary.txt"), describeResults(results));
  return results;
}

/** Ginkgo's options that select the tests and say how they run. No test is repeated after a failure. */
export function ginkgoOptions({ processes, minutes, focus, dryRun }: SuiteOptions): string[] {
  const literally = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  return [
    `--label-filter=${labelFilter}`,
    ...leftOut.map(({ name }) => `--skip=${literally(name)}`),
    ...(focus === undefined ? [] : [`--focus=${literally(focus)}`]),
    ...(dryRun === true ? ["--dry-run"] : [`--procs=${processes}`, `--timeout=${minutes}m`]),
    "--silence-skips",
    ...(process.stdout.isTTY ? [] : ["--no-color"]),
  ];
}

/** With an image that the mirror lacks, each test would wait five minutes for its pods. */
async function checkImageNames(e2eTest: string): Promise<void> {
  const wanted = (await capture(e2eTest, ["--list-images"])).split("\n");
  for (const name of Object.values(conformanceImageNames)) {
    if (wanted.includes(`registry.k8s.io/${name}`)) continue;
    throw new Failure(
      `Kubernetes' tests do not use the image ${name}: correct the name in lab/build/recipes/conformanceImages.ts with the output of ${e2eTest} --list-images`,
    );
  }
}
