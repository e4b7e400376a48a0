import type { Outcome } from "../../support/sandbox";
import { VerifiedCluster } from "../../support/verifiedCluster";

let host: VerifiedCluster;
const verify = (): Outcome => host.verify({ POD_NETWORK: "enforcing" });

function setAgents(updatedNumberScheduled: number, numberReady: number, generation = 1): void {
  const status = {
    observedGeneration: 1,
    desiredNumberScheduled: 4,
    updatedNumberScheduled,
    numberReady,
  };
  host.write("/cluster/cilium", JSON.stringify({ metadata: { generation }, status }));
}

/** The test policy allows everything if it has rules for what comes in. */
const policyAllows = "[[ ! -e /cluster/policy ]] || grep -q '\"ingress\"' /cluster/policy";

beforeEach(() => {
  host = new VerifiedCluster();
  host.cluster.setDaemon("kube-system", "cilium", { cp1: true, cp2: true, cp3: true, w1: true });
  host.write("/cluster/annotations", '{"kubeadm-ha/configuration":"1"}');
  host.write("/cluster/cilium-operators", "2");
  setAgents(4, 4);
  host.write("/cluster/probes", "cp1 127.0.0.1\ncp2 127.0.0.2\ncp3 127.0.0.3\nw1 127.0.0.4\n");
  host.stub("ping", policyAllows);
  host.stub("host", `if ${policyAllows}; then echo "$5 has address 10.96.0.1"; fi`);
});
afterEach(() => host.remove());

it("a policy that blocks and then allows passes, and is removed", () => {
  expect(verify()).toMatchObject({ code: 0, stderr: "" });
  expect(host.calls("kubectl")).toContainEqual(expect.stringContaining("delete networkpolicy"));
  expect(host.read("/cluster/policy")).toBeUndefined();
});

it("names another node that lets everything in", () => {
  host.stub("ping", `[[ $* == *127.0.0.4 ]] || ${policyAllows}`);
  expect(verify().stderr).toContain("cp1: verify: a NetworkPolicy is not enforced on w1\n");
});

it("names this node if it lets everything out", () => {
  host.stub("host", 'echo "$5 has address 10.96.0.1"');
  expect(verify().stderr).toContain("a NetworkPolicy is not enforced on cp1\n");
});

it("fails if what is allowed stays blocked", () => {
  host.stub("ping", "[[ ! -e /cluster/policy ]]");
  expect(verify().stderr).toContain("a NetworkPolicy still blocks what it allows on cp2 cp3 w1\n");
});

it.each([
  ["is outdated", 3, 4, 1],
  ["is not ready", 4, 3, 1],
  ["has not learned of a change", 4, 4, 2],
])("fails if an agent %s", (_, updated, ready, generation) => {
  setAgents(updated, ready, generation);
  expect(verify().stderr).toContain("Cilium does not run with its current settings on every node");
});

it("does not wait for the agent of a node that is down", () => {
  host.cluster.addNode("w1", { ready: "Unknown" });
  setAgents(3, 3);
  expect(verify().code).toBe(0);
});

it("does not take the operator's pod for an agent", () => {
  host.cluster.setDaemon("kube-system", "cilium", { cp1: true, cp2: true, cp3: true, w1: false });
  host.cluster.setDaemon("kube-system", "cilium-operator", { w1: true });
  expect(verify().stderr).toContain("cilium does not run on every node");
});

it("fails without an operator", () => {
  host.write("/cluster/cilium-operators", "");
  expect(verify().stderr).toContain("Cilium's operator does not run");
});
