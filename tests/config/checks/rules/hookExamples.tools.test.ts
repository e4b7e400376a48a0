// Runs the example hooks, some of which use jq, with a stub for kubectl.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { hookWarnings } from "../../../../config/checks/rules/hooks";
import { loadYaml } from "../../../../config/common/yaml";
import { specOf } from "../../../support/spec";
import { stackFile } from "../../../support/stackFile";
import { root } from "../../../support/stackFiles";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-hooks-"));
const path = process.env["PATH"];
afterAll(() => rmSync(folder, { recursive: true }));

const withHook = (run: string) =>
  stackFile(
    {},
    { kubernetes: { version: "1.37.2", rollout: { afterNode: [{ name: "a", run }] } } },
  );
const warningsOf = (run: string) => hookWarnings(specOf(withHook(run)));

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
