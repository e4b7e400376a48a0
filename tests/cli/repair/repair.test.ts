// `kubeadm-ha repair`, from its command line to the hosts' steps.
import { createCommand } from "../../../cli/commands/repair/command";
import type { RepairReport } from "../../../cli/commands/repair/report";
import { waitForHealth } from "../../../cli/shared/health/waitForHealth";
import { StackHosts, type RecordedCall } from "../../../cli/shared/hosts/stackHosts";
import { readStack } from "../../../cli/shared/project/stack";
import { readAssignments } from "../../../components/text/assignments";
import { asFailure, Failure } from "../../../config/common/failure";
import { separateLostHosts } from "../../../config/facts/lostHosts";
import { ObservedCluster } from "../../support/observedCluster";
import { edited, stateAfter, type State } from "../../support/plans";
import { up } from "../../support/runs";
import { specOf } from "../../support/spec";
import { hosts } from "../../support/stackFile";
import { fakeTerminal } from "../../support/terminal";
import { clusterStateOf, difference, external, findings, stacked } from "./clusters";

jest.mock("node:timers/promises", () => ({
  ...jest.requireActual("node:timers/promises"),
  setTimeout: async (milliseconds: number) => {
    jest.spyOn(Date, "now").mockReturnValue(Date.now() + milliseconds);
  },
}));
jest.mock("../../../cli/shared/health/waitForHealth");
jest.mock("../../../cli/shared/project/stack", () => ({ readStack: jest.fn() }));
jest.mock("../../../cli/shared/hosts/stackHosts", () => ({ StackHosts: jest.fn() }));
jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: async () => undefined,
}));

let installed: State;
beforeAll(async () => {
  installed = (await up({}, stacked)).state;
});

let file: any;
let state: State;
/** What the step `diagnose` prints, one call after the other. Afterwards the host is healthy. */
let diagnoses: string[];
/** What other calls print, by their names in `calls`. */
let answers: Record<string, string | Failure>;
/** Such as `lock`, `w1 drift`, `w1 repair containerd`, `w1 check containerd` and `w1 repeat prepare`, with what the host has got. */
let calls: [name: string, given: any][];
/** The answers that hold from a call on. */
let afterCall: Record<string, typeof answers>;
/** What `status` sees. Default: a cluster that works. */
let observed: (() => ObservedCluster) | undefined;
beforeEach(() => {
  [afterCall, observed] = [{}, undefined];
  [file, state, diagnoses, answers, calls] = [stacked, installed, [], {}, []];
});
afterEach(() => jest.restoreAllMocks());

async function call(name: string, given: unknown): Promise<string> {
  calls.push([name, given]);
  if (name in afterCall) answers = afterCall[name]!;
  const answer = answers[name] ?? (name.endsWith(" diagnose") ? diagnoses.shift() : "") ?? "";
  if (answer instanceof Failure) throw answer;
  return answer;
}
const fakeHosts = {
  lock: () => call("lock", {}),
  repeat: (host: string, recorded: RecordedCall) =>
    call(`${host} repeat ${recorded.step}`, recorded),
  run(host: string, step: string, values: any) {
    if (step !== "repair") return call(`${host} ${step}`, values);
    return call(
      `${host} ${values.ONLY_CHECK ? "check" : step} ${values.REMEDIES || "begin"}`,
      values,
    );
  },
};

/**
 * Runs the command with --json.
 *
 * @param typed what the user types in a terminal.
 * @returns the report, the text for people, and the message with which the command has failed.
 */
async function repair(line: string, typed?: string) {
  jest.mocked(StackHosts).mockImplementation(() => fakeHosts as any);
  jest.mocked(readStack).mockResolvedValue({
    name: "live",
    settings: separateLostHosts({ ...specOf(file), name: "prod" }),
    state: async () => clusterStateOf(state),
  } as any);
  jest
    .mocked(waitForHealth)
    .mockImplementation(async () => observed?.().status() ?? ({ problems: [] } as any));
  const said = fakeTerminal(typed);
  let printed = "";
  jest.spyOn(process.stdout, "write").mockImplementation((text) => !!(printed += text));
  const error = await createCommand()
    .parseAsync([...line.split(" "), "--json"], { from: "user" })
    .then(
      () => "",
      (thrown) => asFailure(thrown).message,
    );
  return { report: JSON.parse(printed) as RepairReport, text: said(), error };
}

