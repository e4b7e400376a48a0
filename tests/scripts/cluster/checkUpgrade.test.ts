import type { StepParameters } from "../../../components/steps/steps";
import { imagesConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { FakeCluster } from "../../support/fakeCluster";
import { FakeEtcd } from "../../support/fakeEtcd";
import { addressOf } from "../../support/runningNode";
import { checked } from "../../support/checkedMembers";
import { Sandbox, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let cluster: FakeCluster;
let etcd: FakeEtcd;
const controlPlanes = ["cp1", "cp2", "cp3"];
const members = `${controlPlanes.map((name) => `${name} ${addressOf(name)} key/1 control-plane\n`).join("")}w1 192.168.1.101 key/1 worker`;

/** Creates a cluster with this version of Kubernetes, and the etcd that comes with it. */
function running(version: string, etcdVersion = "3.6.12"): void {
  for (const name of controlPlanes) {
    cluster.addNode(name, { version });
    cluster.answers(`${addressOf(name)}:6443`);
    machine.write(`/etcd/version/${addressOf(name)}`, etcdVersion);
  }
  cluster.addNode("w1", { version });
  machine.write("/cluster/kubeadm-config", `kubernetesVersion: v${version}\n`);
}
beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  etcd = new FakeEtcd(machine);
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord("settings", "name=prod\n");
  cluster.setRecord("members", members);

  for (const name of controlPlanes) etcd.add(name, addressOf(name));
  etcd.countEntries(30_000);
  running("1.36.3");
});
afterEach(() => machine.remove());

const check = (more: Partial<StepParameters["check-members"]> = {}): Outcome =>
  machine.step("check-members", {
    HOST_NAME: "cp1",
    CLUSTER_ID: "c1",
    SETTINGS: "name=prod\n",
    MEMBERS: `${members}\n`,
    KUBERNETES_VERSION: "1.37.2",
    KUBEADM_CONFIG: imagesConfiguration("1.37.2", {}),
    IGNORED_CHECKS: "",
    NETWORK_PLUGIN: "flannel",
    OTHER_NETWORKS: "",
    CILIUM_SETTINGS: "",
    ETCD_TOPOLOGY: "stacked",
    ...more,
  });
/** The problems that an upgrade meets. */
const problems = (more: Partial<StepParameters["check-members"]> = {}): string[] => {
  const { code, stdout, stderr } = check(more);
  expect([code, stdout]).toEqual([1, ""]);
  const [head, ...lines] = stderr.trimEnd().split("\n");
  expect(head).toBe(
    "cp1: check-members: these prevent the upgrade from Kubernetes 1.36.3 to 1.37.2:",
  );
  expect(lines.pop()).toBe("  fix: solve them, then run `pulumi up` again; no node was upgraded");
  return lines.map((line) => line.replace(/^ {4}/, ""));
};

/** What the API servers report about a request for an API that a release has removed. */
const request = (release: string, resource: string): string =>
  `apiserver_requested_deprecated_apis{group="apps",removed_release="${release}",resource="${resource}",subresource="",version="v1beta1"} 1\n`;
const removedApis = (): void =>
  machine.write("/cluster/metrics", request("1.37", "things") + request("1.38", "others"));

it("asks nothing if the nodes have the version already", () => {
  running("1.37.2");
  cluster.stopsAnswering(`${addressOf("cp2")}:6443`);
  expect(check()).toEqual(checked);
  expect([...machine.calls("curl"), ...machine.calls("etcdctl")]).toEqual([]);
});

it("accepts the upgrade of a healthy cluster, also beside a budget that allows no eviction at rest", () => {
  cluster.applications.add("db", ["w1"]);
  cluster.applications.addBudget("db", { matchLabels: { app: "db" } });
  expect(check()).toEqual(checked);
});

