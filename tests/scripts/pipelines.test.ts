// The jobs of examples/pipelines in a real git repository, with stubs for npm, kubeadm-ha and Pulumi. `manual/team` has the real ones.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { parse } from "yaml";

import { attempt } from "../../lab/process";
import { planIdIn, runJob, type Platform, type Site } from "../support/pipelineJobs";
import { root } from "../support/stackFiles";

jest.setTimeout(60_000);

const examples = join(root, "examples", "pipelines");
const workflowOf = (platform: Platform) => readFileSync(join(examples, `${platform}.yaml`), "utf8");

/** It records its call with the backend's key. A command prints the file with its name, and ends with the status in NAME.status. */
const stub = `#!/bin/bash
cd "\${0%/*}"
[[ $1 != kubeadm-ha ]] || shift
[[ $1 == ci ]] || echo "$AWS_ACCESS_KEY_ID: $*" >>calls
cat "$1" 2>/dev/null
exit "$(cat "$1.status" 2>/dev/null || echo 0)"`;

let top: string;
const inStubs = (name: string) => join(top, "stubs", name);
const calls = () => readFileSync(inStubs("calls"), "utf8").split("\n").filter(Boolean);
const runs = () => calls().filter((call) => call.includes(": up "));

function git(folder: string, ...args: string[]): void {
  const identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
  execFileSync("git", ["-C", join(top, folder), ...identity, ...args], { stdio: "pipe" });
}

const merge = () => git("origin", "commit", "--allow-empty", "--message", "Change");

function answer(command: string, text: string, status = 0): void {
  writeFileSync(inStubs(command), text);
  writeFileSync(inStubs(`${command}.status`), String(status));
}

function planned(text: string, needsApproval?: string[], refusals: object[] = []): void {
  const plan = { cluster: "prod", actions: [{ text }], needsApproval, warnings: [], refusals };
  answer("plan", JSON.stringify({ version: 1, plans: [plan] }), refusals.length);
}

beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), "kubeadm-ha-pipelines-"));
  mkdirSync(join(top, "stubs"));
  writeFileSync(inStubs("calls"), "");
  for (const name of ["npm", "npx", "pulumi"]) writeFileSync(inStubs(name), stub, { mode: 0o755 });
  cpSync(join(examples, "cluster.sh"), join(top, "origin", "ci", "cluster.sh"));
  git("origin", "init");
  git("origin", "add", "--all");
  merge();
  git(".", "clone", "origin", "checkout");
});

afterEach(() => rmSync(top, { recursive: true }));

