import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { FakeCluster } from "../../support/fakeCluster";
import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox } from "../../support/sandbox";

let host: Sandbox;
beforeEach(() => {
  host = new Sandbox();
  host.stub("systemctl", "exit 3");
});
afterEach(() => host.remove());

function look(before: readonly string[] = [], ACTION = "look"): string {
  const parameters = { HOST_NAME: "h1", ACTION, HOLDER: "a", LEASE_SECONDS: "45" };
  const { code, stdout, stderr } = host.run(
    [...before, "bash", "-s"],
    assignments(parameters) + programOf("lock-cluster"),
  );
  expect([code, stderr]).toEqual([0, ""]);
  return stdout;
}

describe("the look for what an operation has left", () => {
  it("finds nothing on a host at rest, and writes nothing", () => {
    expect(look()).toBe("");
    expect([host.has("/run/kubeadm-ha"), host.list("/var/log")]).toEqual([false, []]);
  });

  it("finds a step that runs, but no backup", () => {
    host.write("/run/kubeadm-ha/lock", "");
    expect(look(["flock", "/run/kubeadm-ha/backup-lock"])).toBe("");
    expect(look(["flock", "/run/kubeadm-ha/lock"])).toBe("busy\n");
  });

  it("finds a host that is about to reboot", () => {
    host.write("/run/kubeadm-ha/rebooting", "");
    host.write("/var/lib/kubeadm-ha/maintenance", "reboot=yes\n");
    expect(look()).toBe("busy\nout\th1\tkubeadm-ha maintenance\n");
  });

  it("finds the fault of a drill", () => {
    host.stub("systemctl", '[[ $* == "is-active -q kubeadm-ha-end-drill.timer" ]]');
    expect(look()).toBe("busy\n");
  });

  it("finds on a control plane the nodes whose turn has not ended", () => {
    const node = (name: string, kind?: string) => ({
      metadata: {
        name,
        annotations: { "kubeadm-ha/turn": JSON.stringify(kind && { kind, by: "pulumi up" }) },
      },
      spec: { unschedulable: true },
    });
    const items = [node("w1"), node("w2", "drain"), node("w3", "returned")];
    host.write("/etc/kubernetes/admin.conf", "");
    host.stub("kubectl", `echo '${JSON.stringify({ items })}'`);
    expect(look()).toBe("out\tw2\tpulumi up\n");
  });
});

describe("the list of members", () => {
  it("has the recorded nodes, but not those that only a restored snapshot knows", () => {
    const cluster = new FakeCluster(host);
    host.write("/etc/kubernetes/admin.conf", "");
    cluster.setRecord("clusterId", "c1");
    cluster.setRecord("members", "cp1 192.0.2.1 a/1 control-plane\nw1 192.0.2.2 b/1 worker");
    expect(look([], "members")).toBe("member\tcp1\t192.0.2.1\nmember\tw1\t192.0.2.2\n");
    cluster.setRecord("unconfirmed", "w1");
    expect(look([], "members")).toBe("member\tcp1\t192.0.2.1\n");
  });

  it("has the recorded members that an external etcd still has", () => {
    const etcd = new FakeEtcd(host);
    host.write("/var/lib/kubeadm-ha/etcd-member", "c1 id-etcd1");
    etcd.add("etcd1", "127.0.0.1");
    etcd.setRecord("members", "etcd1 192.0.2.1 a/1\netcd2 192.0.2.2 b/1");
    expect(look([], "members")).toBe("member\tetcd1\t192.0.2.1\n");
  });
});
