import { readFileSync } from "node:fs";
import path from "node:path";

import type { Extra } from "../../lab/build/extras";
import { Failure } from "../../lab/failure";

/** One file of end-to-end scenarios. */
export interface Scenario {
  /** Folder and name, such as "guards/replace". */
  readonly scenario: string;
  /** How long it is expected to take on two cores, after those before it in its group: the first one creates their cluster. */
  readonly minutes: number;
  /** Versions of Kubernetes that it needs besides the current one, such as "1.36.7": the lab builds them before the first scenario. */
  readonly kubernetes?: readonly string[];
  /** The only version of Kubernetes that it needs, if that is not the current one. */
  readonly only?: string;
  /** Whether it runs a program in Pulumi YAML: the lab builds that language's host before the first scenario. */
  readonly yaml?: boolean;
  /** Optional builds that it needs, such as "cilium": the lab builds them before the first scenario. */
  readonly extras?: readonly Extra[];
}

/** Scenarios that run one after the other, and share clusters. */
export interface Group {
  readonly name: string;
  /** The smallest selection that includes it: `npm test` runs `core`, and CI runs `ci` as well. A group without a part is a shard. */
  readonly part?: "core" | "ci";
  /** Whether it runs even if the time that is left seems too short for it. Default: false. */
  readonly always?: boolean;
  readonly about: string;
  readonly scenarios: readonly Scenario[];
}

/** What is selected when no scenario and no shard is named. */
export const parts = ["core", "ci", "all"] as const;

/** All groups, the most important first. */
export const groups = JSON.parse(
  readFileSync(path.join(__dirname, "..", "e2e", "scenarios.json"), "utf8"),
) as readonly Group[];

/** The groups from which CI chooses scenarios for each commit. Their numbers begin with 1. */
export const shards = groups.filter(({ part }) => part === undefined);

/** All scenarios, in the order of their groups. */
export const scenarios = groups.flatMap((group) => group.scenarios);

/** Which scenarios to run. */
export interface Wanted {
  /** Names of scenarios ("replace"), with or without their folder, or of folders; empty for those of the part. */
  readonly names: readonly string[];
  readonly part: (typeof parts)[number];
  /** The name or number of a shard. Part `ci` runs it in place of its own choice; otherwise it runs alone. */
  readonly shard?: string | undefined;
}

/**
 * The selected groups, each with its selected scenarios. What CI adds by itself is in choice.ts.
 *
 * @throws Failure for an unknown name.
 */
export function chosenGroups({ names, part, shard }: Wanted): readonly Group[] {
  if (names.length > 0) return namedScenarios(names);
  if (part === "ci") {
    const one = shard === undefined ? undefined : shardNamed(shard);
    return groups.filter((group) => group.part !== undefined || group === one);
  }
  if (shard !== undefined) return [shardNamed(shard)];
  return groups.filter((group) => part === "all" || group.part === "core");
}

function shardNamed(wanted: string): Group {
  const found = shards.find(({ name }, i) => name === wanted || String(i + 1) === wanted);
  if (found === undefined)
    throw new Failure(`there is no shard ${wanted}; there are:\n${shardList()}`);
  return found;
}

function namedScenarios(names: readonly string[]): readonly Group[] {
  for (const name of names) {
    if (!scenarios.some((one) => isNamed(one, name))) {
      const known = scenarios.map(({ scenario }) => scenario).join(", ");
      throw new Failure(`there is no scenario ${name}; there are ${known}`);
    }
  }
  const isWanted = (one: Scenario): boolean => names.some((name) => isNamed(one, name));
  return groups
    .map((group) => ({ ...group, scenarios: group.scenarios.filter(isWanted) }))
    .filter((group) => group.scenarios.length > 0);
}

/** Whether a name is that of a scenario, with or without its folder, or that of its folder. */
export function isNamed({ scenario }: Scenario, name: string): boolean {
  return scenario === name || scenario.endsWith(`/${name}`) || scenario.startsWith(`${name}/`);
}

/** The expected minutes of scenarios, in all. */
export function minutesOf(some: readonly Scenario[]): number {
  return some.reduce((sum, { minutes }) => sum + minutes, 0);
}

/** The shards as text: number, name, expected minutes, subject and scenarios. */
export function shardList(): string {
  return shards
    .map(({ name, about, scenarios: own }, i) => {
      const head = `${String(i + 1).padStart(2)}  ${name} (${Math.round(minutesOf(own))} min): ${about}`;
      return `${head}\n    ${own.map(({ scenario }) => scenario).join(", ")}`;
    })
    .join("\n");
}

/** A scenario's file, relative to the checkout. */
export function fileOf({ scenario }: Scenario): string {
  return `tests/e2e/${scenario}.e2e.ts`;
}
