import { warningsIn } from "../../../components/programs/warnings";
import { parseHealth } from "../../../components/resources/run/endRun";
import type { StepParameters } from "../../../components/steps/steps";
import { VerifiedCluster, type NodeName } from "../../support/verifiedCluster";

let host: VerifiedCluster;
beforeEach(() => (host = new VerifiedCluster()));
afterEach(() => host.remove());

/** The summary of a successful verification, and the warnings that Pulumi shows. */
const summary = (more?: Partial<StepParameters["verify"]>): unknown => {
  const { code, stdout, stderr } = host.verify(more);
  expect([code, stderr]).toEqual([0, ""]);
  const { nodes, unavailable } = parseHealth(stdout);
  return { nodes, unavailable, warnings: warningsIn(stdout) };
};
const warning = (names: string): unknown[] => [
  expect.stringMatching(
    `^cp1: verify: down, and so not verified: ${names}\n  fix: bring them back; .*maintenance: true`,
  ),
];
const running = (...without: NodeName[]): NodeName[] =>
  (["cp1", "cp2", "cp3", "w1"] as const).filter((name) => !without.includes(name));

/** Turns a node off: its kubelet does not report whether it is Ready. */
function powerOff(name: NodeName): void {
  host.cluster.addNode(name, { ready: "Unknown" });
  host.setPods(running(name));
  if (name !== "w1") host.stopControlPlane(name);
}

describe("a node that is down", () => {
  it.each(["w1", "cp3"] as const)("is reported by a warning: %s", (name) => {
    powerOff(name);
    expect(summary()).toEqual({ nodes: 4, unavailable: [name], warnings: warning(name) });
  });

  it.each(["w1", "cp3"] as const)("fails the step if its kubelet still runs: %s", (name) => {
    powerOff(name);
    host.cluster.addNode(name, { ready: "False" });
    expect(host.verify()).toMatchObject({ code: 1, stdout: "" });
  });

  it("does not hide a missing pod on another node", () => {
    powerOff("cp3");
    host.setPods(running("cp3", "w1"));
    expect(host.verify().stderr).toContain("cp1: verify: kube-proxy does not run on every node");
  });
});

describe("a node in maintenance", () => {
  it("is not verified, and not warned of: Pulumi does that", () => {
    powerOff("cp3");
    host.cluster.addNode("cp3", { ready: "False" });
    const NODES = host.nodes().replace(/^(cp3 .*) normal$/m, "$1 maintenance");
    expect(summary({ NODES })).toEqual({ nodes: 4, unavailable: ["cp3"], warnings: [] });
  });

  it("is ignored if it has never joined, even if it left a learner", () => {
    host.etcd.add("cp4", "192.168.1.24", { learner: true });
    const NODES = `${host.nodes()}cp4 192.168.1.24 control-plane - maintenance\n`;
    expect(summary({ NODES })).toEqual({ nodes: 4, unavailable: [], warnings: [] });
  });

  it("may be no member of an etcd that was restored without it", () => {
    host.etcd.remove("cp3");
    expect(host.verify().code).toBe(1);
    const NODES = host.nodes().replace(/^(cp3 .*) normal$/m, "$1 maintenance");
    expect(host.verify({ NODES }).code).toBe(0);
  });

  it.each(["w1", "cp3"] as const)("may have lost its Node: %s", (name) => {
    powerOff(name);
    host.cluster.deleteNode(name);
    const pods = Object.fromEntries(running(name).map((one) => [one, true]));
    host.cluster.setDaemon("kube-system", "kube-proxy", pods);
    const NODES = host.nodes().replace(new RegExp(`^(${name} .*) normal$`, "m"), "$1 maintenance");
    expect(summary({ NODES })).toEqual({ nodes: 4, unavailable: [name], warnings: [] });
    host.cluster.setDaemon("kube-system", "kube-proxy", { ...pods, cp2: false });
    expect(host.verify({ NODES }).stderr).toContain("kube-proxy does not run on every node");
  });

  it("may have missed an upgrade", () => {
    host.write("/cluster/nodes/cp3/version", "v1.36.4");
    expect(host.verify().code).toBe(1);
    const NODES = host.nodes().replace(/^(cp3 .*) normal$/m, "$1 maintenance");
    expect(host.verify({ NODES }).code).toBe(0);
  });
});

it("reports cordoned nodes", () => {
  for (const name of ["cp3", "w1"]) host.write(`/cluster/nodes/${name}/cordoned`, "");
  const NODES = host.nodes().replace(/^(cp3 .*) normal$/m, "$1 maintenance");
  const warnings = [
    expect.stringMatching(/^cp1: verify: cordoned, [^:]*: w1\n {2}fix: .*uncordon/),
  ];
  expect(summary({ NODES })).toEqual({ nodes: 4, unavailable: ["cp3"], warnings });
});

it("says if it cannot tell whether nodes are cordoned", () => {
  host.extendStub("kubectl", "[[ $* != *spec.unschedulable=true* ]] || exit 1");
  const warnings = [expect.stringContaining("not checked: whether nodes are cordoned")];
  expect(summary()).toEqual({ nodes: 4, unavailable: [], warnings });
});

it("reports a node that has no room for the test's pod", () => {
  host.write("/cluster/probes", "cp1 127.0.0.1\ncp2 127.0.0.1\ncp3 127.0.0.1\n");
  const message = "0/4 nodes are available: 1 Too many pods.";
  host.write("/cluster/unscheduled", `w1 ${message}\n`);
  const warnings = [expect.stringMatching(/^cp1: verify: no room for .*: w1\n {2}fix: /)];
  expect(summary()).toEqual({ nodes: 4, unavailable: [], warnings });
  host.write("/cluster/unscheduled", "w1 0/4 nodes are available: 1 Insufficient memory.\n");
  expect(summary()).toEqual({ nodes: 4, unavailable: [], warnings });
  host.write("/cluster/unscheduled", "w1 0/4 nodes are available: 1 node(s) had disk pressure.\n");
  expect(host.verify().stderr).toContain("a pod cannot start on every node");
});

it("reports members of an external etcd that are down or in maintenance", () => {
  const ETCD_MEMBERS = "id1\nid2 etcd2\nid3 etcd3 maintenance\n";
  expect(summary({ ETCD_MEMBERS })).toEqual({
    nodes: 4,
    unavailable: ["etcd2", "etcd3"],
    warnings: warning("etcd2"),
  });
});