/** The calls, without the questions to etcd's members. */
const names = (): string[] =>
  calls.map(([name]) => name).filter((name) => !name.endsWith(" observe"));
const changes = (): string[] => names().filter((name) => / (repair|repeat|reconcile)/.test(name));
const given = (name: string): any => calls.find(([called]) => called === name)?.[1];
const silent = new Failure("cannot connect by SSH", { code: "unreachable" });

describe("a voter that the member on cp1 has lost", () => {
  const lacksCp3 = (): string =>
    JSON.stringify({ lostVoters: [specOf(file).controlPlanes[2]!.address] });
  const leader = JSON.stringify({ etcd: { role: "leader" } });

  it("gives up its leadership, and then joins again, although its host finds nothing", async () => {
    answers = { "cp1 observe": lacksCp3(), "cp3 observe": leader };
    afterCall = {
      "cp3 repair leadership": { "cp1 observe": lacksCp3(), "cp2 observe": leader },
      "cp3 repair etcd": {},
    };
    const { report } = await repair("cp3 --yes");
    expect(report).toMatchObject({
      state: "repaired",
      findings: [{ code: "lost-leader" }, { code: "lost-voter" }],
      actions: [{ name: "leadership" }, { name: "etcd" }],
    });
    expect(names().indexOf("cp3 check etcd")).toBeGreaterThan(
      names().indexOf("cp3 repair leadership"),
    );
  });

  it("is named by the repair of cp1, which restarts nothing", async () => {
    answers = { "cp1 observe": lacksCp3(), "cp3 observe": leader };
    diagnoses = [findings("etcd down")];
    const { text, error } = await repair("cp1 --yes");
    expect(text).toContain("etcd has lost the voter on cp3");
    expect(error).toContain("run `kubeadm-ha repair` for the host of that voter");
    expect(changes()).toEqual([]);
  });
});

