import { isBuilt, type Recipe } from "../../lab/build/recipe";
import { minutesFor, slowness } from "./budget";
import { runJest } from "./jest";
import type { Outcome } from "./recap";
import { buildFor } from "./scenarioBuilds";
import type { Request } from "./scenarioLayer";
import { chosenGroups, type Scenario, type Wanted } from "./scenarios";

/** The selected scenarios that run even if the time is up. */
function owed(wanted: Wanted): readonly Scenario[] {
  return chosenGroups(wanted).flatMap(({ always, scenarios }) => (always ? scenarios : []));
}

/**
 * Builds the lab for the scenarios that always run. With an empty cache, that takes a time which cannot be foreseen, so it comes before the
 * layers that stop when their time is up. It counts as one test.
 *
 * @throws Failure if a build fails.
 */
export async function buildOwed(wanted: Wanted): Promise<Outcome> {
  await buildFor(owed(wanted));
  return { passed: 1, failed: 0 };
}

/**
 * When the last test without hosts may begin, so that the scenarios that always run still end in time.
 *
 * @param taken the seconds of the layers before, by name.
 * @returns minutes since 1970, or undefined for a run without an end.
 */
export function lastStart(
  request: Wanted & Pick<Request, "endBy">,
  taken: ReadonlyMap<string, number>,
): number | undefined {
  if (request.endBy === undefined) return undefined;
  const minutes = owed(request).map((one) => one.minutes);
  return request.endBy - (minutes.length === 0 ? 0 : minutesFor(minutes, slowness(taken)));
}

/**
 * How a layer runs a project of jest.config.mjs until {@link lastStart}.
 *
 * @param longBuild what its first test builds, which must end by then too.
 */
export function inTime(
  project: string,
  longBuild?: Recipe,
): (request: Request, taken: ReadonlyMap<string, number>) => Promise<Outcome> {
  return (request, taken) => {
    const seconds = longBuild === undefined || isBuilt(longBuild) ? 0 : (longBuild.usual ?? 0);
    const latest = (lastStart(request, taken) ?? Infinity) - (seconds / 60) * slowness(taken);
    return runJest(["--selectProjects", project], latest);
  };
}
