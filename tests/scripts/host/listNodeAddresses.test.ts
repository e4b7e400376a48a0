// tests/validation/nodeAddresses.test.ts has the list itself, from a real API server.
import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

/** Runs the step with a kubectl that only answers if its arguments match this pattern of bash. */
function run(pattern: string) {
  machine.stub(
    "kubectl",
    `[[ $* == ${pattern} ]] || { echo "i/o timeout" >&2; exit 1; }; echo "node w1 10.0.0.1"`,
  );
  const parameters = assignments({ HOST_NAME: "cp1", API_SERVER: "192.168.1.21:6443" });
  return machine.run(["bash", "-s"], parameters + programOf("list-node-addresses"));
}
const listed = { code: 0, stdout: expect.stringMatching(/^node w1 10\.0\.0\.1$/m) };

it("asks the node's own API server while the load balancer is down", () => {
  machine.write("/var/lib/kubeadm-ha/admin.conf", "");
  expect(run("*/var/lib/kubeadm-ha/admin.conf*https://192.168.1.21:6443*")).toMatchObject(listed);
});

it("asks the endpoint while that server is down", () => {
  expect(run("*=20s?get?nodes*")).toMatchObject(listed);
});

it("takes kubeadm's kubeconfig before a takeover", () => {
  expect(run("*/etc/kubernetes/admin.conf*")).toMatchObject(listed);
});

it("fails without an API, and names a way to go on", () => {
  const { code, stderr } = run("nothing");
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/does not list the Nodes[^]*firewall: \{ enabled: false \}/);
});