describe("the course", () => {
  it("of a healthy host changes nothing, asks nothing, and has the smoke test on another host", async () => {
    const { report, error } = await repair("cp1");
    expect({ state: report.state, error }).toEqual({ state: "healthy", error: "" });
    expect(names()).toEqual(["lock", "cp1 diagnose", "cp1 drift", "cp2 probe"]);
  });

  it("has the guard before the question, and the marker around the actions", async () => {
    diagnoses = [findings("containerd damaged")];
    const aside = "aside\t/var/lib/containerd/kubeadm-ha-aside/1\n";
    answers = { "w1 repair containerd": aside, "w1 repair end": aside };
    const { report, text } = await repair("w1", "y\n");
    expect(names()).toEqual([
      ...["lock", "w1 diagnose", "w1 drift", "w1 check containerd"],
      ...["w1 repair begin", "w1 repair containerd", "w1 repeat prepare"],
      ...["w1 diagnose", "w1 repair registration", "cp1 reconcile-members"],
      ...["w1 repair end", "cp1 probe"],
    ]);
    expect(report).toMatchObject({
      state: "repaired",
      putAside: ["/var/lib/containerd/kubeadm-ha-aside/1"],
      failure: null,
    });
    expect(text).toMatch(
      /will:\n {2}1\. end all[^]*Repair w1\? [^]*put aside on w1: [^]*has passed/,
    );
  });

  it("with --dry-run takes no lock, and only runs the guard", async () => {
    diagnoses = [findings("etcd damaged")];
    const { report } = await repair("cp1 --dry-run");
    expect(names()).toEqual(["cp1 diagnose", "cp1 drift", "cp1 check etcd"]);
    expect(report).toMatchObject({ state: "planned", actions: [{ name: "etcd", done: false }] });
  });

  it.each<[string, string, string | undefined, typeof answers]>([
    ["not confirmed", "cp1", "n\n", {}],
    ["there is no terminal", "cp1", undefined, {}],
    ["the lock is held", "cp1 --yes", undefined, { lock: new Failure("the lock is held") }],
    ["no quorum", "cp1 --yes", undefined, { "cp1 check etcd": new Failure("no quorum") }],
    ["cannot connect", "cp1 --yes", undefined, { "cp1 drift": silent }],
  ])("changes nothing after: %s", async (problem, line, typed, failures) => {
    [diagnoses, answers] = [[findings("etcd damaged")], failures];
    const { report } = await repair(line, typed);
    expect(report.state).toBe("failed");
    expect(report.failure?.problem).toContain(problem);
    expect(changes()).toEqual([]);
  });

  it.each([
    ["disk disk-full", "make room there"],
    ["disk disk-read-only", "fsck"],
    ["disk disk-missing", "mount -a"],
    ["clock clock", "chrony"],
    ["host other-machine", "check which machine"],
    ["host maintenance", "kubeadm-ha maintenance"],
    ["etcd second-manifest", "move that file"],
  ])("stops at `%s`, whatever the user demands", async (cause, fix) => {
    diagnoses = [findings(cause)];
    const { error } = await repair("cp1 --yes --all-steps --put-aside etcd");
    expect(error).toContain("cp1: a repair cannot cure that; nothing was changed");
    expect(error).toContain(fix);
    expect(names()).toEqual(["lock", "cp1 diagnose"]);
  });

  it("installs the host's scripts again if they do not work", async () => {
    answers = { "w1 drift": new Failure("not installed", { code: "not-installed" }) };
    await repair("w1 --yes");
    expect(changes()).toEqual(["w1 repair begin", "w1 repeat prepare", "w1 repair end"]);
  });

  it("goes on with a damage that the first one has hidden, and guards that too", async () => {
    diagnoses = [findings("kubelet stopped"), findings("etcd damaged")];
    const { report } = await repair("cp1 --yes");
    expect(names().filter((name) => / (check|repair) /.test(name))).toEqual([
      ...["cp1 repair begin", "cp1 repair restart:kubelet"],
      ...["cp1 check etcd", "cp1 repair begin", "cp1 repair etcd"],
      ...["cp1 repair registration", "cp1 repair end"],
    ]);
    expect(report.state).toBe("repaired");
  });

  it("asks again before it acts on such a damage", async () => {
    diagnoses = [findings("kubelet stopped"), findings("etcd damaged")];
    // The user answers the first question, and closes the terminal's input at the second.
    const run = fakeHosts.run;
    jest.spyOn(fakeHosts, "run").mockImplementation((host, step, values) => {
      if (values.ONLY_CHECK) fakeTerminal("");
      return run(host, step, values);
    });
    const { error } = await repair("cp1", "y\n");
    expect(error).toContain("not confirmed");
    expect(changes()).toEqual(["cp1 repair begin", "cp1 repair restart:kubelet"]);
  });

  it("ends if its actions do not help, and puts no data aside on a guess", async () => {
    answers = { "w1 diagnose": findings("containerd down") };
    const { error } = await repair("w1 --yes");
    expect(error).toContain("w1: containerd still does not work");
    expect(error).toContain("run `kubeadm-ha repair w1 --put-aside containerd --stack live`");
    expect(changes()).toEqual(["w1 repair begin", "w1 repair restart:containerd", "w1 repair end"]);
  });

  it("leaves no marker if it gives up when only the Node's labels were planned", async () => {
    diagnoses = ["unfinished\t\n", findings("network cut-off")];
    expect((await repair("w1 --yes")).error).toContain("a repair cannot cure that");
    expect(changes()).toEqual(["w1 repair begin", "w1 repair end"]);
  });

  it("keeps the marker after an action that fails, and reports what has happened", async () => {
    diagnoses = [findings("kubelet credential")];
    const printed = "aside\t/etc/kubernetes/kubeadm-ha-aside/1\n";
    answers = { "w1 repair registration": new Failure("no Node", { fix: "look", printed }) };
    const { report, text } = await repair("w1 --yes");
    expect(changes()).toEqual([
      "w1 repair begin",
      "w1 repair credential",
      "w1 repair registration",
    ]);
    expect(report).toMatchObject({
      state: "failed",
      findings: [{ part: "kubelet", code: "credential" }],
      actions: [{ done: true }, { done: false }],
      putAside: ["/etc/kubernetes/kubeadm-ha-aside/1"],
      failure: { problem: "no Node", fix: "look" },
    });
    expect(text).toContain("put aside on w1: /etc/kubernetes/kubeadm-ha-aside/1");
  });

  it("does not vouch for a host after a smoke test that has left a check out", async () => {
    answers = { "cp1 probe": "warning cp1: probe: not checked: the test pods\tallow them\n" };
    const { text } = await repair("w1");
    expect(text).toContain("but the smoke test has not run completely");
    expect(text).not.toContain("needs no repair");
  });

  it("fails if the smoke test fails", async () => {
    answers = { "cp1 probe": new Failure("DNS does not answer") };
    const { report, text, error } = await repair("w1");
    expect(report.state).toBe("failed");
    expect(text).not.toContain("needs no repair");
    expect(error).toContain("`kubeadm-ha repair w1 --put-aside containerd");
    expect(error).toMatch(/DNS does not answer\n.*`kubeadm-ha status --stack live`/);
  });
});

