import { cpSync, readFileSync, truncateSync } from "node:fs";
import path from "node:path";

import { clusterStatus } from "../../../lab/pulumi";
import { readStack } from "../../../lab/stack";
import { dropState, stateDirectory, stateFile, stateResources } from "../../../lab/state";
import { nodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { Reader } from "../support/manual/reader";
import { tasks } from "../support/manual/tasks";
import { withoutVersionWarnings } from "../support/messages/versionWarnings";
import { forgetWritten, write, written } from "../support/restore/workload";
import { Project } from "../support/suite/project";
import { controlPlanes } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { lab } = stacked;
// The state stays in the lab's backend, where the next scenarios find the cluster.
const project = new Project({ PULUMI_BACKEND_URL: `file://${stateDirectory(lab)}` });
const reader = new Reader(project, stacked);
const allNodes = [...controlPlanes, "w1"];

/** What `kubeadm-ha backup` has created. */
const backup = { snapshot: "", folder: "" };

/** The words in each line of a table. */
const rowsOf = (table: string): string[][] =>
  table
    .trim()
    .split("\n")
    .map((line) => line.split(/ {2,}/));

const expectMaxPods = (pods: number): Promise<void> =>
  eventually(30, async () =>
    expect(await stacked.kubectl("get nodes -o jsonpath='{.items[*].status.capacity.pods}'")).toBe(
      allNodes.map(() => pods).join(" "),
    ),
  );

/** Gives the project the files that `init` would have written for the suite's cluster. */
function writeProject(): void {
  const runtime = "runtime: { name: nodejs, options: { typescript: false } }";
  project.write("Pulumi.yaml", `name: kubeadm-ha\nmain: index.js\n${runtime}\n`);
  project.write("index.js", 'module.exports = require("kubeadm-ha").clusterFromStackFile();\n');
  project.write(reader.stackFile, readFileSync(lab.stackFile, "utf8"));
  const { privateKeyFile, knownHosts } = readStack(lab);
  for (const file of [privateKeyFile, knownHosts]) {
    cpSync(file, path.join(project.folder, path.relative(lab.root, file)));
  }
}

beforeAll(async () => {
  await project.packInClone();
  await stacked.ensureCluster();
  await forgetWritten(stacked);
  // The first backups may still be running.
  await clusterStatus(lab, ["--wait", "3m"]);
});

afterAll(async () => {
  project.remove();
  await forgetWritten(stacked);
});

describe("getting-started.md", () => {
  it("installs the package", async () => {
    const { folder, init, install, forbid, help } = tasks.install();
    // The project's folder exists, and has another name.
    const there = folder
      .replace("mkdir", "mkdir -p")
      .replace(/\.\.\/[\w-]+/g, `../${path.basename(project.folder)}`);
    expect(await reader.run(there, init, install, forbid, help)).toMatch(/^ {2}init /m);
  });

  it("selects the stack, and lists its hosts", async () => {
    writeProject();
    const { select, inventory } = tasks.conventions();
    const printed = await reader.run(select, inventory);
    for (const name of ["lb", ...allNodes]) expect(printed).toContain(stacked.addressOf(name));
  });

  it("checks the cluster, and gives kubectl access to it", async () => {
    const steps = tasks.create();
    await reader.healthy(steps.status);
    await reader.run(steps.kubeconfig);
    const [, ...rows] = rowsOf(await reader.run(steps.nodes));
    expect(rows.map((row) => row.slice(0, 2))).toEqual(allNodes.map((name) => [name, "Ready"]));
  });
});

describe("changing-settings.md", () => {
  it("shows what validate says about a mistake", async () => {
    const { settings, validate, mistake } = tasks.changeSetting();
    reader.addSettings(settings.replace("maxPods", "maxPod"));
    const { code, stderr } = await reader.attempt(validate);
    reader.removeSetting("kubernetes", "kubelet", "maxPod");
    const anyLine = (text: string): string => text.replace(/line \d+:/g, "line N:");
    expect(code).toBe(1);
    expect(anyLine(stderr)).toContain(anyLine(reader.own(mistake)));
  });

  it("checks an edit, and shows its plan", async () => {
    const { settings, validate, validateInCi, valid, plan, planned } = tasks.changeSetting();
    reader.addSettings(settings);
    for (const command of [validate, validateInCi])
      expect(await reader.run(command)).toContain(reader.own(valid));
    // The page's cluster has a second worker.
    expect(withoutVersionWarnings(await reader.run(plan))).toBe(
      `${planned.replace(", w1 and w2", " and w1")}\n`,
    );
  });

  it("applies the edit", async () => {
    const { up, status } = tasks.changeSetting();
    await reader.run(up);
    await reader.healthy(status);
    await expectMaxPods(200);
  });
});

describe("etcd.md", () => {
  it("shows the members, and defragments them", async () => {
    const { members, defragment } = tasks.etcdMembers();
    const [columns = [], ...rows] = rowsOf(await reader.run(members));
    const column = (name: string): unknown[] => rows.map((row) => row[columns.indexOf(name)]);
    expect(column("STATE")).toEqual(["healthy", "healthy", "healthy"]);
    expect(column("ROLE").sort()).toEqual(["follower", "follower", "leader"]);
    const printed = await reader.run(`${defragment} --yes`);
    for (const name of controlPlanes)
      expect(printed).toMatch(new RegExp(`^${name}: \\d+ MiB before, \\d+ MiB now$`, "m"));
  });

  it("defines a function etcdctl, which lists the members and counts the objects", async () => {
    const { member, define, try: tryIt } = tasks.etcdctl();
    const table = await reader.run(member, define, tryIt);
    for (const name of controlPlanes) expect(table).toContain(`${stacked.addressOf(name)}:2379`);
    // etcd has the Nodes under their former name.
    expect(await reader.run(member, define, tasks.countObjects().count)).toMatch(/^ *4 minions$/m);
  });
});

describe("certificates.md", () => {
  it("shows when the certificates expire", async () => {
    const printed = await reader.run(tasks.checkCertificates().expiration);
    expect(printed).toMatch(/^apiserver +\w+ \d+, \d{4} /m);
  });

  it("issues a kubeconfig that has the rights of its binding, and no others", async () => {
    const { issue, wrote, bind, try: tryIt } = tasks.personalKubeconfig();
    expect(await reader.run(issue)).toContain(wrote);
    expect((await reader.attempt(tryIt)).stderr).toContain("Forbidden");
    const [binding] = (await reader.run(bind)).split(" ");
    await eventually(20, () => reader.run(tryIt)).finally(() =>
      stacked.kubectl(`delete ${binding}`),
    );
  });
});

it("damaged-nodes.md finds no drift", async () => {
  expect(await reader.run(tasks.findDrift().drift)).toMatch(
    /^5 hosts without drift\n\d+ objects without drift\n$/,
  );
});

it("maintenance.md goes through the hosts, and leaves nothing waiting", async () => {
  const { before, maintain, lastLine, after } = tasks.maintain();
  await reader.healthy(before);
  const printed = await reader.run(`${maintain} --yes`);
  for (const name of ["lb", ...allNodes])
    expect(printed).toMatch(new RegExp(`^${name}: (nothing to do|back in service)`, "m"));
  expect(printed.trimEnd().split("\n").at(-1)).toBe(lastLine);
  expect(await reader.healthy(after)).not.toContain("this waits for");
});

describe("backups.md and disaster-recovery.md", () => {
  it("makes a backup, and tests it", async () => {
    await write(stacked, "deleted-by-mistake");
    const printed = await reader.run(tasks.makeBackup().backup);
    backup.snapshot = /^created the snapshot (\S+)/m.exec(printed)?.[1] ?? "";
    backup.folder = /^saved .* in (\S+): /m.exec(printed)?.[1] ?? "";
    expect(backup.snapshot).toMatch(/\.db$/);
    expect(`${path.dirname(backup.folder)}/`).toBe(reader.own(tasks.importState().folder));

    const { rehearse, restorable } = tasks.testBackup();
    const tested = await reader.run(rehearse);
    expect(tested).toContain(restorable);
    expect(tested).toMatch(/^ +\d+ configmaps$/m);
  });

  it("goes back to the snapshot", async () => {
    await forgetWritten(stacked);
    await write(stacked, "later");
    const { list, restore } = tasks.goBack();
    expect(await reader.run(list)).toContain(backup.snapshot);
    await reader.run(`${restore.replace(/\S+\.db/, backup.snapshot)} --yes`);
    expect(await written(stacked)).toEqual(["deleted-by-mistake"]);
  });

  // The same run takes the setting back, so the cluster is as this scenario has found it.
  it("replaces a lost state with the backup's copy, which is older than the restore", async () => {
    const uids = async (): Promise<string[]> =>
      [...(await nodes(stacked)).values()].map(({ uid }) => uid);
    const before = await uids();
    reader.removeSetting("kubernetes", "kubelet", "maxPods");
    dropState(lab);

    const steps = tasks.importState();
    project.write(steps.file, project.read(path.join(backup.folder, "state.json")));
    await reader.run(steps.create, steps.import, steps.up);
    expect(await uids()).toEqual(before);
    expect(await written(stacked)).toEqual(["deleted-by-mistake"]);
    await expectMaxPods(110);
  });
});

describe("the copies of the state in backups.md and disaster-recovery.md", () => {
  it("exports the state", async () => {
    const command = tasks.saveState().export;
    const file = /--file (\S+)/.exec(command)?.[1];
    const { deployment } = JSON.parse(await reader.run(`${command} >&2`, `cat ${file}`));
    expect(deployment.resources).toHaveLength(stateResources(lab));
  });

  it("repairs a damaged state from Pulumi's history", async () => {
    const { list, copy, check } = tasks.stateFromHistory();
    const inLab = (command: string): string => command.replaceAll("~/", `${stateDirectory(lab)}/`);
    const resources = stateResources(lab);
    const [newest = ""] = (await reader.run(inLab(list))).split("\n");
    const number = /-(\d+)\.checkpoint\.json$/.exec(newest)?.[1] ?? "";
    expect(number).not.toBe("");

    truncateSync(stateFile(lab), 1000);
    expect((await reader.attempt(check)).code).not.toBe(0);
    expect(await reader.run(inLab(copy).replace("NUMBER", number), check)).toContain(
      `Current stack resources (${resources})`,
    );
  });
});

it("changing-settings.md says that the next run restarts nothing", async () => {
  const { plan, gentle } = tasks.readPlan();
  expect(withoutVersionWarnings(await reader.run(plan))).toBe(
    `This run will\n  ${gentle}, and erase nothing\n`,
  );
});

it("operations.md finds the cluster healthy, and tests it with pods", async () => {
  const { status, probe, passed } = tasks.checkCluster();
  await reader.healthy(status);
  const printed = await reader.run(probe);
  expect(printed).toMatch(new RegExp(`^${lab.stack} is healthy `));
  expect(printed).toMatch(new RegExp(`^ {2}probe +${passed}$`, "m"));
});
