import { removedFrom } from "../../support/checkedMembers";
import { FakeCluster } from "../../support/fakeCluster";
import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let cluster: FakeCluster;
let etcd: FakeEtcd;
const members = [
  "cp1 192.168.1.21 key/1 control-plane",
  "cp2 192.168.1.22 key/1 control-plane",
  "w1 192.168.1.101 key/1 worker",
];

beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  etcd = new FakeEtcd(machine);
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord("members", members.join("\n"));
  for (const name of ["cp1", "cp2", "w1"]) cluster.addNode(name);
  etcd.add("cp1", "192.168.1.21");
  etcd.add("cp2", "192.168.1.22");
});
afterEach(() => machine.remove());

interface Wanted {
  name: string;
  uid?: string;
  labels?: string;
  taints?: string;
}
const all: Wanted[] = [{ name: "cp1" }, { name: "cp2" }, { name: "w1" }];
const withWorker = (worker: Omit<Wanted, "name">): Wanted[] => [
  ...all.slice(0, 2),
  { name: "w1", ...worker },
];

/** @param schedulable the control planes that the stack file makes schedulable. */
function reconcile(
  nodes: readonly Wanted[],
  schedulable: readonly string[] = [],
  more = {},
): Outcome {
  const controlPlanes = nodes.map(({ name }) => name).filter((name) => name.startsWith("cp"));
  return machine.step("reconcile-members", {
    HOST_NAME: "cp1",
    ETCD_TOPOLOGY: "stacked",
    CONTROL_PLANES: controlPlanes
      .map((name) => `${name} ${schedulable.includes(name) ? "schedulable" : "dedicated"}\n`)
      .join(""),
    DRAIN_SECONDS: "300",
    REMOVED: removedFrom(cluster.record("members"), nodes.map(({ name }) => name).join("\n")),
    ...more,
    NODES: nodes
      .map(({ name, uid = "uid", labels = "-", taints = "-" }) => [name, uid, labels, taints])
      .map((words) => `${words.join(" ")}\n`)
      .join(""),
  });
}

/** What changed the cluster and its etcd, in order. */
const changes = (): string[] =>
  machine
    .calls()
    .map((call) => call.replace(/^etcdctl (--\S+ )*/, ""))
    .filter((call) =>
      /^(member remove|move-leader|kubectl.* (label|taint|annotate|delete|create|patch|restart) )/.test(
        call,
      ),
    );

it("changes nothing if everything is as in the stack file", () => {
  expect(reconcile(all)).toEqual(succeeded);
  expect(changes()).toEqual([]);
});

describe("a recorded node that the state does not know", () => {
  const withoutWorker = (): Outcome => reconcile(all.slice(0, 2), [], { REMOVED: "w7" });
  const expectRefused = ({ code, stderr }: Outcome): void => {
    expect([code, changes()]).toEqual([1, []]);
    expect(stderr).toContain("so the state is an old copy: w1 (192.168.1.101)\n  fix: to keep");
  };

  it("is not removed", () => expectRefused(withoutWorker()));

  it("is removed if it only comes from a restored snapshot", () => {
    cluster.setRecord("unconfirmed", "w1");
    cluster.setLease("w1", new Date(0));
    expect(withoutWorker().code).toBe(0);
    expect(cluster.nodes()).toEqual(["cp1", "cp2"]);
  });

  it("is not removed after a restore if its kubelet runs", () => {
    cluster.setRecord("unconfirmed", "w1");
    cluster.setAlive("w1");
    expectRefused(withoutWorker());
  });
});

describe("an annotation that a worker has written", () => {
  it("cannot speak for another Node", () => {
    const taint = "node-role.kubernetes.io/control-plane=:NoSchedule";
    cluster.setEntries("cp2", "taint", [taint]);
    cluster.annotate("w1", "other", `x\ncp2 kubeadm-ha/taints ${taint}`);
    expect(reconcile(all)).toEqual(succeeded);
    expect(changes()).toEqual([]);
  });

  it("gives the administrator's kubectl no option, and no name of a file", () => {
    cluster.annotate("w1", "labels", "-shttps://127.0.0.1:1/,/etc/*,a --all,former=1");
    expect(reconcile(all)).toEqual(succeeded);
    expect(changes()[0]).toMatch(/ label node w1 --overwrite former-$/);
  });
});

