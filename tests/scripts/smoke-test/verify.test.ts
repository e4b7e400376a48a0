import type { StepParameters } from "../../../components/steps/steps";
import { endpoint, VerifiedCluster } from "../../support/verifiedCluster";

let host: VerifiedCluster;
beforeEach(() => (host = new VerifiedCluster()));
afterEach(() => host.remove());

/** The message of a verification that fails. */
const failure = (more?: Partial<StepParameters["verify"]>): string => {
  const { code, stdout, stderr } = host.verify(more);
  expect([code, stdout]).toEqual([1, ""]);
  return stderr;
};

it("prints a summary of a cluster that works, with the time", () => {
  const begin = Date.now();
  const { code, stdout, stderr } = host.verify();
  expect([code, stderr]).toEqual([0, ""]);
  const { verifiedAt, ...summary } = JSON.parse(stdout) as { verifiedAt: string };
  expect(summary).toEqual({
    nodes: 4,
    controlPlanes: 3,
    etcdMembers: 3,
    podNetwork: true,
    unavailable: [],
  });
  expect(verifiedAt).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/);
  expect(Date.parse(verifiedAt)).toBeGreaterThan(begin - 1000);
  expect(Date.parse(verifiedAt)).toBeLessThanOrEqual(Date.now());
});

it("starts no pods if the stack has no pod network", () => {
  host.cluster.addNode("w1", { ready: "False" });
  host.stopDns();
  host.write("/cluster/probes", "cp1\ncp2\ncp3\nw1\n");
  const { code, stdout } = host.verify({ POD_NETWORK: "none" });
  expect(code).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ nodes: 4, podNetwork: false });
});

it("reports nodes with another version, and missing ones", () => {
  host.write("/cluster/nodes/cp2/version", "v1.36.4");
  host.cluster.deleteNode("w1");
  expect(failure()).toBe(
    "cp1: verify: not at v1.37.2:\n    cp2: v1.36.4\n    w1: no such Node\n" +
      "  fix: if a host is down, set `maintenance: true` in its entry; for those that are up, " +
      "run `kubeadm-ha repair cp2`, `kubeadm-ha repair w1`, then run `pulumi up` again\n",
  );
});

it("reports an API server with another version, although its kubelet has the right one", () => {
  host.write("/cluster/versions/192.168.1.22:6443", "v1.36.7");
  expect(failure()).toContain("cp1: verify: the API server of cp2 runs v1.36.7, and not v1.37.2\n");
  host.write("/cluster/versions/192.168.1.22:6443", "v1.37.2+fips");
  expect(host.verify().code).toBe(0);
});

it("expects the pool's version of a worker that is held back", () => {
  const held = { HELD_KUBELETS: "w1 v1.36.7\n" };
  expect(host.verify(held).stderr).toContain(
    "w1: v1.37.2, but its pool has the kubeletVersion 1.36.7\n",
  );
  host.write("/cluster/nodes/w1/version", "v1.36.7");
  expect(host.verify(held).code).toBe(0);
});

it("reports an API server that is not ready, even if the load balancer uses others", () => {
  host.cluster.answers("192.168.1.22:6443", 500);
  expect(failure()).toContain(
    "cp1: verify: the API server of cp2 (192.168.1.22:6443) is not ready\n",
  );
});

it("reports that the API does not answer through the load balancer", () => {
  host.cluster.stopsAnswering(endpoint);
  expect(failure()).toContain(`the API does not answer through the load balancer at ${endpoint}\n`);
});

it("reports an API that is down from the beginning", () => {
  host.stopControlPlane("cp1");
  host.cluster.isDown("EOF");
  expect(failure()).toMatch(/^cp1: verify: the API server of cp1 \S+ is not ready\n/);
});

describe("an API that fails during the verification", () => {
  /** Lets the API fail from the first request that contains a text. */
  const failsAt = (request: string): void =>
    host.extendStub(
      "kubectl",
      `if [[ $* == *"${request}"* ]]; then echo EOF >/cluster/down; rm -f /cluster/api/${endpoint}; fi`,
    );

  it.each(["wait --for", "desiredNumberScheduled", "-l run="])(
    "is reported, and not what the step has waited for: %s",
    (request) => {
      failsAt(request);
      // The step only waits for nodes if one is not Ready.
      if (request === "wait --for") host.cluster.addNode("w1", { ready: "False" });
      const message = `the API does not answer through the load balancer at ${endpoint}`;
      expect(failure().split("\n")[0]).toBe(`cp1: verify: ${message}`);
      // The journal has no failures from the time in which the step still waited.
      expect(host.read("/stubs/calls")?.match(/verify: failed.*/g)).toEqual([
        `verify: failed: ${message}`,
      ]);
    },
  );
});

it("reports nodes that are not Ready", () => {
  host.cluster.addNode("w1", { ready: "False" });
  expect(failure()).toContain("cp1: verify: not Ready: w1\n");
});

it("reports a DaemonSet that does not run on every node", () => {
  host.setPods(["cp1", "cp2", "cp3"]);
  expect(failure()).toContain(
    "cp1: verify: kube-proxy does not run on every node:\n    cp1 Running CrashLoopBackOff\n",
  );
});

describe("stacked etcd", () => {
  it("must have every control plane as a voting member", () => {
    host.run(["sed", "-i", "/^id-cp3/s/false$/true/", "/etcd/members"], "");
    expect(failure()).toContain("etcd's members are not the control planes of the stack:\n");
  });

  it("must have no other member", () => {
    host.etcd.add("old", "192.168.1.29");
    expect(failure()).toMatch(
      / {4}id-old started old https:\/\/192\.168\.1\.29:2380 https:\/\/192\.168\.1\.29:2379 false\n.*wanted are: cp1,cp2,cp3; remove others with etcdctl .*\n$/s,
    );
  });

  it("must have space left", () => {
    host.write("/etcd/sick/192.168.1.22", "failed to commit proposal: Active Alarm(s): NOSPACE");
    expect(failure()).toContain('follow "No space left" in kubeadm-ha/docs/operate/etcd.md');
  });
});

it("fails if the cluster does not work", () => {
  host.cluster.breaks("scheduler");
  expect(failure()).toContain("cp1: verify: the scheduler places no new pod\n");
  expect(failure({ POD_NETWORK: "none" })).toContain("the scheduler places no new pod\n");
});

it("reports one API server that a kubelet refuses, even if the load balancer uses others", () => {
  host.cluster.breaks("server-192.168.1.23:6443", "Forbidden (user=kube-apiserver-kubelet-client)");
  expect(failure()).toMatch(/^cp1: verify: through cp3: .* kubelet on cp3: Forbidden/);
});

it("lets the nodes read the logs of their test pods, and of no other", () => {
  host.verify();
  const rules = host.run(["jq", ".rules[]?", "/cluster/probe-role"], "").stdout;
  expect(JSON.parse(rules)).toEqual({
    apiGroups: [""],
    resources: ["pods/log"],
    verbs: ["get"],
    resourceNames: ["", "-cp1", "-cp2", "-cp3", "-w1"].map((end) => `kubeadm-ha-probe${end}`),
  });
});
