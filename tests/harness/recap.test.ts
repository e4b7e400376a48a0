import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { jestOutcome } from "../runner/recap";

const folder = mkdtempSync(path.join(tmpdir(), "recap-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** Jest's result for a file with these tests. */
function result(tests: readonly { name: string; said?: string }[], unloaded?: string): string {
  const failed = tests.filter(({ said }) => said !== undefined).length;
  const file = path.join(folder, "result.json");
  const written = {
    numPassedTests: tests.length - failed,
    numFailedTests: failed,
    numPendingTests: 3,
    numRuntimeErrorTestSuites: unloaded === undefined ? 0 : 1,
    testResults: [
      {
        name: "/a.test.ts",
        message: unloaded ?? "",
        assertionResults: tests.map(({ name, said }) => ({
          status: said === undefined ? "passed" : "failed",
          fullName: name,
          failureMessages: said === undefined ? [] : [said],
        })),
      },
    ],
  };
  writeFileSync(file, JSON.stringify(written));
  return file;
}

const stack = "\n    at succeed (tests/e2e/support/suite/pulumiRun.ts:30:25)";

describe("the summary of a layer", () => {
  test("is empty if all tests passed", () => {
    expect(jestOutcome(result([{ name: "a" }, { name: "b" }]), 0)).toEqual({
      passed: 2,
      failed: 0,
      skipped: 3,
      recap: [],
    });
  });

  test("has a failed test and its reason without the stack trace", () => {
    const file = result([{ name: "a" }, { name: "b is c", said: `Error: b is d${stack}` }]);
    expect(jestOutcome(file, 1)).toEqual({
      passed: 1,
      failed: 1,
      skipped: 3,
      recap: ["b is c\n  Error: b is d"],
    });
  });

  test("has only the diagnostics of a failed run of Pulumi", () => {
    const progress = " +  command:remote:Command cp2-join creating (0s)\n".repeat(100);
    const said = `Error: pulumi up ended with 255:\n${progress}Diagnostics:\n  cp2: join: no\n\nResources:\n    + 1 created${stack}`;
    expect(jestOutcome(result([{ name: "up", said }]), 1).recap).toEqual(["up\n    cp2: join: no"]);
  });

  test("has an error that Pulumi prints after its diagnostics", () => {
    const said = `Error: pulumi up ended with 255:\nDiagnostics:\n  a plan\n\nResources:\n    - 1 deleted\n\nerror: no changes were expected${stack}`;
    expect(jestOutcome(result([{ name: "up", said }]), 1).recap).toEqual([
      "up\n    a plan\n  error: no changes were expected",
    ]);
  });

  test("has the beginning and the end of a long message", () => {
    const said = `first\n${"x".repeat(5000)}\nlast`;
    const [recap = ""] = jestOutcome(result([{ name: "up", said }]), 1).recap ?? [];
    expect(recap).toMatch(/^up\n {2}first[^]* \[…\] [^]*last$/);
    expect(recap.length).toBeLessThan(1100);
  });

  test.each([{ tests: [] }, { tests: [{ name: "a" }] }])(
    "counts a failure outside of a test, and has its reason: $tests",
    ({ tests }) => {
      expect(jestOutcome(result(tests, "no such module"), 1)).toEqual({
        passed: tests.length,
        failed: 1,
        skipped: 3,
        recap: ["outside of a test\n  no such module"],
      });
    },
  );

  test("counts a failure without a failed test, and a missing result", () => {
    expect(jestOutcome(result([{ name: "a" }]), 1)).toMatchObject({ passed: 1, failed: 1 });
    expect(jestOutcome("/nowhere/result.json", 0)).toMatchObject({ passed: 0, failed: 1 });
  });
});
