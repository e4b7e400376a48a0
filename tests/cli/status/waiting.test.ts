import { metricsOf } from "../../../cli/commands/status/metrics";
import { picture } from "../../../cli/commands/status/picture";
import type { HostFacts, WaitingFacts } from "../../../cli/shared/health/facts";
import { statusOf, type Status } from "../../../cli/shared/health/status";
import { waitingIn } from "../../../cli/shared/health/waiting";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { Failure } from "../../../config/common/failure";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const nothing: WaitingFacts = { updates: [], restarts: [], reboot: false };
let asked: string[];

async function look(
  answers: Readonly<Record<string, Partial<WaitingFacts> | string | Failure>>,
  { workers = 2, down = [] as string[], told = [] as string[] } = {},
): Promise<Status> {
  const file = stackFile({ workers }, { backup: { enabled: false } });
  const spec = { ...specOf(file), name: "prod" };
  const cluster = new ObservedCluster(file);
  const factsOf = (name: string): HostFacts | Failure => {
    if (down.includes(name)) return new Failure("no answer");
    const { nodes, ...facts } = cluster.factsOf(name);
    const seen = nodes?.map((node) => ({ ...node, ready: !down.includes(node.name) }));
    return {
      ...facts,
      certificatesExpire: Date.now() / 1000 + 365 * 86_400,
      ...(seen && { nodes: seen }),
      ...(told.includes(name) && { waiting: { ...nothing, reboot: true } }),
    };
  };
  const known = {
    spec,
    answers: new Map(["lb1", "cp1", "cp2", "cp3"].map((name) => [name, factsOf(name)])),
    newerPatch: undefined,
    now: new Date(),
  };
  asked = [];
  const run: StackHosts["run"] = (name) => {
    asked.push(name);
    const answer = answers[name] ?? {};
    if (answer instanceof Failure) return Promise.reject(answer);
    return Promise.resolve(
      typeof answer === "string" ? answer : JSON.stringify({ waiting: { ...nothing, ...answer } }),
    );
  };
  return statusOf({
    ...known,
    waiting: await waitingIn(spec, statusOf(known), { run }, known.answers),
  });
}

/** The lines of the row `maintenance`. */
function rowOf(status: Status): string[] {
  const [, row = ""] = picture(status, new Date(), (_, text) => text).split("  maintenance  ");
  return (row.split("\n\n")[0] ?? "").split("\n").flatMap((line) => line.trim() || []);
}

it("shows nothing if nothing waits on any host", async () => {
  const status = await look({});
  expect(asked).toEqual(["cp1", "cp2", "cp3", "lb1", "w1", "w2"]);
  expect(rowOf(status)).toEqual([]);
  expect(status.waiting?.hosts).toEqual(asked.map((name) => ({ name, ...nothing })));
});

it.each([
  "no JSON",
  "null",
  '{"waiting":{"updates":7},"disks":"x"}',
  JSON.stringify({ waiting: { ...nothing, updates: ["a\n  fix: run this"] } }),
])("a worker that answers %s is not checked, and the others are", async (answer) => {
  const { problems, waiting } = await look({ w1: answer });
  expect([problems.map(({ text }) => text), waiting?.unchecked]).toEqual([
    ["could not be read: the disks and the firewall of w1"],
    ["w1"],
  ]);
});

it("a worker cannot answer under another name", async () => {
  const answer = JSON.stringify({ waiting: { ...nothing, reboot: true, name: "cp1" } });
  expect(rowOf(await look({ w1: answer }))[0]).toBe("w1: reboot");
});

it("a worker's mount point is one word of the command that the user copies", async () => {
  const disk = { mount: "/a; reboot", usedKib: 1000, freeKib: 0, inodes: 0, freeInodes: 0 };
  const { problems } = await look({ w1: JSON.stringify({ disks: [disk] }) });
  expect(problems[0]?.text).toContain("-xhd 3 '/a; reboot'`");
});

