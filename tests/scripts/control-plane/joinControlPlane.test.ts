import { pkiFiles } from "../../support/files";
import { controlPlane, endpoint, JoiningNode } from "../../support/joiningNode";

let host: JoiningNode;
beforeEach(() => (host = new JoiningNode()));
afterEach(() => host.remove());

const joined = { code: 0, stdout: "uid-1", stderr: "" };

describe("a control plane", () => {
  it("joins with the stack's CAs", () => {
    expect(host.join(controlPlane)).toEqual(joined);
    for (const file of pkiFiles.filter((name) => name !== "ca.crt")) {
      expect(host.read(`/etc/kubernetes/pki/${file}`)).toBe(`our ${file}\n`);
      expect(host.mode(`/etc/kubernetes/pki/${file}`)).toBe("600");
    }
    expect(host.etcd.voters()).toEqual(["cp1", "cp2"]);
  });

  it("is retried with the stack's CAs if an API server that is still starting refuses it", () => {
    host.write("/cluster/kubeadm-fails-once", "error: unexpected EOF\n");
    host.cluster.refuses(1);
    expect(host.join(controlPlane)).toEqual(joined);
    expect(host.kubeadmCalls()).toEqual(["join", "reset", "join"]);
    expect(host.read("/etc/kubernetes/pki/ca.key")).toBe("our ca.key\n");
    expect(host.etcd.voters()).toEqual(["cp1", "cp2"]);
  });

  it("restarts its kubelet when its API server is ready, for which kubeadm waits", () => {
    host.write("/stubs/begin-kubeadm", host.read("/stubs/kubeadm") ?? "", 0o755);
    host.stub(
      "kubeadm",
      `/stubs/begin-kubeadm "$@"
      for i in {1..100}; do
        if grep -q 'systemctl restart kubelet' /stubs/calls; then exit; fi
        /usr/bin/sleep 0.1
      done
      echo "the kubelet has no certificate" >&2
      exit 1`,
    );
    expect(host.join(controlPlane)).toEqual(joined);
  });

  it("joins with a new file system for etcd, which contains lost+found", () => {
    host.run(["mkdir", "-p", "/var/lib/etcd/lost+found"], "");
    expect(host.join(controlPlane)).toEqual(joined);
  });

  it("that gets no answer is reminded that it must also reach itself through the load balancer", () => {
    host.cluster.stopsAnswering(endpoint);
    expect(host.join(controlPlane).stderr).toMatch(/fix: .*AWS.*Azure.*Google/);
  });

  it("that is a member already does not run kubeadm, and changes nothing", () => {
    host.join(controlPlane);
    host.forget();
    expect(host.join(controlPlane)).toEqual(joined);
    expect(host.calls("kubeadm")).toEqual([]);
    expect(host.calls("kubectl").filter((call) => call.includes("delete"))).toEqual([]);
    expect(host.etcd.changes()).toEqual([]);
  });

  it("that initialized the cluster is a member", () => {
    host.write("/etc/kubernetes/kubelet.conf", "");
    host.write("/var/lib/kubelet/config.yaml", "");
    host.write("/etc/kubernetes/admin.conf", "");
    host.write("/var/lib/kubeadm-ha/joined", "c1\n");
    host.write("/var/lib/etcd/member/complete", "");
    host.cluster.addNode("cp2", { uid: "first" });
    host.etcd.add("cp2", "192.168.1.22");
    expect(host.join(controlPlane)).toMatchObject({ code: 0, stdout: "first" });
    expect(host.calls("kubeadm")).toEqual([]);
  });

  it("whose Node was deleted is not reset if it is the only one", () => {
    host.write("/etc/kubernetes/kubelet.conf", "");
    host.write("/var/lib/kubelet/config.yaml", "");
    host.write("/etc/kubernetes/admin.conf", "");
    host.write("/var/lib/kubeadm-ha/joined", "c1\n");
    host.cluster.setRecord("members", "cp2 192.168.1.22 key/1 control-plane\n");
    const { code, stderr } = host.join({ ...controlPlane, ETCD_TOPOLOGY: "external" });
    expect(code).toBe(1);
    expect(stderr).toContain("the only control plane cannot join again; nothing was changed");
    expect(host.calls("kubeadm")).toEqual([]);
  });

  it("whose join was interrupted after its last step is a member", () => {
    host.write("/etc/kubernetes/kubelet.conf", "");
    host.write("/var/lib/kubelet/config.yaml", "");
    host.write("/etc/kubernetes/admin.conf", "");
    host.cluster.addNode("cp2");
    host.etcd.add("cp2", "192.168.1.22");
    host.cluster.answers("192.168.1.22:6443");
    host.write("/var/lib/etcd/member/wal/0.wal", "");
    expect(host.join(controlPlane)).toMatchObject({ code: 0, stdout: "old-uid-of-cp2" });
    expect(host.calls("kubeadm")).toEqual([]);
  });

  it("whose join was interrupted loses its learner and its Node, is reset, and joins again", () => {
    host.write("/etc/kubernetes/kubelet.conf", "");
    host.write("/var/lib/kubelet/config.yaml", "");
    host.write("/etc/kubernetes/pki/ca.crt", "");
    host.cluster.addNode("cp2");
    host.etcd.add("cp2", "192.168.1.22", { learner: true });
    expect(host.join(controlPlane)).toEqual(joined);
    const changes = host
      .calls()
      .map((call) => call.replace(/^etcdctl (--\S+ )*/, ""))
      .filter((call) => /^(kubeadm|member remove|kubectl delete)/.test(call));
    expect(changes).toEqual([
      "member remove id-cp2",
      "kubeadm reset --force --cri-socket unix:///run/containerd/containerd.sock",
      "kubectl delete node cp2 --ignore-not-found --timeout=60s",
      "kubeadm join --config /var/lib/kubeadm-ha/kubeadm-join.yaml",
    ]);
    expect(host.etcd.voters()).toEqual(["cp1", "cp2"]);
  });

  it("whose join was interrupted after its promotion, as the second voter, joins again", () => {
    host.write("/etc/kubernetes/kubelet.conf", "");
    host.write("/var/lib/kubelet/config.yaml", "");
    host.etcd.add("cp2", "192.168.1.22");
    expect(host.join(controlPlane)).toEqual(joined);
    expect(host.etcd.changes()).toEqual(["member remove id-cp2"]);
    expect(host.etcd.voters()).toEqual(["cp1", "cp2"]);
  });
});

