import { execFileSync } from "node:child_process";

import { findDrift, type Drift } from "../../../cli/commands/drift/findDrift";
import { driftReport } from "../../../cli/commands/drift/report";
import { repairCommand } from "../../../cli/shared/drift/repair";
import type { StateResource } from "../../../cli/shared/project/state";
import { Failure } from "../../../config/common/failure";
import type { SpecInput } from "../../../config/schema/spec";
import { plan, standardInput } from "../../support/product";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const external = stackFile(
  { controlPlanes: 2, workers: 1, balancers: 2, virtualIp: true, etcd: 3 },
  { ...agent, monitoring: { scrapers: ["192.168.1.40"] } },
);

let state: StateResource[];
/** The baselines that each step is told to write, by the resource's name. */
const written = new Map<string, string>();
/** The same for the resources that run a step once more at the end of a run. */
const rewritten = new Map<string, string>();
const isSecondRun = (name: string): boolean => /-(verify-kubelets|dismiss-hosts)$/.test(name);

beforeAll(async () => {
  const { commands } = await plan(external);
  state = [...commands].map(([name, command]) => {
    const baseline = standardInput(command).parameters["BASELINE"];
    if (baseline !== undefined) (isSecondRun(name) ? rewritten : written).set(name, baseline);
    return {
      urn: "",
      type: command.type,
      name: `prod-${name}`,
      inputs: command.inputs,
      outputs: command.inputs,
    };
  });
});

const differs = (...columns: string[]): string => `differs\t${columns.join("\t")}\n`;
const changed = (file: string, diff?: string): string =>
  differs("file", file, "unchanged", "changed", ...(diff ? [btoa(diff)] : []));

const lostCredential = differs("credential", "/x", "present", "missing");

interface Situation {
  /** The lines about each baseline, by the resource's name; `null` if the host lacks it. */
  readonly lines?: Record<string, string | null>;
  /** What hosts answer instead. */
  readonly answers?: Record<string, string | Failure>;
  /** What control planes answer about the objects. Default: that the only one is the same. */
  readonly objects?: Record<string, string | Failure>;
  readonly resources?: StateResource[];
  readonly settings?: SpecInput;
  readonly names?: string[];
}

const daemon = (result: string): string =>
  `object\t${JSON.stringify({ source: 0, apiVersion: "apps/v1", kind: "DaemonSet", namespace: "kube-flannel", name: "kube-flannel-ds", result })}\n`;

let asked: string[];
let askedForObjects: string[];

function look({ lines = {}, answers = {}, names = [], ...more }: Situation = {}): Promise<Drift> {
  [asked, askedForObjects] = [[], []];
  const compareObjects = (host: string): Promise<string> => {
    askedForObjects.push(host);
    const answer = more.objects?.[host] ?? daemon("same");
    return answer instanceof Failure ? Promise.reject(answer) : Promise.resolve(answer);
  };
  const run = (host: string, step: string): Promise<string> => {
    if (step === "compare-objects") return compareObjects(host);
    asked.push(host);
    const own = [...written].filter(
      ([name]) => name.startsWith(`${host}-`) && lines[name] !== null,
    );
    const answer =
      answers[host] ?? own.map(([name, one]) => `baseline\t${one}\n${lines[name] ?? ""}`).join("");
    return answer instanceof Failure ? Promise.reject(answer) : Promise.resolve(answer);
  };
  const source = {
    stack: "acme/live",
    configFile: undefined,
    spec: specOf(more.settings ?? external),
    state: { component: "prod", resources: more.resources ?? state },
    hosts: { run },
  };
  return findDrift(source, names);
}

const replaced = ({ repair }: Drift): string[] =>
  [...(repair ?? "").matchAll(/--replace '\*\*Command::prod-(.*?)'/g)].map(([, name = ""]) => name);
const notClean = ({ hosts }: Drift): unknown[] =>
  hosts.flatMap(({ name, state, reason }) => (state === "clean" ? [] : [[name, state, reason]]));
