import { z } from "zod";

import { table } from "../output";
import { groupOf, leftOut, type Group } from "./selection";

/** What has become of a test. "selected" is the outcome of a dry run, and "not run" that of a suite that has ended early. */
export type Outcome = "passed" | "failed" | "not run" | "left out" | "selected";

/** A test and its outcome. */
export interface TestResult {
  readonly name: string;
  readonly group: Group;
  readonly outcome: Outcome;
  /** Why the test has failed or was left out. */
  readonly reason?: string;
}

/** The result of a run of the suite. */
export interface Results {
  readonly tests: readonly TestResult[];
  /** What went wrong outside the tests, such as a failed setup, the time limit or an interruption. */
  readonly problems: readonly string[];
}

/** Go writes an empty list as null. */
const listOf = <T extends z.ZodType>(item: T): z.ZodType<z.output<T>[]> =>
  z
    .array(item)
    .nullish()
    .transform((list) => list ?? []);

const specReport = z.object({
  ContainerHierarchyTexts: listOf(z.string()),
  ContainerHierarchyLabels: listOf(listOf(z.string())),
  LeafNodeType: z.string(),
  LeafNodeText: z.string(),
  LeafNodeLabels: listOf(z.string()),
  State: z.string(),
  Failure: z.object({ Message: z.string() }).optional(),
});
type SpecReport = z.output<typeof specReport>;

const ginkgoReport = z.tuple([
  z.object({
    SuiteConfig: z.object({ DryRun: z.boolean() }),
    SpecialSuiteFailureReasons: listOf(z.string()),
    SpecReports: listOf(specReport),
  }),
]);

/**
 * The results in Ginkgo's JSON report, which lists all of Kubernetes' tests, sorted by name.
 *
 * @param focus only tests with this text in their names count. Default: all tests in question.
 */
export function resultsOf(report: unknown, focus = ""): Results {
  const [suite] = ginkgoReport.parse(report);
  const tests: TestResult[] = [];
  const problems = [...suite.SpecialSuiteFailureReasons];
  for (const spec of suite.SpecReports) {
    if (spec.LeafNodeType !== "It") {
      if (spec.Failure !== undefined)
        problems.push(`${spec.LeafNodeType}: ${spec.Failure.Message}`);
      continue;
    }
    const name = [...spec.ContainerHierarchyTexts, spec.LeafNodeText].filter(Boolean).join(" ");
    const group = groupOf([...spec.ContainerHierarchyLabels.flat(), ...spec.LeafNodeLabels]);
    if (group === undefined || !name.includes(focus)) continue;
    tests.push({ name, group, ...outcomeOf(name, spec, suite.SuiteConfig.DryRun) });
  }
  return { tests: tests.sort((a, b) => a.name.localeCompare(b.name, "en")), problems };
}

function outcomeOf(
  name: string,
  { State, Failure }: SpecReport,
  dryRun: boolean,
): Pick<TestResult, "outcome" | "reason"> {
  if (State === "passed") return { outcome: dryRun ? "selected" : "passed" };
  if (State !== "skipped") return { outcome: "failed", reason: Failure?.Message ?? State };
  // A test that skips itself says why.
  const reason = Failure?.Message ?? leftOut.find((one) => name.includes(one.name))?.reason;
  return reason === undefined ? { outcome: "not run" } : { outcome: "left out", reason };
}

/** Whether at least one test has passed, or would run, and all others did the same or were left out. */
export function succeeded({ tests, problems }: Results): boolean {
  const counted = tests.filter(({ outcome }) => outcome !== "left out");
  const good = counted.every(({ outcome }) => outcome === "passed" || outcome === "selected");
  return good && counted.length > 0 && problems.length === 0;
}

/** How many lines of a failure's message are shown. Ginkgo has printed all of it before. */
const reasonLines = 4;

/** The results for people: the tests by outcome, each with its reason, and then a table of the numbers. */
export function describeResults({ tests, problems }: Results): string {
  const having = (outcome: Outcome): TestResult[] => tests.filter((one) => one.outcome === outcome);
  const outcomes: readonly Outcome[] =
    having("selected").length > 0
      ? ["selected", "left out"]
      : ["passed", "failed", "left out", "not run"];
  const item = ({ name, reason }: TestResult): string => {
    const why = reason?.trim().split("\n").slice(0, reasonLines) ?? [];
    return [`  ${name}\n`, ...why.map((line) => `      ${line}\n`)].join("");
  };
  const lists = outcomes
    .filter((outcome) => having(outcome).length > 0)
    .map((outcome) => `${outcome}:\n${having(outcome).map(item).join("")}`);
  const numbers = [...new Set(tests.map(({ group }) => group))]
    .sort()
    .map((group) => [
      group,
      ...outcomes.map(
        (outcome) => `${having(outcome).filter((one) => one.group === group).length}`,
      ),
    ]);
  return [
    ...lists,
    tests.length > 0 ? table([["tests", ...outcomes], ...numbers]) : "No test was selected.\n",
    ...problems.map((problem) => `The suite has failed: ${problem}\n`),
  ].join("\n");
}
