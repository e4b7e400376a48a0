import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => {
  host = new HostToPrepare();
  expect(host.prepare()).toEqual(succeeded);
  host.write("/var/lib/kubeadm-ha/joined", "c1\n");
  host.forget();
});
afterEach(() => host.remove());

const version = (name: string): string | undefined =>
  new RegExp(`^${name} (.*)$`, "m").exec(host.read("/tmp/installed") ?? "")?.[1];
const folder = "/var/lib/kubeadm-ha/kubelet-packages";
const downloaded = (): string[] => host.list(folder).filter((name) => name.endsWith(".deb"));

describe("a new version of Kubernetes on a member", () => {
  it("upgrades kubeadm, and only downloads the kubelet, which is upgraded in its turn", () => {
    expect(host.prepare({ KUBERNETES_VERSION: "1.37.3" })).toEqual(succeeded);
    expect(version("kubeadm")).toBe("1.37.3-1.1");
    expect(version("kubelet")).toBe("1.37.2-1.1");
    expect(version("kubectl")).toBe("1.37.2-1.1");
    expect(downloaded()).toEqual(["kubectl_1.37.3-1.1_amd64.deb", "kubelet_1.37.3-1.1_amd64.deb"]);
    expect(host.calls("apt-mark").at(-1)).toBe("apt-mark hold kubelet kubeadm kubectl");
    expect(host.calls("systemctl").filter((call) => call.includes("restart"))).toEqual([]);
  });

  it("replaces what was downloaded for another one, which was never installed", () => {
    host.prepare({ KUBERNETES_VERSION: "1.37.3" });
    expect(host.prepare({ KUBERNETES_VERSION: "1.37.4" })).toEqual(succeeded);
    expect(downloaded()).toEqual(["kubectl_1.37.4-1.1_amd64.deb", "kubelet_1.37.4-1.1_amd64.deb"]);
  });

  it("stops the run if a package cannot be downloaded", () => {
    host.extendStub("apt-get", '[[ $* != *--download-only* ]] || { echo "E: 404"; exit 100; }');
    const { code, stderr } = host.prepare({ KUBERNETES_VERSION: "1.37.3" });
    expect(code).toBe(1);
    expect(stderr).toContain(
      "not all of these can be downloaded: kubelet=1.37.3-* kubectl=1.37.3-*",
    );
  });
});

it("a member without a new version downloads nothing", () => {
  expect(host.prepare()).toEqual(succeeded);
  expect(host.calls("apt-get")).toEqual([]);
  expect(host.has(folder)).toBe(false);
});

it("a host of another cluster's join is no member, and gets the new version at once", () => {
  host.write("/var/lib/kubeadm-ha/joined", "c0\n");
  expect(host.prepare({ KUBERNETES_VERSION: "1.37.3" })).toEqual(succeeded);
  expect(version("kubelet")).toBe("1.37.3-1.1");
});

it("control planes renew certificates every week, on different days", () => {
  const day = (name: string): string | undefined => {
    const role = { ROLE: "control-plane", HOST_NAME: name } as const;
    host.delete("/var/lib/kubeadm-ha/marker");
    expect(host.prepare({ ...role, KUBEADM_IMAGES: "etcd|pause", HAS_ETCD: "yes" })).toEqual(
      succeeded,
    );
    const timer = host.read("/etc/systemd/system/kubeadm-ha-renew-certificates.timer") ?? "";
    return /^OnCalendar=(\w{3}) \*-\*-\* 03:00:00$/m.exec(timer)?.[1];
  };
  const days = ["cp1", "cp2", "cp3"].map(day);
  expect(days).not.toContain(undefined);
  expect(new Set(days).size).toBe(3);
  expect(host.read("/var/lib/kubeadm-ha/scheduled/renew-certificates")).toBe("HOST_NAME=cp3\n");
});

it("a control plane approves the kubelets' requests at once, and only as long as the stack file asks for it", () => {
  const role = { ROLE: "control-plane", KUBEADM_IMAGES: "etcd|pause", HAS_ETCD: "yes" } as const;
  const unit = "kubeadm-ha-approve-kubelets.service";
  host.delete("/var/lib/kubeadm-ha/marker");
  expect(host.prepare({ ...role, APPROVES_KUBELETS: "yes" })).toEqual(succeeded);
  expect(host.read(`/etc/systemd/system/${unit}`)).toContain("Type=exec\n");
  expect(host.calls("systemctl")).toContain(`systemctl restart ${unit}`);
  expect(host.prepare(role)).toEqual(succeeded);
  expect(host.has(`/etc/systemd/system/${unit}`)).toBe(false);
  expect(host.calls("systemctl")).toContain(`systemctl stop ${unit}`);
});
