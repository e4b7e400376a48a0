import { Command, Option } from "commander";

import { endWithError, Failure } from "../../lab/failure";
import { duration, lines } from "../../lab/output";
import { layers, type Layer } from "./layers";
import { ensureTestPackages } from "./packages";
import type { Outcome } from "./recap";
import { parts, shardList, type Wanted } from "./scenarios";

interface Selection {
  readonly unit?: boolean;
  readonly e2e?: boolean | string[];
  readonly part: Wanted["part"];
  readonly layers?: string[];
  readonly shard?: string;
  readonly shards?: boolean;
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
async function outcomeOf(layer: Layer, wanted: Wanted): Promise<Outcome> {
  try {
    return await layer.run(wanted, taken);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { passed: 0, failed: 1, output: `${error.message}\n` };
  }
}

/** Runs a layer, and measures its time. */
async function timed(layer: Layer, wanted: Wanted): Promise<Outcome & { seconds: number }> {
  const begin = performance.now();
  const outcome = await outcomeOf(layer, wanted);
  return { ...outcome, seconds: (performance.now() - begin) / 1000 };
}

async function main(selection: Selection): Promise<void> {
  if (selection.shards === true) {
    process.stdout.write(`${shardList()}\n`);
    return;
  }
  const report = lines((text) => process.stdout.write(text));
  const names = Array.isArray(selection.e2e) ? selection.e2e : [];
  const wanted = { names, part: selection.part, shard: selection.shard };
  const sum = { passed: 0, failed: 0, skipped: 0 };
  const bad: string[] = [];
  const recaps: string[] = [];
  const notRun: string[] = [];
  await ensureTestPackages(report);
  // A signal, such as Ctrl-C's, ends the program of the running layer.
  let isStopped = false;
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.once(signal, () => (isStopped = true));
  const selected = chosen(selection);
  const concurrent = selected.filter((layer) => layer.concurrent);
  const started = new Map(concurrent.map((layer) => [layer, timed(layer, wanted)]));
  for (const layer of selected) {
    if (isStopped) {
      bad.push(`${layer.name} (not run)`);
      continue;
    }
    process.stdout.write(`\n== ${layer.name}\n`);
    const outcome = await (started.get(layer) ?? timed(layer, wanted));
    const { passed, failed, skipped = 0, recap = [], output = "", seconds } = outcome;
    process.stdout.write(
      `${output}== ${layer.name}: ${passed} passed, ${failed} failed (${duration(seconds)})\n`,
    );
    sum.passed += passed;
    sum.failed += failed;
    sum.skipped += skipped;
    recaps.push(...recap);
    notRun.push(...(outcome.notRun ?? []));
    taken.set(layer.name, seconds);
    // A layer in which no test ran has failed.
    if (failed > 0 || passed === 0) bad.push(layer.name);
  }
  const total = duration(performance.now() / 1000);
  const verdict = bad.length === 0 ? "all layers passed" : `failed layers: ${bad.join(", ")}`;
  for (const recap of recaps) process.stdout.write(`\nfailed: ${recap}\n`);
  if (notRun.length > 0)
    process.stdout.write(`\nnot run, for lack of time: ${notRun.join(", ")}\n`);
  const skipped = sum.skipped === 0 ? "" : `; ${sum.skipped} tests were skipped`;
  process.stdout.write(
    `\n${verdict} (${total})${skipped}\n${sum.passed} passed, ${sum.failed} failed\n`,
  );
  if (bad.length > 0) process.exitCode = 1;
}

new Command("npm test --")
  .description("Runs the tests: each layer under its own heading, with the sum at the end")
  .option("--unit", "only the unit tests")
  .option(
    "--e2e [scenario...]",
    "only the scenarios on the lab's hosts: all, or those that are named",
  )
  .option("--shard <name or number>", "this shard of the scenarios")
  .option("--shards", "only list the shards")
  .addOption(new Option("--part <part>", "how much to test").choices(parts).default("core"))
  .addOption(
    new Option("--layers <layer...>", "only these layers").choices(layers.map(({ name }) => name)),
  )
  .action(main)
  .parseAsync()
  .catch(endWithError);
