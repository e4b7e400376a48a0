import { Failure } from "../../lab/failure";
import { removeHosts } from "../e2e/support/suite/removeHosts";
import { fitting, slowness, usualMinutes } from "./budget";
import { changeOf, git, type Range } from "./changes";
import { candidatesOf, candidatesOfCi, leftOutText, listOf, type Candidate } from "./choice";
import { runJest } from "./jest";
import type { Outcome } from "./recap";
import { SuiteRecord } from "./record";
import { runScenarios } from "./runScenarios";
import { buildFor, buildMinutes } from "./scenarioBuilds";
import { chosenGroups, fileOf, scenarios, type Wanted } from "./scenarios";

/** What the command line says about the scenarios. */
export interface Request extends Wanted, Range {
  /** When the scenarios must have ended, in minutes since 1970. Default: no limit, but for CI's choice. */
  readonly endBy?: number | undefined;
  /** The file of the results. Default: none. */
  readonly record?: string | undefined;
  /** Whether the scenarios that the record has as failed run again. */
  readonly failed?: boolean | undefined;
  /** Whether a signal has asked the run to end. */
  readonly isStopped: () => boolean;
}

/** What the other layers usually leave of CI's time. It limits CI's choice if no end is given. */
export const usualMinutesInCi = 65;

const print = (text: string): void => void process.stdout.write(text);
const now = (): number => Date.now() / 60_000;

/** Whether a selected scenario has yet to run. One that has passed runs again only if it is named in full. */
export function isDue(
  one: Candidate,
  record: SuiteRecord | undefined,
  { names, failed }: Pick<Request, "names" | "failed">,
): boolean {
  const result = record?.entryOf(one)?.result;
  if (result === undefined || names.includes(one.scenario)) return true;
  return result === "failed" && failed === true;
}

interface Selection {
  readonly selected: readonly Candidate[];
  /** Those that have yet to run, the most important first. */
  readonly due: readonly Candidate[];
  readonly endBy: number;
  readonly record: SuiteRecord | undefined;
}

async function select(request: Request): Promise<Selection> {
  const isChoiceOfCi =
    request.part === "ci" && request.names.length === 0 && request.shard === undefined;
  const change = isChoiceOfCi ? await changeOf(request) : undefined;
  if (change !== undefined) print(`${change.about}\n`);
  const selected =
    change === undefined ? candidatesOf(chosenGroups(request), "selected") : candidatesOfCi(change);
  const record = request.record === undefined ? undefined : new SuiteRecord(request.record);
  const endBy = request.endBy ?? (isChoiceOfCi ? now() + usualMinutesInCi : Infinity);
  return { selected, due: selected.filter((one) => isDue(one, record, request)), endBy, record };
}

/** Prints and returns the scenarios that fit into the time. */
function choose({ due, endBy }: Selection, slow: number): readonly Candidate[] {
  const minutesLeft = endBy - now();
  const chosen = fitting(due, { minutesLeft, slowness: slow, buildMinutes });
  if (endBy !== Infinity)
    print(
      `${minutesLeft.toFixed(0)} minutes are left, and this machine needs ${slow.toFixed(1)} times as long as usual\n`,
    );
  print(
    `chosen, for usually ${usualMinutes(chosen).toFixed(0)} minutes and ${buildMinutes(chosen).toFixed(0)} of builds:\n${listOf(chosen)}`,
  );
  print(leftOutText(due.filter((one) => !chosen.includes(one))));
  return chosen;
}

/** Prints which scenarios would run and why, and what the record has. Builds and runs nothing. */
export async function printChoice(request: Request): Promise<void> {
  const selection = await select(request);
  choose(selection, 1);
  print(selection.record?.summary(scenarios) ?? "");
}

/**
 * Chooses scenarios, builds what they need, and runs them on the lab's hosts.
 *
 * @param seconds how long the layers before have taken, by name.
 * @throws Failure for an unknown name, if a build fails, or if no scenario fits.
 */
export async function testScenarios(
  request: Request,
  seconds: ReadonlyMap<string, number>,
): Promise<Outcome> {
  const selection = await select(request);
  const { selected, due, endBy, record } = selection;
  if (due.length === 0)
    throw new Failure(
      `${record?.summary(scenarios) ?? ""}no scenario is left to run\n  fix: to begin anew, delete the record`,
    );
  // Before the choice, which depends on the time that these builds leave.
  await buildFor(due.slice(0, 1));
  const slow = slowness(seconds);
  const chosen = choose(selection, slow);
  if (chosen.length === 0)
    throw new Failure(
      `${record?.summary(scenarios) ?? ""}no scenario fits into the time that is left`,
    );
  await buildFor(chosen);
  const commit = (await git(["describe", "--always", "--dirty", "--exclude=*"])) ?? "unknown";
  const { late, ...sum } = await runScenarios(
    { chosen, endBy, slowness: slow, commit, record },
    {
      run: (one) => runJest(["--config", "jest.e2e.config.mjs", "--runTestsByPath", fileOf(one)]),
      removeHosts,
      print,
      now,
      isStopped: request.isStopped,
    },
  );
  const leftOut = due.filter((one) => !chosen.includes(one) || late.includes(one));
  // A failure of an earlier run counts until its scenario has passed.
  const earlier = selected
    .filter((one) => !due.includes(one) || leftOut.includes(one))
    .map((one) => record?.entryOf(one))
    .flatMap((entry) => (entry?.result === "failed" ? [entry] : []));
  return {
    ...sum,
    failed: sum.failed + earlier.length,
    recap: [
      ...earlier.flatMap(({ failures, commit }) => failures.map((text) => `at ${commit}, ${text}`)),
      ...sum.recap,
    ],
    closing: leftOutText(leftOut) + (record?.summary(scenarios) ?? ""),
  };
}
