import { kubernetesRepository } from "../../../components/render/hosts/apt";
import { HostToPrepare, upstream } from "../../support/hostToPrepare";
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

describe("a worker that is held back", () => {
  const held = { CLUSTER_VERSION: "1.38.0", SANDBOX_IMAGE: "registry.k8s.io/pause:0.1" };
  const versions = () => ["kubelet", "kubeadm", "kubectl"].map(version);
  const mixed = ["1.37.2-1.1", "1.38.0-1.1", "1.38.0-1.1"];

  it("gets the cluster's kubeadm and kubectl, and nothing waits for its update", () => {
    const [SANDBOX_IMAGE] = /[^"]+\/pause:[^"]+/.exec(
      host.read("/etc/containerd/config.toml") ?? "",
    ) ?? [""];
    host.extendStub(
      "kubeadm",
      '[[ $* != "config images list"* ]] || { echo registry.k8s.io/pause:9; exit; }',
    );
    expect(host.prepare({ ...held, SANDBOX_IMAGE })).toEqual(succeeded);
    expect(versions()).toEqual(mixed);
    expect(host.has(folder)).toBe(false);
    expect(host.has("/var/lib/kubeadm-ha/containerd-wanted.toml")).toBe(false);
    expect(host.calls("systemctl").filter((call) => call.includes("restart"))).toEqual([]);
    // The cluster's test pods need the control planes' sandbox image on every node.
    expect(host.read("/tmp/images")).toContain("registry.k8s.io/pause:9\n");
  });

  it("is installed from two repositories if it is new", () => {
    host.remove();
    host = new HostToPrepare();
    host.stub("curl", 'while [[ $1 != -o ]]; do shift; done; echo key >"$2"');
    const [KUBERNETES_REPOSITORY, KUBELET_REPOSITORY] = [
      kubernetesRepository("1.38.0"),
      kubernetesRepository("1.37.2"),
    ];
    expect(
      host.prepare({ ...upstream, ...held, KUBERNETES_REPOSITORY, KUBELET_REPOSITORY }),
    ).toEqual(succeeded);
    expect(versions()).toEqual(mixed);
    for (const url of [KUBERNETES_REPOSITORY, KUBELET_REPOSITORY]) {
      expect(host.read("/tmp/sources")).toContain(
        `deb [signed-by=/etc/apt/keyrings/kubeadm-ha.asc] ${url} /\n`,
      );
    }
    expect(host.read("/etc/containerd/config.toml")).toContain(`"${held.SANDBOX_IMAGE}"`);
    expect(host.read("/tmp/images")).toContain(`${held.SANDBOX_IMAGE}\n`);
  });

  it("has these versions in the baseline with which drift compares it", () => {
    host.prepare({ ...held, BASELINE: "prepare" } as object);
    const baseline = host.read("/var/lib/kubeadm-ha/baselines/prepare/list");
    expect(baseline).toMatch(/kubelet\s1.37.2\n/);
    expect(baseline).toMatch(/kubeadm\s1.38.0\n[^]*kubectl\s1.38.0\n/);
  });

  it("only downloads the kubelet when it follows", () => {
    host.prepare(held);
    expect(host.prepare({ KUBERNETES_VERSION: "1.38.0" })).toEqual(succeeded);
    expect([versions(), downloaded()]).toEqual([mixed, ["kubelet_1.38.0-1.1_amd64.deb"]]);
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
    expect(timer).toContain("\nOnClockChange=true\n");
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
