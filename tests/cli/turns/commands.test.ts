// The commands that give nodes turns, or preview them, from their command lines to the hosts' steps.
import { appendFileSync } from "node:fs";

import { createCommand as maintenance } from "../../../cli/commands/maintenance/command";
import { createCommand as plan } from "../../../cli/commands/plan/command";
import { createCommand as restartPods } from "../../../cli/commands/restart-pods/command";
import { gapsOf } from "../../../cli/shared/gaps/ofPlan";
import { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { runPulumi } from "../../../cli/shared/project/pulumi";
import { readStack } from "../../../cli/shared/project/stack";
import { planFileVariable } from "../../../components/plan/plan";
import { Failure } from "../../../config/common/failure";
import { affected, FakeHosts } from "../../support/fakeHosts";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";
import { fakeTerminal } from "../../support/terminal";

jest.mock("../../../cli/shared/gaps/ofPlan", () => {
  const actual = jest.requireActual("../../../cli/shared/gaps/ofPlan");
  return { ...actual, gapsOf: jest.fn(actual.gapsOf) };
});
jest.mock("../../../cli/shared/project/pulumi", () => ({ runPulumi: jest.fn() }));
jest.mock("../../../cli/shared/project/stack", () => ({ readStack: jest.fn() }));
jest.mock("../../../cli/shared/hosts/stackHosts", () => ({
  ...jest.requireActual("../../../cli/shared/hosts/stackHosts"),
  StackHosts: jest.fn(),
}));

let fleet: FakeHosts;
let file: any;
let printed: string;
beforeEach(() => {
  [fleet, file, printed] = [new FakeHosts(), stackFile(), ""];
  jest.clearAllMocks();
  jest.mocked(StackHosts).mockImplementation(() => fleet as any);
  jest
    .mocked(readStack)
    .mockImplementation(async () => ({ settings: { spec: specOf(file) } }) as any);
  fakeTerminal();
  jest.spyOn(process.stdout, "write").mockImplementation((text) => !!(printed += text));
});
afterEach(() => jest.restoreAllMocks());

/** @returns the exit status. */
async function run(command: typeof plan, line = "") {
  printed = "";
  try {
    await command().parseAsync(
      [...(line.match(/\S+/g) ?? []), ...(command === plan ? [] : ["--yes"])],
      { from: "user" },
    );
    return process.exitCode ?? 0;
  } finally {
    process.exitCode = 0;
  }
}
const lines = () => printed.trimEnd().split("\n");
const changes = () =>
  fleet.calls.filter((call) => !/ (plan-maintenance|preview-turns)$/.test(call));
const asked = () => fleet.given.get("cp1 preview-turns");

describe.each([
  ["maintenance", maintenance, "drain"],
  ["restart-pods", restartPods, "pods"],
])("%s", (name, command, KIND) => {
  beforeEach(() => {
    fleet.held.set("w1", { updates: 1 });
    fleet.applications.set("w1", [affected("shop", "moves")]);
  });
  const steps = () => ["begin", "end"].map((step) => fleet.given.get(`cp1 ${step}-turn w1`));

  it("contacts no host beside another operation, except in a dry run", async () => {
    fleet.refusal = "another operation is under way";
    await expect(run(command)).rejects.toThrow(fleet.refusal);
    expect(fleet.calls).toEqual([]);
    expect(await run(command, "--dry-run")).toBe(0);
  });

  it("gives the steps of a turn the stack file's settings", async () => {
    const [before, after] = ["a", "b"].map((one) => ({
      name: one,
      run: "true",
      timeoutSeconds: 5,
    }));
    file.kubernetes.rollout = { drainSeconds: 40, beforeNode: [before], afterNode: [after] };
    expect(await run(command)).toBe(0);
    const shared = { HOST_NAME: "cp1", NODE: "w1", KIND, CALLER: `kubeadm-ha ${name}` };
    expect(steps()).toEqual([
      {
        ...shared,
        DRAIN_SECONDS: "40",
        BEFORE_NODE: JSON.stringify(before),
        AFTER_NODE: JSON.stringify(after),
      },
      { ...shared, TURN_BEGUN: "yes", AFTER_NODE: JSON.stringify(after) },
    ]);
  });

  it("adds its options to the stack file's rules, also in a dry run", async () => {
    file.kubernetes.rollout = { readySeconds: 50, mayInterrupt: ["a/a"] };
    const options = "--may-interrupt b/b,c/c --emergency --may-interrupt d/d";
    const rules = { readySeconds: 50, mayInterrupt: ["a/a", "b/b", "c/c", "d/d"], emergency: true };
    await run(command, `${options} --dry-run`);
    expect(JSON.parse(asked().RULES)).toEqual(rules);
    await run(command, options);
    expect(steps().map(({ RULES }) => JSON.parse(RULES))).toEqual([rules, rules]);
  });

  it("refuses --json without --dry-run", async () => {
    await expect(run(command, "--json")).rejects.toThrow("add --dry-run");
    expect(fleet.calls).toEqual([]);
  });

  it("follows an emergency of the stack file", async () => {
    file.kubernetes.rollout = { emergency: true };
    await run(command);
    expect(steps()[0].RULES).toBe('{"emergency":true}');
  });

  it.each(["shop", "a/b,", "a/b/c", "A/b"])("refuses --may-interrupt %s", async (text) => {
    const running = run(command, `--may-interrupt ${text}`);
    await expect(running).rejects.toThrow(
      `--may-interrupt ${text}: must be a namespace and a name`,
    );
    await expect(running).rejects.toBeInstanceOf(Failure);
    expect(fleet.calls).toEqual([]);
  });

  it.each([
    ["--dry-run", "pauses", 0],
    ["--dry-run", "blocks", 1],
    ["--dry-run --json", "pauses", 0],
    ["--dry-run --json", "blocks", 1],
  ] as const)(
    "%s changes nothing, and if an application %s ends with %d",
    async (option, effect, status) => {
      fleet.applications.set("w1", [affected("shop", effect)]);
      expect(await run(command, option)).toBe(status);
      expect(printed).toContain("default/shop");
      expect(changes()).toEqual([]);
    },
  );
});

describe("a dry run of a maintenance", () => {
  it("names the hosts that have work, and asks about the drain of those that are nodes", async () => {
    fleet.held.set("w2", { updates: 3 }).set("lb1", { restarts: ["haproxy"] });
    fleet.applications
      .set("w1", [affected("mail", "blocks")])
      .set("w2", [affected("shop", "moves")]);
    expect(await run(maintenance, "--dry-run")).toBe(0);
    expect(lines()).toEqual([
      "w2: installs package updates: 3",
      "lb1: restarts haproxy; it is the only load balancer, so the API is unavailable meanwhile",
      "draining w2:",
      "  the Deployment default/shop moves",
    ]);
  });

  it("says if there is nothing to do", async () => {
    await run(maintenance, "--dry-run");
    expect(lines()[0]).toBe("no host has anything to do");
  });

  it("has JSON, and asks no host to reboot later", async () => {
    fleet.held.set("w1", { restarts: ["containerd"] });
    await run(maintenance, "--dry-run --json --reboot always w1");
    expect(JSON.parse(printed)).toEqual({
      version: 1,
      hosts: [{ name: "w1", reboot: true, updates: 0, restarts: [], apiAway: null }],
      turns: [{ nodes: ["w1"], kind: "drain", applications: [] }],
      volumes: [],
      unfinished: [],
    });
    expect(fleet.asked.size).toBe(0);
  });

  it("leaves out the hosts that an interrupted round has rebooted", async () => {
    fleet.asked.add("w2").add("cp1");
    await run(maintenance, "--dry-run --reboot always w1 w2 cp1");
    expect(lines().slice(0, -1)).toEqual(["w2: reboots", "cp1: reboots"]);
  });
});

describe("restart-pods", () => {
  beforeEach(() => {
    fleet.applications.set("cp1", [affected("dns", "restarts")]);
    fleet.applications.set("w2", [affected("shop", "restarts"), affected("mail", "pauses")]);
  });

  it("gives only the nodes with such pods a turn, workers first", async () => {
    expect(await run(restartPods)).toBe(0);
    expect(changes()).toEqual([
      ...["cp1 begin-turn w2", "cp1 end-turn w2"],
      ...["cp2 begin-turn cp1", "cp2 end-turn cp1"],
    ]);
    expect(lines()).toEqual([
      "w2: restarting the pods of default/shop and default/mail",
      "cp1: restarting the pods of default/dns",
      "no pod depends on an old key",
    ]);
  });

  it("names once what it does not restart", async () => {
    const job = affected("report", "stays", { kind: "Job" });
    fleet.applications.clear();
    fleet.applications.set("w1", [job]).set("w2", [job]);
    expect(await run(restartPods)).toBe(0);
    expect(changes()).toEqual([]);
    expect(lines()[0]).toMatch(/^warning: .* old key: the Job default\/report$/);
  });

  it("stops at a node whose applications do not return, and goes on there", async () => {
    fleet.broken.set("cp1 end-turn w2", "default/shop: 1 of 2 pods are Ready");
    await expect(run(restartPods)).rejects.toThrow("1 of 2 pods");
    expect(changes()).toEqual(["cp1 begin-turn w2", "cp1 end-turn w2"]);
    fleet.broken.clear();
    await run(restartPods);
    expect(changes().slice(2)).toEqual([
      "cp1 end-turn w2",
      "cp2 begin-turn cp1",
      "cp2 end-turn cp1",
    ]);
    expect(lines()[0]).toBe("w2: an earlier call was interrupted here");
  });

  it("waits for nothing where no turn has begun", async () => {
    fleet.beginning = "";
    await run(restartPods);
    expect(fleet.given.get("cp1 end-turn w2").TURN_BEGUN).toBe("no");
  });

  it("previews all nodes but those in maintenance", async () => {
    file.workers[0].maintenance = true;
    await run(restartPods, "--dry-run --json");
    const { version, turns } = JSON.parse(printed);
    expect([version, ...turns.map(({ nodes, kind }: any) => `${nodes} ${kind}`)]).toEqual([
      ...[1, "w2 pods", "cp1 pods", "cp2 pods", "cp3 pods"],
    ]);
  });
});

describe("plan", () => {
  const text = "restart the kubelet on w1";
  const needsApproval = ["interrupts"];
  const action = {
    kind: "restart",
    text,
    hosts: ["w1"],
    restarts: [{}],
    mayRestart: [],
    needsApproval,
  };
  const shown = { cluster: "test", actions: [action], needsApproval, warnings: [], refusals: [] };
  const turn = (node: string, more = {}) => ({ node, step: "update", kind: "restart", ...more });
  const rules = { turns: { readySeconds: 50 }, removal: { alone: true } };

  function planned(parts: object, more = {}): void {
    const rollout = {
      turns: [],
      repaired: [],
      leaving: [],
      lost: [],
      joining: [],
      rules,
      ...parts,
    };
    const line = JSON.stringify({ ...shown, ...more, run: { component: "main", rollout } });
    jest.mocked(runPulumi).mockImplementation(async (_args, _input, environment: any) => {
      appendFileSync(environment[planFileVariable], `${line}\n`);
      return "{}";
    });
  }
  beforeEach(() => {
    planned({ turns: [turn("w1")] });
    fleet.applications.set("w1", [affected("shop", "blocks", { why: "no_node" })]);
  });

  it("without --live contacts no host, and its JSON has no field for that", async () => {
    expect(await run(plan, "--json")).toBe(0);
    expect(JSON.parse(printed)).toEqual({ version: 1, plans: [shown] });
    expect(readStack).not.toHaveBeenCalled();
  });

  it("--live adds what blocks, and how the stack file accepts it", async () => {
    expect(await run(plan, "--live --stack prod")).toBe(1);
    expect(printed).toContain(text);
    expect(lines().slice(-4)).toEqual([
      "In the running cluster",
      "  restarting the kubelet of w1:",
      "    the Deployment default/shop blocks: no_node",
      expect.stringMatching(/^ {2}fix: .*set kubernetes.rollout.mayInterrupt: \[default\/shop\]$/),
    ]);
    expect(readStack).toHaveBeenCalledWith(
      expect.objectContaining({ stack: "prod", cluster: "main" }),
    );
    expect(fleet.calls).toEqual(["cp1 preview-turns"]);
  });

  it("--live has Markdown", async () => {
    await run(plan, "--live --markdown");
    expect(printed).toContain(
      "\n\nIn the running cluster:\n\n- restarting the kubelet of w1:\n  - the Deployment default/shop blocks: no\\_node\n- fix: ",
    );
  });

  it("--live has JSON, and a pause does not stop a run", async () => {
    const applications = [affected("shop", "pauses")];
    fleet.applications.set("w1", applications);
    expect(await run(plan, "--live --json")).toBe(0);
    const turns = [{ nodes: ["w1"], kind: "restart", applications }];
    expect(JSON.parse(printed).plans).toEqual([
      { ...shown, live: { turns, volumes: [], unfinished: [] } },
    ]);
  });

  it("--live asks once about equal turns of a node", async () => {
    const kubelet = { maxPods: 5, droppedSysctls: [] };
    const again = turn("cp1", { step: "encrypt" });
    planned({ turns: [turn("cp1"), turn("w1", { kubelet }), again] });
    await run(plan, "--live");
    expect([JSON.parse(asked().QUESTION).turns, asked().RULES]).toEqual([
      [
        { nodes: ["cp1"], kind: "restart" },
        { nodes: ["w1"], kind: "restart", kubelet },
      ],
      '{"readySeconds":50}',
    ]);
  });

  it("--live judges a removal by its own rules, and a volume can block", async () => {
    const members = { leaving: ["w2"], lost: ["w3"], joining: [{ name: "w4" }] };
    planned({ turns: [turn("cp1")], ...members });
    fleet.volumes = [{ claim: "db/data", volume: "pv", nodes: ["w2"], effect: "blocks" }];
    expect(await run(plan, "--live --json")).toBe(1);
    expect([JSON.parse(asked().QUESTION), asked().RULES]).toEqual([
      { turns: [{ nodes: ["w2"], kind: "remove" }], ...members },
      '{"alone":true}',
    ]);
    expect(JSON.parse(printed).plans[0].live).toMatchObject({
      turns: [{ kind: "restart" }, { kind: "remove" }],
      volumes: fleet.volumes,
    });
  });

  it("--live contacts no host for a plan without turns", async () => {
    planned({});
    expect(await run(plan, "--live")).toBe(0);
    expect(lines().at(-1)).toBe("  no application is interrupted, and no pod moves");
    expect(readStack).not.toHaveBeenCalled();
  });

  it("--live says what a mirror lacks, and what was not checked", async () => {
    const unchecked = [{ problem: "it is down", hosts: ["w2"] }];
    const missing = [{ kind: "image", problem: "it is missing", hosts: ["cp1", "w1"] } as const];
    planned({});
    jest.mocked(gapsOf).mockResolvedValueOnce({ missing: [], unchecked });
    expect(await run(plan, "--live")).toBe(0);
    expect(lines().slice(-2)).toEqual(["Downloads", "  not checked: w2: it is down"]);
    jest.mocked(gapsOf).mockResolvedValueOnce({ missing, unchecked });
    expect(await run(plan, "--live --markdown")).toBe(1);
    expect(printed).toContain("Downloads:\n\n- cp1 and w1: it is missing\n");
    jest.mocked(gapsOf).mockResolvedValueOnce({ missing, unchecked });
    expect(await run(plan, "--live --json")).toBe(1);
    expect(JSON.parse(printed).plans[0].downloads).toEqual({ missing, unchecked });
  });

  it("--live contacts no host for a plan that is refused", async () => {
    planned({ turns: [turn("w1")] }, { refusals: [{ problem: "no", fix: "yes" }] });
    expect(await run(plan, "--live --json")).toBe(1);
    expect(JSON.parse(printed).plans[0]).not.toHaveProperty("live");
    expect(readStack).not.toHaveBeenCalled();
  });

  it("--live fails, and prints no plan, if the cluster does not answer", async () => {
    for (const name of ["cp1", "cp2", "cp3"]) fleet.down.set(name, 1);
    await expect(run(plan, "--live")).rejects.toThrow("cp3: cannot connect");
    expect(printed).toBe("");
  });
});
