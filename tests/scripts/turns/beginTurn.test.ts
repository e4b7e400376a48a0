import { programOf } from "../../../components/programs/bundle";
import { warningsIn } from "../../../components/programs/warnings";
import { assignments } from "../../../components/text/assignments";
import { probed, type Applications } from "../../support/applications";
import type { FakeCluster } from "../../support/fakeCluster";
import { begun, InhabitedCluster } from "../../support/inhabitedCluster";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: InhabitedCluster;
let cluster: FakeCluster;
let applications: Applications;
beforeEach(() => {
  host = new InhabitedCluster();
  ({ cluster, applications } = host);
});
afterEach(() => host.remove());

const onW1 = { nodeSelector: { "kubernetes.io/hostname": "w1" } };
const writes = (): string[] => host.calls("kubectl").filter((call) => !call.includes(" get "));

function expectRefused({ code, stderr }: Outcome, reason: string, fix = ""): void {
  expect(stderr).toContain("cannot be taken out of service now, and no pod there was touched:\n");
  expect(stderr).toContain(reason);
  expect(stderr.split("\n  fix: ")[1]).toContain(fix);
  expect([code, writes()]).toEqual([1, []]);
}

describe("a drain", () => {
  it("cordons the node, evicts its pods, and records what was Ready", () => {
    applications.add("web", ["w1", "w1", "w2"]);
    applications.add("agent", ["w1", "w2"], { kind: "DaemonSet" });
    expect(host.begin("w1", "drain")).toEqual(begun);
    expect([applications.evicted(), cluster.cordoned()]).toEqual([["web-0", "web-1"], ["w1"]]);
    expect(writes()[0]).toContain('"unschedulable":true');
    expect(cluster.turn("w1")).toEqual({
      ...{ kind: "drain", by: "pulumi up", since: expect.any(Number), cordon: true, drained: true },
      ready: { "shop/Deployment.apps/web": 3, "shop/DaemonSet.apps/agent": 1 },
    });
  });

  it("keeps the last pod of an operator that creates a successor only when the first has gone", () => {
    applications.add("db", ["w1", "w1"], { kind: "Cluster" });
    expect(host.begin("w1", "drain").stderr).toContain("may be the last Ready pod of shop/db");
    expect(applications.evicted()).toEqual(["db-0"]);
  });

  it.each([
    [1, ["db-0", "operator-0"]],
    [5, ["operator-0", "db-0"]],
  ])(
    "gives a pod whose budget refuses %i times a limited head start on a single replica",
    (times, order) => {
      applications.add("db", ["w1", "w2"], { kind: "Cluster" });
      applications.add("operator", ["w1"]);
      applications.addBudget("primary", { matchLabels: { app: "db" } });
      applications.refuseEviction("db-0", undefined, times);
      expect(host.begin("w1", "drain", { DRAIN_SECONDS: "300" }).code).toBe(0);
      expect(applications.evicted()).toEqual(order);
    },
  );

  it("that is resumed does not run the user's commands again, which a drained node may fail", () => {
    applications.add("web", ["w1", "w2"]);
    expect(host.begin("w1", "drain")).toEqual(begun);
    const BEFORE_NODE = JSON.stringify({ name: "whole", run: "false", timeoutSeconds: 1 });
    expect(host.begin("w1", "drain", { BEFORE_NODE })).toEqual(begun);
  });

  it("of the last worker that accepts pods is refused, with the caller's way to go on", () => {
    applications.add("front", ["w1", "w1", "w1"]);
    cluster.cordon("w2");
    const reason = "the Deployment shop/front: all its Ready pods are on w1, and no other node";
    expectRefused(host.begin("w1", "drain"), reason, "rollout.mayInterrupt: [shop/front]");
    expectRefused(
      host.begin("w1", "drain", { CALLER: "kubeadm-ha maintenance" }),
      reason,
      "add --may-interrupt shop/front; then run `kubeadm-ha maintenance` again",
    );
  });

  it.each([{ mayInterrupt: ["shop/front"] }, { emergency: true }, { alone: true }])(
    "of the last worker only warns with %j",
    (rules) => {
      applications.add("front", ["w1", "w1"]);
      cluster.cordon("w2");
      host.rules = rules;
      const { code, stdout } = host.begin("w1", "drain");
      expect(warningsIn(stdout)).toEqual([expect.stringContaining("Deployment shop/front pauses")]);
      expect([code, applications.evicted()]).toEqual([0, ["front-0", "front-1"]]);
    },
  );

  it("warns of a single replica, a bare pod and a Job, and evicts them", () => {
    applications.add("bare", ["w1"], { kind: "Pod" });
    applications.add("report", ["w1"], { kind: "Job" });
    applications.add("single", ["w1"]);
    const { code, stdout } = host.begin("w1", "drain");
    expect(stdout).toMatch(/shop\/single pauses .*Job shop\/report ends .*Pod shop\/bare-0 ends /);
    expect([code, applications.evicted().sort()]).toEqual([0, ["bare-0", "report-0", "single-0"]]);
  });

  it("passes although a pod that tolerates the cordon returns", () => {
    applications.add("operator", ["w1"], {
      spec: { ...onW1, tolerations: [{ operator: "Exists" }] },
    });
    applications.afterEviction("operator-0", "operator-1", "w1", "ready");
    expect([host.begin("w1", "drain").code, applications.evicted()]).toEqual([0, ["operator-0"]]);
  });

  it("asks no kubelet that is down to end pods, and says so", () => {
    applications.add("front", ["w1", "w1"]);
    host.delete("/cluster/alive/w1");
    cluster.setLease("w1", new Date());
    expectRefused(host.begin("w1", "drain"), "on w1, whose kubelet does not run");
    applications.setPod("front-1", "w2", "ready");
    const { code, stdout } = host.begin("w1", "drain", { BEFORE_NODE: '{"run":"false"}' });
    expect(stdout).toContain("w1 is not drained, because its kubelet does not work");
    expect(cluster.turn("w1")).not.toHaveProperty("drained");
    expect([code, applications.evicted(), cluster.cordoned()]).toEqual([0, [], ["w1"]]);
  });
});

