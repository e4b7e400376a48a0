import path from "node:path";

import { InvalidArgumentError, type Command } from "commander";

import { describeResults, succeeded } from "../conformance/results";
import { reportFolder, runSuite, type SuiteOptions } from "../conformance/suite";
import { openLab } from "../lab";
import { lines } from "../output";

/** The stack with what the tests need: dual stack, two workers, and the version of Kubernetes that they belong to. */
const stack = "dual";

/** Adds `conformance`. */
export function addConformanceCommand(program: Command): void {
  program
    .command("conformance")
    .description(`run Kubernetes' own tests of the network on the stack ${stack}`)
    .option("--focus <text>", "run only the tests with this text in their names")
    .option("--processes <number>", "how many tests run at the same time", positive, 6)
    .option("--minutes <number>", "the time limit of all tests together", positive, 30)
    .option("--dry-run", "only list the tests; needs no cluster")
    .action(async (options: SuiteOptions) => {
      const lab = openLab(stack);
      const results = await runSuite(lab, options, lines());
      const folder = path.relative(lab.root, reportFolder(lab));
      process.stdout.write(`\n${describeResults(results)}\nThe reports are in ${folder}/.\n`);
      process.exitCode = succeeded(results) ? 0 : 1;
    });
}

function positive(text: string): number {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a whole number from 1 to 9999.");
}
