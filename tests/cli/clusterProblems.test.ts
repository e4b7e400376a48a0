import { readFileSync } from "node:fs";
import { join } from "node:path";

import {
  clusterProblems,
  alertOnlyProblems,
  runbookOf,
} from "../../cli/commands/status/clusterProblems";

const root = join(__dirname, "..", "..");
const [, ...sections] = readFileSync(join(root, "docs/runbooks.md"), "utf8").split(/^## /m);

it("docs/runbooks.md has a section for each problem, which begins with its meaning", () => {
  const found = sections.map((text) => text.split("\n\n").slice(0, 2));
  expect(found).toEqual([...Object.entries(clusterProblems), ...Object.entries(alertOnlyProblems)]);
});

it("the link to a section is the one that Markdown gives its heading", () => {
  expect(runbookOf("EtcdMemberDown")).toBe("docs/runbooks.md#etcdmemberdown");
});
