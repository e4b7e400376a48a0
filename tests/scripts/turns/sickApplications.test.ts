import { warningsIn } from "../../../components/programs/warnings";
import { longAgo, type Applications, type Template } from "../../support/applications";
import type { FakeCluster } from "../../support/fakeCluster";
import { begun, InhabitedCluster } from "../../support/inhabitedCluster";
import { succeeded } from "../../support/sandbox";

let host: InhabitedCluster;
let cluster: FakeCluster;
let applications: Applications;
beforeEach(() => {
  host = new InhabitedCluster();
  ({ cluster, applications } = host);
});
afterEach(() => host.remove());

const drain = { nodes: ["w1"], kind: "drain" } as const;
const secondsAgo = (seconds: number): number => Math.floor(Date.now() / 1000) - seconds;

/** Begins the drain of w1, which must be refused before anything is changed. @returns the reasons and the fix. */
function refusal(more = {}): string {
  const { code, stderr } = host.begin("w1", "drain", more);
  const writes = host.calls("kubectl").filter((call) => !call.includes(" get "));
  expect({ code, writes, awaited: host.awaited }).toEqual({ code: 1, writes: [], awaited: "" });
  return stderr.replace(/^.* no pod there was touched:\n/, "");
}

describe("a pod that is Ready for a moment", () => {
  it("is not relied on, and is still protected", () => {
    for (const name of ["flap", "once", "healthy", "stuck", "here", "both"])
      applications.add(name, ["w1", "w2"]);
    applications.add("slow", ["w1", "w2"], { owner: { minReadySeconds: 3600 } });
    applications.setPod("flap-1", "w2", "flapping");
    applications.setPod("once-1", "w2", "crashed");
    applications.setPod("healthy-1", "w2", "new");
    applications.setPod("slow-1", "w2", "new");
    applications.setPod("stuck-1", "w2", "stuck");
    applications.setPod("here-0", "w1", "flapping");
    applications.setPod("both-0", "w1", "flapping");
    applications.setPod("both-1", "w2", "flapping");
    expect(host.effects(drain)).toEqual([
      {
        flap: "blocks: flap-0 is its last Ready pod; flap-1 keeps crashing",
        once: "waits: once-0 is its last Ready pod; once-1 has not stayed Ready yet",
        slow: "waits: slow-0 is its last Ready pod; slow-1 has not stayed Ready yet",
        stuck: "blocks: stuck-0 is its last Ready pod",
        both: "waits: both-0 is its last Ready pod; both-1 keeps crashing",
        healthy: "moves",
        here: "moves",
      },
    ]);
  });

  it("does not release the other pods if it is the one that has moved first", () => {
    applications.add("web", ["w1", "w1", "w1"]);
    applications.afterEviction("web-0", "web-3", "w2", "crashed", "flapping");
    expect(host.begin("w1", "drain").stderr).toContain("shop/web-1: may be the last Ready pod");
    expect(applications.evicted()).toEqual(["web-0"]);
  });

  it("moves before the pod that serves", () => {
    applications.add("web", ["w1", "w1"]);
    applications.setPod("web-1", "w1", "flapping");
    expect(host.begin("w1", "drain", { DRAIN_SECONDS: "10" }).code).toBe(1);
    expect(applications.evicted()).toEqual(["web-1"]);
  });

  it("does not end the wait after a turn", () => {
    applications.add("web", ["w1", "w2"]);
    applications.add("slow", ["w1", "w2"], { owner: { minReadySeconds: 3600 } });
    applications.setPod("web-0", "w1", "flapping");
    applications.setPod("slow-0", "w1", "new");
    const ready = { "shop/Deployment.apps/web": 2, "shop/Deployment.apps/slow": 2 };
    cluster.annotate("w1", "turn", { kind: "returned", since: secondsAgo(60), ready });
    host.rules = { readySeconds: 1 };
    expect(host.end("w1", "drain").stderr).toMatch(/shop\/web: 1 of 2 .*\n.*shop\/slow: 1 of 2 /);
  });
});

