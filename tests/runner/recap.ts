import { readFileSync } from "node:fs";
import path from "node:path";

import { z } from "zod";

import { checkout } from "../../lab/lab";
import { diagnostics } from "../../lab/pulumiOutput";

/** How many tests of a layer passed and failed. */
export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** Those that did not run. Default: none. */
  readonly skipped?: number;
  /** Whether tests were skipped because the time was up. Default: false. */
  readonly isCutShort?: boolean;
  /** What the end of the output says about the tests that were left out, and about the record. */
  readonly closing?: string;
  /** What a layer that runs beside others has to print. */
  readonly output?: string;
  /** The failed tests, each with its reason in a few lines. They are printed at the end of the output. */
  readonly recap?: readonly string[];
}

/** The part of Jest's `--json` output that is used here. */
const resultSchema = z.object({
  numPassedTests: z.int(),
  numFailedTests: z.int(),
  numPendingTests: z.int(),
  numRuntimeErrorTestSuites: z.int(),
  testResults: z.array(
    z.object({
      name: z.string(),
      message: z.string(),
      assertionResults: z.array(
        z.object({
          status: z.string(),
          fullName: z.string(),
          failureMessages: z.array(z.string()),
        }),
      ),
    }),
  ),
});

/** How much of a failure's message is shown: characters of its beginning and of its end. */
const most = { begin: 300, end: 700 };

/**
 * Reads Jest's result. A file that could not be loaded counts as one failed test, and so does a missing result.
 *
 * @param code Jest's exit status.
 */
export function jestOutcome(file: string, code: number): Outcome {
  const result = read(file);
  if (result === undefined) return { passed: 0, failed: 1, recap: ["Jest wrote no result"] };
  const failed = result.numFailedTests + result.numRuntimeErrorTestSuites;
  return {
    passed: result.numPassedTests,
    skipped: result.numPendingTests,
    failed: code === 0 ? failed : Math.max(failed, 1),
    recap: result.testResults.flatMap(({ message, assertionResults }) => {
      const bad = assertionResults.filter(({ status }) => status === "failed");
      // A failure outside of a test is only in the file's message.
      if (bad.length === 0 && message !== "") return [`outside of a test\n${summary(message)}`];
      return bad.map(
        ({ fullName, failureMessages }) => `${fullName}\n${summary(failureMessages.join("\n"))}`,
      );
    }),
  };
}

/** A line for each test file in Jest's result that has skipped tests, with their number. */
export function skippedByFile(file: string): string {
  return (read(file)?.testResults ?? [])
    .flatMap(({ name, assertionResults: all }) => {
      const { length } = all.filter(({ status }) => status === "pending");
      return length === 0
        ? []
        : [`  ${path.relative(checkout, name)}: ${length} of ${all.length}\n`];
    })
    .join("");
}

function read(file: string): z.output<typeof resultSchema> | undefined {
  try {
    return resultSchema.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    return undefined;
  }
}

/** The diagnostics of a failed run of Pulumi; of any other message the text without the stack trace. */
function summary(message: string): string {
  const said = diagnostics(message);
  // Pulumi prints some errors after the diagnostics, such as that of --expect-no-changes.
  const lastErrors = message.match(/^error: .*/gm) ?? [];
  const lines = (said === "" ? message : [said, ...lastErrors].join("\n"))
    .split("\n")
    .filter((line) => !/^\s+at /.test(line) && line.trim() !== "");
  const text = lines.map((line) => `  ${line}`).join("\n");
  if (text.length <= most.begin + most.end) return text;
  return `${text.slice(0, most.begin)} […] ${text.slice(-most.end)}`;
}