describe("the problems that only `status` sees", () => {
  beforeEach(() => {
    file = { ...stacked, ingress: { enabled: true } };
  });

  /** No load balancer reaches the ingress of these nodes. */
  function withoutIngress(...down: string[]): ObservedCluster {
    const hosts = ["cp1", "cp2", "cp3"];
    const forwardedPorts = ["http", "https"].flatMap((name) =>
      hosts.map((node) => ({ name, node, up: !down.includes(node) })),
    );
    const cluster = new ObservedCluster(file);
    for (const host of hosts) cluster.change(host, { forwardedPorts });
    return cluster;
  }

  it.each([[["cp1"]], [["cp1", "cp2", "cp3"]]])("are mended: no ingress on %j", async (down) => {
    let looksSinceAction = 0;
    observed = () => {
      if (names().includes("cp1 repair restart:ingress")) looksSinceAction++;
      return withoutIngress(...down.slice(looksSinceAction > 3 ? 1 : 0));
    };
    const { report, text } = await repair("cp1 --yes");
    expect(changes()).toEqual(["cp1 repair begin", "cp1 repair restart:ingress", "cp1 repair end"]);
    expect(report).toMatchObject({ state: "repaired", problems: [] });
    expect(text).toContain("cp1 works again");
  });

  it("fail the repair with their fix if they outlast all actions", async () => {
    [diagnoses, observed] = [[findings("kubelet stopped")], () => withoutIngress("cp1")];
    const { report, text, error } = await repair("cp1 --yes");
    expect(error).toMatch(/^cp1 still has the problem IngressNodeDown: .*\n {2}fix: .*Traefik/);
    expect(text).not.toContain("works again");
    expect(report).toMatchObject({ state: "failed", problems: [{ name: "IngressNodeDown" }] });
    expect(changes().slice(-2)).toEqual(["cp1 repair restart:ingress", "cp1 repair end"]);
  });

  it("are planned in a dry run", async () => {
    observed = () => withoutIngress("cp1");
    expect((await repair("cp1 --dry-run")).report.state).toBe("planned");
    expect(changes()).toEqual([]);
  });

  it("fail the repair at once if no action mends them", async () => {
    observed = () => withoutIngress().change("cp1", { volumeDiskMissing: true });
    const { text, error } = await repair("cp1 --yes");
    expect(error).toMatch(/VolumeDiskMissing: .*\n {2}fix: mount it/);
    expect(text).not.toContain("needs no repair");
    expect(changes()).toEqual([]);
  });

  it("do not count for a host that only reports them, or if they are the cluster's", async () => {
    const takenOut = [{ guard: "api", server: "cp3", reason: "unhealthy" }] as const;
    observed = () =>
      withoutIngress("cp2")
        .change("cp1", { takenOut: [...takenOut, { ...takenOut[0], server: "cp2" }] })
        .change("cp1", { kubelets: { cp1: 200, cp2: 200, cp3: 200, w1: 503, w2: 200 } })
        .change("cp3", { apiServerReady: false })
        .knows({ lastRun: { failed: true, command: "up", ended: new Date(0) } as any });
    expect(
      observed()
        .status()
        .problems.map(({ name }) => name),
    ).toEqual(expect.arrayContaining(["ApiServerDown", "ServerTakenOut", "KubeletUnreachable"]));
    expect((await repair("cp1 --yes")).text).toContain("cp1 needs no repair");
    expect((await repair("cp3 --yes")).error).toContain("ApiServerDown");
    expect((await repair("w1 --yes")).error).toContain("KubeletUnreachable");
  });
});

