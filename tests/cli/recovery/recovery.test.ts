// `kubeadm-ha replace` and `kubeadm-ha restore` with a real stack file. Hosts, the preview and the runs are played.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { dump, load } from "js-yaml";

import { shownPlans } from "../../../cli/commands/plan/command";
import { createProgram } from "../../../cli/program";
import { runPulumi } from "../../../cli/shared/project/pulumi";
import { pulumiUp } from "../../../cli/shared/project/pulumiUp";
import { readStack } from "../../../cli/shared/project/stack";
import { fingerprint } from "../../../cli/shared/setup/hostKeys";
import { preflight } from "../../../cli/shared/setup/preflight";
import { restoreId } from "../../../components/state/restoreProgress";
import { validate } from "../../../config/checks/validate";
import { Failure } from "../../../config/common/failure";
import { recordOf, settingsType } from "../../../config/settings/settingsRecord";
import type { HighlyAvailableClusterArgs, RestoreArgs, WorkerArgs } from "../../../library/args";
import { exportedSteps } from "../../support/exportedSteps";
import { agent, hostKey, stackFile, type Shape } from "../../support/stackFile";
import { fakeTerminal } from "../../support/terminal";

/** What is at a host's address, if not its installation. */
let machines: Record<string, "silent" | "reinstalled">;
let hasQuorum: boolean;
/** The revision of each member's data. */
let revisions: Record<string, number>;
/** The hosts that were asked whether etcd has quorum. */
let quorumQuestions: string[];
let events: string[];
let applied: Record<string, Record<string, string>>;
/** The state's record of the settings, if a program passes them as arguments. */
let record: object | undefined;
let history: object[];
let printed: string;
/** The settings of each run. */
let runs: any[];

const snapshots = { cp1: "20270301T080000Z-cp1-r40.db", cp3: "20270301T100000Z-cp3-r47.db" } as any;
const newKey = hostKey("new");

function mockAnswer(host: string, step: string): string {
  if (machines[host] !== undefined)
    throw new Failure("cannot connect", {
      code: machines[host] === "silent" ? "unreachable" : "login-failed",
    });
  if (step === "read-identity") return `\u001emarker\ncluster=c1\nname=${host}\n`;
  if (step === "list-etcd-members") quorumQuestions.push(host);
  if (step === "list-etcd-members") return hasQuorum ? "status 192.168.1.21 healthy - -\n" : "";
  if (step === "list-backups") return snapshots[host] ? `${host} ${snapshots[host]} 4096\n` : "";
  if (step === "inspect-etcd-data") return `${host} member intact ${revisions[host] ?? 50}\n`;
  events.push(`${step} on ${host}`);
  return "warning the disk is nearly full\tmake room\na.db\n";
}

jest.mock("../../../cli/shared/project/pulumi");
jest.mock("../../../cli/shared/project/pulumiUp");
jest.mock("../../../cli/shared/setup/preflight");
jest.mock("../../../cli/commands/plan/command", () => ({
  ...jest.requireActual("../../../cli/commands/plan/command"),
  shownPlans: jest.fn(),
}));
jest.mock("../../../cli/shared/hosts/stackHosts", () => ({
  StackHosts: class {
    lock = async () => ({ holder: "ada" });
    run = async (host: string, step: string) => mockAnswer(host, step);
  },
}));
jest.mock("../../../cli/shared/setup/connections", () => ({
  Connections: class {
    scan = async () => newKey;
    run = async (_: unknown, { host }: any) => ({
      code: 0,
      stdout: `kubeadm-ha: address ${host}/24 eth0\n`,
    });
  },
}));
jest.mock("../../../config/sources/sshAgent", () => ({
  ...jest.requireActual("../../../config/sources/sshAgent"),
  isSshAgentDead: async () => false,
}));
process.env["SSH_AUTH_SOCK"] ??= "/nowhere";

const [checkout, folder] = [process.cwd(), mkdtempSync(path.join(tmpdir(), "kubeadm-ha-lost-"))];
beforeAll(() => process.chdir(folder));
afterAll(() => (process.chdir(checkout), rmSync(folder, { recursive: true })));

const file = "Pulumi.prod.yaml";
const text = () => readFileSync(file, "utf8");
const config = (): any => (load(text()) as any).config;