it("names what waits, once for hosts with the same, in a cluster that stays healthy", async () => {
  const node = { updates: ["containerd", "runc"], restarts: ["kubelet"] };
  const status = await look({ cp1: node, w2: node, lb1: { reboot: true } });
  expect([status.state, status.problems]).toEqual(["healthy", []]);
  expect(rowOf(status)).toEqual([
    "cp1, w2: update containerd, runc; restart kubelet",
    "lb1: reboot",
    "this waits for `kubeadm-ha maintenance`",
  ]);
  expect(metricsOf(status).match(/.* [1-9]$/gm)).toEqual([
    'kubeadm_ha_status_waiting{cluster="prod",host="cp1",what="updates"} 2',
    'kubeadm_ha_status_waiting{cluster="prod",host="cp1",what="restarts"} 1',
    'kubeadm_ha_status_waiting{cluster="prod",host="lb1",what="reboot"} 1',
    'kubeadm_ha_status_waiting{cluster="prod",host="w2",what="updates"} 2',
    'kubeadm_ha_status_waiting{cluster="prod",host="w2",what="restarts"} 1',
  ]);
});

it("names hosts on which apt does not answer, or that have older scripts, and gives them no metrics", async () => {
  const status = await look({ cp2: '{"certificatesExpire":1}\n', w1: '{"disks":[]}' });
  expect([status.state, rowOf(status)]).toEqual(["healthy", ["cp2, w1: not checked for updates"]]);
  expect(metricsOf(status)).not.toMatch(/host="(cp2|w1)"/);
});

it("does not log in again where the look at the cluster has found what waits", async () => {
  const status = await look({}, { told: ["cp1", "cp3", "lb1"] });
  expect([asked, rowOf(status)[0]]).toEqual([["cp2", "w1", "w2"], "cp1, cp3, lb1: reboot"]);
  expect(status.waiting?.unchecked).toEqual([]);
});

it("does not wait for hosts that are known to be down", async () => {
  const { waiting } = await look({}, { down: ["cp3", "w1"] });
  expect([asked, waiting?.unchecked]).toEqual([
    ["cp1", "cp2", "lb1", "w2"],
    ["cp3", "w1"],
  ]);
});

it("checks the firewall of the hundredth worker", async () => {
  const w100 = JSON.stringify({ waiting: nothing, firewallMissing: true });
  const { problems, waiting } = await look({ w100 }, { workers: 100 });
  expect([waiting?.hosts.length, waiting?.skipped]).toEqual([104, []]);
  expect(problems).toMatchObject([{ name: "FirewallDown", fix: "run `kubeadm-ha repair w100`" }]);
});

it.each([
  ["unreachable", 1, "HostUnreachable", "w1: no answer"],
  ["silent", 2, "HostUnreachable", "w1: no answer"],
  ["slow", 2, "StatusIncomplete", "the host w1 has not answered in time"],
] as const)(
  "a Ready worker that is %s is asked %d times, and is a problem",
  async (code, tries, name, text) => {
    const { problems } = await look({ w1: new Failure("no answer", { code }) });
    expect(problems).toMatchObject([{ name, text }]);
    expect(asked.filter((host) => host === "w1")).toHaveLength(tries);
  },
);

it("a worker's drop-in that undoes a setting of containerd makes the cluster degraded", async () => {
  const dropInProblem = "a file in /etc/containerd/conf.d undoes settings of kubeadm-ha: a.b";
  const status = await look({ w2: JSON.stringify({ waiting: nothing, dropInProblem }) });
  expect([status.state, status.problems]).toMatchObject([
    "degraded",
    [{ name: "ContainerdDropInConflict", text: `w2: ${dropInProblem}` }],
  ]);
});

it("a worker's full disk is a problem, also if apt does not answer there, and its facts stay out of the JSON", async () => {
  const disks = [{ mount: "/", usedKib: 9000, freeKib: 0, inodes: 0, freeInodes: 0 }];
  const status = await look({ w2: JSON.stringify({ disks }) });
  expect(status.problems).toMatchObject([
    { name: "DiskSpaceLow", text: expect.stringMatching(/^w2: /) as string },
  ]);
  expect(Object.keys(status.waiting ?? {})).toEqual(["hosts", "unchecked", "skipped"]);
});
