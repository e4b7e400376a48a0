import type { Extra } from "../../lab/build/extras";
import { currentVersion } from "../../lab/build/versions";
import type { Candidate } from "./choice";
import type { Scenario } from "./scenarios";

/** How long two layers take, in seconds, on the machine for which scenarios.json has its minutes. They build nothing, so a cold cache does not count. */
const usualSeconds: Readonly<Record<string, number>> = { units: 300, scripts: 500 };

/** The share by which a scenario or a build may take longer than expected. */
const margin = 0.25;

/** What a scenario needs in addition if no earlier one of its group has created the cluster. */
export const creationMinutes = 2.5;

/** For what is not counted: the hosts' images, the client that writes, the object store, and the removal of the hosts. */
const reservedMinutes = 4;

/** What a run can afford. */
export interface Budget {
  readonly minutesLeft: number;
  /** See {@link slowness}. */
  readonly slowness: number;
  /** The usual minutes of the builds that are missing for these scenarios. */
  readonly buildMinutes: (scenarios: readonly Scenario[]) => number;
}

/**
 * How many times as long things take on this machine. At least 1: scenarios also wait for timers, which a fast machine does not shorten.
 *
 * @param seconds how long the layers before have taken, by name.
 */
export function slowness(seconds: ReadonlyMap<string, number>): number {
  let [taken, usual] = [0, 0];
  for (const [layer, expected] of Object.entries(usualSeconds)) {
    taken += seconds.get(layer) ?? 0;
    usual += seconds.has(layer) ? expected : 0;
  }
  return taken > usual ? taken / usual : 1;
}

/** The versions of Kubernetes that scenarios need. */
export function versionsOf(scenarios: readonly Scenario[]): readonly string[] {
  const all = scenarios.flatMap(({ only = currentVersion, kubernetes = [] }) => [
    only,
    ...kubernetes,
  ]);
  return [...new Set(all)];
}

/** The optional builds that scenarios need. */
export function extrasOf(scenarios: readonly Scenario[]): readonly Extra[] {
  return scenarios.flatMap(({ extras }) => extras ?? []);
}

/** Whether a scenario must create the cluster that the first one of its group usually leaves. */
export function isAlone(one: Candidate, before: readonly Candidate[]): boolean {
  const isFirst = one.group.scenarios[0]?.scenario === one.scenario;
  return !isFirst && !before.some(({ group }) => group === one.group);
}

/** The usual minutes of a scenario after others. */
export function expectedMinutes(one: Candidate, before: readonly Candidate[]): number {
  return one.minutes + (isAlone(one, before) ? creationMinutes : 0);
}

/** The usual minutes of scenarios that run in this order. */
export function usualMinutes(some: readonly Candidate[]): number {
  return some.reduce((sum, one, i) => sum + expectedMinutes(one, some.slice(0, i)), 0);
}

/**
 * The time to keep free for tasks of these usual minutes. Only the longest gets the margin, because the runner looks at the clock again
 * before each scenario.
 *
 * @param slow see {@link slowness}.
 */
export function minutesFor(minutes: readonly number[], slow: number): number {
  const usual = minutes.reduce((sum, one) => sum + one, margin * Math.max(...minutes));
  return usual * slow + reservedMinutes;
}

/** Whether tasks of these usual minutes end in time. */
export function fits(minutes: readonly number[], budget: Omit<Budget, "buildMinutes">): boolean {
  return minutesFor(minutes, budget.slowness) <= budget.minutesLeft;
}

/**
 * The candidates that fit into the time. Those of a group with `always` are counted first, and never left out. One that is too long does
 * not keep the later ones from running.
 *
 * @param candidates the most important first.
 * @returns them in the order in which they run: the most important group first, and each group in its own order.
 */
export function fitting(candidates: readonly Candidate[], budget: Budget): readonly Candidate[] {
  const inOrder = (some: readonly Candidate[]): readonly Candidate[] => {
    const groups = new Set(
      candidates.filter((one) => some.includes(one)).map(({ group }) => group),
    );
    return [...groups].flatMap(({ scenarios }) =>
      scenarios.flatMap(({ scenario }) => some.filter((one) => one.scenario === scenario)),
    );
  };
  if (budget.minutesLeft === Infinity) return inOrder(candidates);
  let chosen = inOrder(candidates.filter(({ group }) => group.always));
  for (const next of candidates.filter(({ group }) => !group.always)) {
    const all = inOrder([...chosen, next]);
    const minutes = all.map((one, i) => expectedMinutes(one, all.slice(0, i)));
    // Finding the missing builds takes time, and most candidates fail without them.
    if (fits(minutes, budget) && fits([...minutes, budget.buildMinutes(all)], budget)) chosen = all;
  }
  return chosen;
}