function withCluster(shape: Partial<Shape> = {}): void {
  const settings: any = stackFile(shape, agent);
  if (shape.etcd) settings.etcd.checksumsFile = path.join(checkout, settings.etcd.checksumsFile);
  writeFileSync(file, `# Ours.\n${dump({ config: settings }, { lineWidth: -1 })}`);
  for (const { name, address } of [...settings.controlPlanes, ...settings.workers]) {
    applied[`${name}-teardown`] = {
      HOST_NAME: name,
      GENERATION: "1",
      ROLE: name.startsWith("w") ? "worker" : "control-plane",
    };
    applied[`${name}-preflight`] = { CLUSTER_ID: "c1", GENERATION: "1" };
    applied[`${name}-join`] = { ADDRESS: address, GENERATION: "1" };
  }
}

beforeEach(() => {
  [machines, hasQuorum, revisions, events, applied, history, printed, runs] = [
    {},
    true,
    {},
    [],
    {},
    [],
    "",
    [],
  ];
  [quorumQuestions, record] = [[], undefined];
  writeFileSync("Pulumi.yaml", "name: infra\n");
  withCluster();
  jest.spyOn(process.stdout, "write").mockImplementation((more) => Boolean((printed += more)));
  fakeTerminal();
  jest.mocked(preflight).mockResolvedValue({ problems: [], warnings: [] });
  jest
    .mocked(shownPlans)
    .mockResolvedValue([
      { cluster: "prod", actions: [], needsApproval: [], warnings: [], refusals: [] },
    ]);
  jest.mocked(runPulumi).mockImplementation(async (args) => {
    if (args[1] === "history") return JSON.stringify(history);
    if (args[0] === "config") {
      const values = Object.entries((load(readFileSync(args.at(-1)!, "utf8")) as any).config);
      return JSON.stringify(
        Object.fromEntries(
          values.map(([key, value]) => [`infra:${key}`, { value: JSON.stringify(value) }]),
        ),
      );
    }
    const exported = JSON.parse(exportedSteps(applied));
    const [{ urn: parent }] = exported.deployment.resources;
    const outputs = { settings: JSON.stringify(record) };
    if (record)
      exported.deployment.resources.push({
        urn: `${parent}-settings`,
        parent,
        type: settingsType,
        outputs,
      });
    return JSON.stringify(exported);
  });
  jest.mocked(pulumiUp).mockImplementation(async (_stack, _holder, flags) => {
    events.push("up");
    runs.push(config());
    history = [
      {
        kind: "update",
        result: "succeeded",
        endTime: "2027-03-01T11:00:00Z",
        message: flags?.at(-1),
      },
    ];
    hasQuorum = true;
    return true;
  });
});
afterEach(() => jest.restoreAllMocks());

async function run(line: string): Promise<void> {
  const words = line.split(" ");
  await createProgram(words.slice(0, 1)).parseAsync([...words, "-s", "prod"], { from: "user" });
}

async function refusal(line: string): Promise<string> {
  const before = text();
  const message = await run(line).then(
    () => "it has succeeded",
    (error) => error.message,
  );
  expect([events, text()]).toEqual([[], before]);
  return message;
}