describe("an application with all its Ready pods on the node", () => {
  beforeEach(() => applications.add("web", ["w1", "w1", "w1"]));

  it("keeps the last one if no successor appears", () => {
    const { code } = host.begin("w1", "drain", { DRAIN_SECONDS: "30" });
    expect([code, applications.evicted()]).toEqual([1, ["web-0", "web-1"]]);
  });

  it("loses the others only when the first one is Ready elsewhere", () => {
    applications.afterEviction("web-0", "web-3", "w2", "starting", "starting", "ready");
    expect(host.begin("w1", "drain", { DRAIN_SECONDS: "60" })).toEqual(begun);
    expect(applications.evictions()).toEqual([
      ["web-0", "web-1", "web-2"],
      ["web-1", "web-2", "web-3"],
      ["web-2", "web-3"],
    ]);
  });

  it("keeps the others if the first one finds no room", () => {
    applications.afterEviction("web-0", "web-3", "w2", "unschedulable");
    const { code, stderr } = host.begin("w1", "drain");
    expect(stderr).toContain("shop/web-2: may be the last Ready pod of shop/web, until another");
    expect([code, applications.evicted(), cluster.cordoned()]).toEqual([1, ["web-0"], []]);
  });
});

describe("an eviction that is refused", () => {
  const denied = "ValidatingAdmissionPolicy 'hold' denied request: partitions are still moving";
  const error = `Error from server (Forbidden): ${denied}`;
  beforeEach(() => applications.add("broker", ["w1", "w2"]));

  it("is quoted, and repeated until it passes", () => {
    applications.refuseEviction("broker-0", error, 3);
    expect(host.begin("w1", "drain", { DRAIN_SECONDS: "60" })).toEqual(begun);
    expect(host.awaited).toContain(`shop/broker-0: the eviction is refused: ${denied}\n`);
    expect(applications.evicted()).toEqual(["broker-0"]);
  });

  it("ends the turn when the time is over, without advice about budgets", () => {
    applications.refuseEviction("broker-0", error);
    expect(host.begin("w1", "drain").stderr).toBe(
      `cp1: begin-turn: w1 could not be drained in 20 s:\n    shop/broker-0: the eviction is refused: ${denied}\n` +
        "  fix: see why the policy or the webhook refuses; if more time helps, raise kubernetes.rollout.drainSeconds; then run `pulumi up` again\n",
    );
    expect(cluster.cordoned()).toEqual([]);
  });

  it("does not hold up an emergency", () => {
    applications.refuseEviction("broker-0");
    host.rules = { emergency: true };
    const { code, stdout } = host.begin("w1", "drain");
    expect(warningsIn(stdout)).toEqual([expect.stringMatching(/an emergency: .*shop\/broker-0/)]);
    expect([code, cluster.cordoned()]).toEqual([0, ["w1"]]);
  });

  it.each([
    ["no cordon", undefined, []],
    ["no cordon of an earlier release", "schedulable", []],
    ["the user's cordon that an earlier release has recorded", "cordoned", ["w1"]],
  ])("leaves %s after a conversion's drain", (_, converting, cordoned) => {
    applications.refuseEviction("broker-0");
    if (converting !== undefined) {
      cluster.cordon("w1");
      cluster.annotate("w1", "converting", converting);
    }
    host.write("/etc/kubernetes/admin.conf", "");
    const turn = {
      HOST_NAME: "cp1",
      NODE: "w1",
      KIND: "drain",
      API_SERVERS: "",
      DRAIN_SECONDS: "1",
    };
    const { stderr } = host.run(
      ["bash", "-s"],
      assignments(turn) + programOf("begin-conversion-turn"),
    );
    expect(stderr).toContain("raise --drain-seconds; then run the same `kubeadm-ha convert` again");
    expect(cluster.cordoned()).toEqual(cordoned);
    expect(host.has("/cluster/nodes/w1/kubeadm-ha-converting")).toBe(false);
  });
});

