import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: HostToTearDown;
beforeEach(() => (host = new HostToTearDown()));
afterEach(() => host.remove());

const umount = "umount --lazy --no-canonicalize --internal-only";

it("cleans a worker with the scripts of its role", () => {
  host.makeControlPlane();
  host.mark("c1", "w1", "worker");
  host.stub("ip", '[[ $* != *"link show" ]] || echo "cni0 UP"');
  expect(host.teardown({ HOST_NAME: "w1", ROLE: "worker" })).toEqual(succeeded);
  expect(host.calls("kubeadm")).toHaveLength(1);
  expect(host.calls("ip")).toContain("ip link delete cni0");
  expect(host.has("/var/lib/kubeadm-ha")).toBe(false);
  expect(host.has("/var/lib/kubelet")).toBe(false);
});

it("keeps a containerd that was installed before, with its images and other containers", () => {
  host.makeControlPlane();
  host.write("/var/lib/kubeadm-ha/packages", "kubelet\nkubeadm\n");
  const task = "/run/containerd/io.containerd.runtime.v2.task";
  const mounts = ["k8s.io/a", "moby/b"].map((id) => `overlay ${task}/${id}/rootfs overlay rw 0 0`);
  host.stub("awk", `exec /usr/bin/awk "\${@/#\\/proc\\/self\\/mounts/\\/tmp\\/mounts}"`);
  host.write("/tmp/mounts", `${mounts.join("\n")}\n`);
  expect(host.teardown()).toEqual(succeeded);
  expect(host.calls("umount")).toEqual([`${umount} ${task}/k8s.io/a/rootfs`]);
  const services = host.calls("systemctl").filter((call) => / (stop|start) containerd/.test(call));
  expect(services.at(-1)).toBe("systemctl start containerd");
  for (const path of [
    "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db",
    "/run/containerd",
  ])
    expect([path, host.has(path)]).toEqual([path, true]);
});

it("unmounts the etcd image that an interrupted preparation has left mounted", () => {
  host.makeControlPlane();
  host.stub("awk", `exec /usr/bin/awk "\${@/#\\/proc\\/self\\/mounts/\\/tmp\\/mounts}"`);
  host.write("/tmp/mounts", "overlay /var/lib/kubeadm-ha/etcd-image overlay ro 0 0\n");
  expect(host.teardown()).toEqual(succeeded);
  expect(host.calls("umount")).toEqual([`${umount} /var/lib/kubeadm-ha/etcd-image`]);
});

it("keeps a container network that was configured before", () => {
  host.write("/etc/cni/net.d/87-podman-bridge.conflist", "{}\n");
  host.makeControlPlane();
  expect(host.teardown()).toEqual(succeeded);
  expect(host.list("/etc/cni/net.d")).toEqual(["87-podman-bridge.conflist"]);
});

it("keeps swap masked if it was before", () => {
  host.makeControlPlane();
  host.delete("/var/lib/kubeadm-ha/swap-masked");
  expect(host.teardown()).toEqual(succeeded);
  expect(host.calls("systemctl").filter((call) => call.includes("swap"))).toEqual([]);
});