describe("replace", () => {
  const named = `--host-key ${fingerprint(newKey)} --yes`;

  it("takes a snapshot, and changes only the entry's machine", async () => {
    machines = { cp2: "silent" };
    const before = text();
    await run(`replace cp2 --with root@192.168.1.24 ${named}`);
    expect(events).toEqual(["backup on cp1", "up"]);
    const entry = `${newKey}\n        user: root\n      generation: 2`;
    expect(text()).toBe(before.replace("1.22", "1.24").replace(hostKey("cp2"), entry));
    expect(preflight).toHaveBeenLastCalledWith(
      expect.anything(),
      expect.anything(),
      expect.anything(),
      ["cp2"],
    );
  });

  it("passes over other lost members, which would stop the run, and says what they need", async () => {
    withCluster({ workers: 2 });
    machines = { cp2: "reinstalled", w1: "reinstalled", w2: "silent" };
    await run(`replace cp2 --host-key ${fingerprint(newKey)} --yes`);
    expect(runs[0].workers.map((entry: any) => entry.maintenance)).toEqual([true, undefined]);
    expect(printed).toContain("if it is lost, run `kubeadm-ha replace w1");
    await run("replace w1 --remove --yes");
    expect(runs[1].workers[0]).toMatchObject({ gone: true });
    expect(runs[1].workers[0]).not.toHaveProperty("maintenance");
  });

  it("shows the snapshot's warnings", async () => {
    machines = { w1: "reinstalled" };
    const stderr = fakeTerminal();
    await run(`replace w1 ${named}`);
    expect(stderr()).toContain("warning: the disk is nearly full");
    expect(printed).toContain("created the snapshot a.db on cp1\n\n");
  });

  it("continues a failed run when the new machine has the marker, and then has nothing to do", async () => {
    machines = { w1: "reinstalled" };
    jest.mocked(pulumiUp).mockResolvedValueOnce(false);
    await expect(run(`replace w1 ${named}`)).rejects.toThrow("run this command again");
    machines = {};
    await run(`replace w1 ${named}`);
    await run(`replace w1 ${named}`);
    expect(runs.map(({ workers }) => workers[0].generation)).toEqual([2]);
    expect(printed).toMatch(/w1 has been replaced; nothing was changed.\n$/);
  });

  it.each<[string, () => unknown, string, number]>([
    ["no step has run", () => {}, "", 2],
    ["no step has run on a host that was gone", () => delete applied["w1-preflight"], "", 2],
    ["the preflight has run", () => (applied["w1-preflight"]["GENERATION"] = "2"), "", 3],
    ["another machine is named", () => {}, " --with 192.168.1.24", 3],
  ])(
    "repeated before the marker, raises the generation only if needed: %s",
    async (_, meanwhile, more, generation) => {
      machines = { w1: "reinstalled" };
      jest.mocked(pulumiUp).mockResolvedValueOnce(false);
      await expect(run(`replace w1 ${named}`)).rejects.toThrow("run this command again");
      meanwhile();
      [events, printed] = [[], ""];
      jest.mocked(preflight).mockClear();
      await run(`replace w1 ${named}${more}`);
      expect(runs.map(({ workers }) => workers[0].generation)).toEqual([generation]);
      expect(events).toEqual(["backup on cp1", "up"]);
      expect(preflight).toHaveBeenCalledTimes(1);
    },
  );

  it("asks about an unknown key in a terminal", async () => {
    machines = { w1: "reinstalled" };
    const asked = fakeTerminal("n\n");
    expect(await refusal("replace w1")).toContain("not confirmed");
    expect(printed).toContain(fingerprint(newKey));
    expect(asked()).toContain("Is it the same?");
  });

  it("changes nothing in a dry run", async () => {
    machines = { w1: "reinstalled" };
    expect(await refusal("replace w1 --dry-run")).toBe("it has succeeded");
    expect(printed).toContain("  workers.w1.generation: 2\n");
  });

  it.each([
    ["w1", "workers", ["w2"]],
    ["cp2", "controlPlanes", ["cp1", "cp2 gone", "cp3"]],
  ])("removes %s, and keeps an entry that etcd's count needs", async (host, list, names) => {
    machines = { [host]: "silent" };
    await run(`replace ${host} --remove --yes`);
    expect(runs[0][list]).toContainEqual(expect.objectContaining({ name: host, gone: true }));
    expect(config()[list].map(({ name, gone }: any) => (gone ? `${name} gone` : name))).toEqual(
      names,
    );
    await run(`replace ${host} --remove --yes`);
  });

  it.each<[typeof machines, string, string]>([
    [{}, "w1 --yes", "w1 answers, and has this cluster's marker"],
    [{}, `w1 --with 192.168.1.24 ${named}`, "w1 answers, and has this cluster's marker"],
    [{}, "w1 --remove --yes", "w1 answers, and has this cluster's marker"],
    [{}, "w9 --yes", "prod has no host w9"],
    [{ w1: "silent" }, "w1 --yes", "no machine answers at the address of w1"],
    [{ w1: "silent" }, "w1 --remove", "add --yes"],
    [{ w1: "reinstalled" }, "w1 --yes", `add --host-key ${fingerprint(newKey)}`],
    [{ w1: "reinstalled" }, "w1 --yes --host-key SHA256:other", "not the one that you have named"],
    [{ cp1: "reinstalled", cp2: "silent", cp3: "silent" }, `cp1 ${named}`, "kubeadm-ha restore"],
  ])("with %j, refuses `%s`", async (lost, line, message) => {
    machines = lost;
    expect(await refusal(`replace ${line}`)).toContain(message);
  });

  it("refuses without quorum, and a machine that fails the checks", async () => {
    [machines, hasQuorum] = [{ cp1: "reinstalled" }, false];
    expect(await refusal(`replace cp1 ${named}`)).toContain("etcd has no quorum");
    hasQuorum = true;
    jest.mocked(preflight).mockResolvedValue({ problems: ["cp1: too small"], warnings: [] });
    expect(await refusal(`replace cp1 ${named}`)).toContain("cp1: too small");
  });
});

