import { FakeCluster } from "../../support/fakeCluster";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const taint = "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";
const unreachable = "node.kubernetes.io/unreachable=:NoExecute";

let machine: Sandbox;
let cluster: FakeCluster;
beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  cluster.addNode("w1", { ready: "Unknown" });
  cluster.setEntries("w1", "taint", [unreachable]);
  machine.stub("ping", "exit 1");
});
afterEach(() => machine.remove());

/** The sandbox has no route to the default address. */
const run = (ACTION: "check" | "begin" | "end", NODE_ADDRESS = "192.168.1.101"): Outcome =>
  machine.step("out-of-service", { HOST_NAME: "cp1", ACTION, NODE: "w1", NODE_ADDRESS });

it("names the pods of StatefulSets and those with a volume, and changes nothing", () => {
  const pod = (name: string, kind: string, ...volumes: object[]): object => ({
    metadata: { namespace: "shop", name, ownerReferences: [{ kind }] },
    spec: { nodeName: "w1", volumes },
    status: { phase: "Running" },
  });
  const items = [
    pod("db-0", "StatefulSet"),
    pod("web", "ReplicaSet", { emptyDir: {} }),
    pod("files", "ReplicaSet", { persistentVolumeClaim: {} }),
  ];
  machine.write("/tmp/pods", JSON.stringify({ items }));
  machine.extendStub("kubectl", '[[ $* != *" spec.nodeName=w1 -o json" ]] || exec cat /tmp/pods');
  expect(run("check")).toEqual({ ...succeeded, stdout: "shop/db-0\nshop/files\n" });
  expect(cluster.node("w1").taints).toEqual([unreachable]);
});

it("sets the taint and removes it, also twice, and also when the node is back", () => {
  expect([run("begin"), run("begin")]).toEqual([succeeded, succeeded]);
  expect(cluster.node("w1").taints).toEqual([taint, unreachable]);
  cluster.addNode("w1");
  machine.stub("ping");
  expect([run("end"), run("end")]).toEqual([succeeded, succeeded]);
  expect(cluster.node("w1").taints).toEqual([unreachable]);
});

describe.each(["check", "begin"] as const)("%s refuses a node", (action) => {
  it.each<[string, () => unknown, string | undefined, string]>([
    ["that answers a ping", () => machine.stub("ping"), undefined, "w1 answers at"],
    [
      "whose kubelet accepts connections",
      () => machine.listen("192.168.1.101", 10250),
      undefined,
      "w1 answers at",
    ],
    ["that refuses connections", () => undefined, "127.0.0.2", "w1 answers at"],
    ["that is Ready", () => cluster.addNode("w1"), undefined, "has heard from w1"],
    [
      "that reports that it is not Ready",
      () => cluster.addNode("w1", { ready: "False" }),
      undefined,
      "has heard from w1",
    ],
    ["that has no Node", () => cluster.deleteNode("w1"), undefined, "has no Node w1"],
  ])("%s", (_, change, address, message) => {
    change();
    expect(run(action, address)).toEqual({
      code: 1,
      stdout: "",
      stderr: expect.stringContaining(message),
    });
    expect(machine.calls("kubectl").join()).not.toContain(" taint ");
  });
});
