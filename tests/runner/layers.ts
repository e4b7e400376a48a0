import { traefik } from "../../lab/build/recipes/traefik";
import { goTests } from "./go";
import { runJest } from "./jest";
import type { Outcome } from "./recap";
import { testScenarios, type Request } from "./scenarioLayer";
import { staticChecks } from "./staticChecks";
import { buildOwed, inTime } from "./timedLayers";
import { testWithUutils } from "./uutils";

/** A kind of test, with the program that runs it. */
export interface Layer {
  readonly name: string;
  /** CI runs it, but `npm test` does not. */
  readonly slow?: true;
  /** It runs at the same time as the other such layers. So it prints nothing itself, and returns its output. */
  readonly concurrent?: true;
  /** The layer needs only Node.js, the npm packages and the system's tools, so no Debian package is installed for it. */
  readonly needsOnlyNode?: boolean;
  /**
   * @param wanted which end-to-end scenarios to run.
   * @param taken the seconds of the layers before, by name.
   */
  run(wanted: Request, taken: ReadonlyMap<string, number>): Promise<Outcome>;
}

/** All layers, in the order in which they run. */
export const layers: readonly Layer[] = [
  ...staticChecks,
  { name: "units", needsOnlyNode: true, run: () => runJest(["--selectProjects", "unit"]) },
  { name: "tools", run: () => runJest(["--selectProjects", "tools"]) },
  { name: "builds", slow: true, run: buildOwed },
  { name: "scripts", slow: true, run: inTime("scripts") },
  { name: "uutils", slow: true, run: testWithUutils },
  { name: "go", slow: true, run: goTests },
  { name: "validation", slow: true, run: inTime("validation") },
  { name: "engine", slow: true, run: inTime("engine") },
  { name: "traefik", slow: true, run: inTime("traefik", traefik) },
  { name: "e2e", run: testScenarios },
];