describe("restore", () => {
  const loseTwo = () => ([machines, hasQuorum] = [{ cp1: "silent", cp2: "silent" }, false]);

  it("goes back to the newest snapshot, leaves the file as it was, and does so once", async () => {
    const before = text();
    await run("restore latest --yes");
    const section = { from: snapshots.cp3, host: "cp3", evenIfHealthy: true };
    expect(runs.map(({ restore }) => restore)).toEqual([
      expect.objectContaining(section),
      undefined,
    ]);
    expect(text()).toBe(before);
    await run("restore latest --yes");
    expect(runs).toHaveLength(2);
    await run("restore latest --yes --again");
    await run(`restore ${snapshots.cp1} --yes`);
    expect(runs.slice(2).map(({ restore }) => restore?.host)).toEqual([
      "cp3",
      undefined,
      "cp1",
      undefined,
    ]);
  });

  it("proposes the last member, gives the silent ones up, and says what is left", async () => {
    loseTwo();
    machines["w1"] = "silent";
    const asked = fakeTerminal("y\n");
    await run("restore");
    expect(asked()).toContain("Keep cp1 and cp2 switched off");
    expect(printed).toContain(
      "It recovers by itself, and loses nothing, when 2 of cp1, cp2, cp3 run",
    );
    expect(runs[0].restore).toEqual({ from: "member", host: "cp3", reason: expect.any(String) });
    expect(config()).toMatchObject({
      controlPlanes: [{ gone: true }, { gone: true }, { name: "cp3" }],
      workers: [{ maintenance: true }, { name: "w2" }],
    });
    expect(printed).toContain("give it a machine: kubeadm-ha replace cp2 --stack prod");
  });

  it("restores again if etcd has lost its quorum since, and asks for that once", async () => {
    await run("restore latest --yes");
    loseTwo();
    quorumQuestions = [];
    await run("restore --dry-run");
    expect(printed).toContain("etcd has no quorum.");
    expect(quorumQuestions).toEqual(["cp3"]);
  });

  it("proposes a snapshot that is newer than the last member", async () => {
    loseTwo();
    revisions = { cp3: 45 };
    await run("restore --dry-run");
    expect(printed).toContain(`restore: { from: ${snapshots.cp3}, host: cp3,`);
  });

  it("takes reinstalled machines and a spare when all members are lost", async () => {
    [machines, hasQuorum] = [{ cp1: "reinstalled", cp2: "silent", cp3: "silent" }, false];
    const keys = ["cp1", "cp2"].map((host) => `--host-key ${host}=${fingerprint(newKey)}`);
    await run(`restore latest --with cp2=192.168.1.24 --gone cp3 ${keys.join(" ")} --yes`);
    expect(runs[0]).toMatchObject({
      restore: { from: "latest" },
      controlPlanes: [
        { generation: 2 },
        { generation: 2, address: "192.168.1.24" },
        { gone: true },
      ],
    });
  });

  it("keeps the generation of a spare on which no step has run", async () => {
    loseTwo();
    const line = `restore member --with cp1=192.168.1.24 --host-key cp1=${fingerprint(newKey)} --gone cp2 --yes`;
    jest.mocked(pulumiUp).mockResolvedValueOnce(false);
    await expect(run(line)).rejects.toThrow("run this command again");
    machines["cp1"] = "reinstalled";
    await run(line);
    expect(runs[0].controlPlanes[0]).toMatchObject({ generation: 2, address: "192.168.1.24" });
  });

  it("keeps an external etcd's data when the control plane is lost", async () => {
    withCluster({ controlPlanes: 1, etcd: 3 });
    machines = { cp1: "reinstalled" };
    await run("restore --dry-run");
    expect(printed).toContain("restore: { from: member, host: etcd1, evenIfHealthy: true,");
  });

  it("continues a restore that has begun, and does not repeat one that has ended", async () => {
    jest.mocked(pulumiUp).mockResolvedValueOnce(false);
    await expect(run("restore latest --yes")).rejects.toThrow("run this command again");
    const section = config().restore;
    applied["fetch-snapshot"] = { RESTORE: restoreId(section) };
    hasQuorum = false;
    jest.mocked(pulumiUp).mockImplementationOnce(async () => (runs.push(config()), false));
    await expect(run("restore latest --yes")).rejects.toThrow("run this command again");
    [applied["verify"], hasQuorum] = [{ RESTORED: restoreId(section) }, true];
    await run("restore latest --yes");
    expect(runs.map(({ restore }) => restore)).toEqual([section, undefined]);
  });

  it.each([
    ["--yes", "add member"],
    ["member --yes", "add --gone cp1,cp2"],
    ["member --gone cp1,cp2,cp3 --yes", "cp3 answers, and has this cluster's marker"],
    ["member --gone cp9 --yes", "prod has no host cp9"],
    ["latest --gone cp1,cp2 --yes", "the member on cp3 has newer data than any snapshot"],
    ["member --gone cp1,cp2", "add --yes"],
  ])("without two members, refuses `%s`", async (line, message) => {
    loseTwo();
    expect(await refusal(`restore ${line}`)).toContain(message);
  });

  it("needs a machine for one member", async () => {
    [machines, hasQuorum] = [{ cp1: "silent", cp2: "silent", cp3: "silent" }, false];
    expect(await refusal("restore")).toContain("--with cp1=[USER@]ADDRESS");
  });
});