describe("a kubelet's restart", () => {
  it("neither cordons nor evicts if the kubelet keeps the pods", () => {
    applications.add("web", ["w1", "w2"], probed);
    applications.add("tied", ["w1", "w1"], { spec: onW1 });
    expect(host.begin("w1", "restart")).toEqual(begun);
    expect([applications.evicted(), cluster.cordoned()]).toEqual([[], []]);
    expect(cluster.turn("w1")).toMatchObject({ kind: "restart", undrainable: ["shop/tied"] });
  });

  it("is refused if it would end pods that no node suits any more, unless it is an emergency", () => {
    applications.add("shop", ["w1", "w1", "w2", "w2"], { spec: { nodeSelector: { tier: "old" } } });
    expectRefused(
      host.begin("w1", "restart"),
      "the Deployment shop/shop: shop-0 would end and could start on no node: w1 no longer has the label tier=old\n",
    );
    host.rules = { emergency: true };
    expect([host.begin("w1", "restart"), applications.evicted()]).toEqual([begun, []]);
    expect(cluster.turn("w1")).toMatchObject({ kind: "restart", emergency: true });
  });

  it("follows the eviction of those for which the new settings leave no room", () => {
    for (const name of ["first", "second"]) applications.add(name, ["w1", "w2"]);
    expect(host.begin("w1", "restart", { KUBELET: '{"maxPods":2}' })).toEqual(begun);
    expect([applications.evicted(), cluster.cordoned()]).toEqual([["second-0"], ["w1"]]);
  });

  it("moves one of the probed pods away before 1.35, if all are on the node", () => {
    cluster.addNode("w1", { version: "1.34.3" });
    applications.add("web", ["w1", "w1"], probed);
    applications.afterEviction("web-0", "web-2", "w2", "starting", "ready");
    expect(host.begin("w1", "restart")).toEqual(begun);
    expect(host.awaited).toContain("shop/web-1: may be the last Ready pod");
    expect(applications.evicted()).toEqual(["web-0"]);
  });

  it("has no turn on a node that is down, or if the API is, because it may be their repair", () => {
    applications.add("shop", ["w1", "w1"], { spec: { nodeSelector: { tier: "old" } } });
    cluster.addNode("w1", { ready: "Unknown" });
    expect([host.begin("w1", "restart"), writes()]).toEqual([succeeded, []]);
    cluster.isDown("etcdserver: request timed out");
    const { code, stdout } = host.begin("w2", "restart");
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^warning .* not checked: .*\n$/)]);
  });
});

