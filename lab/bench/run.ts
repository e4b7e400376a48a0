import path from "node:path";

import { Command, InvalidArgumentError } from "commander";

import { endWithError, Failure } from "../failure";
import { lines } from "../output";
import { writeCharts } from "./charts/archives";
import { writeDocument } from "./document";
import { commit, disturbance, machine } from "./machine";
import { parts, type PartName } from "./parts";
import { comparison, plainTable, type Measurement, type PartResult } from "./report";
import { current, subjectAt, type Subject } from "./subject";
import { bench } from "./suite";

interface Options {
  readonly write?: boolean;
  readonly keep?: boolean;
  readonly workers: readonly number[];
  readonly trials: number;
  readonly beside?: string;
  readonly kubernetes?: string;
  readonly chartsInto?: string;
}

const withoutHosts: readonly PartName[] = ["scale", "manyCharts", "bundle", "judgement"];

function counts(text: string): number[] {
  if (!/^[1-9]\d{0,2}(,[1-9]\d{0,2})*$/.test(text)) {
    throw new InvalidArgumentError("Give numbers from 1 to 999 with commas between them: 10,100.");
  }
  return [...new Set(text.split(",").map(Number))].sort((a, b) => a - b);
}

function count(text: string): number {
  if (!/^[1-9]$/.test(text)) throw new InvalidArgumentError("Give a number from 1 to 9.");
  return Number(text);
}

async function main(names: readonly string[], options: Options): Promise<void> {
  if (options.chartsInto !== undefined) {
    await writeCharts(options.chartsInto);
    process.stdout.write(`${path.resolve(options.chartsInto, "addons.yaml")}\n`);
    return;
  }
  const unknown = names.filter((name) => !Object.hasOwn(parts, name));
  if (unknown.length > 0) {
    throw new Failure(
      `no part ${unknown.join(", ")}; the parts are ${Object.keys(parts).join(", ")}`,
    );
  }
  const all = Object.keys(parts) as PartName[];
  const chosen = names.length === 0 ? all : all.filter((name) => names.includes(name));
  const report = lines();
  const circumstances = { machine: machine(), disturbance: await disturbance(bench.lab.stack) };
  report.line(`commit ${await commit()}, on ${circumstances.machine}`);
  if (circumstances.disturbance !== "") {
    report.line(`these numbers will be worse than the machine's: ${circumstances.disturbance}`);
  }
  const { workers, trials, beside, kubernetes } = options;
  const measure = async (subject: Subject): Promise<Measurement[]> => {
    const shared = { ...subject, workers, trials, kubernetes };
    const all: Measurement[] = [];
    try {
      for (const name of chosen) {
        const title = parts[name].title + (subject.earlier ? ` (${subject.earlier})` : "");
        report.line(title);
        const result: PartResult = await parts[name].run(report, shared);
        process.stdout.write(`\n${title}\n${plainTable(result)}${result.details ?? ""}\n`);
        // Written after each part: a later one that fails takes nothing away.
        if (options.write === true && subject === current)
          writeDocument(name, result, circumstances);
        all.push(...result.measurements);
      }
      return all;
    } finally {
      const isKept = options.keep === true && subject === current;
      const hasHosts = chosen.some((name) => !withoutHosts.includes(name));
      if (!isKept && hasHosts) await subject.suite.removeHosts();
    }
  };
  // The checkout comes last, because `--keep` keeps its hosts.
  const before = beside === undefined ? [] : await measure(await subjectAt(beside));
  const now = await measure(current);
  if (beside !== undefined) process.stdout.write(`\n${comparison(beside, before, now)}`);
}

new Command("npm run bench --")
  .description("How fast it is, as ratios within one run. Without a part: all of them")
  .argument("[part...]", Object.keys(parts).join(", "))
  .option("--write", "also into docs/reference/performance.md or lab/bench/README.md")
  .option("--keep", "leave the hosts as they are at the end")
  .option("--workers <counts>", "the sizes of the part scale", counts, [10, 100, 400])
  .option(
    "--trials <count>",
    "how often the parts create, worker, setting, charts and judgement measure",
    count,
    3,
  )
  .option("--kubernetes <version>", "the version of Kubernetes in the part setting")
  .option("--beside <commit>", "also measure this commit, and compare")
  .option(
    "--charts-into <folder>",
    "only write the nine charts, and their entries for a stack file",
  )
  .action(main)
  .parseAsync()
  .catch(endWithError);
