// tests/validation/rollback.test.ts has the objects that a rollback would lose, with real API servers.
import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { FakeCluster } from "../../support/fakeCluster";
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
let cluster: FakeCluster;

beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  machine.write("/var/lib/kubeadm-ha/admin.conf", "");
  machine.extendStub("kubectl", '[[ $* != *"get daemonset kube-proxy"* ]] || exit 0');
  for (const name of ["cp1", "w1"]) cluster.addNode(name, { version: "1.37.2" });
});
afterEach(() => machine.remove());

/** What the step finds about Nodes before a rollback to 1.36. It must run no text of a Node. */
function nodeFindings(ACCEPTED = ""): object[] {
  const parameters = assignments({
    HOST_NAME: "cp1",
    KUBERNETES_VERSION: "1.36.3",
    API_SERVERS: "192.168.1.21",
    SERVED_KINDS: "Deployment.apps",
    OWN_NODES: "cp1 w1",
    ONLY_LIST: "yes",
    ACCEPTED,
  });
  const program = parameters + programOf("check-rollback");
  const { code, stdout, stderr } = machine.run(["bash", "-s"], program);
  expect(machine.has("/run/marker")).toBe(false);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return (JSON.parse(stdout) as { name: string }[]).filter(({ name }) => name.startsWith("Node/"));
}

const command = "1.BASH_VERSINFO[$(>/run/marker)0]+33.0";

it("a newer kubelet that the run does not reach blocks the rollback", () => {
  cluster.addNode("newer", { version: "1.37.2" });
  cluster.addNode("older", { version: "1.36.3" });
  expect(nodeFindings()).toEqual([
    { name: "Node/newer", effect: "blocks", why: expect.stringContaining("would be newer") },
  ]);
});

it("a Node that the run does not reach, and that reports no version, blocks until it is accepted", () => {
  cluster.addNode("away", { version: command });
  expect(nodeFindings()).toEqual([
    { name: "Node/away", effect: "blocks", why: expect.stringContaining("is no version") },
  ]);
  expect(nodeFindings("Node/away")).toMatchObject([{ effect: "accepted" }]);
});

it("a line break in a worker's version makes no other Node", () => {
  cluster.addNode("w1", { version: `1.37.2\nforged v${command}` });
  expect(nodeFindings()).toEqual([]);
});