describe("pending edits of the stack file", () => {
  beforeEach(() => {
    file = edited(stacked, (pending) => {
      pending.kubernetes = { version: "1.37.3", kubelet: { providerID: "edited" } };
      pending.network = { dnsDomain: "edited.local" };
      pending.workers[0].labels = { disk: "edited" };
      pending.controlPlanes.unshift(...hosts("edited", 2, 110));
      pending.workers.push(...hosts("edited-worker", 1, 120));
    });
  });

  it.each(["w1", "cp1"])("reach no host in the repair of %s", async (host) => {
    diagnoses = [findings("kubelet credential", "certificates certificate")];
    answers = { "cp1 issue-kubeconfig": "a new join credential" };
    const { error } = await repair(`${host} --yes --all-steps`);
    expect(error).toBe("");
    expect(JSON.stringify(calls).match(/.{0,40}(edited|1\.37\.3)/g)).toBeNull();
    const { command, input } = given(`${host} repeat update`);
    const { create, stdin } = state[`${host}-update`];
    expect(command).toBe(create);
    expect(input).toBe(`RUN_AGAIN='run \`kubeadm-ha repair ${host}\` again'\n${stdin}`);
    const { KUBEADM_CONFIG } = readAssignments(stdin);
    expect(given(`${host} repair credential`)).toMatchObject(
      host === "w1" ? { JOIN_KUBECONFIG: "a new join credential" } : { KUBEADM_CONFIG },
    );
  });

  it("do not change a worker's join credential, from a control plane that answers", async () => {
    diagnoses = [findings("kubelet credential")];
    answers = { "cp1 issue-kubeconfig": silent };
    await repair("w1 --yes");
    expect(given("cp2 issue-kubeconfig")).toEqual({
      ...{ PERSON: "system:node:w1", PERSON_GROUPS: "system:nodes", VALID_SECONDS: "82800" },
      KUBEADM_CONFIG: expect.stringContaining(
        `controlPlaneEndpoint: ${readAssignments(state["w1-join"].stdin)["ENDPOINT"]}`,
      ),
    });
  });

  it("do not change the labels that a Node gets back, from a control plane that answers", async () => {
    diagnoses = [findings("node node-missing")];
    answers = { "cp1 reconcile-members": silent };
    await repair("w1 --yes");
    expect(given("cp2 reconcile-members")).toMatchObject({
      NODES: "w1 uid-of-w1 disk=ssd -\n",
      ONLY_METADATA: "yes",
    });
  });

  it.each([
    ["edited1", "has not joined the cluster yet"],
    ["w2", "is in maintenance by the stack file"],
  ])("leave %s alone, which %s", async (host, problem) => {
    file.workers[1].maintenance = true;
    expect((await repair(`${host} --yes`)).error).toContain(`${host}: ${problem}`);
    expect(calls).toEqual([]);
  });
});

describe("steps that only a run may repeat", () => {
  const containerdFile = difference("prepare file /etc/containerd/config.toml a changed");

  const repeated = (): string[] => changes().filter((name) => name.includes("repeat"));

  it("include the update of a node that a failed upgrade has not reached, but not of one that it has", async () => {
    file = edited(stacked, (changed) => (changed.kubernetes.version = "1.37.3"));
    state = (await up(installed, file, "w1-update")).state;
    answers = { "w1 drift": containerdFile, "cp1 drift": containerdFile };
    expect((await repair("w1 --yes")).error).toMatch(
      /not finished its change.*: update\n.*`pulumi up --stack live --replace '\*\*Command::prod-w1-update'`/,
    );
    expect((await repair("cp1 --yes")).error).toBe("");
    expect(repeated()).toEqual(["w1 repeat prepare", "cp1 repeat prepare", "cp1 repeat update"]);
  });

  it("do not include an update that has failed with a setting of its own, whose last success is repeated", async () => {
    file = edited(stacked, (changed) => (changed.workers[0].kubelet = { maxPods: 50 }));
    state = (await up(installed, file, "w1-update")).state;
    answers = { "w1 drift": containerdFile };
    expect((await repair("w1 --yes")).error).toBe("");
    expect(given("w1 repeat update").input).toContain(installed["w1-update"].stdin);
  });

  it("are all steps after a manual upgrade, but a service is still restarted", async () => {
    diagnoses = [findings("kubelet stopped")];
    answers = { "cp1 drift": difference("prepare package kubeadm 1.37.2 1.38.0") };
    const { error } = await repair("cp1 --yes --all-steps");
    expect(error).toMatch(/another version of kubeadm.*\n.*set kubernetes\.version/);
    expect(changes()).toContain("cp1 repair restart:kubelet");
    expect(repeated()).toEqual([]);
  });

  describe("with a restore", () => {
    const restore = { from: "member", host: "cp3", reason: "quorum lost" };
    let [halfDone, done]: State[] = [];
    beforeAll(async () => {
      halfDone = (await up(installed, { ...stacked, restore }, "cp2-join")).state;
      done = (await up(halfDone, { ...stacked, restore })).state;
    });

    it.each(["etcd down", "etcd damaged", "certificates certificate"])(
      "that has not ended, `%s` starts no member",
      async (cause) => {
        [state, diagnoses] = [halfDone ?? {}, [findings(cause)]];
        expect((await repair("cp2 --yes")).error).toContain("cp2: a restore has not ended");
        expect(changes()).toEqual([]);
      },
    );

    it("that has not ended, only the preparation is repeated", async () => {
      state = halfDone ?? {};
      expect((await repair("cp2 --yes --all-steps")).error).toContain("not finished its restore");
      expect(repeated()).toEqual(["cp2 repeat prepare"]);
    });

    it("that has ended, nothing is held back", async () => {
      [state, diagnoses] = [done ?? {}, [findings("etcd damaged")]];
      expect((await repair("cp2 --yes --all-steps")).report.state).toBe("repaired");
    });
  });
});

