import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { afterAll, describe, expect, test } from "@jest/globals";

import { checkout } from "../../lab/lab";
import { fits } from "../runner/budget";
import { runJest } from "../runner/jest";
import { groups } from "../runner/scenarios";
import { lastStart } from "../runner/timedLayers";

describe("the last start of a test without hosts", () => {
  const ci = { part: "ci", names: [], endBy: 78 } as const;

  test.each([1, 2])("leaves just the time for CI's fixed scenario at slowness %d", (slowness) => {
    const minutes = groups.flatMap(({ always, scenarios }) =>
      always ? scenarios.map((one) => one.minutes) : [],
    );
    const minutesLeft = 78 - (lastStart(ci, new Map([["units", 300 * slowness]])) ?? 78);
    expect(fits(minutes, { minutesLeft, slowness })).toBe(true);
    expect(fits(minutes, { minutesLeft: minutesLeft - 0.1, slowness })).toBe(false);
  });

  test("is the run's end if no scenario must run, and does not exist without an end", () => {
    expect(lastStart({ ...ci, part: "core" }, new Map())).toBe(78);
    expect(lastStart({ ...ci, endBy: undefined }, new Map())).toBeUndefined();
  });
});

describe("Jest with a last start", () => {
  const folder = mkdtempSync(path.join(tmpdir(), "timed-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const log = path.join(folder, "log");
  const hour = 60;

  // The second test moves the clock of Jest's process two hours ahead. The tests themselves have a Date of their own.
  writeFileSync(
    path.join(folder, "a.test.js"),
    `const note = (word) => () => require("node:fs").appendFileSync(${JSON.stringify(log)}, word + " ");
    beforeAll(note("setup"));
    afterAll(note("cleanup"));
    test("first", note("first"));
    test("long", () => require("node:vm").runInThisContext("{ const later = Date.now() + 72e5; Date.now = () => later; }") && undefined);
    test("last", note("last"));
    describe("group", () => {
      beforeAll(note("build"));
      test("inner", note("inner"));
    });`,
  );

  async function run(minutes: number) {
    writeFileSync(log, "");
    const config = {
      rootDir: folder,
      reporters: [],
      transform: {},
      testEnvironment: path.join(checkout, "tests", "support", "timedEnvironment.mjs"),
    };
    const args = ["--config", JSON.stringify(config), "--runInBand"];
    const outcome = await runJest(args, Date.now() / 60_000 + minutes);
    return { ...outcome, ran: readFileSync(log, "utf8").trim() };
  }

  test("runs all tests if there is time", async () => {
    const ran = "setup first last build inner cleanup";
    expect(await run(Infinity)).toEqual({ passed: 4, failed: 0, skipped: 0, recap: [], ran });
  }, 120_000);

  test("begins no test and no group after it, and still cleans up", async () => {
    expect(await run(hour)).toMatchObject({ passed: 2, skipped: 2, ran: "setup first cleanup" });
  }, 120_000);

  test("names the files whose tests it has left out", async () => {
    expect(await run(-1)).toMatchObject({
      passed: 0,
      failed: 0,
      isCutShort: true,
      closing: expect.stringMatching(/^not run, for lack of time:\n {2}\S*a\.test\.js: 4 of 4\n$/),
      ran: "",
    });
  }, 120_000);
});
