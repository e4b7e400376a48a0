import { warningsIn } from "../../../components/programs/warnings";
import { addressOf, memberLines } from "../../support/etcdHost";
import { FakeCluster } from "../../support/fakeCluster";
import { FakeEtcdHost } from "../../support/fakeEtcdHost";
import { PreflightHost } from "../../support/preflightHost";
import { RunningNode } from "../../support/runningNode";
import { Sandbox, type Outcome } from "../../support/sandbox";

let host: Sandbox;
afterEach(() => host.remove());

/** Lets a stub fail for the calls that match a pattern of bash. */
const breaks = (program: string, pattern: string): void =>
  host.extendStub(program, `[[ $* != ${pattern} ]] || { echo "timed out" >&2; exit 1; }`);

function expectStopped({ code, stderr }: Outcome, what: string): void {
  expect(stderr).toContain(`not checked: ${what}`);
  expect(code).not.toBe(0);
}

function expectWarned({ code, stdout }: Outcome, what: string): void {
  expect(warningsIn(stdout)).toEqual([expect.stringContaining(`not checked: ${what}`)]);
  expect(code).toBe(0);
}

describe("an etcd that does not answer a question", () => {
  const names = ["etcd1", "etcd2", "etcd3"];
  const own = { HOST_NAME: "etcd1", CLUSTER_ID: "c1", MEMBERS: memberLines(names) };
  let etcd: FakeEtcdHost;
  beforeEach(() => {
    etcd = new FakeEtcdHost((host = new Sandbox()));
    etcd.setRecord("cluster", "c1");
    for (const name of names) etcd.add(name, addressOf(name));
  });

  it("is not taken to have no alarm", () => {
    breaks("etcdctl", "*'alarm list'");
    const MEMBERS = names.map((name) => `${name} ${addressOf(name)} id-${name} normal\n`).join("");
    const outcome = host.step("reconcile-etcd-members", { ...own, MEMBERS });
    expectStopped(outcome, "whether etcd has an alarm: timed out");
  });

  it("gets no other release", () => {
    breaks("etcdctl", "*'endpoint status'*");
    const versions = { ETCD_VERSION: "3.5.35", KUBERNETES_VERSION: "1.37.2" };
    const outcome = host.step("check-etcd-members", { ...own, ...versions });
    expectStopped(outcome, "whether etcd can change to 3.5.35");
    expect(etcd.changes()).toEqual([]);
  });

  it("is not restored a second time", () => {
    etcd.holds("etcd1", "c1");
    etcd.setRecord("restored", "r1");
    breaks("etcdctl", "*kubeadm-ha/restored*");
    const outcome = host.step("stop-etcd", { ...own, RESTORE: "r1" });
    expectStopped(outcome, "whether etcd has been restored already");
    expect(host.has("/var/lib/etcd/member")).toBe(true);
  });

  it("is not taken to have a recent backup", () => {
    for (const name of names) etcd.stop(addressOf(name));
    const outcome = host.step("check-backups", { ...own, INTERVAL_HOURS: "6" });
    expectWarned(outcome, "the age of etcd's newest backup");
  });
});

