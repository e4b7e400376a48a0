import { readFileSync } from "node:fs";

import TestSequencer from "@jest/test-sequencer";

const scenarios = JSON.parse(
  readFileSync(new URL("../../scenarios.json", import.meta.url), "utf8"),
).flatMap((group) => group.scenarios);

/**
 * Scenarios run in the order of scenarios.json, in which those that share a cluster follow each other.
 */
export default class extends TestSequencer {
  sort(tests) {
    const position = ({ path }) =>
      scenarios.findIndex(({ scenario }) => path.endsWith(`/tests/e2e/${scenario}.e2e.ts`));
    return [...tests].sort((a, b) => position(a) - position(b));
  }
}
