import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { afterAll, beforeEach, describe, expect, test } from "@jest/globals";

import type { Candidate } from "../runner/choice";
import { SuiteRecord } from "../runner/record";
import { runScenarios } from "../runner/runScenarios";
import { isDue } from "../runner/scenarioLayer";
import { scenarios, type Group } from "../runner/scenarios";

const folder = mkdtempSync(path.join(tmpdir(), "record-"));
const file = path.join(folder, "record.json");
beforeEach(() => rmSync(file, { force: true }));
afterAll(() => rmSync(folder, { recursive: true }));

// The record reads the scenarios' files, so these have real names.
const [a = "", b = "", c = ""] = scenarios.map(({ scenario }) => scenario);
const all = [[a, b], [c]].flatMap((names): Candidate[] => {
  const own = names.map((scenario) => ({ scenario, minutes: 10 }));
  const group: Group = { name: names.join(), about: "", scenarios: own };
  return own.map((one) => ({ ...one, group, reason: "" }));
});

interface Story {
  readonly fails?: string;
  readonly stopsIn?: string;
  readonly takes?: number;
  readonly endBy?: number;
  readonly names?: string[];
  readonly failed?: boolean;
}

/** Goes on from the record, on a machine that only pretends. @returns what has happened, in its order. */
async function goOn({
  fails,
  stopsIn,
  takes = 10,
  endBy = Infinity,
  ...request
}: Story = {}): Promise<string[]> {
  const record = new SuiteRecord(file);
  const events: string[] = [];
  let [clock, isStopped] = [0, false];
  const chosen = all.filter((one) => isDue(one, record, { names: [], ...request }));
  await runScenarios(
    { chosen, endBy, slowness: 1, commit: "abc", record },
    {
      run: ({ scenario }) => {
        events.push(scenario);
        clock += takes;
        isStopped = scenario === stopsIn;
        const bad = { passed: 1, failed: 1, recap: ["a test\n  its message"] };
        return Promise.resolve(isStopped || scenario === fails ? bad : { passed: 2, failed: 0 });
      },
      removeHosts: () => Promise.resolve(void events.push("remove")),
      print: () => undefined,
      now: () => clock,
      isStopped: () => isStopped,
    },
  );
  return events;
}
const summary = (): string => new SuiteRecord(file).summary(all);

describe("a run of the suite with a record", () => {
  test("gives each group new hosts, and runs nothing twice", async () => {
    expect(await goOn()).toEqual(["remove", a, b, "remove", c, "remove"]);
    expect(summary()).toBe(
      `scenarios in ${file}: 3 passed (30 min), 0 failed (0 min), 0 not yet run (0 min)\n`,
    );
    expect(await goOn()).toEqual([]);
  });

  test("loses only the running scenario to a signal", async () => {
    expect(await goOn({ stopsIn: b })).toEqual(["remove", a, b]);
    expect(summary()).toContain("1 passed (10 min), 0 failed (0 min), 2 not yet run (20 min)");
    expect(await goOn()).toEqual(["remove", b, "remove", c, "remove"]);
  });

  test.each([{ names: [b] }, { failed: true }])("repeats a failure only with %j", async (again) => {
    await goOn({ fails: b });
    expect(summary()).toContain(`--failed: ${b} at abc\n`);
    expect(await goOn()).toEqual([]);
    expect(await goOn(again)).toEqual(["remove", b, "remove"]);
    expect(summary()).toContain(`passed after a failure: ${b}\n`);
    expect(readFileSync(file, "utf8")).toContain("its message");
  });

  test("begins no scenario that would end too late at the speed so far", async () => {
    expect(await goOn({ endBy: 40, takes: 20 })).toEqual(["remove", a, "remove"]);
    expect(summary()).toContain(`minutes to correct in scenarios.json: ${a} took 20, not 10\n`);
  });

  test.each([
    { takes: 8, isFarOff: false },
    { takes: 17, isFarOff: false },
    { takes: 6, isFarOff: true },
    { takes: 20, isFarOff: true },
  ])("allows a scenario that runs alone to create a cluster, or not: %j", async (run) => {
    await goOn({ stopsIn: b });
    await goOn({ takes: run.takes });
    expect(summary().includes(`${b} took ${run.takes} alone, not 10`)).toBe(run.isFarOff);
  });

  test("runs a scenario again whose file has changed", async () => {
    await goOn();
    writeFileSync(file, readFileSync(file, "utf8").replace(/"digest": "\w+"/, '"digest": "0"'));
    expect(await goOn()).toEqual(["remove", a, "remove"]);
  });

  test.each(["{", '{"name": "x"}'])("refuses the file %s, and keeps it", async (text) => {
    writeFileSync(file, text);
    await expect(goOn()).rejects.toThrow(/is no record of scenarios[^]*fix:/);
    expect(readFileSync(file, "utf8")).toBe(text);
  });
});