describe("a worker that is held back", () => {
  it("may end three minor versions behind, but not four", () => {
    cluster.addNode("w1", { version: "1.33.4" });
    expect(problems()).toEqual([
      "w1: its kubelet 1.33.4 is too old for the new API servers: with the old kubernetes.version, first upgrade this worker to 1.34 or later",
    ]);
    cluster.addNode("w1", { version: "1.34.3" });
    expect(check()).toEqual(checked);
  });

  it("does not make a patch release count as a new minor version", () => {
    running("1.37.1");
    cluster.addNode("w1", { version: "1.36.3" });
    removedApis();
    expect(check()).toEqual(checked);
  });
});

describe.each([
  "1.BASH_VERSINFO[$(>/run/marker)0]+33.0",
  "1.36.3\ncp2 v1.BASH_VERSINFO[$(>/run/marker)0].0",
  "1.036.3",
])("a kubelet's version of %j", (version) => {
  const inMaintenance = (name: string) => ({
    MEMBERS: `${members.replace(new RegExp(`(${name} \\S+) key/1`), "$1 -")}\n`,
  });

  it.each([
    ["a worker", "w1", {}],
    ["a control plane node", "cp2", {}],
    ["a control plane node in maintenance", "cp3", inMaintenance("cp3")],
  ])("is refused on %s, and runs nothing", (_, name, more) => {
    cluster.addNode(name, { version });
    const { code, stderr } = check(more);
    expect(machine.read("/run/marker")).toBeUndefined();
    expect(stderr.trimEnd().split("\n")).toEqual([
      `cp1: check-members: what these Nodes report as their kubelet's version is no version: ${name}`,
      expect.stringMatching(/^ {2}fix: run `systemctl restart kubelet` .* `maintenance: true`/),
    ]);
    expect(code).toBe(1);
  });

  it("stops nothing on a worker in maintenance", () => {
    cluster.addNode("w1", { version });
    expect(check(inMaintenance("w1"))).toEqual(checked);
    expect(machine.read("/run/marker")).toBeUndefined();
  });
});

it("accepts a kubelet's version with a suffix", () => {
  cluster.addNode("w1", { version: "1.36.3-rc.1+build.5" });
  expect(check()).toEqual(checked);
});

it("a worker's condition cannot speak for another node", () => {
  machine.write("/cluster/nodes/w1/ready", "True\ncp2 False");
  expect(problems()).toEqual(["w1: the node is not Ready"]);
});

it("lists all that prevents an upgrade at once", () => {
  cluster.stopsAnswering(`${addressOf("cp2")}:6443`);
  cluster.addNode("cp3", { ready: "Unknown", version: "1.36.3" });
  etcd.stop(addressOf("cp3"));
  machine.write("/etcd/alarms", "memberID:1 alarm:NOSPACE\n");
  for (const name of controlPlanes) machine.write(`/etcd/version/${addressOf(name)}`, "3.6.8");
  removedApis();
  expect(problems()).toEqual([
    "cp2: its API server is not ready",
    "cp3: the node is not Ready",
    "cp3: its etcd member is not healthy",
    "etcd reports memberID:1 alarm:NOSPACE",
    expect.stringMatching(
      /^etcd has 3\.6\.8, and upgrades to 3\.7 are safe from 3\.6\.11 on: .* imageTag: 3\.6\.11-0 /,
    ),
    expect.stringMatching(
      /^clients have used things in apps\/v1beta1 since .*, and 1\.37 has removed it /,
    ),
  ]);
});

describe("of these checks", () => {
  beforeEach(removedApis);

  it("the stack file can ignore that of removed APIs", () => {
    expect(problems({ IGNORED_CHECKS: "Swap" })).toHaveLength(1);
    expect(check({ IGNORED_CHECKS: "removedapis PodDisruptionBudgets" })).toEqual(checked);
    expect(check({ IGNORED_CHECKS: "all" })).toEqual(checked);
  });

  it("that one does not apply to a patch, which removes no API", () => {
    running("1.37.1");
    expect(check()).toEqual(checked);
    // The same holds if an upgrade has left out a node in maintenance.
    cluster.addNode("w1", { version: "1.36.3" });
    expect(check({ MEMBERS: members.replace(/(w1 \S+) key\/1/, "$1 -") })).toEqual(checked);
  });
});