describe("a second worker", () => {
  beforeEach(() => {
    applications.add("store", ["w1", "w2"], { kind: "StatefulSet", localVolumes: true, ...probed });
    host.rules = { readySeconds: 20 };
  });

  it("waits for the first one's turn, although that pod still counts as Ready", () => {
    for (const name of ["w1", "w2"]) cluster.addNode(name, { version: "1.34.3" });
    expect(host.begin("w1", "restart")).toEqual(begun);
    host.forget();
    expectRefused(
      host.begin("w2", "restart"),
      "store-1 is its last",
      "the turn of w1 (pulumi up) end, or if it was interrupted, `kubectl uncordon` that node",
    );
    expect(host.awaited).toContain(
      "the turn of w1 (pulumi up), or another Ready pod of shop/store",
    );
    expect([host.end("w1", "restart"), host.begin("w2", "restart")]).toEqual([succeeded, begun]);
  });

  it("may restart its kubelet at the same time, but not drain itself, because the first one might", () => {
    expect([host.begin("w1", "restart"), host.begin("w2", "restart")]).toEqual([begun, begun]);
    expect([cluster.turn("w1"), cluster.turn("w2")]).toMatchObject([
      { undrainable: [] },
      { undrainable: ["shop/store"] },
    ]);
  });

  it("waits until a slow replica is Ready again", () => {
    host.rules = {};
    applications.setPod("store-0", "w1", "starting", "starting", "ready");
    expect(host.begin("w2", "drain")).toEqual(begun);
    expect(applications.evictions()).toEqual([["store-1", "store-0"]]);
  });

  it("does not wait for a turn that leaves each application a Ready pod", () => {
    cluster.addNode("w3");
    applications.setPod("store-2", "w3", "ready");
    expect([host.begin("w1", "drain"), host.begin("w2", "drain")]).toEqual([begun, begun]);
  });
});

it("the kind `pods` restarts old pods one after the other, without a cordon", () => {
  cluster.setRecord("keys", '{"podsBefore":"2021-01-01T00:00:00Z"}');
  cluster.cordon("w2");
  applications.add("db", ["w1", "w1"], { kind: "StatefulSet" });
  applications.afterEviction("db-0", "db-0", "w1", "starting", "ready");
  applications.afterEviction("db-1", "db-1", "w1", "ready");
  expect(host.begin("w1", "pods", { DRAIN_SECONDS: "60" })).toEqual(begun);
  expect(applications.evictions()).toEqual([
    ["db-0", "db-1"],
    ["db-1", "db-0"],
  ]);
  expect(cluster.cordoned()).toEqual(["w2"]);
});

it("the phase `switch` warns of the pods that only know the old CA", () => {
  cluster.setRecord("keys", '{"stage":"1","phase":"trust","podsBefore":"2021-01-01T00:00:00Z"}');
  applications.add("web", ["w1"]);
  applications.add("tokenless", ["w1"], { spec: { volumes: [] } });
  const phase = { KEYS_STAGE: "2", PHASE: "switch", REPLACED: "ca", PODS_DEPEND_ON: "" } as const;
  const { stdout } = host.step("end-key-change", { HOST_NAME: "cp1", ...phase });
  expect(warningsIn(stdout)).toEqual([
    expect.stringMatching(/only know the old CA, .*: shop\/web-0\n {2}fix: .*restart-pods/),
  ]);
  // That command needs the time.
  expect(cluster.record("keys")).toContain('"podsBefore":"2021-01-01T00:00:00Z"');
});
