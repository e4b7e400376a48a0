import { expectedMinutes, fits, isAlone } from "./budget";
import type { Candidate } from "./choice";
import type { Outcome } from "./recap";
import type { SuiteRecord } from "./record";

/** What a run of scenarios needs of the machine. */
export interface Bench {
  run(one: Candidate): Promise<Outcome>;
  removeHosts(): Promise<void>;
  print(text: string): void;
  /** Minutes since 1970. */
  now(): number;
  /** Whether a signal has asked the run to end. */
  isStopped(): boolean;
}

/** The scenarios of a run, and its limits. */
export interface Schedule {
  readonly chosen: readonly Candidate[];
  /** Minutes since 1970, or Infinity. */
  readonly endBy: number;
  /** How many times as long the layers before have taken as usual. */
  readonly slowness: number;
  readonly commit: string;
  readonly record?: SuiteRecord | undefined;
}

/** The measured speed begins as if scenarios of this many minutes had taken their usual time, so that a short one does not decide it. */
const steadyingMinutes = 10;

/**
 * Runs scenarios one after the other, and records each result. Each group gets new hosts, so the order of the groups does not matter.
 *
 * @returns the sum, and the scenarios that did not begin because the earlier ones took longer than expected.
 */
export async function runScenarios(
  { chosen, endBy, slowness, commit, record }: Schedule,
  bench: Bench,
): Promise<Required<Omit<Outcome, "output" | "closing">> & { late: readonly Candidate[] }> {
  const sum = { passed: 0, failed: 0, skipped: 0, recap: [] as string[], late: [] as Candidate[] };
  const ran: Candidate[] = [];
  let [taken, usual] = [steadyingMinutes, steadyingMinutes];
  // A host that cannot be removed must not cost the results, or keep other groups from running.
  const removeHosts = (): Promise<void> =>
    bench.removeHosts().catch((error: unknown) => {
      sum.failed += 1;
      sum.recap.push(`the hosts cannot be removed: ${String(error)}`);
    });
  for (const [i, one] of chosen.entries()) {
    if (bench.isStopped()) break;
    const expected = expectedMinutes(one, ran);
    const owed = chosen.slice(i + 1).filter(({ group }) => group.always);
    const budget = {
      minutesLeft: endBy - bench.now(),
      slowness: Math.max(slowness, taken / usual),
    };
    if (!one.group.always && !fits([expected, ...owed.map(({ minutes }) => minutes)], budget)) {
      sum.late.push(one);
      continue;
    }
    // A run that goes on from a record may find the hosts of an interrupted scenario.
    const hasOldHosts = ran.length === 0 ? record !== undefined : ran.at(-1)?.group !== one.group;
    if (hasOldHosts) await removeHosts();
    if (bench.isStopped()) break;
    bench.print(`\n-- ${one.scenario} (${i + 1} of ${chosen.length}, about ${expected} min)\n`);
    const save = record?.begin(one);
    const begin = bench.now();
    const { passed, failed, skipped = 0, recap = [] } = await bench.run(one);
    const isPassed = failed === 0 && passed > 0;
    // The signal has ended the scenario's programs, so its failure says nothing.
    if (bench.isStopped() && !isPassed) break;
    const minutes = Math.round((bench.now() - begin) * 10) / 10;
    const result = isPassed ? "passed" : "failed";
    const messages = passed + failed === 0 ? ["no test ran"] : recap;
    const failures = messages.map((text) => `${one.scenario}: ${text}`);
    const date = new Date(bench.now() * 60_000).toISOString();
    save?.({ result, commit, date, minutes, alone: isAlone(one, ran), failures });
    bench.print(`-- ${one.scenario}: ${result} (${minutes} min)\n`);
    sum.passed += passed;
    sum.failed += isPassed ? 0 : Math.max(failed, 1);
    sum.skipped += skipped;
    sum.recap.push(...failures);
    ran.push(one);
    if (isPassed) [taken, usual] = [taken + minutes, usual + expected];
  }
  if (bench.isStopped()) {
    sum.failed += 1;
    sum.recap.push("a signal has stopped the scenarios");
  } else if (ran.length > 0) await removeHosts();
  return sum;
}