describe.each(["github", "gitlab"] as const)("on %s", (platform) => {
  const site: Site = {
    platform,
    workflow: workflowOf(platform),
    variables: {
      PULUMI_BACKEND_URL: "s3://state",
      PULUMI_CONFIG_PASSPHRASE: "passphrase",
      AWS_ACCESS_KEY_ID: "reader",
      AWS_SECRET_ACCESS_KEY: "secret",
    },
    ofEnvironment: { AWS_ACCESS_KEY_ID: "writer" },
    bash: (script, env) =>
      attempt("bash", ["-c", script], {
        cwd: join(top, "checkout"),
        env: { ...env, PATH: `${join(top, "stubs")}:${process.env["PATH"]}` },
      }),
  };

  it.each([0, 1])("a plan with the status %i is posted as it is", async (code) => {
    const text = "- restart `a&b=c` $(exit 9) \"'\n";
    answer("plan", text, code);
    expect(await runJob(site, "plan")).toMatchObject({ code, comments: [text] });
    expect(calls()).toEqual(["reader: plan --markdown --stack prod"]);
  });

  it("a plan that has failed is posted as such", async () => {
    answer("plan", "", 2);
    const comments = [expect.stringContaining("The plan has failed")];
    expect(await runJob(site, "plan")).toMatchObject({ code: 2, comments });
  });

  it("a run that needs no approval begins at once", async () => {
    planned("add the worker w3", []);
    const output = expect.stringContaining("  add the worker w3\n");
    expect(await runJob(site, "apply")).toMatchObject({ code: 0, output });
    expect(runs()).toEqual(["writer: up --stack prod --yes --skip-preview --non-interactive"]);
  });

  it("shows what a run loses before it asks for an approval", async () => {
    const losses = ["all changes since the snapshot", "the data of all local volumes on w1"];
    const actions = [{ text: "restore etcd" }];
    const plan = { actions, losses, needsApproval: ["restores"], warnings: [], refusals: [] };
    answer("plan", JSON.stringify({ version: 1, plans: [{ cluster: "prod", ...plan }] }));
    expect((await runJob(site, "apply")).output).toContain(
      `  restore etcd\nIt loses\n  ${losses.join("\n  ")}\n`,
    );
  });

  it("a run that has failed does not look as if it waited for an approval", async () => {
    planned("add the worker w3", []);
    answer("up", "", 3);
    expect(await runJob(site, "apply")).toMatchObject({ code: 1 });
  });

  it.each(["erases", "restores", "interrupts"])("a run that %s needs an approval", async (why) => {
    planned("do harm", [why]);
    const asked = await runJob(site, "apply");
    expect(asked.output).toContain(`This run ${why}, so it needs an approval`);
    expect(runs()).toEqual([]);
    const id = planIdIn(asked);
    expect(readFileSync(join(top, "checkout", "plan.env"), "utf8")).toBe(`PLAN_ID=${id}\n`);
    expect(await runJob(site, "apply", id)).toMatchObject({ code: 0 });
    expect(runs()).toHaveLength(1);
  });

  it("an approval does not count for another plan", async () => {
    planned("drain and erase w1", ["erases"]);
    const id = planIdIn(await runJob(site, "apply"));
    planned("drain and erase w1 and w2", ["erases"]);
    const again = await runJob(site, "apply", id);
    expect(again.output).toContain("The approval is for another plan");
    expect(planIdIn(again)).not.toBe(id);
    expect(runs()).toEqual([]);
  });

  it("an approval counts neither for an older commit, nor for the next one", async () => {
    planned("drain and erase w1", ["erases"]);
    const id = planIdIn(await runJob(site, "apply"));
    merge();
    const output = expect.stringContaining("is not the newest commit of the default branch");
    expect(await runJob(site, "apply", id)).toMatchObject({ code: 1, output });
    git("checkout", "pull");
    expect(planIdIn(await runJob(site, "apply", id))).not.toBe(id);
    expect(runs()).toEqual([]);
  });

  it.each([
    ["is refused", () => planned("", [], [{ problem: "too far", fix: "less" }]), "too far"],
    ["has failed", () => answer("plan", "", 2), ""],
    ["is of a release without needsApproval", () => planned("drain and erase w1"), "null"],
  ])("no run begins if the plan %s", async (_, prepare, said) => {
    prepare();
    const { code, output } = await runJob(site, "apply");
    expect([0, 3]).not.toContain(code);
    expect(output).toContain(said);
    expect(runs()).toEqual([]);
  });

  it.each([
    [0, 0, 0],
    [1, 0, 1],
    [0, 2, 2],
  ])("after drift's %i and status's %i, the check ends with %i", async (drift, status, code) => {
    answer("drift", "", drift);
    answer("status", "", status);
    expect(await runJob(site, "check")).toMatchObject({ code });
    expect(calls()).toEqual([
      "reader: drift --stack prod",
      "reader: status --wait 5m --stack prod",
    ]);
  });

  it("the monthly job makes a backup, installs all updates, and checks the cluster and the backup", async () => {
    expect(await runJob(site, "patch")).toMatchObject({ code: 0 });
    expect(calls()).toEqual([
      "reader: status --wait 5m --stack prod",
      "reader: backup --stack prod",
      "reader: maintenance --packages --yes --stack prod",
      "reader: status --wait 5m --stack prod",
      "reader: backup rehearse --stack prod",
    ]);
  });

  it("the monthly job leaves a degraded cluster alone", async () => {
    answer("status", "", 1);
    expect(await runJob(site, "patch")).toMatchObject({ code: 1 });
    expect(calls()).toEqual(["reader: status --wait 5m --stack prod"]);
  });

  it("the monthly job patches no host without a backup", async () => {
    answer("backup", "", 1);
    expect(await runJob(site, "patch")).toMatchObject({ code: 1 });
    expect(calls().join()).not.toContain("maintenance");
  });

  it("the monthly job fails if the maintenance stops", async () => {
    answer("maintenance", "", 1);
    expect(await runJob(site, "patch")).toMatchObject({ code: 1 });
  });
});

it("each schedule of GitHub's workflow starts one job", () => {
  const { on, jobs } = parse(workflowOf("github"));
  expect([jobs.check.if, jobs.patch.if]).toEqual(
    on.schedule.map(({ cron }: { cron: string }) => `github.event.schedule == '${cron}'`),
  );
});

it("no pipeline makes a plan for a fork, or puts an expression into a command", () => {
  const { on, jobs } = parse(workflowOf("github"));
  expect(Object.keys(on)).toEqual(["pull_request", "push", "workflow_dispatch", "schedule"]);
  expect(jobs.plan.if).toContain("pull_request.head.repo.full_name == github.repository &&");
  const commands = Object.values<any>(jobs).flatMap(({ steps }) =>
    steps.map(({ run }: any) => run),
  );
  expect(commands.join("\n")).not.toContain("${{");
  expect(parse(workflowOf("gitlab")).plan.rules).toEqual([
    { if: expect.stringContaining("&& $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID &&") },
  ]);
});