const containing = (text: string): unknown => expect.stringContaining(text);

it("each baseline has the name of the resource that writes it", () => {
  expect(written.size).toBeGreaterThan(30);
  for (const [name, baseline] of written) expect(name).toMatch(new RegExp(`^\\w+-${baseline}$`));
});

it("a step that runs once more keeps the baseline of its first run", () => {
  expect(rewritten.get("cp1-verify-kubelets")).toBe("update");
  expect(rewritten.get("lb1-dismiss-hosts")).toBe("firewall");
});

it("finds nothing on hosts that have all their baselines", async () => {
  const drift = await look();
  expect([drift.state, drift.repair, drift.hosts.length]).toEqual(["clean", null, 8]);
  expect(driftReport(drift, (_, text) => text)).toBe(
    "8 hosts without drift\n1 object without drift\n",
  );
});

it("notices each baseline that a host lacks", async () => {
  for (const name of written.keys()) {
    const drift = await look({ lines: { [name]: null } });
    expect([drift.state, replaced(drift)]).toEqual(["incomplete", [name]]);
  }
});

it("reports differences with the command that repairs them", async () => {
  const drift = await look({
    lines: {
      "lb1-configure": changed("/etc/haproxy/haproxy.cfg", "-maxconn 1\n+maxconn 2\x1b[2J\n"),
      "etcd2-schedule-backups": differs("unit", "kubeadm-ha-backup.timer", "active", "inactive"),
      "cp2-certificates": changed("/var/lib/kubeadm-ha/pki/ca.key"),
    },
  });
  expect(drift.state).toBe("drifted");
  expect(driftReport(drift, (_, text) => text)).toBe(`lb1
  /etc/haproxy/haproxy.cfg differs
    -maxconn 1
    +maxconn 2\\x1b[2J

etcd2
  unit kubeadm-ha-backup.timer is inactive, not active

cp2
  /var/lib/kubeadm-ha/pki/ca.key differs

3 hosts with drift, 5 hosts without drift
1 object without drift

To repair it, run:
  kubeadm-ha repair lb1 --stack acme/live
  kubeadm-ha repair etcd2 --stack acme/live
  kubeadm-ha repair cp2 --stack acme/live
`);
});

it.each([
  ["w1-prepare", changed("/etc/containerd/config.toml"), ["w1-update"]],
  ["w1-prepare", differs("package", "kubelet", "1.37.2", "1.37.3"), ["w1-update"]],
  ["cp1-prepare", differs("package", "kubeadm", "1.37.2", "1.38.0"), ["check-members"]],
  ["cp2-update", lostCredential, ["cp2-certificates", "cp2-join"]],
  ["etcd3-join", differs("unit", "etcd", "active", "inactive"), ["etcd3-certificates"]],
  ["lb2-configure", differs("unit", "keepalived", "active", "inactive"), ["lb2-verify"]],
])("the repair by %s of %j also needs %j", async (resource, line, more) => {
  const names = replaced(await look({ lines: { [resource]: line } }));
  expect(names).toEqual([resource, ...more]);
  for (const name of names) expect(state.map((one) => one.name)).toContain(`prod-${name}`);
});

it("advises a run only for what `kubeadm-ha repair` leaves alone: a manual upgrade, and a missing baseline", async () => {
  const { commands } = await look({
    lines: {
      "lb1-configure": changed("/etc/haproxy/haproxy.cfg"),
      "cp1-prepare": differs("package", "kubeadm", "1.37.2", "1.38.0"),
      "cp2-prepare": differs("drop-in", "/etc/containerd/conf.d", "valid", "invalid"),
      "w1-update": null,
    },
  });
  const ofRun = ["cp1-prepare", "check-members", "w1-update"];
  expect(commands).toEqual([
    "kubeadm-ha repair lb1 --stack acme/live",
    `pulumi up --stack acme/live ${ofRun.map((name) => `--replace '**Command::prod-${name}'`).join(" ")}`,
  ]);
  expect(await look()).not.toHaveProperty("commands");
});