it("compares the oldest of etcd's members", () => {
  machine.write(`/etcd/version/${addressOf("cp3")}`, "3.6.8");
  expect(problems()).toEqual([expect.stringMatching(/^etcd has 3\.6\.8, and upgrades to 3\.7/)]);
});

it("accepts an older etcd if the run gives it the intermediate release of its minor version", () => {
  running("1.36.3", "3.6.8");
  expect(check({ INTERMEDIATE_ETCD: "3.6.11" })).toEqual(checked);
  running("1.36.3", "3.5.35");
  expect(problems({ INTERMEDIATE_ETCD: "3.6.11" })).toEqual([
    expect.stringMatching(/^etcd has 3\.5\.35, and upgrades to 3\.7/),
  ]);
});

it.each([
  [2500, 10_500],
  [17_500, 17_500],
])("before etcd 3.6, a log of %d entries ends with %d", (before, after) => {
  running("1.33.4", "3.5.33");
  machine.write("/etcd/entries", `${before}\n`);
  const config = imagesConfiguration("1.34.3", { etcd: { local: { imageTag: "3.6.5-0" } } });
  expect(check({ KUBERNETES_VERSION: "1.34.3", KUBEADM_CONFIG: config })).toEqual(checked);
  expect(Number(machine.read("/etcd/entries"))).toBe(after);
});

describe("before etcd 3.7", () => {
  const entries = (): number => Number(machine.read("/etcd/entries"));

  it("members that have run for long get no entries", () => {
    expect(check()).toEqual(checked);
    expect(entries()).toBe(30_000);
  });

  it("the others get entries until they have saved a checkpoint", () => {
    machine.write("/etcd/entries", "17500\n");
    expect(check()).toEqual(checked);
    expect(entries()).toBe(20_501);
  });

  it("an upgrade that has reached a member goes on without them", () => {
    machine.write("/etcd/entries", "0\n");
    machine.write(`/etcd/version/${addressOf("cp2")}`, "3.7.3");
    expect(check()).toEqual(checked);
    expect(entries()).toBe(0);
  });

  it("an etcd without its HTTP API is refused until it has written them itself", () => {
    machine.write("/etcd/no-gateway", "");
    machine.write("/etcd/entries", "0\n");
    expect(check().stderr).toMatch(/HTTP API accepts no write: .*404\n {2}fix: .*usually 30,000/);
    machine.write("/etcd/entries", "30000\n");
    expect(check()).toEqual(checked);
  });
});

describe("another release of etcd alone", () => {
  const withTag = (imageTag: string): Outcome =>
    check({ KUBEADM_CONFIG: imagesConfiguration("1.37.2", { etcd: { local: { imageTag } } }) });

  it.each([
    ["3.5.31", "3.6.5-0", "etcd has 3.5.31, and upgrades to 3.6 are safe from 3.5.32 on"],
    ["3.5.35", "3.7.3-0", "etcd has 3.5.35, and upgrades to 3.7 are safe from 3.6.11 on"],
    ["3.6.11", "3.8.0-0", "etcd has 3.6.11, and upgrades to 3.8 are safe from 3.7.0 on"],
    ["3.7.3", "3.6.11-0", "etcd has 3.7.3, and cannot go back to 3.6.11"],
  ])("is refused from %s to %s", (release, tag, message) => {
    running("1.37.2", release);
    const { code, stderr } = withTag(tag);
    expect(code).toBe(1);
    expect(stderr).toContain(`etcd cannot get this release:\n    ${message}`);
  });

  it("is advised with a tag like the present one, as quay.io/coreos has them", () => {
    running("1.37.2", "3.5.31");
    expect(withTag("v3.6.5").stderr).toContain("imageTag: v3.5.32 }");
  });

  it("is accepted where that is safe, also while a member is down", () => {
    running("1.37.2", "3.5.32");
    etcd.stop(addressOf("cp3"));
    expect(withTag("3.6.5-0")).toEqual(checked);
  });
});

