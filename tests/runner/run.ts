import path from "node:path";

import { Command, InvalidArgumentError, Option } from "commander";

import { endWithError, Failure } from "../../lab/failure";
import { checkout } from "../../lab/lab";
import { duration, lines } from "../../lab/output";
import { layers, type Layer } from "./layers";
import { ensureTestPackages } from "./packages";
import type { Outcome } from "./recap";
import { printChoice, type Request } from "./scenarioLayer";
import { parts, shardList, type Wanted } from "./scenarios";

interface Selection {
  readonly unit?: boolean;
  readonly e2e?: boolean | string[];
  readonly part: Wanted["part"];
  readonly layers?: string[];
  readonly shard?: string;
  readonly shards?: boolean;
  readonly since?: string;
  readonly until?: string;
  readonly dryRun?: boolean;
  readonly record?: string | true;
  readonly failed?: boolean;
  readonly minutes?: number;
}

/** The seconds of the layers that have ended, by name. */
const taken = new Map<string, number>();

/** The selected layers. If none is named: all for CI, and all but the slow ones for `npm test`. */
function chosen({ unit, e2e, part, layers: names }: Selection): readonly Layer[] {
  const wanted = [...(names ?? []), ...(unit === true ? ["units"] : []), ...(e2e ? ["e2e"] : [])];
  if (wanted.length > 0) return layers.filter(({ name }) => wanted.includes(name));
  return layers.filter(({ slow }) => slow === undefined || part !== "core");
}

/** Runs a layer. One that cannot start has failed, and the next one runs. */
async function outcomeOf(layer: Layer, wanted: Request): Promise<Outcome> {
  try {
    return await layer.run(wanted, taken);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { passed: 0, failed: 1, output: `${error.message}\n` };
  }
}

/** Runs a layer, and measures its time. */
async function timed(layer: Layer, wanted: Request): Promise<Outcome & { seconds: number }> {
  const begin = performance.now();
  const outcome = await outcomeOf(layer, wanted);
  return { ...outcome, seconds: (performance.now() - begin) / 1000 };
}

function positiveNumber(text: string): number {
  if (!(Number(text) > 0)) throw new InvalidArgumentError("It must be a number above 0.");
  return Number(text);
}

/** The record's file. A run of all scenarios always has one. */
function recordOf({ record, part }: Selection): string | undefined {
  // npm has changed to the checkout, and keeps the user's folder in INIT_CWD.
  if (typeof record === "string") return path.resolve(process.env["INIT_CWD"] ?? "", record);
  return record || part === "all" ? path.join(checkout, ".lab", "scenario-record.json") : undefined;
}

async function main(selection: Selection): Promise<void> {
  if (selection.shards === true) {
    process.stdout.write(`${shardList()}\n`);
    return;
  }
  const report = lines((text) => process.stdout.write(text));
  const names = Array.isArray(selection.e2e) ? selection.e2e : [];
  let isStopped = false;
  const { minutes } = selection;
  const wanted: Request = {
    ...selection,
    names,
    record: recordOf(selection),
    endBy: minutes === undefined ? undefined : Date.now() / 60_000 + minutes,
    isStopped: () => isStopped,
  };
  if (selection.dryRun === true) return printChoice(wanted);
  const sum = { passed: 0, failed: 0, skipped: 0 };
  const bad: string[] = [];
  const recaps: string[] = [];
  let closing = "";
  const selected = chosen(selection);
  if (!selected.every((layer) => layer.needsOnlyNode)) await ensureTestPackages(report);
  // A signal, such as Ctrl-C's, ends the program of the running layer.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.once(signal, () => (isStopped = true));
  const concurrent = selected.filter((layer) => layer.concurrent);
  const started = new Map(concurrent.map((layer) => [layer, timed(layer, wanted)]));
  for (const layer of selected) {
    if (wanted.isStopped()) {
      bad.push(`${layer.name} (not run)`);
      continue;
    }
    process.stdout.write(`\n== ${layer.name}\n`);
    const outcome = await (started.get(layer) ?? timed(layer, wanted));
    const { passed, failed, skipped = 0, recap = [], output = "", isCutShort, seconds } = outcome;
    const late = isCutShort ? `, ${skipped} not run for lack of time` : "";
    process.stdout.write(
      `${output}== ${layer.name}: ${passed} passed, ${failed} failed${late} (${duration(seconds)})\n`,
    );
    sum.passed += passed;
    sum.failed += failed;
    sum.skipped += skipped;
    recaps.push(...recap);
    closing += outcome.closing ?? "";
    // A part of a layer says nothing about the machine's speed.
    if (!isCutShort) taken.set(layer.name, seconds);
    // A layer in which no test ran has failed, unless it had no time.
    if (failed > 0 || (passed === 0 && !isCutShort)) bad.push(layer.name);
  }
  const total = duration(performance.now() / 1000);
  const green = sum.skipped === 0 ? "all layers passed" : "all tests that ran passed";
  const verdict = bad.length === 0 ? green : `failed layers: ${bad.join(", ")}`;
  for (const recap of recaps) process.stdout.write(`\nfailed: ${recap}\n`);
  if (closing !== "") process.stdout.write(`\n${closing}`);
  const skipped = sum.skipped === 0 ? "" : `; ${sum.skipped} tests were skipped`;
  process.stdout.write(
    `\n${verdict} (${total})${skipped}\n${sum.passed} passed, ${sum.failed} failed\n`,
  );
  if (bad.length > 0) process.exitCode = 1;
}

new Command("npm test --")
  .description("Runs the tests: each layer under its own heading, with the sum at the end")
  .option("--unit", "only the unit tests, which need no root and install nothing")
  .option(
    "--e2e [scenario...]",
    "only the scenarios on the lab's hosts: all, or those that are named",
  )
  .option("--shard <name or number>", "this shard of the scenarios")
  .option("--shards", "only list the shards")
  .option("--since <commit>", "with --part ci: choose scenarios by the changes since this commit")
  .option(
    "--until <commit>",
    "with --part ci: the end of those changes (default: the working tree)",
  )
  .option(
    "--minutes <number>",
    "leave out the scenarios and the slow layers' tests that would end later than this",
    positiveNumber,
  )
  .option(
    "--record [file]",
    "keep the scenarios' results, and skip those that have one (default: .lab/scenario-record.json)",
  )
  .option("--failed", "also run the scenarios that have failed according to the record")
  .option("--dry-run", "only say which scenarios would run, and why")
  .addOption(new Option("--part <part>", "how much to test").choices(parts).default("core"))
  .addOption(
    new Option("--layers <layer...>", "only these layers").choices(layers.map(({ name }) => name)),
  )
  .action(main)
  .parseAsync()
  .catch(endWithError);
