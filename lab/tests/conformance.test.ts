import { readFileSync } from "node:fs";
import path from "node:path";

import { registryData, servedExtras } from "../build/extras";
import { keyOf } from "../build/key";
import { currentReleases, currentVersion } from "../build/versions";
import { describeResults, resultsOf, succeeded } from "../conformance/results";
import { ginkgoOptions } from "../conformance/suite";

const lab = path.join(__dirname, "..");

/** A test as Ginkgo reports it. */
function spec(text: string, State: string, Message?: string, labels = ["Conformance"]) {
  return {
    ContainerHierarchyTexts: ["[sig-network]"],
    ContainerHierarchyLabels: [["sig-network"], null],
    LeafNodeType: "It",
    LeafNodeText: text,
    LeafNodeLabels: labels,
    State,
    ...(Message === undefined ? {} : { Failure: { Message } }),
  };
}

function report(SpecReports: object[], suite: object = {}) {
  const usual = { SuiteConfig: { DryRun: false }, SpecialSuiteFailureReasons: null };
  return [{ ...usual, SpecReports, ...suite }];
}

const passed = spec("Services work", "passed");
const outside = spec("DNS should support configurable pod DNS nameservers", "skipped");

describe("the results", () => {
  test("name each test with its reason, and count each group", () => {
    const results = resultsOf(
      report([
        passed,
        outside,
        spec("pods answer", "failed", "no answer\nfrom w1", ["Feature:IPv6DualStack"]),
        spec("needs nodes", "skipped", "Requires at least 2 nodes"),
        spec("comes late", "skipped"),
      ]),
    );
    expect(describeResults(results)).toBe(`passed:
  [sig-network] Services work

failed:
  [sig-network] pods answer
      no answer
      from w1

left out:
  [sig-network] DNS should support configurable pod DNS nameservers
      It gives a pod the name server 1.1.1.1, which is outside the lab.
  [sig-network] needs nodes
      Requires at least 2 nodes

not run:
  [sig-network] comes late

tests        passed  failed  left out  not run
conformance  1       0       2         1
dual stack   0       1       0         0
`);
  });

  test("have no tests of other groups, or beside the focus", () => {
    const others = [
      spec("Services are slow", "skipped", undefined, ["Slow"]),
      { ...spec("Services of apps", "skipped"), ContainerHierarchyLabels: [["sig-apps"]] },
      spec("DNS works", "skipped"),
    ];
    const results = resultsOf(report([passed, ...others]), "Services");
    expect(results.tests.map(({ name }) => name)).toEqual(["[sig-network] Services work"]);
  });

  test("of a dry run call no test passed", () => {
    const results = resultsOf(report([passed, outside], { SuiteConfig: { DryRun: true } }));
    expect(describeResults(results)).not.toContain("passed");
    expect(results.tests.map(({ outcome }) => outcome)).toEqual(["left out", "selected"]);
  });

  test("are a success if all tests have passed or were left out", () => {
    expect(succeeded(resultsOf(report([passed, outside])))).toBe(true);
  });

  const setup = { ...spec("", "failed", "no nodes"), LeafNodeType: "SynchronizedBeforeSuite" };
  test.each([
    ["a test has timed out", report([passed, spec("slow", "timedout", "too late")]), "too late"],
    ["a test has not run", report([passed, spec("late", "skipped")]), "not run:"],
    ["all tests were left out", report([outside]), "left out:"],
    ["no test was selected", report([]), "No test was selected."],
    ["the setup has failed", report([setup]), "SynchronizedBeforeSuite: no nodes"],
    [
      "the run was interrupted",
      report([passed], { SpecialSuiteFailureReasons: ["Interrupted by User"] }),
      "The suite has failed: Interrupted by User",
    ],
  ])("are no success if %s", (_, given, text) => {
    expect(succeeded(resultsOf(given))).toBe(false);
    expect(describeResults(resultsOf(given))).toContain(text);
  });
});

test("Ginkgo gets names as text, and not as patterns", () => {
  expect(ginkgoOptions({ processes: 4, minutes: 9, focus: "a.b [c]" })).toEqual(
    expect.arrayContaining(["--focus=a\\.b \\[c\\]", "--skip=\\[Feature:SCTPConnectivity\\]"]),
  );
});

test("the tests are built from the same modules as the lab's Kubernetes", () => {
  const modules = (folder: string): Map<string, string> => {
    const text = readFileSync(path.join(lab, "programs", folder, "go.mod"), "utf8");
    const lines = [...text.matchAll(/^(?:\t|require )(\S+(?: =>)?) (?:\S+ )?(v\d\S*)/gm)];
    return new Map(lines.map(([, name, version]) => [name, version]));
  };
  const [own, others] = [modules("conformance"), modules(`kubernetes/${currentVersion}`)];
  expect(own.get("k8s.io/kubernetes")).toBe(`v${currentVersion}`);
  expect([...own].filter(([name, version]) => (others.get(name) ?? version) !== version)).toEqual(
    [],
  );
});

test("the mirror gets the tests' images without waiting for the tests to compile", () => {
  const data = registryData(
    currentReleases,
    servedExtras(["conformance"], () => false),
  );
  const names = (recipe: typeof data): string[] => [
    recipe.name,
    ...(recipe.needs ?? []).flatMap(names),
  ];
  expect(names(data)).toContain("agnhost");
  expect(names(data)).not.toContain("e2e-tests");
  expect(keyOf(data, lab)).toMatch(/^[0-9a-f]{16}$/);
});