describe("a StatefulSet that creates its pods in order", () => {
  const ordered: Template = { kind: "StatefulSet", owner: { podManagementPolicy: "OrderedReady" } };
  const lost = (name: string): string =>
    `${name}-1 would not be created again while ${name}-0 is not Ready`;

  it("keeps a pod while one with a lower ordinal is not Ready", () => {
    const nodes = ["w2", "w1", "w2"];
    for (const name of ["sick", "missing", "starting", "later", "allowed", "whole"])
      applications.add(name, nodes, ordered);
    applications.add("parallel", nodes, { ...ordered, owner: { podManagementPolicy: "Parallel" } });
    applications.add("offset", nodes, {
      ...ordered,
      owner: { ...ordered.owner, ordinals: { start: 1 } },
    });
    for (const name of ["sick-0", "parallel-0", "allowed-0", "later-2"])
      applications.setPod(name, "w2", "broken");
    for (const name of ["missing-0", "offset-0"]) applications.setPod(name, "w2", "gone");
    applications.setPod("starting-0", "w2", "starting");
    host.rules = { mayInterrupt: ["shop/allowed"] };
    expect(host.effects(drain)).toEqual([
      {
        sick: `blocks: ${lost("sick")}`,
        missing: `blocks: ${lost("missing")}`,
        starting: `waits: ${lost("starting")}`,
        allowed: `ends: ${lost("allowed")}`,
        ...{ later: "moves", whole: "moves", parallel: "moves", offset: "moves" },
      },
    ]);
  });

  it("gets no advice to accept an interruption, which would last", () => {
    applications.add("db", ["w2", "w1"], ordered);
    applications.setPod("db-0", "w2", "broken");
    expect(refusal()).toBe(
      `    the StatefulSet shop/db: ${lost("db")}\n` +
        "  fix: repair the StatefulSet's pod that is not Ready (kubectl describe pod); then run `pulumi up` again\n",
    );
  });
});

describe("a PodDisruptionBudget", () => {
  it("blocks if it can never allow the evictions", () => {
    for (const name of ["single", "crashing"]) applications.add(name, ["w1"]);
    applications.addMinAvailable("single", 1, [1, 1]);
    applications.addMinAvailable("crashing", 1, [0, 1]);
    applications.setPod("crashing-0", "w1", "broken");
    applications.add("sick", ["w1", "w2", "w2"]);
    applications.setPod("sick-2", "w2", "broken");
    applications.addMinAvailable("sick", 2, [2, 3]);
    applications.add("pinned", ["w1", "w1", "w2"], { localVolumes: true });
    applications.addMinAvailable("pinned", 2, [3, 3]);
    applications.add("twice", ["w1", "w2"]);
    applications.addMinAvailable("twice", 1, [2, 2]);
    applications.addBudget("more", { matchLabels: { app: "twice" } }, 1);
    host.rules = { mayInterrupt: ["shop/single"], alone: true };
    const needs = (name: string, rest: string): string =>
      `blocks: the PodDisruptionBudget ${name} needs ${rest}`;
    expect(host.effects(drain)).toEqual([
      {
        single: needs("single", "1 of 1 pods Ready, so it never allows an eviction"),
        crashing: needs("crashing", "1 of 1 pods Ready, so it never allows an eviction"),
        sick: needs("sick", "2 of 3 pods Ready, and sick-2 does not stay Ready"),
        pinned: needs("pinned", "2 of 3 pods Ready, and no other node takes the 2 that must leave"),
        twice:
          "blocks: twice-0 has the PodDisruptionBudgets more and twice, and Kubernetes evicts no pod that has several",
      },
    ]);
  });

  it("does not block if time, an operator or the pod's sickness lets the eviction pass", () => {
    for (const name of ["starting", "lagging", "leaving"]) {
      applications.add(name, ["w1", "w2", "w2"]);
      applications.addMinAvailable(name, 2, [2, 3]);
    }
    applications.setPod("starting-2", "w2", "starting");
    applications.setPod("leaving-0", "w1", "broken");
    applications.add("always", ["w1"]);
    applications.setPod("always-0", "w1", "broken");
    const spec = { unhealthyPodEvictionPolicy: "AlwaysAllow" };
    applications.addMinAvailable("always", 1, [0, 1], { spec });
    applications.add("managed", ["w1", "w2"]);
    applications.addMinAvailable("managed", 2, [2, 2], { metadata: { ownerReferences: [{}] } });
    applications.add("operated", ["w1", "w2"], { kind: "Cluster" });
    applications.addMinAvailable("operated", 2, [2, 2]);
    applications.add("primary", ["w1", "w2"], { kind: "StatefulSet" });
    const selector = { matchLabels: { role: "primary" } };
    applications.addMinAvailable("primary", 2, [1, 1], { spec: { selector } });
    const pod = host.read("/cluster/pods/primary-0") ?? "";
    host.write("/cluster/pods/primary-0", pod.replaceAll('"app":', '"role":'));
    expect(host.effects(drain)).toEqual([
      {
        ...{ starting: "moves", lagging: "moves", leaving: "moves", always: "moves" },
        ...{ managed: "moves", operated: "moves", primary: "moves" },
      },
    ]);
  });

  it("stops the turn before any other pod is evicted", () => {
    applications.add("web", ["w1", "w2"]);
    applications.add("single", ["w1"]);
    applications.addMinAvailable("single", 1, [1, 1]);
    expect(refusal()).toMatch(
      /never allows an eviction\n {2}fix: add a replica, or relax or delete the PodDisruptionBudget; then /,
    );
  });
});