describe("labels", () => {
  it("are added, changed and removed", () => {
    expect(reconcile(withWorker({ labels: "disk=ssd,example.com/rack=7" }))).toEqual(succeeded);
    expect(cluster.node("w1").labels).toEqual(["disk=ssd", "example.com/rack=7"]);
    expect(reconcile(withWorker({ labels: "disk=nvme,zone=a" }))).toEqual(succeeded);
    expect(cluster.node("w1").labels).toEqual(["disk=nvme", "zone=a"]);
    expect(reconcile(all)).toEqual(succeeded);
    expect(cluster.node("w1").labels).toEqual([]);
  });

  it("that another user set stay", () => {
    cluster.setEntries("w1", "label", ["theirs=1", "disk=hdd"]);
    reconcile(withWorker({ labels: "disk=ssd" }));
    reconcile(all);
    expect(cluster.node("w1").labels).toEqual(["theirs=1"]);
  });

  it("are written once", () => {
    reconcile(withWorker({ labels: "disk=ssd" }));
    machine.forget();
    reconcile(withWorker({ labels: "disk=ssd" }));
    expect(changes()).toEqual([]);
  });

  it("may have no value, and are written again to a Node that joined again", () => {
    reconcile(withWorker({ labels: "node.example.com/gpu=" }));
    expect(cluster.node("w1").labels).toEqual(["node.example.com/gpu="]);
    cluster.deleteNode("w1");
    cluster.addNode("w1", { uid: "new" });
    reconcile(withWorker({ labels: "node.example.com/gpu=" }));
    expect(cluster.node("w1").labels).toEqual(["node.example.com/gpu="]);
  });
});

describe("taints", () => {
  it("are added, changed and removed", () => {
    const two = "dedicated=db:NoSchedule,slow=:PreferNoSchedule";
    expect(reconcile(withWorker({ taints: two }))).toEqual(succeeded);
    expect(cluster.node("w1").taints).toEqual(two.split(","));
    expect(reconcile(withWorker({ taints: "dedicated=web:NoSchedule" }))).toEqual(succeeded);
    expect(cluster.node("w1").taints).toEqual(["dedicated=web:NoSchedule"]);
    expect(reconcile(all)).toEqual(succeeded);
    expect(cluster.node("w1").taints).toEqual([]);
  });

  it("with the same key differ by their effect", () => {
    reconcile(withWorker({ taints: "a=1:NoExecute,a=1:NoSchedule" }));
    reconcile(withWorker({ taints: "a=1:NoExecute" }));
    expect(cluster.node("w1").taints).toEqual(["a=1:NoExecute"]);
  });

  it("that another user set stay", () => {
    cluster.setEntries("cp1", "taint", ["node-role.kubernetes.io/control-plane=:NoSchedule"]);
    reconcile([{ name: "cp1", taints: "a=:NoSchedule" }, ...all.slice(1)]);
    reconcile(all);
    expect(cluster.node("cp1").taints).toEqual([
      "node-role.kubernetes.io/control-plane=:NoSchedule",
    ]);
  });

  it("that another user has removed are accepted as removed", () => {
    reconcile(withWorker({ taints: "a=:NoSchedule,b=:NoSchedule" }));
    cluster.setEntries("w1", "taint", ["b=:NoSchedule"]);
    expect(reconcile(all)).toEqual(succeeded);
    expect(cluster.node("w1").taints).toEqual([]);
    cluster.setEntries("w1", "taint", []);
    expect(reconcile(all)).toEqual(succeeded);
  });
});

it.each([
  ["", "a=1,b=", "label", "a=1 b="],
  ["a=1,b=2,c=3", "b=2,c=4", "label", "b=2 c=4 a-"],
  ["a=1", "", "label", "a-"],
  ["x/y=1", "x/z=1", "label", "x/z=1 x/y-"],
  ["a=1:NoSchedule,a=1:NoExecute", "a=2:NoSchedule", "taint", "a=2:NoSchedule a:NoExecute-"],
])("changes '%s' to '%s' by kubectl %s: %s", (old, wanted, kind, expected) => {
  const parameters = `HOST_NAME=h NODES=n CONTROL_PLANES=c ETCD_TOPOLOGY=stacked DRAIN_SECONDS=1`;
  const text = `${parameters}\nsource "$SCRIPTS/steps/reconcile-members.sh"\nmetadata_changes '${old}' '${wanted}' ${kind}`;
  expect(machine.bash(text).stdout.trim().split("\n").join(" ")).toBe(expected);
});

it("a schedulable control plane accepts users' pods and the load balancers of Services, until it is dedicated again", () => {
  const taint = "node-role.kubernetes.io/control-plane";
  const label = "node.kubernetes.io/exclude-from-external-load-balancers";
  cluster.setEntries("cp2", "taint", [`${taint}=:NoSchedule`]);
  reconcile(all, ["cp2"]);
  expect(changes()).toEqual([
    `kubectl taint node cp2 --overwrite ${taint}:NoSchedule-`,
    `kubectl label node cp2 --overwrite ${label}-`,
    "kubectl annotate node cp2 --overwrite kubeadm-ha/control-plane=schedulable",
  ]);
  machine.forget();
  reconcile(all, ["cp2"]);
  expect(changes()).toEqual([]);
  reconcile(all);
  expect(cluster.node("cp2").taints).toEqual([`${taint}:NoSchedule`]);
});

