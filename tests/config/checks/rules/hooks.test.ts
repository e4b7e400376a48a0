import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { hookWarnings } from "../../../../config/checks/rules/hooks";
import { objectionText } from "../../../../config/common/failure";
import { loadYaml } from "../../../../config/common/yaml";
import { specOf } from "../../../support/spec";
import { stackFile } from "../../../support/stackFile";
import { problemsOf } from "../../problemLines";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-hooks-"));
const path = process.env["PATH"];
afterEach(() => (process.env["PATH"] = path));
afterAll(() => rmSync(folder, { recursive: true }));

const withHook = (run: string) =>
  stackFile(
    {},
    { kubernetes: { version: "1.37.2", rollout: { afterNode: [{ name: "a", run }] } } },
  );
const warningsOf = (run: string) => hookWarnings(specOf(withHook(run))).map(objectionText);
const typed = (yaml: string) => (loadYaml(yaml) as { run: string }).run;

it.each([
  ["if true; then", /bash cannot parse it: .*unexpected end of file/],
  ["true\n[[ a b ]]\n", /bash cannot parse it: .*conditional binary operator expected/],
  [typed('run: grep -q "build #1" log'), /matching `"'; .* where YAML ends a value/],
  ["true\nkubectl\u00A0get nodes\n", /its line 2 has a no-break space \(U\+00A0\); delete/],
  ["if true; then\n\u00A0\u00A0true\nfi\n", /its line 2 has a no-break space/],
  ["if\u00A0true; then\n  true\nfi\n", /cannot parse it: .*; its line 1 has a no-break space/],
  ["true\r\ntrue\r\n", /its line 1 has a carriage return/],
])("refuses %j", (run, message) => {
  const [problem, ...more] = problemsOf(withHook(run));
  expect(problem).toMatch(/^kubernetes\.rollout\.afterNode\[0\]\.run: /);
  expect(problem).toMatch(message);
  expect(more).toEqual([]);
});

it.each([
  typed("run: kubectl get nodes # all of them"),
  "shopt -s extglob\ncase $NODE in @(a|b)) true ;; esac\n",
  "cat <<END\ntext",
  "# a\u00A0note\necho Attention\u00A0!\nprintf 'Prêt\u00A0!'\n",
  "! test -e /a || exit 1\nif\n  ! test -e /b\nthen true; fi\n! test -e /c\n# done\n",
  "! test -e /a \\\n  || exit 1\ntrue\n",
])("accepts %j without a warning", (run) => {
  expect(warningsOf(run)).toEqual([]);
});

it.each([
  ["! test -e /a\ntrue\n", "ignores the result of a line that begins with `!`"],
  ["! kubectl get job/backup", "also passes when kubectl cannot reach the API"],
  [typed("run: >\n  # wait\n  kubectl get nodes\n"), "only a comment"],
  [typed("run: grep build\\ #1 log"), "YAML may have cut it"],
  ["true\njq '.a\u00A0== 1'\n", "its line 2 has a no-break space"],
])("warns of %j", (run, warning) => {
  expect(warningsOf(run)).toEqual([expect.stringContaining(warning)]);
});

it("runs nothing of a script", () => {
  const mark = join(folder, "ran");
  expect(problemsOf(withHook(`set +n\ntouch ${mark}\n: $(touch ${mark})\n`))).toEqual([]);
  expect(existsSync(mark)).toBe(false);
});

it("leaves the verdict to the hosts if this machine has no bash, or an old one", () => {
  process.env["PATH"] = folder;
  expect(warningsOf("if without; then")).toEqual([]);
  const old = '#!/bin/sh\nif [ "$2" = -c ]; then echo 3; else echo "bash: syntax error" >&2; fi\n';
  writeFileSync(join(folder, "bash"), old, { mode: 0o755 });
  expect(warningsOf("a |& b")).toEqual([expect.stringContaining("bash cannot parse it")]);
  rmSync(join(folder, "bash"));
});
