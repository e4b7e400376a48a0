import { readFileSync } from "node:fs";
import path from "node:path";

import { describe, expect, test } from "@jest/globals";

import { checkout } from "../../lab/lab";
import { scenarios } from "../runner/scenarios";

const text = readFileSync(path.join(checkout, "docs", "faults.md"), "utf8");

/** The cells of all tables' rows, without the headings. */
const rows = text
  .split("\n")
  .filter((line) => line.startsWith("| ") && !/^\| (failure |---)/.test(line))
  .map((line) => line.split(" | ").map((cell) => cell.replace(/^\| +| +\|$/g, "").trim()));

const scenariosIn = (part: string): string[] =>
  [...part.matchAll(/`([a-z]+\/[A-Za-z]+)`/g)].map(([, name]) => name ?? "");

describe("the tables of failures", () => {
  test("have an effect, a downtime and existing scenarios for each", () => {
    const known = scenarios.map(({ scenario }) => scenario);
    expect(rows.length).toBeGreaterThan(40);
    for (const row of rows) {
      const [failure = "", effect = "", downtime = "", by = ""] = row;
      expect([failure, row.length, effect !== "", downtime !== ""]).toEqual([
        failure,
        4,
        true,
        true,
      ]);
      expect([failure, scenariosIn(by).length > 0]).toEqual([failure, true]);
      expect(known).toEqual(expect.arrayContaining(scenariosIn(by)));
    }
  });

  test("contain every scenario about faults", () => {
    const about = scenarios
      .map(({ scenario }) => scenario)
      .filter((name) => name.startsWith("faults/"));
    expect([...new Set(scenariosIn(text))]).toEqual(expect.arrayContaining(about));
  });
});