it("advises only `kubeadm-ha repair` for a worker that has lost its credential", async () => {
  const lines = { "w1-update": lostCredential, "w1-prepare": changed("/etc/hosts") };
  const commands = ["kubeadm-ha repair w1 --stack acme/live"];
  expect(await look({ lines })).toMatchObject({ state: "drifted", repair: null, commands });
  const drift = await look({ lines: { ...lines, "w1-firewall": null, "lb1-configure": null } });
  expect([replaced(drift), drift.commands]).toEqual([
    ["lb1-configure"],
    [...commands, drift.repair],
  ]);
});

it("lists a missing package once, and says what a repair of containerd needs first", async () => {
  const lines = [
    differs("package", "kubectl", "installed", "missing"),
    differs("package", "kubectl", "1.37.2", "missing"),
    changed("/etc/containerd/config.toml"),
    "added-settings\n",
  ];
  const { hosts } = await look({ lines: { "w1-prepare": lines.join("") }, names: ["w1"] });
  expect(hosts[0]?.differences).toEqual([
    { kind: "package", name: "kubectl", expected: "1.37.2", found: "missing" },
    expect.objectContaining({ note: containing("first move them") }),
  ]);
});

it("skips hosts in maintenance, and still finds the cluster clean", async () => {
  const workers = external.workers?.map((one) => ({ ...one, maintenance: true })) ?? [];
  const drift = await look({
    settings: { ...external, workers },
    answers: { lb2: "maintenance\n" },
  });
  expect(notClean(drift)).toEqual([
    ["lb2", "skipped", containing("kubeadm-ha maintenance")],
    ["w1", "skipped", containing("maintenance: true")],
  ]);
  expect([drift.state, asked.includes("w1")]).toEqual(["clean", false]);
});

it("says what it could not check, and reports the other hosts' drift", async () => {
  const older = (one: StateResource): StateResource => ({
    ...one,
    inputs: { ...one.inputs, stdin: String(one.inputs["stdin"]).replace(/^BASELINE=.*\n/, "") },
  });
  const drift = await look({
    resources: state
      .filter(({ name }) => !["prod-etcd3-prepare", "prod-cp2-join"].includes(name))
      .map((one) => (one.name === "prod-etcd1-prepare" ? older(one) : one)),
    settings: { ...external, workers: [] },
    answers: {
      lb1: new Failure("cannot connect by SSH: timed out", { host: "lb1", code: "unreachable" }),
    },
    lines: { "cp1-update": changed("/var/lib/kubelet/config.yaml"), "cp2-update": null },
  });
  expect(notClean(drift)).toEqual([
    ["lb1", "incomplete", "cannot connect by SSH: timed out"],
    ["etcd1", "incomplete", containing("an older version")],
    ["etcd3", "incomplete", containing("no run has prepared it")],
    ["cp1", "drifted", undefined],
    ["cp2", "incomplete", "these steps have never succeeded: join\n  fix: run `pulumi up`"],
    ["w1", "incomplete", containing("no run has removed it")],
  ]);
  expect([drift.state, replaced(drift)]).toEqual(["incomplete", ["cp1-update"]]);
});

it("knows by a failure's code, and not by its words, that the scripts are gone", async () => {
  const lb1 = new Failure("other words", { host: "lb1", code: "not-installed" });
  const lb2 = new Failure("kubeadm-ha is not installed there", { host: "lb2" });
  expect(notClean(await look({ answers: { lb1, lb2 } }))).toEqual([
    ["lb1", "incomplete", containing("scripts are gone")],
    ["lb2", "incomplete", "kubeadm-ha is not installed there"],
  ]);
});

it("asks only the named hosts, and refuses an unknown name", async () => {
  await look({ names: ["w1", "lb2"] });
  expect(asked).toEqual(["lb2", "w1"]);
  await expect(look({ names: ["w1", "w9"] })).rejects.toThrow(
    /^there is no host w9\n {2}fix: choose one of /,
  );
  expect(asked).toEqual([]);
});