describe("stacked etcd", () => {
  it("is asked through a healthy member of another control plane", () => {
    const members = ["cp3 192.168.1.23", "cp2 192.168.1.22", "cp1 192.168.1.21"];
    host.cluster.setRecord(
      "members",
      members.map((one) => `${one} key/1 control-plane\n`).join(""),
    );
    host.etcd.add("cp3", "192.168.1.23", { running: false });
    host.etcd.add("cp4", "192.168.1.24");
    expect(host.join(controlPlane)).toEqual(joined);
    const endpoints = host.calls("etcdctl").map((call) => /--endpoints=(\S+)/.exec(call)?.[1]);
    expect([...new Set(endpoints)]).toEqual(["https://192.168.1.21:2379"]);
  });

  it("must answer before the join", () => {
    host.etcd.stop("192.168.1.21");
    const { code, stderr } = host.join(controlPlane);
    expect(code).toBe(1);
    expect(stderr).toContain("cp2: join: etcd has no quorum, or no member can be reached");
    expect(host.calls("kubeadm")).toEqual([]);
  });

  // etcd would keep the request that it refuses (docs/develop/design.md#one-learner-at-a-time).
  describe("gets no new member beside a learner", () => {
    beforeEach(() => {
      const members = ["cp1 192.168.1.21", "cp3 192.168.1.23"];
      host.cluster.setRecord(
        "members",
        members.map((one) => `${one} key/1 control-plane\n`).join(""),
      );
      host.etcd.add("cp3", "192.168.1.23", { learner: true });
    });

    it("until that is promoted", () => {
      host.write("/etcd/learning", "3\n");
      host.etcd.start("192.168.1.23");
      expect(host.join(controlPlane)).toEqual(joined);
      expect(host.etcd.members()).toHaveLength(3);
    });

    it("and the join fails after two minutes with the other host's name", () => {
      const { code, stderr } = host.join(controlPlane);
      expect(code).toBe(1);
      expect(stderr).toBe(
        "cp2: join: etcd accepts one new member at a time, and cp3 (192.168.1.23) has been joining for two minutes\n" +
          "  fix: see why it does not end (journalctl -t kubeadm-ha on that host); then run `pulumi up` again, with cp3 before cp2 in the stack file, or with `gone: true`\n",
      );
      expect(host.kubeadmCalls()).toEqual([]);
      expect(host.etcd.members()).toHaveLength(2);
    });
  });
});
