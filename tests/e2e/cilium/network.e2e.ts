import { ciliumVersion, formerCiliumVersion } from "../../../lab/build/recipes/cilium";
import { clusterStatus } from "../../../lab/pulumi";
import { askServer, expectPodNetwork } from "../support/cluster/podNetwork";
import { expectSafeDefaults } from "../support/cluster/safeDefaults";
import { eventually } from "../support/eventually";
import { addVpn } from "../support/hosts/vpn";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { startVisitor } from "../support/writes/visitor";

const pair = suite("pair");

/** The stack file names no pod network, and so gets Cilium. */
const byDefault: Edit = ({ config }) => {
  delete config["kubeadm-ha:network"];
  config["kubeadm-ha:ingress"] = { enabled: true };
};

const formerRelease: Edit = (stack) => {
  byDefault(stack);
  const image = `quay.io/cilium/cilium:v${formerCiliumVersion}`;
  const operatorImage = `quay.io/cilium/operator-generic:v${formerCiliumVersion}`;
  stack.config["kubeadm-ha:network"] = { cni: { plugin: "cilium", image, operatorImage } };
};

/** The kubelets' setting lets each node prove itself with a static pod, which Cilium must accept. */
const changed: Edit = (stack) => {
  byDefault(stack);
  stack.config["kubeadm-ha:network"] = { cni: { plugin: "cilium", mtu: 1400 } };
  kubernetes({ kubelet: { maxPods: 100 } })(stack);
};

const pod = (name: string, node: string, more = ""): string => `---
apiVersion: v1
kind: Pod
metadata: {name: ${name}, labels: {role: ${name}}}
spec:
  nodeName: ${node}
  containers: [{name: web, image: "registry.lab/lab/web:1", args: [serve]${more}}]
`;

const policy = (ingress: string): string => `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: server}
spec: {podSelector: {matchLabels: {role: server}}, policyTypes: [Ingress], ingress: ${ingress}}
`;

const agents = (): Promise<string> =>
  pair.kubectl("-n kube-system get pods -l k8s-app=cilium -o name");

const routeOfServer = 'nsenter --target "$(pgrep -of "^/web serve")" --net ip route show default';

/** If a run fails, this also prints the pods and what Cilium has logged. */
async function explained(running: Promise<unknown>): Promise<void> {
  try {
    await running;
  } catch (error) {
    const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system";
    const { stdout, stderr } = await pair.onHost(
      "cp1",
      `${kubectl} get pods -o wide; ${kubectl} get events --field-selector type=Warning | tail -n 20
      tail -n 15 /var/log/pods/kube-system_cilium-*/*/*.log | cut -c 1-400`,
    );
    console.log(stdout + stderr);
    throw error;
  }
}

beforeAll(async () => {
  // The hosts of another scenario would have flannel.
  pair.writeStackFile(formerRelease);
  await pair.freshHosts();
  await addVpn(pair, ["cp1", "w1"]);
  await explained(pair.pulumiUp());
  const hostPort = ", ports: [{containerPort: 8080, hostPort: 8081}]";
  const input = pod("server", "w1", hostPort) + pod("friend", "cp1") + pod("stranger", "cp1");
  await pair.kubectl("apply -f -", { input });
  await pair.kubectl("wait --for=condition=Ready pods --all --timeout=100s");
});

it("no request to a Service fails while Cilium is upgraded", async () => {
  await pair.kubectl("expose pod server --port 8080");
  const visitors = await Promise.all([
    startVisitor(pair, "server", "default", { host: "cp1", inPod: true }),
    startVisitor(pair, "server", "default", { host: "w1" }),
  ]);
  pair.writeStackFile(byDefault);
  await explained(pair.pulumiUp());
  for (const agent of (await agents()).split("\n")) {
    const asked = `-n kube-system exec ${agent} -c cilium-agent -- cilium-dbg version`;
    expect(await pair.kubectl(asked)).toContain(`Daemon: ${ciliumVersion} `);
  }
  for (const visits of await Promise.all(visitors.map((end) => end()))) {
    console.log(`${visits.length} requests during the upgrade`);
    expect(visits.length).toBeGreaterThan(30);
    expect(visits.filter(({ status }) => status !== 200)).toEqual([]);
  }
});

it("the pods' MTU does not follow that of a VPN", async () => {
  const devices =
    "-n kube-system exec ds/cilium -c cilium-agent -- cilium-dbg shell db/show devices";
  // By itself Cilium would take the smallest MTU of the devices that it has selected.
  expect(await pair.kubectl(devices)).toMatch(/^vpn0 +\d+ +true +vxlan +1280 /m);
  expect(await pair.outputOf("w1", routeOfServer)).toContain("mtu 1450");
});

it("pods reach each other and Services, and a hostPort works", async () => {
  await expectPodNetwork(pair, 2);
  const url = `http://${pair.addressOf("w1")}:8081/`;
  expect(await pair.outputOf("cp1", `curl -sSf -m 5 ${url}`)).toMatch(/^server /);
});

it("the cluster is safe without being asked", () => expectSafeDefaults(pair));

it("a NetworkPolicy blocks, and allows the pods that it names", async () => {
  const blocked = (from: string): Promise<void> =>
    eventually(30, () =>
      expect(askServer(pair, from)).rejects.toThrow(/deadline exceeded|timeout/i),
    );
  expect(await askServer(pair, "stranger")).toMatch(/^server /);
  await pair.kubectl("apply -f -", { input: policy("[]") });
  await blocked("friend");
  await pair.kubectl("apply -f -", {
    input: policy("[{from: [{podSelector: {matchLabels: {role: friend}}}]}]"),
  });
  expect(await eventually(30, () => askServer(pair, "friend"))).toMatch(/^server /);
  await blocked("stranger");
});

it("status is healthy, and the proofs leave no policy", async () => {
  expect(await clusterStatus(pair.lab, ["--probe"])).toMatchObject({ code: 0 });
  expect(await pair.kubectl("-n kube-system get networkpolicies -o name")).toBe("");
});

it("another MTU replaces the agents, and reaches a pod that already runs", async () => {
  const before = (await agents()).split("\n");
  pair.writeStackFile(changed);
  await explained(pair.pulumiUp());
  expect((await agents()).split("\n").filter((name) => !before.includes(name))).toHaveLength(2);
  await eventually(30, async () =>
    expect(await pair.outputOf("w1", routeOfServer)).toContain("mtu 1350"),
  );
  expect(await askServer(pair, "friend")).toMatch(/^server /);
});

it("the change to flannel is refused, and Cilium keeps running", async () => {
  const before = await agents();
  pair.writeStackFile();
  const output = await pair.failingUp();
  pair.writeStackFile(changed);
  expect(output).toMatch(/cilium is the cluster's pod network.*\n\s*fix: to keep cilium/);
  expect(await agents()).toBe(before);
  expect(await pair.kubectl("get namespace kube-flannel --ignore-not-found -o name")).toBe("");
  expect(await askServer(pair, "friend")).toMatch(/^server /);
});