it("refuses an API server that would be older than the kubelets", () => {
  expect(problems({ MEMBERS: members.replace(/(cp3 \S+) key\/1/, "$1 -") })).toEqual([
    expect.stringMatching(/^cp3: is in maintenance, but its API server runs/),
  ]);
});

it("expects nothing of control planes that are in maintenance, or have not joined yet", () => {
  cluster.stopsAnswering(`${addressOf("cp3")}:6443`);
  const inMaintenance = members.replace(/(cp3 \S+) key\/1/, "$1 -");
  const more = `${inMaintenance}\ncp4 192.168.1.24 key/1 control-plane\n`;
  expect(check({ MEMBERS: more })).toEqual(checked);
});

it("does not leave a control plane in maintenance two minor versions behind", () => {
  cluster.addNode("cp3", { version: "1.35.9" });
  const { code, stderr } = check({ MEMBERS: members.replace(/(cp3 \S+) key\/1/, "$1 -") });
  expect(code).toBe(1);
  expect(stderr).toContain("\n    cp3: is in maintenance with Kubernetes 1.35.9, and could not");
});

it("does not ask an external etcd, whose hosts check it", () => {
  expect(check({ ETCD_TOPOLOGY: "external" })).toEqual(checked);
  expect(machine.calls("etcdctl")).toEqual([]);
});

it("refuses to go back when an upgrade has changed only control planes, whose kubelets come last", () => {
  machine.write("/cluster/kubeadm-config", "kubernetesVersion: v1.37.2\n");
  const { code, stderr } = check({ KUBERNETES_VERSION: "1.36.3" });
  expect(code).toBe(1);
  expect(stderr).toBe(
    "cp1: check-members: control planes have Kubernetes 1.37.2 already, and only a rollback goes to an older minor version\n" +
      "  fix: set kubernetes.version to 1.37.2 or later, or set kubernetes.rollback: { from: 1.37.2 } (kubeadm-ha/docs/operate/rollback.md); no node was changed\n",
  );
});

it("begins a confirmed rollback with a snapshot, also while a node is not Ready", () => {
  running("1.37.2", "3.7.0");
  cluster.addNode("w1", { ready: "False", version: "1.37.2" });
  machine.write("/var/lib/kubeadm-ha/backup.env", "SNAPSHOTS_KEPT=9\nSNAPSHOTS_MIB=99\n");
  expect(check({ KUBERNETES_VERSION: "1.36.3", ROLLBACK_FROM: "1.37.2" })).toEqual(checked);
  expect(machine.list("/var/lib/kubeadm-ha/snapshots")).toHaveLength(1);
});

describe("an upgrade that was interrupted goes on, although a control plane is not healthy,", () => {
  beforeEach(() => {
    cluster.stopsAnswering(`${addressOf("cp1")}:6443`);
  });

  it("on the first control plane", () => {
    machine.write("/var/lib/kubeadm-ha/former-manifests/kube-apiserver.yaml", "");
    const rendered = (version: string): void =>
      machine.write(
        "/var/lib/kubeadm-ha/rendered-manifests/kube-apiserver.yaml",
        `    image: registry.k8s.io/kube-apiserver:v${version}\n`,
      );
    rendered("1.37.2");
    expect(check()).toEqual(checked);
    // This was a change of settings.
    rendered("1.36.3");
    expect(problems()).toEqual(["cp1: its API server is not ready"]);
  });

  it("on one of the next, when the first one has recorded the new version", () => {
    machine.write("/cluster/kubeadm-config", "kubernetesVersion: v1.37.2\n");
    expect(check()).toEqual(checked);
  });
});