describe("for a cluster in a user's program", () => {
  async function moveIntoProgram(): Promise<void> {
    record = recordOf({ ...(await readStack({ stack: "prod" })).settings, args: config() });
    writeFileSync(file, "config: {}\n");
  }

  /** Runs a command, which must change nothing, and sets the arguments that it has printed for the first run. */
  async function argumentsAfter(line: string): Promise<HighlyAvailableClusterArgs> {
    const args = config();
    await moveIntoProgram();
    expect(await refusal(line)).toBe("it has succeeded");
    const [, lines] = printed.split("Set these, and run `pulumi up`:\n");
    for (const [, setting, json] of lines.matchAll(/^ {2}(\S+): (.+)$/gm)) {
      const keys = setting.split(".");
      const below = (tree: any, key: string): any =>
        Array.isArray(tree) ? tree.find(({ name }) => name === key) : tree[key];
      keys.slice(0, -1).reduce(below, args)[keys.at(-1)!] = JSON.parse(json);
    }
    expect(validate({ name: "prod", ...args })).toMatchObject({ ok: true });
    return args;
  }

  it("replace prints the new machine's arguments", async () => {
    machines = { w1: "silent" };
    const { workers } = await argumentsAfter(
      `replace w1 --with root@192.168.1.24:2222 --host-key ${fingerprint(newKey)} --yes`,
    );
    expect(workers?.[0]).toEqual({
      name: "w1",
      address: "192.168.1.24",
      ssh: { hostKey: newKey, port: 2222, user: "root" },
      generation: 2,
    } satisfies WorkerArgs);
  });

  it("replace --remove prints `gone`", async () => {
    machines = { w1: "silent" };
    const { workers } = await argumentsAfter("replace w1 --remove --yes");
    expect(workers?.[0].gone).toBe(true);
  });

  it("replace only names the run if the arguments are set already", async () => {
    applied["w1-join"]["GENERATION"] = "0";
    await moveIntoProgram();
    expect(await refusal("replace w1 --yes")).toBe("it has succeeded");
    expect(printed).toBe("Your program's arguments need no change. Run `pulumi up`.\n\n");
  });

  it("restore prints the arguments of both runs", async () => {
    [machines, hasQuorum] = [{ cp1: "silent", cp2: "silent", w1: "silent" }, false];
    const { restore, controlPlanes, workers } = await argumentsAfter(
      "restore member --gone cp1,cp2 --yes",
    );
    expect(restore).toEqual({
      from: "member",
      host: "cp3",
      reason: expect.any(String),
    } satisfies RestoreArgs);
    expect(controlPlanes.map(({ gone }) => gone)).toEqual([true, true, undefined]);
    expect(workers?.[0].maintenance).toBe(true);
    expect(printed).toMatch(/When that run has succeeded:\n {2}remove restore\n\n$/);
  });
});
