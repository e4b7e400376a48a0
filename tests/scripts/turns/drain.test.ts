import { removedFrom } from "../../support/checkedMembers";
import { FakeCluster } from "../../support/fakeCluster";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let cluster: FakeCluster;

beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord(
    "members",
    "cp1 192.168.1.21 k control-plane\nw1 192.168.1.101 k worker\nw2 192.168.1.102 k worker",
  );
  cluster.servesInOrder();
  cluster.addNode("cp1");
  ["w1", "w2"].forEach(addWorker);
});
afterEach(() => machine.remove());

/** Removes both workers. */
const reconcile = (more = {}): Outcome =>
  machine.step("reconcile-members", {
    HOST_NAME: "cp1",
    ETCD_TOPOLOGY: "stacked",
    CONTROL_PLANES: "cp1 dedicated\n",
    DRAIN_SECONDS: "20",
    NODES: "cp1 uid - -\n",
    REMOVED: removedFrom(cluster.record("members"), "cp1"),
    ...more,
  });
const evicted = (): string[] => cluster.applications.evicted();
/** What was done to the workers, in this order. */
const changes = (): string[] =>
  machine.calls("kubectl").flatMap((call) => {
    const [, cordoned] = /^kubectl patch node (\w+) .*"kind\\":\\"leaving/.exec(call) ?? [];
    const [, drained] = /\/pods\/on-(\w+)-0\/eviction/.exec(call) ?? [];
    if (cordoned ?? drained) return cordoned ? `cordon ${cordoned}` : `drain ${drained}`;
    return /delete node \w+/.exec(call) ?? [];
  });

/** Adds a worker, with an application whose other pod is on cp1. */
function addWorker(name: string): void {
  cluster.addNode(name);
  cluster.setAlive(name);
  cluster.applications.add(`on-${name}`, [name, "cp1"]);
  cluster.applications.afterEviction(`on-${name}-0`, `on-${name}-2`, "cp1", "ready");
}

it("gives pods their own grace period, within the time of the stack file", () => {
  machine.extendStub("kubectl", "[[ $* != */eviction* ]] || exec < <(tee -a /requests)");
  expect(reconcile()).toEqual(succeeded);
  expect(JSON.parse(machine.read("/requests")?.split("\n")[0] ?? "").deleteOptions).toEqual({
    preconditions: { uid: "old-on-w1-0" },
  });
  expect([evicted(), cluster.nodes()]).toEqual([["on-w1-0", "on-w2-0"], ["cp1"]]);
});

it.each([
  ["1", ["drain w1", "delete node w1", "drain w2", "delete node w2"]],
  ["2", ["drain w1", "drain w2", "delete node w1", "delete node w2"]],
])("cordons all removed workers first, and drains %s at a time", (WORKERS_AT_ONCE, expected) => {
  // With two at a time, neither drain ends before both have begun.
  machine.extendStub(
    "kubectl",
    `if [[ $* == */eviction* ]]; then
      until (($(grep -c /eviction /stubs/calls) >= ${WORKERS_AT_ONCE})); do /usr/bin/sleep 0.1; done
    fi`,
  );
  expect(reconcile({ WORKERS_AT_ONCE })).toEqual(succeeded);
  const order = changes();
  const together = order.splice(2, Number(WORKERS_AT_ONCE)).sort();
  expect(order.toSpliced(2, 0, ...together)).toEqual(["cordon w1", "cordon w2", ...expected]);
});

it.each([
  ["turn", { kind: "remove", by: "pulumi up", cordon: true, ready: {} }],
  // Earlier releases have written this one.
  ["leaving", "yes"],
])(
  "ends the cordon of an interrupted removal if the node is in the stack file again (%s)",
  (key, value) => {
    for (const name of ["w1", "w2"]) cluster.cordon(name);
    cluster.annotate("w1", key, value);
    expect(reconcile({ NODES: "cp1 uid - -\nw1 uid - -\nw2 uid - -\n" })).toEqual(succeeded);
    expect(machine.list("/cluster/nodes/w1")).toEqual(["ready", "uid", "version"]);
    expect(machine.has("/cluster/nodes/w2/cordoned")).toBe(true);
  },
);

it("drains a node whose kubelet renews its lease only every 30 s, as the lease's duration says", () => {
  machine.write("/cluster/lease-seconds", "120");
  cluster.setLease("w1", new Date());
  cluster.setAlive("w1", 4);
  expect(reconcile().code).toBe(0);
  expect(evicted()).toHaveLength(2);
});

it("deletes a Node only when its volumes are detached; other nodes would get them minutes later", () => {
  machine.write("/cluster/nodes/w1/volumes", "2");
  machine.write("/cluster/nodes/w2/volumes", "1000");
  expect(reconcile()).toEqual(succeeded);
  const calls = machine.calls("kubectl");
  const asked = (name: string): number =>
    calls.filter((call) => call.startsWith(`kubectl get node ${name} `) && /volumes/.test(call))
      .length;
  expect(asked("w1")).toBe(3);
  // After a minute it goes on.
  expect(asked("w2")).toBe(7);
  expect(cluster.nodes()).toEqual(["cp1"]);
});

