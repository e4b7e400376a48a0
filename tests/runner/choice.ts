import type { Change } from "./changes";
import { concernedBy } from "./concerns";
import { groups, shards, type Group, type Scenario } from "./scenarios";

/** A scenario that runs if there is time for it. */
export interface Candidate extends Scenario {
  readonly group: Group;
  /** Why it was chosen. */
  readonly reason: string;
}

/** The reason of a scenario that no changed file concerns. */
export const inTurn = "in turn";

/** The scenarios of groups, in their order. */
export function candidatesOf(some: readonly Group[], reason: string): readonly Candidate[] {
  return some.flatMap(({ name, scenarios }) => {
    // A selected group may have only some of its scenarios.
    const group = groups.find((one) => one.name === name);
    return group === undefined ? [] : scenarios.map((one) => ({ ...one, group, reason }));
  });
}

/**
 * All scenarios in the order in which CI gives them its time: the fixed groups, those that the change concerns most, and the others in
 * turn. The turn can begin in the middle of a group, so that a group that is too long for CI runs in parts.
 */
export function candidatesOfCi({ files, turn }: Omit<Change, "about">): readonly Candidate[] {
  const fixed = groups.filter(({ part }) => part !== undefined);
  const others = candidatesOf(shards, inTurn);
  const first = turn % others.length;
  const concerned = concernedBy(files);
  const ranked = [...others.slice(first), ...others.slice(0, first)]
    .map((one) => ({ one, weight: 0, files: [], ...concerned.get(one.scenario) }))
    .sort((a, b) => b.weight - a.weight)
    .map(({ one, files: [narrowest, ...more] }) => {
      if (narrowest === undefined) return one;
      const rest = more.length === 0 ? "" : ` and ${more.length} more`;
      return { ...one, reason: `changed: ${narrowest}${rest}` };
    });
  return [...candidatesOf(fixed, "for every commit"), ...ranked];
}

/** A line for each scenario, with its minutes and its reason. */
export function listOf(some: readonly Candidate[]): string {
  const width = Math.max(...some.map(({ scenario }) => scenario.length));
  return some
    .map(
      ({ scenario, minutes, reason }) =>
        `  ${scenario.padEnd(width)}  ${String(minutes).padStart(4)} min  ${reason}\n`,
    )
    .join("");
}

/** Names the scenarios that do not fit into the time. Those with a reason besides the turn get a line each. */
export function leftOutText(some: readonly Candidate[]): string {
  const wanted = some.filter(({ reason }) => reason !== inTurn);
  const others = some.filter(({ reason }) => reason === inTurn).map(({ scenario }) => scenario);
  return [
    wanted.length === 0 ? "" : `not run, for lack of time:\n${listOf(wanted)}`,
    others.length === 0 ? "" : `not run, and not concerned by the change: ${others.join(", ")}\n`,
  ].join("");
}