it("a schedulable control plane stays excluded from load balancers if its labels say so", () => {
  const label = "node.kubernetes.io/exclude-from-external-load-balancers";
  reconcile([{ name: "cp1" }, { name: "cp2", labels: `a=b,${label}=` }, { name: "w1" }], ["cp2"]);
  expect(changes().filter((one) => one.startsWith("kubectl label"))).toEqual([
    `kubectl label node cp2 --overwrite a=b ${label}=`,
  ]);
});

it("a repair gives one Node its labels, and removes none of the nodes that it does not name", () => {
  const onlyWorker = [{ name: "w1", labels: "disk=ssd" }];
  const more = { ONLY_METADATA: "yes", CONTROL_PLANES: "cp1 dedicated\ncp2 dedicated\n" };
  expect(reconcile(onlyWorker, [], more)).toEqual(succeeded);
  expect(cluster.node("w1").labels).toEqual(["disk=ssd"]);
  expect(changes().filter((call) => !call.includes(" node w1 "))).toEqual([]);
  expect(cluster.nodes()).toEqual(["cp1", "cp2", "w1"]);
});

it("does not change a Node that is not in the stack", () => {
  cluster.addNode("guest");
  expect(reconcile(all)).toEqual(succeeded);
  expect(cluster.nodes()).toContain("guest");
});

it("ignores a host in maintenance that has never joined", () => {
  expect(reconcile([...all, { name: "w9", uid: "-", labels: "disk=ssd" }])).toEqual(succeeded);
  expect(changes()).toEqual([]);
});

describe("a host whose Node was deleted", () => {
  beforeEach(() => ["cp2", "w1"].forEach((name) => cluster.deleteNode(name)));

  it("is left alone in maintenance, and stays in the record and in etcd", () => {
    const nodes = withWorker({ labels: "disk=ssd" });
    expect(reconcile(nodes, ["cp2"], { NODES_IN_MAINTENANCE: "cp2 w1" })).toEqual(succeeded);
    expect(changes()).toEqual([]);
  });

  it("fails the step otherwise, with a command that leaves hosts in maintenance out", () => {
    const { code, stderr } = reconcile(all, [], { NODES_IN_MAINTENANCE: "cp2" });
    expect(code).toBe(1);
    expect(stderr).toMatch(/no Node in the cluster: w1\n {2}fix: .*maintenance: true/);
    expect(stderr).toContain("run `kubeadm-ha repair w1`, then run `pulumi up` again\n");
  });
});

describe("a removed node", () => {
  const withoutWorker = all.slice(0, 2);
  const withoutCp2 = [{ name: "cp1" }, { name: "w1" }];
  beforeEach(() => {
    for (const name of ["cp2", "w1"]) cluster.setAlive(name);
    cluster.applications.add("web", ["cp1", "cp2", "w1"]);
    cluster.applications.afterEviction("web-1", "web-3", "cp1", "ready");
    cluster.applications.afterEviction("web-2", "web-3", "cp1", "ready");
  });

  it("is drained and deleted; a worker does not concern etcd", () => {
    expect(reconcile(withoutWorker)).toEqual(succeeded);
    expect(cluster.nodes()).toEqual(["cp1", "cp2"]);
    expect(machine.calls("etcdctl")).toEqual([]);
    expect(cluster.record("members")).toBe(members.slice(0, 2).join("\n"));
    expect(cluster.applications.evicted()).toEqual(["web-2"]);
  });

  it("that is a control plane leaves etcd before its Node is deleted", () => {
    expect(reconcile(withoutCp2)).toEqual(succeeded);
    expect(etcd.voters()).toEqual(["cp1"]);
    expect(cluster.nodes()).toEqual(["cp1", "w1"]);
    const order = changes().flatMap(
      (call) => /eviction|member remove|delete node|configmap/.exec(call) ?? [],
    );
    expect(order).toEqual(["eviction", "member remove", "delete node", "configmap"]);
  });

  it("that is etcd's leader hands over the leadership before it leaves etcd", () => {
    etcd.setLeader("cp2");
    expect(reconcile(withoutCp2)).toEqual(succeeded);
    expect(etcd.changes()).toEqual(["move-leader id-cp1", "member remove id-cp2"]);
  });

  it("that is down is deleted without a drain, which would wait for its pods", () => {
    cluster.addNode("w1", { ready: "Unknown" });
    expect(reconcile(withoutWorker)).toEqual(succeeded);
    expect(cluster.applications.evicted()).toEqual([]);
    expect(cluster.nodes()).toEqual(["cp1", "cp2"]);
  });

  it("that went down just now, and is still Ready, is deleted without a drain", () => {
    machine.delete("/cluster/alive/w1");
    cluster.setLease("w1", new Date());
    expect(reconcile(withoutWorker)).toEqual(succeeded);
    expect(cluster.applications.evicted()).toEqual([]);
    expect(cluster.nodes()).toEqual(["cp1", "cp2"]);
  });

  it("leaves the etcd member of the control plane that has got its address", () => {
    etcd.remove("cp2");
    etcd.add("cp3", "192.168.1.22");
    cluster.addNode("cp3");
    expect(reconcile([...withoutCp2, { name: "cp3" }])).toEqual(succeeded);
    expect(etcd.voters()).toEqual(["cp1", "cp3"]);
    expect(cluster.record("members")).not.toContain("cp2");
  });

  it("without a Node only leaves the record", () => {
    cluster.deleteNode("w1");
    expect(reconcile(withoutWorker)).toEqual(succeeded);
    expect(cluster.record("members")).not.toContain("w1");
  });
});