describe("a node that cannot be drained in time", () => {
  beforeEach(() => {
    const { applications } = cluster;
    applications.refuseEviction("on-w1-0");
    applications.addBudget("db-budget", { matchLabels: { app: "on-w1" } });
    applications.add("slow", ["w1"], { spec: { terminationGracePeriodSeconds: 900 } });
    applications.setPod("slow-0", "w1", "ending");
    applications.addBudget("slow-budget", { matchLabels: { app: "slow" } }, 1);
    applications.add("kube-proxy", ["w1"], { kind: "DaemonSet" });
  });

  it("accepts pods again; its pods are reported, with the budget that prevents an eviction", () => {
    const { code, stderr } = reconcile();
    expect(code).toBe(1);
    expect(stderr.replace(/^waiting for .*\n/gm, "")).toBe(
      "cp1: reconcile-members: w1 could not be drained in 20 s:\n" +
        "    shop/on-w1-0: the eviction is refused by the PodDisruptionBudget db-budget\n" +
        "    shop/slow-0: has 900 s to end\n" +
        "  fix: let these pods run elsewhere (more replicas, other nodes), or delete their PodDisruptionBudget for now; " +
        "if more time helps, raise kubernetes.rollout.drainSeconds; then run `pulumi up` again\n",
    );
    // The next worker was not drained, and accepts pods again, too.
    expect([evicted(), cluster.cordoned()]).toEqual([[], []]);
    expect(machine.list("/cluster/nodes/w2")).toEqual(["ready", "uid", "version"]);
  });

  it("does not keep another one in the cluster that was drained at the same time", () => {
    expect(reconcile({ WORKERS_AT_ONCE: "2" }).code).toBe(1);
    expect(cluster.nodes()).toEqual(["cp1", "w1"]);
    expect(cluster.record("members")).not.toContain("w2");
  });

  it("stays cordoned if it was before", () => {
    machine.write("/cluster/nodes/w1/cordoned", "");
    expect(reconcile().code).toBe(1);
    expect(machine.has("/cluster/nodes/w1/cordoned")).toBe(true);
  });

  it("is reported if its pods cannot be listed any more", () => {
    machine.extendStub(
      "kubectl",
      `[[ $* != *pods\\?* || ! -e /begun ]] || exit 1
      [[ $* != *patch*remove* ]] || touch /begun`,
    );
    expect(reconcile().stderr).toContain("20 s:\n    the API does not list the pods\n");
    expect(cluster.nodes()).toEqual(["cp1", "w1", "w2"]);
  });
});

describe("with pools", () => {
  const annotation = (name: string): string => `/cluster/nodes/${name}/kubeadm-ha-pool`;
  const NODES = "cp1 uid - -\nw1 uid - -\nw2 uid - -\nw3 uid - -\n";

  beforeEach(() => {
    const workers = ["w1", "w2", "w3"].map((name, i) => `${name} 192.168.1.10${i + 1} k worker`);
    cluster.setRecord("members", ["cp1 192.168.1.21 k control-plane", ...workers].join("\n"));
    addWorker("w3");
  });

  it("each Node has its pool in an annotation, until it leaves the pool", () => {
    const POOLS = "a 1 w1 w2\nb - w3\nc 2 \n";
    expect(reconcile({ NODES, POOLS })).toEqual(succeeded);
    expect(["w1", "w2", "w3"].map((name) => machine.read(annotation(name)))).toEqual([
      ...["a 1", "a 1", "b -"],
    ]);
    expect(reconcile({ NODES, POOLS })).toEqual(succeeded);
    expect(machine.calls("kubectl").filter((call) => call.includes(" annotate "))).toHaveLength(3);
    expect(reconcile({ NODES })).toEqual(succeeded);
    expect(["cp1", "w1", "w2", "w3"].filter((name) => machine.has(annotation(name)))).toEqual([]);
  });

  it.each([
    ["the pool's limit", "a 1", "a 1 \n", "w1 w3 w2"],
    ["the last limit of a pool that is removed too", "a 1", "", "w1 w3 w2"],
    ["a limit that the same edit adds", "a -", "a 1 \n", "w1 w3 w2"],
    ["no limit that the same edit removes", "a 1", "a - \n", "w1 w2 w3"],
    ["no limit that is not a positive number", "a 0", "", "w1 w2 w3"],
  ])("a removal keeps to %s", (_, recorded, POOLS, order) => {
    for (const name of ["w1", "w2"]) machine.write(annotation(name), recorded);
    expect(reconcile({ POOLS, WORKERS_AT_ONCE: "2" })).toEqual(succeeded);
    const calls = changes();
    const deleted = calls.flatMap((call) => /^delete node (w\d)/.exec(call)?.[1] ?? []);
    expect(deleted.join(" ")).toBe(order);
    const at = (call: string): number => calls.findIndex((one) => one.startsWith(call));
    expect(at(`drain ${deleted[2]}`)).toBeGreaterThan(at(`delete node ${deleted[1]}`));
  });
});
