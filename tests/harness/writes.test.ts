import { describe, expect, test } from "@jest/globals";

import {
  failuresAfter,
  gapIn,
  longestGap,
  reportOf,
  successesInARow,
  summary,
  type Trial,
  type Write,
} from "../e2e/support/writes/writes";

/** A write that began at this time and ended 10 ms later by default. */
function write(start: number, status = 201, end = start + 10): Write {
  return { key: `w-${start}`, start, end, status };
}

const steady = [0, 100, 200, 300, 400].map((start) => write(start));

describe("the longest gap between writes", () => {
  test("is the longest time between the ends of two successful writes", () => {
    expect(gapIn(steady)).toBeCloseTo(0.1);
    expect(gapIn([write(0), write(100), write(1300)])).toBeCloseTo(1.2);
  });

  test("ends when a slow write ends, not when it begins", () => {
    expect(gapIn([write(0), write(100, 201, 950), write(1000)])).toBeCloseTo(0.94);
  });

  test("is not ended by failed writes", () => {
    const failures = [write(100, 0), write(200, 500), write(300, 409)];
    expect(gapIn([write(0), ...failures, write(400)])).toBeCloseTo(0.4);
  });

  test("extends to the edges of the window", () => {
    expect(gapIn([write(0), write(100), write(200, 0, 2200)])).toBeCloseTo(2.09);
    expect(gapIn([write(0, 0, 1000), write(900)])).toBeCloseTo(0.91);
    expect(gapIn([write(0, 0), write(100, 0)])).toBeCloseTo(0.11);
  });

  test("does not depend on the order of the records", () => {
    expect(gapIn([...steady].reverse())).toBe(gapIn(steady));
  });

  test("begins at the end of the last successful write", () => {
    const since = longestGap([write(0), write(100), write(1300), write(1400)]).since;
    expect(since).toBe(110);
  });

  test("can be limited to a period of time", () => {
    const writes = [write(0), write(1000), write(1100), write(3000)];
    expect(gapIn(writes, { to: 1500 })).toBeCloseTo(1);
    expect(gapIn(writes, { from: 1050, to: 3010 })).toBeCloseTo(1.9);
    expect(gapIn(writes, { from: 1005, to: 1115 })).toBeCloseTo(0.1);
  });
});

describe("the client's report", () => {
  test("a write is lost if it was acknowledged and cannot be read back", () => {
    const writes = [write(0), write(100), write(200, 0), write(300, 504)];
    expect(reportOf(writes, new Set(["w-0", "w-200"]))).toMatchObject({
      attempted: 4,
      acknowledged: 2,
      lost: ["w-100"],
    });
  });

  test("without writes nothing is lost", () => {
    expect(reportOf([], new Set())).toMatchObject({ attempted: 0, acknowledged: 0, lost: [] });
  });

  test("consecutive successes are counted after the last failure and the given time", () => {
    const writes = [write(0), write(100, 0), ...[200, 300, 400].map((start) => write(start))];
    expect(successesInARow(writes, 0)).toBe(3);
    expect(successesInARow(writes, 300)).toBe(2);
    expect(successesInARow(writes, 500)).toBe(0);
    expect(successesInARow([...writes, write(500, 500)], 0)).toBe(0);
  });

  test("the summary has the longest gap and the sums of all trials", () => {
    const report = { attempted: 50, acknowledged: 40, lost: ["w-1"], gap: 1, writes: [] };
    const trials: Trial[] = [
      { report, gap: 0.62, gapAtReturn: 0.1 },
      { report, gap: 1.25, gapAtReturn: 0.4 },
    ];
    expect(summary("HAProxy killed", trials)).toBe(
      "gap: HAProxy killed: 1.3 s (worst of 2: 0.6 1.3), 80 of 100 acknowledged, 2 lost\n" +
        "gap: HAProxy killed: repair: 0.4 s (worst of 2: 0.1 0.4)",
    );
  });
});

test("failed writes are listed by second and reason", () => {
  const late = "Post https://198.18.8.9:6443: context deadline exceeded";
  const writes = [write(1000), write(2100, 500), { ...write(3200, 0), error: late }];
  const again = { ...write(3300, 0), error: late };
  expect(failuresAfter(1000, [...writes, again])).toBe(
    "  1 s: HTTP status 500 (1)\n  2 s: context deadline exceeded (2)",
  );
});
