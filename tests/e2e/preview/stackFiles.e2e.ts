import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import os from "node:os";
import path from "node:path";

import { checkout, openLab, type Lab } from "../../../lab/lab";
import type { Result } from "../../../lab/process";
import { encryptionSalt, pulumi } from "../../../lab/pulumi";
import { shortName } from "../../../lab/resourceNames";
import { dropState, stateResources } from "../../../lab/state";
import { furnishHome, withDownloadsAtHome } from "../../support/examplesHome";
import { hostKey } from "../../support/stackFile";
import { committedStackFiles, inputOf } from "../../support/stackFiles";
import { tenLines, tenMistakes } from "../../support/tenMistakes";

/** A stack without hosts: a preview must not contact any. */
const stack = "e2e-preview";
const folder = mkdtempSync(path.join(os.tmpdir(), "kubeadm-ha-preview-"));
const written = path.join(folder, "Pulumi.yaml");

/** No SSH agent listens there: asking it for a key would fail. */
const env = { HOME: folder, SSH_AUTH_SOCK: path.join(folder, "agent") };

beforeAll(() => furnishHome(folder));
afterAll(() => {
  rmSync(folder, { recursive: true });
  dropState(openLab(stack));
});

function run(lab: Lab, ...args: readonly string[]): Promise<Result> {
  return pulumi(lab, [...args, "--non-interactive", "--color", "never"], { timeout: 120, env });
}

describe.each(committedStackFiles("examples"))("%s", (file) => {
  it("has a preview that creates all resources, with the steps of every host", async () => {
    // A backup repository would need a secret.
    writeFileSync(written, withDownloadsAtHome(file).replace(/^ {2}backup: .*\n/m, ""));
    const { code, stdout, stderr } = await run(openLab(stack, written), "preview", "--json");
    expect([code, stderr]).toEqual([0, ""]);
    const { steps, changeSummary } = JSON.parse(stdout) as {
      steps: readonly { op: string; urn: string }[];
      changeSummary: Readonly<Record<string, number>>;
    };
    expect(changeSummary).toEqual({ create: steps.length });
    const names = steps.map(({ urn }) => shortName(urn.split("::").at(-1) ?? ""));
    const { controlPlanes, workers = [] } = inputOf(file);
    for (const { name } of [...controlPlanes, ...workers]) {
      for (const step of ["preflight", "prepare", "certificates", "join"]) {
        expect(names).toContain(`${name}-${step}`);
      }
    }
  });
});

describe("a stack file with ten problems", () => {
  it.each([
    ["preview", ["preview"]],
    ["up", ["up", "--yes", "--skip-preview"]],
  ])("makes %s fail with ten lines, no stack trace and no resource", async (_, args) => {
    mkdirSync(folder, { recursive: true });
    writeFileSync(written, tenMistakes);
    const lab = openLab(stack, written);
    const { code, stdout, stderr } = await run(lab, ...args);
    expect(code).not.toBe(0);
    const output = (stdout + stderr).split("\n").map((line) => line.trim());
    // Pulumi prints it during the run, and again at the end.
    const heading = `error: Pulumi.${stack}.yaml has 10 problems; nothing was changed:`;
    const begin = output.lastIndexOf(heading);
    expect(begin).toBeGreaterThan(0);
    expect(output.slice(begin + 1, begin + 12)).toEqual([...tenLines, ""]);
    for (const line of output)
      expect(line).not.toMatch(/^at |node_modules|\.ts:\d|Error:|exception/);
    // Pulumi registers the stack itself before the program starts.
    expect(stateResources(lab)).toBeLessThanOrEqual(1);
  });
});

describe("a stack file as people type it", () => {
  // The program only sees the text of the file that Pulumi reads by default.
  const file = path.join(checkout, `Pulumi.${stack}.yaml`);
  const input = (name: string): string =>
    readFileSync(path.join(checkout, "tests", "config", "inputs", `${name}.yaml`), "utf8");

  beforeAll(() => {
    appendFileSync(path.join(folder, ".ssh", "known_hosts"), `192.0.2.* ${hostKey("any")}\n`);
  });
  afterAll(() => rmSync(file, { force: true }));

  function preview(text: string, ...flags: readonly string[]): Promise<Result> {
    // With the salt the lab passes the file itself, not a copy.
    writeFileSync(file, `${text}encryptionsalt: ${encryptionSalt}\n`);
    return run(openLab(stack, file), "preview", ...flags);
  }

  it.each([
    ["both-spellings", [/workers: .*kubeadm-ha:workers \(line 4\) and as workers \(line 11\)/]],
    ["column-zero", [/protect: must be indented below `config:` \(line 10\)/]],
    ["comma", [/kubernetes\.cluster\.apiServer\.extraArgs.* in quotes/]],
    [
      "misspelled",
      [
        /kubernetes\.cluster\.apiserver: unknown key.*apiServer/,
        /kubernetes\.kubelet\.maxpods: unknown key.*maxPods/,
      ],
    ],
  ])("%s.yaml is refused", async (name, problems) => {
    const { code, stdout, stderr } = await preview(input(name));
    expect(code).not.toBe(0);
    const count = problems.length === 1 ? "a problem" : `${problems.length} problems`;
    expect(stdout + stderr).toContain(`Pulumi.${stack}.yaml has ${count}; nothing was changed:`);
    for (const problem of problems) expect(stdout + stderr).toMatch(problem);
  });

  it("defaults.yaml gives the same resources and inputs as a file without these values", async () => {
    const planOf = async (text: string): Promise<Record<string, unknown>> => {
      const { code, stdout, tail } = await preview(text, "--json");
      if (code !== 0) throw new Error(`the preview failed:\n${tail}`);
      // Each run writes the uploads into a temporary folder of its own. Pulumi compares their digests.
      const plan = stdout.replace(/"[^"]*\/prepare\.sh"/g, '"prepare.sh"');
      const { steps } = JSON.parse(plan) as {
        steps: readonly { urn: string; newState?: { inputs?: unknown } }[];
      };
      return Object.fromEntries(steps.map(({ urn, newState }) => [urn, newState?.inputs]));
    };
    const without = input("defaults").replace(/^ +(cluster|kubelet|workers):.*\n/gm, "");
    const plan = await planOf(input("defaults"));
    expect(Object.keys(plan).join()).toContain("cp3-join");
    expect(plan).toEqual(await planOf(without));
  });
});
