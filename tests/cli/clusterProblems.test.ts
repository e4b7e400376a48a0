import { readFileSync } from "node:fs";
import { join } from "node:path";

import { alertsOf } from "../../cli/commands/monitoring/alerts";
import {
  clusterProblems,
  alertOnlyProblems,
  runbookOf,
} from "../../cli/shared/health/clusterProblems";
import { fixes } from "../../cli/shared/health/fixes";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

const root = join(__dirname, "..", "..");
const [, ...sections] = readFileSync(join(root, "docs/runbooks.md"), "utf8").split(/^## /m);

it("docs/runbooks.md has a section for each problem, which begins with its meaning", () => {
  const found = sections.map((text) => text.split("\n\n").slice(0, 2));
  expect(found).toEqual([...Object.entries(clusterProblems), ...Object.entries(alertOnlyProblems)]);
});

it("the link to a section is the one that Markdown gives its heading", () => {
  expect(runbookOf("EtcdMemberDown")).toBe("docs/runbooks.md#etcdmemberdown");
});

it("every problem has a fix, in `status` and in its runbook", () => {
  const withFix = Object.entries(fixes).flatMap(([name, fix]) => (fix === "" ? [] : [name]));
  expect(withFix.sort()).toEqual(Object.keys(clusterProblems).sort());
  expect(sections.filter((text) => !/^- \*\*Fix:\*\* \S/m.test(text))).toEqual([]);
});

describe("alerts", () => {
  const namesIn = (file: ReturnType<typeof stackFile>, source: "all" | "hosts"): string[] =>
    alertsOf({ ...specOf(file), name: "prod" }, { source, runbooks: "" }).map(({ alert }) => alert);

  it("exist for every problem, in the order of the runbooks", () => {
    expect(namesIn(stackFile({}, { ingress: {} }), "all")).toEqual(
      Object.keys({ ...clusterProblems, ...alertOnlyProblems }),
    );
  });

  it("for kube-prometheus-stack leave out only what that chart has", () => {
    const names = namesIn(stackFile(), "hosts");
    expect(names).toEqual(expect.arrayContaining(["PodsStuck", "VolumeDiskMissing"]));
    expect(names).not.toContain("NodeNotReady");
  });
});