describe("CoreDNS", () => {
  const restart = "kubectl -n kube-system delete pod coredns-1 --ignore-not-found --wait=false";
  const restarts = (): string[] => machine.calls("kubectl").filter((call) => call === restart);

  it("gets one new pod at once if all its pods are on one node, and another node can take it", () => {
    machine.write("/cluster/coredns", "cp1\ncp1\n");
    cluster.addNode("w2", { ready: "False" });
    expect(reconcile([...all, { name: "w2" }])).toEqual(succeeded);
    expect(machine.calls("kubectl").filter((call) => call.includes(" wait "))).toEqual([]);
    expect(restarts()).toHaveLength(1);
  });

  it.each([
    ["is not Ready", "False", "-"],
    ["has a taint", "True", "dedicated=db:NoSchedule"],
  ] as const)("gets it after a wait for all nodes if every other one %s", (_, ready, taints) => {
    machine.write("/cluster/coredns", "cp1\ncp1\n");
    cluster.addNode("w1", { ready });
    cluster.addNode("cp2", { ready: "False" });
    reconcile(withWorker({ taints }));
    const nodes = all.map(({ name }) => `node/${name}`).join(" ");
    const calls = machine.calls("kubectl");
    const wait = calls.findIndex((call) => call.includes(" wait ") && call.endsWith(nodes));
    expect(wait).toBeGreaterThan(-1);
    expect(wait).toBeLessThan(calls.indexOf(restart));
    expect(restarts()).toHaveLength(1);
  });

  it("gets it even if a node does not become Ready, which verify reports", () => {
    machine.write("/cluster/coredns", "cp1\ncp1\n");
    cluster.addNode("w1", { ready: "False" });
    expect(reconcile(all)).toEqual(succeeded);
    expect(restarts()).toHaveLength(1);
  });

  it.each([
    ["its pods are on several nodes", "cp1\nw1\n"],
    ["it has one pod", "cp1\n"],
    ["it has none", ""],
  ])("keeps its pods if %s", (_, pods) => {
    machine.write("/cluster/coredns", pods);
    reconcile(all);
    expect(restarts()).toEqual([]);
  });

  it("keeps its pods if there is only one node", () => {
    machine.write("/cluster/coredns", "cp1\ncp1\n");
    cluster.setRecord("members", members[0] ?? "");
    reconcile([{ name: "cp1" }]);
    expect(restarts()).toEqual([]);
  });
});

// From the sixth on they are for the lists that a removal is judged by, and those are read again.
it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "if request %i fails, the step fails or repeats it, and the change is completed",
  (nth) => {
    cluster.failsAt(nth);
    const [first, , worker] = all as [Wanted, Wanted, Wanted];
    const wanted = [first, { ...worker, taints: "dedicated=db:NoSchedule" }];
    if (nth < 6) expect(reconcile(wanted).code).toBe(1);
    expect(reconcile(wanted).code).toBe(0);
    expect(cluster.record("members")).toBe(`${members[0]}\n${members[2]}`);
    expect(cluster.nodes()).toEqual(["cp1", "w1"]);
    expect(etcd.voters()).toEqual(["cp1"]);
    expect(cluster.node("w1").taints).toEqual(["dedicated=db:NoSchedule"]);
  },
);

it("removes a member although the list of nodes is longer than an environment variable", () => {
  // These nodes have never joined, so the step does no work for each of them.
  const many = Array.from({ length: 2500 }, (_, i) => ({
    name: `${"w".repeat(50)}${i}`,
    uid: "-",
  }));
  expect(reconcile([...all.slice(0, 2), ...many]).code).toBe(0);
  expect(cluster.nodes()).toEqual(["cp1", "cp2"]);
});