describe("a DaemonSet", () => {
  const daemon: Template = { kind: "DaemonSet" };

  it("keeps its last Ready pod if the host goes down, unless the pod only serves its node", () => {
    for (const name of ["ingress", "whole"]) applications.add(name, ["w1", "w2"], daemon);
    applications.add("network", ["w1", "w2"], { ...daemon, spec: { priority: 2_000_001_000 } });
    applications.add("lonely", ["w1"], daemon);
    for (const name of ["ingress-1", "network-1"]) applications.setPod(name, "w2", "broken");
    const ingress = "blocks: ingress-0 is its last Ready pod";
    expect(
      host.effects(
        { ...drain, reboots: true },
        drain,
        { ...drain, kind: "remove" },
        { nodes: ["w1", "w2"], kind: "remove" },
      ),
    ).toEqual([{ ingress, lonely: "pauses: it runs on no other node" }, {}, { ingress }, {}]);
  });

  it("stops a reboot until the user accepts the interruption", () => {
    applications.add("ingress", ["w1", "w2"], daemon);
    applications.setPod("ingress-1", "w2", "broken");
    expect(refusal({ REBOOTS: "true" })).toMatch(
      /^ {4}the DaemonSet shop\/ingress: .*\n.*mayInterrupt: \[shop\/ingress\]/,
    );
    host.rules = { mayInterrupt: ["shop/ingress"] };
    const { code, stdout } = host.begin("w1", "drain", { REBOOTS: "true" });
    expect(warningsIn(stdout)).toEqual([expect.stringContaining("shop/ingress pauses")]);
    expect({ code, evicted: applications.evicted() }).toEqual({ code: 0, evicted: [] });
  });
});

describe("the record of a turn that failed weeks ago", () => {
  const old = { by: "kubeadm-ha maintenance", since: secondsAgo(20 * 86_400) };

  it("is closed without a wait, and its numbers are not passed on", () => {
    applications.add("web", ["w1", "w2"]);
    applications.setPod("web-0", "w1", "broken");
    const record = { ...old, kind: "returned", ready: { "shop/Deployment.apps/web": 2 } };
    host.rules = { readySeconds: 1 };
    cluster.annotate("w1", "turn", record);
    expect(host.end("w1", "drain")).toEqual(succeeded);
    expect(cluster.turn("w1")).toBeUndefined();
    cluster.annotate("w1", "turn", record);
    expect(host.begin("w1", "restart")).toEqual(begun);
    expect(cluster.turn("w1")).toHaveProperty("ready", {});
  });

  it("makes no other turn wait, and does not say how many replicas an operator has", () => {
    applications.add("db", ["w1"], { kind: "Cluster" });
    applications.add("web", ["w1", "w1"]);
    cluster.cordon("w2");
    const ready = { "shop/Cluster.postgresql.cnpg.io/db": 3 };
    cluster.annotate("w2", "turn", { ...old, kind: "drain", cordon: true, ready });
    expect(host.effects(drain)).toEqual([
      { db: "pauses: it has a single replica", web: expect.stringMatching(/^blocks: /) },
    ]);
  });
});