describe("the objects", () => {
  const silent = (host: string): Failure =>
    new Failure(`${host}: compare-objects: the Kubernetes API does not answer: EOF\n  fix: wait`);

  it("are reported with the step that applies them again", async () => {
    const drift = await look({ objects: { cp1: daemon("missing") } });
    expect([drift.state, askedForObjects]).toEqual(["drifted", ["cp1"]]);
    expect(state.map(({ name }) => name)).toContain("prod-addons");
    expect(driftReport(drift, (_, text) => text)).toBe(`objects in the cluster
  DaemonSet/kube-flannel/kube-flannel-ds of the pod network is missing

8 hosts without drift
1 object with drift

To repair it, run:
  pulumi up --stack acme/live --replace '**Command::prod-addons'
`);
  });

  it.each<[string, Situation, string[]]>([
    ["is in maintenance", { answers: { cp1: "maintenance\n" } }, ["cp2"]],
    [
      "is unreachable",
      { answers: { cp1: new Failure("timed out", { host: "cp1", code: "unreachable" }) } },
      ["cp2"],
    ],
    ["does not reach the API", { objects: { cp1: silent("cp1") } }, ["cp1", "cp2"]],
  ])("are compared on the next control plane if the first %s", async (_, situation, hosts) => {
    expect((await look(situation)).objects).toMatchObject({ state: "clean", compared: 1 });
    expect(askedForObjects).toEqual(hosts);
  });

  it("are incomplete if the API does not answer, and the hosts still get their repair", async () => {
    const drift = await look({
      objects: { cp1: silent("cp1"), cp2: silent("cp2") },
      lines: { "cp1-update": changed("/var/lib/kubelet/config.yaml") },
    });
    expect([drift.state, replaced(drift)]).toEqual(["incomplete", ["cp1-update"]]);
    expect(driftReport(drift, (_, text) => text)).toMatch(
      /^ {2}not checked: cp1: the Kubernetes API does not answer: EOF$[^]*^objects not checked$/m,
    );
  });

  it("are incomplete without a control plane, and skipped if all are in maintenance", async () => {
    const down = await look({
      answers: { cp1: "maintenance\n", cp2: new Failure("no", { code: "unreachable" }) },
    });
    expect(down.objects).toMatchObject({ state: "incomplete", reason: containing("no control") });
    const away = await look({ answers: { cp1: "maintenance\n", cp2: "maintenance\n" } });
    expect([away.state, away.objects?.state, askedForObjects]).toEqual(["clean", "skipped", []]);
  });

  it("are incomplete before a run has applied the pod network", async () => {
    const drift = await look({ resources: state.filter(({ name }) => name !== "prod-addons") });
    expect([drift.state, drift.objects?.reason]).toEqual(["incomplete", containing("pulumi up")]);
  });

  it("need no API if the stack has applied none", async () => {
    const stdin = "CNI_MANIFEST=''\n";
    const resources = state.map((one) =>
      one.name === "prod-addons" ? { ...one, outputs: { ...one.outputs, stdin } } : one,
    );
    const drift = await look({ resources });
    expect([drift.objects?.state, askedForObjects]).toEqual(["clean", []]);
    expect(driftReport(drift, (_, text) => text)).toBe("8 hosts without drift\n");
  });

  it("are left out if hosts are named", async () => {
    expect([(await look({ names: ["cp1"] })).objects, askedForObjects]).toEqual([null, []]);
  });
});

it("a shell reads the repair's words as they are", () => {
  const target = { stack: "live", configFile: "my files/$x.yaml", component: "it's `a` cluster" };
  const line = repairCommand(target, ["w1-update", "w1-update"]);
  const words = execFileSync("sh", ["-c", `printf '%s\\n' ${line}`], { encoding: "utf8" });
  expect(words.trimEnd().split("\n")).toEqual([
    ...["pulumi", "up", "--stack", "live", "--config-file", "my files/$x.yaml"],
    ...["--replace", "**Command::it's `a` cluster-w1-update"],
  ]);
});
