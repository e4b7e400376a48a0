import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { hookWarnings } from "../../../../config/checks/rules/hooks";
import { loadYaml } from "../../../../config/common/yaml";
import { specOf } from "../../../support/spec";
import { stackFile } from "../../../support/stackFile";
import { root } from "../../../support/stackFiles";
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
const warningsOf = (run: string) => hookWarnings(specOf(withHook(run)));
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

describe("the examples of the manual and of the schema", () => {
  const read = (file: string) => readFileSync(join(root, "docs", file), "utf8");
  const section = read("operate/applications.md")
    .split(/^## /m)
    .find((text) => text.startsWith("Your own conditions"))!;
  const scripts = new Set<string>();
  const collect = (value: any): void => {
    if (typeof value !== "object" || value === null) return;
    if (typeof value.run === "string") scripts.add(value.run);
    for (const example of value.run?.examples ?? []) scripts.add(example);
    Object.values(value).forEach(collect);
  };
  for (const [, yaml] of section.matchAll(/^```yaml\n(.*?)^```/gms)) collect(loadYaml(yaml!));
  for (const [, script] of section.matchAll(/^- \w+: `(.*)`$/gm)) scripts.add(script!);
  collect(JSON.parse(read("stack-file.schema.json")));

  /** As components/scripts/turns/user-commands.sh runs it. */
  function passes(script: string, kubectl: string): boolean {
    writeFileSync(join(folder, "kubectl"), `#!/bin/sh\n${kubectl}\n`, { mode: 0o755 });
    const env = { PATH: `${folder}:${path}` };
    return (
      spawnSync("bash", ["--norc", "-e", "-o", "pipefail", "-c", script], { env }).status === 0
    );
  }

  it("are all found", () => expect(scripts.size).toBeGreaterThanOrEqual(7));

  it.each([...scripts])("fail when kubectl fails, and get no warning: %s", (script) => {
    const healthy = `case "$*" in *json*) echo '{"items":[]}' ;; *ceph*) echo HEALTH_OK ;; esac`;
    expect(passes(script, healthy)).toBe(true);
    expect(passes(script, "echo 'connection refused' >&2; exit 1")).toBe(false);
    expect(passes(script, `${healthy}; exit 1`)).toBe(false);
    expect(warningsOf(script)).toEqual([]);
  });

  it("wait while the backup's Job exists", () => {
    const waiting = [...scripts].filter((script) => script.includes("job/backup"));
    expect(waiting.map((script) => passes(script, "echo job.batch/backup"))).toEqual([
      false,
      false,
    ]);
  });
});