it("a Terminating pod on a dead node shortens the wait after a turn only if it has no successor", () => {
  cluster.addNode("w3", { ready: "Unknown" });
  applications.add("web", ["w1", "w2"]);
  applications.setPod("web-0", "w1", "starting");
  applications.setPod("web-2", "w3", "stuck");
  applications.add("db", ["w1", "w3"], { kind: "StatefulSet" });
  applications.setPod("db-1", "w3", "stuck");
  const ready = { "shop/Deployment.apps/web": 2, "shop/StatefulSet.apps/db": 2 };
  cluster.annotate("w1", "turn", { kind: "returned", since: secondsAgo(60), ready });
  host.rules = { readySeconds: 1 };
  expect(host.end("w1", "drain").stderr).toMatch(
    /:\n {4}shop\/web: 1 of 2 pods are Ready\n {2}fix/,
  );
});

it("replicas that share a volume which only one node can attach cannot move one by one", () => {
  const once = { accessModes: ["ReadWriteOnce"] };
  const csi = (volumeHandle: string) => ({ csi: { driver: "disk.test", volumeHandle } });
  const volumes = {
    attached: { ...once, ...csi("a") },
    iscsi: { ...once, iscsi: {} },
    unattached: { ...once, ...csi("b") },
    nfs: { ...once, nfs: {} },
    many: { accessModes: ["ReadWriteMany"], ...csi("a") },
  };
  host.write("/cluster/attached/w1", '{"name":"kubernetes.io/csi/disk.test^a"}');
  for (const [name, source] of Object.entries(volumes)) {
    const spec = { ...source, claimRef: { namespace: "shop", name } };
    const volume = { metadata: { name }, spec, status: { phase: "Bound" } };
    host.write(`/cluster/volumes/${name}`, JSON.stringify(volume));
    const claim = { persistentVolumeClaim: { claimName: name } };
    applications.add(name, ["w1", "w1"], { spec: { volumes: [claim] } });
  }
  const shared = (claim: string): string =>
    `blocks: all its Ready pods are on w1, and they share the claim ${claim}, which only one node can attach`;
  expect(host.effects(drain)).toEqual([
    {
      ...{ attached: shared("attached"), iscsi: shared("iscsi") },
      ...{ unattached: "moves", nfs: "moves", many: "moves" },
    },
  ]);
});

it("a pod that is stuck in Terminating is announced, and is not awaited if the user waives it", () => {
  applications.add("web", ["w1", "w2"]);
  applications.setPod("web-2", "w1", "stuck");
  expect(refusal()).toMatch(
    `shop/web: web-2 has been Terminating since ${longAgo}\n  fix: see why`,
  );
  host.rules = { mayInterrupt: ["shop/web"] };
  expect(host.begin("w1", "drain")).toEqual(begun);
  expect(applications.evicted()).toEqual(["web-0"]);
});

it("a replica stays while a pod of a higher priority leaves, which may preempt the other replica", () => {
  applications.add("batch", ["w1", "w2"]);
  applications.add("urgent", ["w1", "w2"], { spec: { priority: 1000 } });
  applications.afterEviction("urgent-0", "batch-1", "w2", "ending");
  expect(host.begin("w1", "drain").stderr).toContain("shop/batch-0: may be the last Ready pod");
  expect(applications.evicted()).toEqual(["urgent-0"]);
});

it.each([
  ["is gone", { LOST_HOSTS: "w1" }, "True"],
  ["is down", {}, "Unknown"],
] as const)("sick applications do not hold up the removal of a host that %s", (_, more, ready) => {
  cluster.addNode("w1", { ready });
  const owner = { podManagementPolicy: "OrderedReady" };
  applications.add("db", ["w2", "w1", "w2"], { kind: "StatefulSet", owner });
  applications.setPod("db-0", "w2", "broken");
  applications.add("single", ["w1"]);
  applications.addMinAvailable("single", 1, [1, 1]);
  applications.setPod("single-1", "w1", "stuck");
  expect(host.keepOnly(["w2"], more).code).toBe(0);
  expect(cluster.nodes()).toEqual(["cp1", "w2"]);
});