it("restores a load balancer's former configuration, and does not touch Kubernetes' files", () => {
  host.mark("c1", "lb1", "load-balancer");
  host.write("/etc/haproxy/haproxy.cfg", "# Written by kubeadm-ha; …\n");
  host.write("/etc/haproxy/haproxy.cfg.before-kubeadm-ha", "# the package's\n");
  host.write("/etc/keepalived/keepalived.conf", "# Written by kubeadm-ha; …\n");
  host.write("/etc/keepalived/kubeadm-ha.nft", "table …\n");
  host.write("/etc/systemd/system/keepalived.service.d/kubeadm-ha.conf", "[Service]\n");
  host.write("/etc/systemd/system/haproxy.service.d/kubeadm-ha.conf", "[Service]\n");
  host.write("/etc/systemd/system/nginx.service.d/kubeadm-ha.conf", "[Service]\n");
  host.write("/etc/systemd/system/nginx.service.d/the-users.conf", "[Service]\n");
  host.write("/etc/kubernetes/another", "");
  host.write("/var/lib/kubeadm-ha/packages", "nginx\n");

  for (const path of [
    "/run/haproxy.sock",
    "/run/haproxy/admin.sock",
    "/var/lib/haproxy/dev/log",
    "/var/www/html/index.nginx-debian.html",
  ])
    host.write(path, "");
  expect(host.teardown({ HOST_NAME: "lb1", ROLE: "load-balancer" })).toEqual(succeeded);
  const disabled = host.calls("systemctl").filter((call) => call.includes(" disable "));
  expect(disabled).toEqual([
    "systemctl disable --now keepalived",
    "systemctl disable --now haproxy",
    "systemctl disable --now nginx",
  ]);
  expect(host.list("/etc/haproxy")).toEqual(["haproxy.cfg"]);
  expect(host.read("/etc/haproxy/haproxy.cfg")).toBe("# the package's\n");
  expect(host.has("/etc/keepalived/keepalived.conf")).toBe(false);
  expect(host.has("/etc/keepalived/kubeadm-ha.nft")).toBe(false);
  expect(host.list("/etc/systemd/system")).toEqual(["nginx.service.d"]);
  expect(host.list("/etc/systemd/system/nginx.service.d")).toEqual(["the-users.conf"]);
  expect(host.has("/etc/kubernetes/another")).toBe(true);
  expect(host.has("/var/www")).toBe(false);
  // HAProxy's package was installed before.
  expect(host.has("/run/haproxy.sock")).toBe(false);
  expect(host.has("/run/haproxy/admin.sock")).toBe(true);
  expect(host.has("/var/lib/haproxy/dev/log")).toBe(true);
  expect(host.has("/var/lib/kubeadm-ha")).toBe(false);
});

it("deletes what HAProxy's package would leave", () => {
  host.mark("c1", "lb1", "load-balancer");
  host.write("/var/lib/kubeadm-ha/packages", "haproxy\nsocat\n");
  for (const path of ["/run/haproxy.pid", "/run/haproxy/admin.sock", "/var/lib/haproxy/dev/log"])
    host.write(path, "");
  expect(host.teardown({ HOST_NAME: "lb1", ROLE: "load-balancer" })).toEqual(succeeded);
  expect(host.list("/run")).toEqual(["systemd"]);
  expect(host.list("/var/lib/haproxy")).toEqual([]);
});

describe("an etcd host", () => {
  const etcd = (): Outcome => host.teardown({ HOST_NAME: "etcd1", ROLE: "etcd" });
  beforeEach(() => {
    host.mark("c1", "etcd1", "etcd");
    host.stub("userdel");
    host.write("/etc/systemd/system/etcd.service", "# Written by kubeadm-ha; …\n");
    host.write("/etc/etcd/etcd.env", "ETCD_NAME=etcd1\n");
    host.write("/etc/etcd/pki/server.key", "key\n");
    host.write("/opt/etcd/v3.7.3/etcd", "");
    host.run(["ln", "-s", "/opt/etcd/v3.7.3/etcdctl", "/usr/local/bin/etcdctl"], "");
    host.write("/var/lib/etcd/member/wal/0.wal", "data\n");
  });

  it("loses its data, programs and keys", () => {
    host.write("/var/lib/kubeadm-ha/etcd-user", "");
    expect(etcd()).toEqual(succeeded);
    for (const path of [
      "/var/lib/etcd",
      "/etc/etcd",
      "/opt/etcd",
      "/etc/systemd/system/etcd.service",
    ])
      expect([path, host.has(path)]).toEqual([path, false]);
    expect(host.has("/.usr-local/bin/etcdctl")).toBe(false);
    expect(host.calls("systemctl")[0]).toBe("systemctl disable --now etcd");
    expect(host.calls("userdel")).toEqual(["userdel etcd"]);
  });

  it("keeps a user etcd and a program etcdctl that existed before", () => {
    host.delete("/.usr-local/bin/etcdctl");
    host.write("/.usr-local/bin/etcdctl", "the user's\n");
    expect(etcd()).toEqual(succeeded);
    expect(host.read("/.usr-local/bin/etcdctl")).toBe("the user's\n");
    expect(host.calls("userdel")).toEqual([]);
  });

  it("keeps its data if it belongs to another cluster", () => {
    host.mark("c2", "etcd1", "etcd");
    expect(etcd()).toEqual(succeeded);
    expect(host.has("/var/lib/etcd/member/wal/0.wal")).toBe(true);
  });
});
