import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded } from "../../support/sandbox";

let host: HostToTearDown;
beforeEach(() => (host = new HostToTearDown()));
afterEach(() => host.remove());

const scripts = "/.usr-local/lib/kubeadm-ha/scripts";

it("logind's files for the kubelet's grace period go, and the host's own stays", () => {
  const files = ["zz-kubeadm-ha", "99-kubelet", "own"].map(
    (name) => `/etc/systemd/logind.conf.d/${name}.conf`,
  );
  host.makeControlPlane();
  for (const file of files) host.write(file, "[Login]\n");
  expect(host.teardown()).toEqual(succeeded);
  expect(files.map((file) => host.has(file))).toEqual([false, false, true]);
});

describe("a host of ours", () => {
  beforeEach(() => {
    host.makeControlPlane();
    expect(host.teardown()).toEqual(succeeded);
  });

  it("keeps nothing that kubeadm-ha put there", () => {
    for (const path of [
      "/var/lib/kubeadm-ha",
      "/.usr-local/lib/kubeadm-ha",
      "/var/log/kubeadm-ha",
      "/etc/apt/keyrings/kubeadm-ha.asc",
      "/etc/apt/keyrings/kubeadm-ha-docker.asc",
      "/etc/systemd/system/containerd.service.d",
      "/etc/systemd/system/kubeadm-ha-renew-certificates.service",
      "/etc/systemd/system/kubeadm-ha-renew-certificates.timer",
      "/etc/cni",
      "/etc/modules-load.d/kubeadm-ha.conf",
      "/etc/sysctl.d/99-zz-kubeadm-ha.conf",
      "/etc/kubernetes/manifests",
      "/etc/containerd/certs.d/_default",
      "/opt/cni",
      "/var/lib/etcd",
      "/var/lib/kubelet",
      "/var/log/pods",
      "/run/containerd",
      "/var/lib/containerd",
      "/opt/containerd",
      "/home/admin/.kube",
    ]) {
      expect([path, host.has(path)]).toEqual([path, false]);
    }
  });

  it("gets back its former configuration", () => {
    expect(host.read("/etc/containerd/config.toml")).toBe("# the user's own\n");
    expect(host.read("/etc/hosts")).toBe("127.0.0.1 localhost\n");
    const calls = host.calls("systemctl").filter((call) => call.includes("swap"));
    expect(calls).toEqual(["systemctl unmask swap.target", "systemctl start swap.target"]);
  });

  it("is reset by kubeadm, which cannot reach the cluster without the administrator's kubeconfig", () => {
    expect(host.calls("kubeadm")).toEqual([
      "kubeadm reset --force --cri-socket unix:///run/containerd/containerd.sock",
    ]);
    // This call only reads a file.
    const calls = host.calls().filter((call) => /^kubectl|etcdctl/.test(call));
    expect(calls).toEqual([expect.stringContaining("/home/admin/.kube/config config view --raw")]);
  });

  it("ends the shims that containerd leaves, after containerd, which would start others", () => {
    const calls = host.calls();
    const stopped = calls.indexOf("systemctl stop containerd");
    expect(stopped).toBeGreaterThanOrEqual(0);
    expect(calls.slice(stopped).filter((call) => call.startsWith("pkill "))).toEqual([
      "pkill -KILL -f containerd-shim[^ ]* -namespace k8s\\.io",
    ]);
  });

  it("loses the packages that kubeadm-ha installed, unless something else needs them", () => {
    const purge = host.calls("apt-get").filter((call) => call.includes(" purge "));
    expect(purge).toHaveLength(1);
    expect(purge[0]?.split(" purge ")[1]?.split(" ").sort()).toEqual([
      "containerd",
      "jq",
      "kubeadm",
      "kubelet",
    ]);
  });

  it("loses packages that another package only recommends", () => {
    const calls = host.calls("apt-get").filter((call) => call.includes(" autoremove"));
    expect(calls).toHaveLength(1);
    expect(calls[0]).toContain("-o APT::AutoRemove::RecommendsImportant=false");
  });

  it("is not changed by a second teardown", () => {
    host.forget();
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
  });
});

describe("nothing is changed on a host", () => {
  it.each([
    ["of another cluster", "c9", "cp1", "control-plane"],
    ["with another name", "c1", "cp2", "control-plane"],
    ["with another role", "c1", "cp1", "worker"],
  ] as const)("%s", (_, cluster, name, role) => {
    host.makeControlPlane();
    host.mark(cluster, name, role);
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
    expect(host.read("/etc/kubernetes/admin.conf")).toBe("admin");
    expect(host.read("/var/lib/etcd/member/wal/0")).toBe("data");
    expect(host.read("/var/lib/kubeadm-ha/marker")).toContain(`name=${name}`);
  });

  it("without a marker", () => {
    host.makeControlPlane();
    host.delete("/var/lib/kubeadm-ha/marker");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
    expect(host.read("/etc/kubernetes/admin.conf")).toBe("admin");
    expect(host.has("/var/lib/kubeadm-ha/pki/ca.crt")).toBe(true);
  });

  it("of another cluster without installed scripts", () => {
    host.makeControlPlane();
    host.mark("c9", "cp1", "control-plane");
    host.delete(scripts);
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
    expect(host.has("/var/lib/kubeadm-ha/marker")).toBe(true);
  });

  it("without a marker and without installed scripts", () => {
    host.makeControlPlane();
    host.delete("/var/lib/kubeadm-ha/marker", scripts);
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
    expect(host.has("/var/lib/kubeadm-ha/pki/ca.crt")).toBe(true);
  });
});

describe("a folder that is a mount point", () => {
  const mounted = (path: string): void =>
    host.stub("rmdir", `[[ $1 != ${path} ]] || exit 1\nexec /usr/bin/rmdir "$@"`);

  it("stays, empty, with the permissions of a new file system", () => {
    host.makeControlPlane();
    mounted("/var/lib/etcd");
    host.run(["chmod", "0700", "/var/lib/etcd"], "");
    expect(host.teardown()).toEqual(succeeded);
    expect([host.list("/var/lib/etcd"), host.mode("/var/lib/etcd")]).toEqual([[], "755"]);
    expect(host.has("/var/lib/kubelet")).toBe(false);
  });

  it("keeps its permissions if its contents could not be deleted", () => {
    host.makeControlPlane();
    mounted("/var/lib/etcd");
    host.run(["chmod", "0700", "/var/lib/etcd"], "");
    host.stub("find", `[[ $2 != /var/lib/etcd ]] || exit 1\nexec /usr/bin/find "$@"`);
    expect(host.teardown()).toEqual(succeeded);
    expect(host.mode("/var/lib/etcd")).toBe("700");
  });
});

describe("etcd's data behind a symbolic link", () => {
  beforeEach(() => {
    host.makeControlPlane();
    host.write("/data/etcd/member/snap/db", "");
    host.run(["bash", "-c", "rm -rf /var/lib/etcd && ln -s /data/etcd /var/lib/etcd"], "");
  });

  it("are deleted by the teardown, which leaves the link", () => {
    expect(host.teardown()).toEqual(succeeded);
    expect([host.list("/data/etcd"), host.has("/var/lib/etcd")]).toEqual([[], true]);
  });

  it("are deleted by the reset before another join", () => {
    host.bash("STEP=test; reset_kubeadm");
    expect(host.list("/data/etcd")).toEqual([]);
  });
});
