import { argument, RunningControlPlane } from "../../support/runningControlPlane";
import { addressOf } from "../../support/runningNode";
import { succeeded } from "../../support/sandbox";

let host: RunningControlPlane;
afterEach(() => host.remove());

const patch = { kubernetesVersion: "1.37.3" };
const snapshots = (): string[] => {
  const folder = "/var/lib/kubeadm-ha/snapshots";
  return host.has(folder) ? host.list(folder) : [];
};
/** Creates a control plane node whose new packages are downloaded, in a cluster with backups. */
function begin(name: string): void {
  host = new RunningControlPlane(name);
  host.download("1.37.3");
  host.write("/var/lib/kubeadm-ha/backup.env", "SNAPSHOTS_KEPT=9\nSNAPSHOTS_MIB=99\n");
}

describe("a new version", () => {
  it("restarts the components whose images changed, and then the kubelet", () => {
    begin("cp1");
    expect(host.update(patch)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-apiserver", "kube-controller-manager", "kube-scheduler"]);
    expect(host.manifest("kube-apiserver")).toContain("image: kube-apiserver:v1.37.3\n");
    expect(host.version()).toBe("v1.37.3");
    const calls = host.calls("systemctl");
    expect(calls.indexOf("systemctl restart kubelet")).toBeGreaterThan(
      calls.indexOf("systemctl stop kubelet"),
    );
  });

  it("that kubeadm rejects lets the node take pods again, which its turn has drained", () => {
    begin("cp1");
    host.write("/cluster/nodes/cp1/cordoned", "");
    const turn = { kind: "drain", by: "pulumi up", cordon: true, ready: {}, drained: true };
    host.write("/cluster/nodes/cp1/kubeadm-ha-turn", JSON.stringify(turn));
    host.extendStub("kubeadm", '[[ $* != "config validate"* ]] || exit 1');
    expect(host.update(patch).stderr).toContain("kubeadm rejects the settings");
    expect(host.isCordoned()).toBe(false);
  });

  it("begins with a snapshot of etcd, on the first control plane only", () => {
    begin("cp1");
    expect(host.update(argument("scheduler", "v", "4"))).toEqual(succeeded);
    expect(snapshots()).toEqual([]);
    expect(host.update(patch)).toEqual(succeeded);
    expect(snapshots()).toEqual([expect.stringMatching(/-cp1-r7\.db$/)]);
    const recorded = host.read("/cluster/kubeadm-config") ?? "";
    host.remove();

    begin("cp2");
    host.write("/cluster/kubeadm-config", recorded);
    expect(host.update(patch)).toEqual(succeeded);
    expect(host.version()).toBe("v1.37.3");
    expect(snapshots()).toEqual([]);
  });

  it("of etcd alone begins with a snapshot, too, on the first control plane only", () => {
    const etcd = { cluster: { etcd: { local: { imageTag: "3.7.3-0" } } } };
    begin("cp1");
    expect(host.update(etcd)).toEqual(succeeded);
    expect(snapshots()).toHaveLength(1);
    const recorded = host.read("/cluster/kubeadm-config") ?? "";
    host.remove();

    begin("cp2");
    host.write("/cluster/kubeadm-config", recorded);
    expect(host.update(etcd)).toEqual(succeeded);
    expect(host.started()).toContain("etcd");
    expect(snapshots()).toEqual([]);
  });

  it("of the kubelet starts with its own API server: the others are still older", () => {
    const file = "/etc/kubernetes/kubelet.conf";
    const balanced = "    server: https://api.example.com:6443\n";
    begin("cp1");
    host.write(file, balanced);
    expect(host.update()).toEqual(succeeded);
    expect(host.read(file)).toBe(balanced);
    host.extendStub("systemctl", `[[ $* != "restart kubelet" ]] || cp ${file} /tmp/at-restart`);
    expect(host.update(patch)).toEqual(succeeded);
    expect(host.read("/tmp/at-restart")).toBe(`    server: https://${addressOf("cp1")}:6443\n`);
  });

  it("of the kubelet may restart the static pods: they must work before the next control plane's turn", () => {
    begin("cp1");
    host.extendStub("kubeadm", `[[ $* != *--skip-phases=* ]] || rm /etcd/up/${addressOf("cp1")}`);
    const { code, stderr } = host.update(patch);
    expect(code).toBe(1);
    expect(stderr).toContain("etcd does not work with the new kubelet");
  });

  it("of kubeadm brings its roles and bindings, once, also where the upgrade is over", () => {
    const token = "[{ ttl: 1s }]\n";
    begin("cp1");
    expect(host.update()).toEqual(succeeded);
    expect(host.update()).toEqual(succeeded);
    expect(host.read("/cluster/tokens")).toBe(token);
    expect(host.started()).toEqual([]);
    host.write("/host/kubeadm-version", "v1.37.3\n");
    expect(host.update(patch)).toEqual(succeeded);
    expect(host.read("/cluster/tokens")).toBe(token + token);
  });

  it("renews all certificates, as kubeadm's own upgrade does, without another restart", () => {
    begin("cp1");
    host.setCertificates({ "scheduler.conf": "2090-01-01", "etcd-server": "2090-01-01" });
    expect(host.update(patch)).toEqual(succeeded);
    expect(host.read("/cluster/certificates")).not.toContain("2090");
    expect(host.started()).toEqual(["kube-apiserver", "kube-controller-manager", "kube-scheduler"]);
  });

  it("can repair an etcd member that is down: another one creates the snapshot", () => {
    begin("cp1");
    host.run(
      [
        "sed",
        "-i",
        "s/^    image: .*/    - --broken=no\\n&/",
        "/etc/kubernetes/manifests/etcd.yaml",
      ],
      "",
    );
    host.run(["ctr", "-n", "k8s.io", "tasks", "kill", "--signal", "SIGTERM", "etcd-1"], "");
    expect(host.has(`/etcd/up/${addressOf("cp1")}`)).toBe(false);
    expect(host.update(patch)).toEqual(succeeded);
    expect(snapshots()).toHaveLength(1);
    expect(host.manifest("etcd")).not.toContain("--broken");
  });
});

it("etcd returns to its cluster with the wanted version before the API server is updated", () => {
  begin("cp2");
  const manifest = "/etc/kubernetes/manifests/etcd.yaml";
  host.write(
    manifest,
    host.manifest("etcd").replace(/image: .*/, "image: registry.k8s.io/etcd:3.6.8-0"),
  );
  host.delete("/var/lib/etcd/member");
  host.etcd.stop(addressOf("cp2"));
  expect(host.update(patch).stderr).toContain("the etcd member does not start");
  expect(host.read(manifest)).toMatch(/image: .*\/etcd:3\.7\.0-0\n/);
});

it("static pods that an interrupted run has stopped are started before they get their new settings", () => {
  begin("cp2");
  const stopped = "/var/lib/kubeadm-ha/stopped-manifests";
  expect(host.bash("stop_stacked_etcd").code).toBe(0);
  expect(host.list(stopped)).toEqual(["etcd.yaml", "kube-apiserver.yaml"]);
  host.forget();
  expect(host.update(argument("apiServer", "v", "4"))).toEqual(succeeded);
  expect(host.list(stopped)).toEqual([]);
  expect(host.manifest("kube-apiserver")).toContain("--v=4\n");
});

describe("a rollback", () => {
  const back = {
    kubernetesVersion: "1.36.4",
    cluster: { etcd: { local: { imageTag: "3.7.0-0" } } },
  };
  const kubeProxy = (version: string): void => {
    const spec = { nodeName: "w1", containers: [{ image: `kube-proxy:v${version}` }] };
    const items = [{ metadata: { ownerReferences: [{ name: "kube-proxy" }] }, spec }];
    host.write("/tmp/pods", JSON.stringify({ items }));
  };
  beforeEach(() => {
    begin("cp1");
    host.delete("/var/lib/kubeadm-ha/kubelet-packages");
    host.download("1.36.4");
    host.extendStub("kubectl", "[[ $* != *k8s-app=kube-proxy* ]] || exec cat /tmp/pods");
  });

  it("first takes only the kubelet back, without its checkpoints", () => {
    host.write("/var/lib/kubelet/dra_manager_state", "{}");
    const client = "apiserver-kubelet-client";
    const issue = `echo issued | tee /etc/kubernetes/pki/new/${client}.{crt,key}`;
    host.extendStub("kubeadm", `[[ $* != *${client}* ]] || { ${issue}; exit; }`);
    expect(host.update(back, { ROLLBACK: "in-turns" })).toEqual(succeeded);
    expect(host.version()).toBe("v1.36.4");
    expect(host.read(`/etc/kubernetes/pki/${client}.crt`)).toBe("issued\n");
    expect(host.has("/var/lib/kubelet/dra_manager_state")).toBe(false);
    expect(host.manifest("kube-apiserver")).toContain("kube-apiserver:v1.37.2\n");
    expect(host.read("/cluster/kubeadm-config")).toContain("kubernetesVersion: v1.37.2\n");
  });

  it("takes no API server back while a node has the newer kube-proxy", () => {
    kubeProxy("1.37.2");
    expect(host.update(back).stderr).toContain("is not back at 1.36.4 on: w1\n");
    expect(host.started()).toEqual([]);
    kubeProxy("1.36.4");
    expect(host.update(back)).toEqual(succeeded);
    expect(host.manifest("kube-apiserver")).toContain("kube-apiserver:v1.36.4\n");
  });
});