describe("without quorum", () => {
  /** @param copies what cp1, cp2 and cp3 have: lines `FROM STATE REVISION`. */
  function repairWith(...copies: (string | Failure)[]) {
    diagnoses = [findings("etcd damaged", "etcd no-quorum")];
    for (const [i, copy] of copies.entries()) {
      const host = `cp${i + 1}`;
      answers[`${host} inspect-etcd-data`] =
        copy instanceof Failure ? copy : `${copy.replace(/^/gm, `${host} `)}\n`;
    }
    return repair("cp1 --yes");
  }
  const damaged = "member damaged 0";

  it.each<[string, string[], object | null]>([
    ["by number", [damaged, "member intact 99", "member intact 100"], { host: "cp3" }],
    [
      "beyond the precision of JSON's numbers",
      [damaged, "member intact 9007199254740992", "member intact 9007199254740993"],
      { host: "cp3" },
    ],
    [
      "not those that are damaged or unchecked",
      ["member damaged 9", "member unchecked 8", "member intact 7"],
      { host: "cp3" },
    ],
    [
      "a snapshot that is newer than all members",
      [`${damaged}\n/backups/a.db intact 8`, "member empty 0", "member intact 7"],
      { host: "cp1", from: "/backups/a.db" },
    ],
    [
      "a member before an equally new snapshot",
      [`${damaged}\n/backups/a.db intact 7`, damaged, "member intact 7"],
      { host: "cp3", from: "member" },
    ],
    ["none", [damaged, damaged, "member empty 0"], null],
  ])("no data are put aside, and the newest are named: %s", async (_, copies, restore) => {
    const { report, error } = await repairWith(...copies);
    expect(report.withoutQuorum).toMatchObject({ restore });
    expect(error.includes("no host has intact data")).toBe(restore === null);
    expect(changes()).toEqual([]);
  });

  it("the message names silent hosts, and the command that restores", async () => {
    const { error } = await repairWith(damaged, silent, "member intact 48210");
    expect(error).toContain(`etcd has no quorum, so no member's data are put aside
    cp1: the member's data are damaged
    cp2: the host does not answer
    cp3: the member's data are intact, with revision 48210
  fix: etcd recovers by itself when 2 of cp2, cp3 run`);
    expect(error).toContain("the data of cp2 are unknown, and may be newer");
    expect(error).toContain("cp3 has the newest intact data; run `kubeadm-ha restore`");
  });

  it.each<[string, (file: any) => unknown]>([
    ["in maintenance", ({ controlPlanes }) => (controlPlanes[1].maintenance = true)],
    ["gone", ({ controlPlanes }) => (controlPlanes[1].gone = true)],
  ])("a member that is %s is not contacted", async (_, edit) => {
    file = edited(stacked, edit);
    const { report } = await repairWith(damaged, "member intact 9", "member intact 7");
    expect(names().filter((name) => name.startsWith("cp2 "))).toEqual([]);
    expect(report.withoutQuorum?.copies[1]).toMatchObject({ host: "cp2", state: "unanswered" });
  });

  it("a host that answers, but cannot check its data, is not called silent", async () => {
    const { error } = await repairWith(damaged, new Failure("no space"), "member intact 7");
    expect(error).toContain("cp2: the member's data cannot be checked");
  });

  it("no restore is advised if the others have quorum, and this host is only cut off", async () => {
    answers = { "cp3 list-etcd-members": "status 192.168.1.23 healthy - -\n" };
    const { report, error } = await repairWith(damaged, "member intact 7", "member intact 7");
    expect(error).toContain("cp1: this host does not reach the other etcd members");
    expect(report).not.toHaveProperty("withoutQuorum");
    expect(changes()).toEqual([]);
  });

  it("a member that is only down is started, and --put-aside does not override the guard", async () => {
    const down = findings("etcd down", "etcd no-quorum");
    diagnoses = [down, down];
    expect((await repair("cp1 --yes --put-aside etcd")).error).toContain("etcd has no quorum");
    expect((await repair("cp1 --yes")).report.state).toBe("repaired");
    expect(changes()).toEqual(["cp1 repair begin", "cp1 repair restart:etcd", "cp1 repair end"]);
  });
});

