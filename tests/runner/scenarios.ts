import { readFileSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../lab/failure";

/** One file of end-to-end scenarios. */
export interface Scenario {
  /** Folder and name, such as "stacked/create". */
  readonly scenario: string;
  /**
   * The smallest selection that includes it. `core`, run by `npm test`: what every user does with a cluster, on both topologies:
   * create it, change it, lose a control plane, destroy it. `ci`, run by CI as well: what would affect every user if a change broke
   * it. All others run with `npm run test:e2e:all` only.
   */
  readonly part?: "core" | "ci";
  /** What it tests; for scenarios without a part. */
  readonly about?: string;
  /** Older versions of Kubernetes that it installs, such as "1.36.7": the lab builds them before the first scenario. */
  readonly kubernetes?: readonly string[];
}

/** What is selected when no scenario is named. */
export const parts = ["core", "ci", "all"] as const;

/** All scenarios, in the order in which they run. */
export const scenarios = JSON.parse(
  readFileSync(path.join(__dirname, "..", "e2e", "scenarios.json"), "utf8"),
) as readonly Scenario[];

/** Which scenarios to run. */
export interface Wanted {
  /** Names of scenarios ("create"), with or without their folder, or of folders; empty for those of the part. */
  readonly names: readonly string[];
  readonly part: (typeof parts)[number];
}

/** The selected scenarios. @throws Failure for an unknown name. */
export function chosenScenarios({ names, part: wanted }: Wanted): readonly Scenario[] {
  const isWanted = ({ part }: Scenario): boolean =>
    wanted === "all" || part === "core" || part === wanted;
  if (names.length === 0) return scenarios.filter(isWanted);
  for (const name of names) {
    if (!scenarios.some((one) => isNamed(one, name))) {
      const known = scenarios.map(({ scenario }) => scenario).join(", ");
      throw new Failure(`there is no scenario ${name}; there are ${known}`);
    }
  }
  return scenarios.filter((one) => names.some((name) => isNamed(one, name)));
}

function isNamed({ scenario }: Scenario, name: string): boolean {
  return scenario === name || scenario.endsWith(`/${name}`) || scenario.startsWith(`${name}/`);
}

/** The regular expressions by which Jest finds the scenarios. */
export function patternsOf(chosen: readonly Scenario[]): readonly string[] {
  return chosen.map(({ scenario }) => `/tests/e2e/${scenario}\\.e2e\\.ts$`);
}
