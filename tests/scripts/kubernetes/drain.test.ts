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
  for (const name of ["cp1", "w1", "w2"]) {
    cluster.addNode(name);
    cluster.setAlive(name);
  }
});
afterEach(() => machine.remove());

/** Removes both workers. */
const reconcile = (more = {}): Outcome =>
  machine.step("reconcile-members", {
    HOST_NAME: "cp1",
    ETCD_TOPOLOGY: "stacked",
    CONTROL_PLANES: "cp1 dedicated\n",
    DRAIN_SECONDS: "600",
    NODES: "cp1 uid - -\n",
    ...more,
  });
const drains = (): string[] =>
  machine.calls("kubectl").filter((call) => call.startsWith("kubectl drain"));

it("gives pods their own grace period, within the time of the stack file", () => {
  expect(reconcile()).toEqual(succeeded);
  expect(drains().sort()).toEqual(
    ["w1", "w2"].map(
      (name) =>
        `kubectl drain ${name} --ignore-daemonsets --delete-emptydir-data --force --timeout=600s`,
    ),
  );
  expect(cluster.nodes()).toEqual(["cp1"]);
});

it.each([
  ["1", ["drain w1", "delete node w1", "drain w2", "delete node w2"]],
  ["2", ["drain w1", "drain w2", "delete node w1", "delete node w2"]],
])("cordons all removed workers first, and drains %s at a time", (WORKERS_AT_ONCE, expected) => {
  // With two at a time, neither drain ends before both have begun.
  machine.extendStub(
    "kubectl",
    `if [[ $* == *" drain "* ]]; then
      until (($(grep -c ' drain ' /stubs/calls) >= ${WORKERS_AT_ONCE})); do /usr/bin/sleep 0.1; done
    fi`,
  );
  expect(reconcile({ WORKERS_AT_ONCE })).toEqual(succeeded);
  const order = machine
    .calls("kubectl")
    .flatMap((call) => /^kubectl ((?:cordon|drain|delete node) w\d)/.exec(call)?.[1] ?? []);
  const together = order.splice(2, Number(WORKERS_AT_ONCE)).sort();
  expect(order.toSpliced(2, 0, ...together)).toEqual(["cordon w1", "cordon w2", ...expected]);
});

it("ends the cordon of an interrupted removal if the node is in the stack file again", () => {
  for (const file of ["w1/cordoned", "w2/cordoned"]) machine.write(`/cluster/nodes/${file}`, "");
  machine.write("/cluster/nodes/w1/kubeadm-ha-leaving", "yes");
  expect(reconcile({ NODES: "cp1 uid - -\nw1 uid - -\nw2 uid - -\n" })).toEqual(succeeded);
  expect(machine.list("/cluster/nodes/w1")).toEqual(["ready", "uid", "version"]);
  expect(machine.has("/cluster/nodes/w2/cordoned")).toBe(true);
});

it("drains a node whose kubelet renews its lease only every 30 s, as the lease's duration says", () => {
  machine.write("/cluster/lease-seconds", "120");
  cluster.setLease("w1", new Date());
  cluster.setAlive("w1", 4);
  expect(reconcile()).toEqual(succeeded);
  expect(drains()).toHaveLength(2);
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
  const pod = (name: string, more: object = {}, owner = "ReplicaSet"): object => ({
    metadata: {
      namespace: "shop",
      name,
      labels: { app: name },
      ownerReferences: [{ kind: owner }],
      ...more,
    },
    spec: { terminationGracePeriodSeconds: 900 },
    status: { phase: "Running" },
  });
  const budget = (name: string, app: string, disruptionsAllowed: number): object => ({
    metadata: { namespace: "shop", name },
    spec: { selector: { matchLabels: { app } } },
    status: { disruptionsAllowed },
  });
  beforeEach(() => {
    machine.write("/cluster/nodes/w1/undrainable", "");
    const pods = [
      pod("db"),
      pod("slow", { deletionTimestamp: "2026-12-17T00:00:00Z" }),
      pod("kube-proxy", {}, "DaemonSet"),
    ];
    machine.write("/cluster/pods", JSON.stringify({ items: pods }));
    const budgets = [budget("db-budget", "db", 0), budget("slow-budget", "slow", 1)];
    machine.write("/cluster/budgets", JSON.stringify({ items: budgets }));
  });

  it("accepts pods again; its pods are reported, with the budget that prevents an eviction", () => {
    const { code, stderr } = reconcile();
    expect(code).toBe(1);
    expect(stderr).toBe(
      "cp1: reconcile-members: w1 could not be drained in 600 s:\n" +
        "    shop/db: the PodDisruptionBudget db-budget allows no eviction now\n" +
        "    shop/slow: has 900 s to end\n" +
        "  fix: let these pods run elsewhere (more replicas, other nodes), give them more time " +
        "(kubernetes.rollout.drainSeconds), or delete their PodDisruptionBudget for now; then run `pulumi up` again\n",
    );
    expect(machine.has("/cluster/nodes/w1/cordoned")).toBe(false);
    // The next one was not drained, and accepts pods again, too.
    expect(drains()).toHaveLength(1);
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

  it("is reported with kubectl's message if its pods cannot be listed", () => {
    machine.write("/cluster/pods", "");
    expect(reconcile().stderr).toContain("600 s:\n    error: Cannot evict pod");
  });
});

describe("with pools", () => {
  const annotation = (name: string): string => `/cluster/nodes/${name}/kubeadm-ha-pool`;
  const NODES = "cp1 uid - -\nw1 uid - -\nw2 uid - -\nw3 uid - -\n";

  beforeEach(() => {
    const workers = ["w1", "w2", "w3"].map((name, i) => `${name} 192.168.1.10${i + 1} k worker`);
    cluster.setRecord("members", ["cp1 192.168.1.21 k control-plane", ...workers].join("\n"));
    cluster.addNode("w3");
    cluster.setAlive("w3");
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
    const calls = machine.calls("kubectl");
    const deleted = calls.flatMap((call) => /^kubectl delete node (w\d)/.exec(call)?.[1] ?? []);
    expect(deleted.join(" ")).toBe(order);
    const at = (call: string): number => calls.findIndex((one) => one.startsWith(call));
    expect(at(`kubectl drain ${deleted[2]}`)).toBeGreaterThan(
      at(`kubectl delete node ${deleted[1]}`),
    );
  });
});