describe("pods with files in an emptyDir", () => {
  const items = [{ uid: "u-stays" }, { uid: "u-evicted", deletionTimestamp: "2027-01-01" }];
  const pods = JSON.stringify({ items: items.map((metadata) => ({ metadata })) });
  const emptyDirs = ["stays", "evicted", "deleted"].map(
    (name) => `empty-dir\tu-${name}\tshop/${name}\n`,
  );

  it.each([
    ["those that the API has evicted", pods, ["shop/deleted", "shop/evicted"]],
    ["all without the API", silent, ["shop/deleted", "shop/evicted", "shop/stays"]],
  ])("are named before the question: %s", async (_, answer, lost) => {
    diagnoses = [findings("kubelet stopped") + emptyDirs.join("")];
    answers = { "cp1 read-object": silent, "cp2 read-object": silent, "cp3 read-object": answer };
    const { report, text } = await repair("w1", "n\n");
    expect(report.lostEmptyDirs).toEqual(lost);
    expect(text).toMatch(new RegExp(`${lost.join("\n {2}")}\n[^]*Repair w1\\?`));
  });

  it("stay in the report after a second plan", async () => {
    diagnoses = [findings("containerd stopped") + emptyDirs.join(""), findings("node pod-network")];
    answers = { "cp1 read-object": pods };
    const { report } = await repair("w1 --yes");
    expect(report.lostEmptyDirs).toEqual(["shop/deleted", "shop/evicted"]);
  });
});

describe("with external etcd", () => {
  let withExternalEtcd: State;
  beforeAll(async () => {
    withExternalEtcd = await stateAfter(external);
  });
  beforeEach(() => {
    [file, state] = [external, withExternalEtcd];
  });

  it("a member's data are put aside, and then its recorded join is repeated", async () => {
    diagnoses = [findings("etcd damaged")];
    await repair("etcd1 --yes");
    expect(changes().slice(1, -1)).toEqual(["etcd1 repair etcd", "etcd1 repeat join"]);
    expect(given("etcd1 repair etcd")).toMatchObject({
      ROLE: "etcd",
      ADDRESS: "192.168.1.31",
      MEMBERS: "etcd1 192.168.1.31\netcd2 192.168.1.32\netcd3 192.168.1.33\n",
    });
    expect(given("etcd1 repeat join").command).toMatch(/run join-etcd$/);
  });

  it("a marker that names no remedy is only removed", async () => {
    diagnoses = ["unfinished\t\n"];
    expect((await repair("lb1")).report.state).toBe("healthy");
    expect(changes()).toEqual(["lb1 repair end"]);
  });
});

it("a corrupt binary is replaced from the repository that the host's last preparation has used", async () => {
  diagnoses = [findings("runc binary")];
  const { report } = await repair("w1 --yes");
  const [, repository] = /^KUBERNETES_REPOSITORY='(.+)'$/m.exec(installed["w1-prepare"].stdin)!;
  expect(report.state).toBe("repaired");
  expect(given("w1 repair binaries")).toMatchObject({ KUBERNETES_REPOSITORY: repository });
});