describe("an API that does not answer a question", () => {
  let cluster: FakeCluster;
  beforeEach(() => {
    cluster = new FakeCluster((host = new Sandbox()));
    cluster.setRecord("clusterId", "c1");
    cluster.addNode("w1");
    cluster.setAlive("w1");
  });
  const run = (text: string): Outcome =>
    host.bash(`HOST_NAME=w1 STEP=test DRAIN_SECONDS=60 LOG=/tmp/log; : >$LOG; ${text}`);
  const lease = "*'get lease'*";

  it("does not make a kubelet count as dead, whose node would go without a drain", () => {
    host.extendStub("kubectl", `[[ $* != ${lease} ]] || mkdir /asked 2>/dev/null || exit 1`);
    expectStopped(run("can_end_pods w1"), "whether the kubelet of w1 runs");
  });

  it("does not make an old lease count as renewed", () => {
    host.delete("/cluster/alive/w1");
    cluster.setLease("w1", new Date());
    host.extendStub("kubectl", `[[ $* != ${lease} ]] || ! mkdir /asked 2>/dev/null || exit 1`);
    expect(run('wait_for_own_lease 60 "$(own_lease)"').code).toBe(1);
    cluster.setAlive("w1");
    expect(run("wait_for_own_lease 60 unknown").code).toBe(0);
  });

  it("does not let the old pods pass the trial of new settings", () => {
    breaks("kubectl", "*'get pods'*");
    expect(run('restart_daemons "{}" || echo "$FAULT"').stdout).toContain("were not checked");
  });

  it("is not restored a second time", () => {
    cluster.answers("192.168.1.9:6443");
    breaks("kubectl", "*restored*");
    const outcome = host.step("restore-control-plane", {
      ...{ HOST_NAME: "cp1", ADDRESS: "192.168.1.21", ENDPOINT: "192.168.1.9:6443" },
      ...{
        KUBEADM_CONFIG: "x",
        ETCD_TOPOLOGY: "stacked",
        MEMBERS: "cp1 192.168.1.21 k control-plane\n",
      },
      ...{ FROM: "latest", RESTORE: "r1" },
    });
    expectStopped(outcome, "whether the cluster has been restored already: timed out");
  });

  it("does not make our pod network count as the user's", () => {
    cluster.setRecord("adopted", "yes");
    breaks("kubectl", "*objects.pod-network*");
    expectStopped(run("network_came_with_cluster || true"), "whether this stack has installed");
  });

  it("does not hide a change of etcd's release, nor does a kubeadm that fails", () => {
    breaks("kubeadm", "*'images list'*");
    const outcome = run("KUBEADM_CONFIG=x; etcd_release_changes || true");
    expectStopped(outcome, "whether etcd's release changes");
  });
});

it.each([
  ["the node's conditions", "*'get node w1'*'range .status.conditions'*"],
  ["the node's room for a test pod", "*allocatable.pods*"],
])("a node is not proved without %s", (what, pattern) => {
  host = new RunningNode("w1", "192.168.1.101");
  host.write("/cluster/kubelet-config", "maxPods: 200\n");
  breaks("kubectl", pattern);
  const wanted = { KUBERNETES_VERSION: "1.37.2", KUBELET_ARGUMENTS: "", DRAIN_SECONDS: "300" };
  const runtime = { CONTAINERD_PACKAGE: "containerd", OPEN_FILES: "1048576" };
  expectStopped(host.step("update-worker", { HOST_NAME: "w1", ...wanted, ...runtime }), what);
});

describe("a preflight", () => {
  let machine: PreflightHost;
  beforeEach(() => (host = machine = new PreflightHost()));

  it.each(["/var/lib/etcd", "/etc/kubernetes"])("refuses a host whose %s is unreadable", (path) => {
    host.write(`${path}/lost+found/x`, "");
    host.stub("find", "exit 1");
    expect(machine.findings()).toEqual([`not checked: what is in ${path}; make it readable`]);
  });

  it("says that it does not know a member's version", () => {
    machine.mark("c1", "cp1", "control-plane");
    host.write("/etc/kubernetes/kubelet.conf", "");
    host.stub("kubelet", "exit 126");
    expectWarned(machine.preflight(), "whether this node can change to 1.37.2");
  });

  it("asks iptables if nft fails, and says if both do", () => {
    host.stub("nft", "exit 1");
    host.stub("iptables", "echo '-P INPUT ACCEPT'");
    expect(warningsIn(machine.preflight().stdout)).toEqual([]);
    host.stub("iptables", "echo '-P INPUT DROP'");
    expect(machine.preflight().stdout).toContain("firewall rules\n");
    host.stub("iptables", "exit 1");
    expectWarned(machine.preflight(), "the firewall's rules");
  });
});

it("a containerd that does not list its containers is not taken to have ended etcd", () => {
  host = new RunningNode("cp1", "192.168.1.21");
  breaks("ctr", "*'containers ls'*");
  const { code, stderr } = host.bash("HOST_NAME=cp1 STEP=test; end_containers etcd");
  expect([code, stderr]).toEqual([1, expect.stringContaining("containerd does not answer")]);
});
