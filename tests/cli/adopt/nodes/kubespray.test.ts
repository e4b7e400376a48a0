// The defaults of kubespray 2.30 that the lab's imitation cannot have: containerd 2, IPVS, and its reservations.
import { described, dump, said, troubles } from "./fakeCluster";

const containerd2 = "containerd-2.2.toml";
const runc = { options: { SystemdCgroup: true } };
const containerd = {
  debug: { level: "info" },
  plugins: {
    "io.containerd.cri.v1.runtime": {
      ...{ enable_unprivileged_ports: false, enable_unprivileged_icmp: false },
      containerd: { runtimes: { runc } },
    },
    "io.containerd.cri.v1.images": {
      image_pull_progress_timeout: "5m",
      registry: { config_path: "/etc/containerd/certs.d" },
    },
  },
};
const reserved = { cpu: "100m", memory: "256Mi", "ephemeral-storage": "500Mi", pid: "1000" };
const kubelet = {
  ...{ nodeStatusUpdateFrequency: "10s", failSwapOn: true, failCgroupV1: true, maxPods: 110 },
  ...{ containerLogMaxFiles: 5, containerLogMaxSize: "10Mi", podPidsLimit: -1, readOnlyPort: 0 },
  containerRuntimeEndpoint: "unix:///var/run/containerd/containerd.sock",
  ...{ kubeletCgroups: "/system.slice/kubelet.service", protectKernelDefaults: true },
  ...{ clusterDNS: ["169.254.25.10"], kubeReserved: reserved, systemReserved: reserved },
  ...{ shutdownGracePeriod: "60s", shutdownGracePeriodCriticalPods: "20s" },
  ...{ eventRecordQPS: 50, maxParallelImagePulls: 1 },
};
const kubeProxy = {
  ...{ mode: "ipvs", hostnameOverride: "cp1", oomScoreAdj: -999, nodePortAddresses: [] },
  ...{ healthzBindAddress: "0.0.0.0:10256", metricsBindAddress: "127.0.0.1:10249" },
  clientConnection: { burst: 10, qps: 5, contentType: "application/vnd.kubernetes.protobuf" },
  conntrack: { maxPerCore: 32_768, min: 131_072, tcpCloseWaitTimeout: "1h0m0s" },
  iptables: { masqueradeAll: false, masqueradeBit: 14, syncPeriod: "30s" },
  ipvs: { excludeCIDRs: [], scheduler: "rr", syncPeriod: "30s", strictARP: false },
};

it("are neither an obstacle nor a loss", async () => {
  const parts = {
    "containerd-now": dump(containerd, containerd2),
    "containerd-defaults": dump({}, containerd2),
    "containerd-drop-ins": dump({}, containerd2),
  };
  const args = ["--v=2", "--runtime-cgroups=/system.slice/containerd.service"];
  const found = await described({ all: { kubelet, parts, args }, kubeProxy });
  expect(troubles(found)).toEqual([]);
  expect(found.settings).toMatchObject({
    kubernetes: { kubelet: { clusterDNS: kubelet.clusterDNS }, kubeProxy: { mode: "ipvs" } },
    containerd: { settings: { enable_unprivileged_ports: false } },
  });
});

it("an active timer for certificates is an obstacle", async () => {
  const found = await described({ cp1: { facts: ["timer k8s-certs-renew.timer"] } });
  expect(found.findings.filter(({ kind }) => kind === "obstacle")).toMatchObject([
    {
      hosts: ["cp1"],
      fix: expect.stringContaining("systemctl disable --now k8s-certs-renew.timer"),
    },
  ]);
});

it("the source from which a conversion has installed counts as a source at pkgs.k8s.io", async () => {
  const notesWith = async (ownSources: string) => {
    const files = {
      "/etc/apt/sources.list.d/kubernetes.list": "",
      "/var/lib/kubeadm-ha/sources.list.d/kubeadm-ha.list": ownSources,
    };
    return said(await described({ all: { files } }), "note").join("\n");
  };
  const source = "deb [signed-by=/k.asc] https://pkgs.k8s.io/core:/stable:/v1.37/deb/ /\n";
  expect(await notesWith("")).toContain("apt has no source");
  expect(await notesWith(source)).not.toContain("apt has no source");
});

it("a new machine needs only the cgroups that nothing creates for it", async () => {
  const all = {
    kubelet: { kubeletCgroups: kubelet.kubeletCgroups, kubeReservedCgroup: "/kube.slice" },
    args: ["--runtime-cgroups=/system.slice/containerd.service"],
  };
  expect(said(await described({ all }), "note")).toContain(
    "cp1,w1: settings of the kubelet or containerd name /kube.slice, which a new machine needs too",
  );
});

describe("reserved ports", () => {
  const reserving = (ports: string) => ({
    files: { "/proc/sys/net/ipv4/ip_local_reserved_ports": `${ports}\n` },
  });

  it("become a setting if all nodes have the same", async () => {
    const { settings } = await described({ all: reserving("30000-32767") });
    expect(settings.nodes).toEqual({
      sysctls: { "net.ipv4.ip_local_reserved_ports": "30000-32767" },
    });
  });

  it("are only named otherwise", async () => {
    const found = await described({ cp1: reserving(""), w1: reserving("30000-32767") });
    expect(found.settings.nodes).toBeUndefined();
    expect(said(found, "note").filter((text) => text.includes("reserved"))).toEqual([
      "w1: the sysctl net.ipv4.ip_local_reserved_ports is 30000-32767, which a new node does not get",
    ]);
  });
});

it.each(["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"])(
  "the cluster's DNS in a host's %s is named",
  async (path) => {
    const found = await described({
      all: { kubelet: { clusterDNS: kubelet.clusterDNS } },
      cp1: { files: { [path]: "# nameserver 169.254.25.10\nnameserver 192.168.1.1\n" } },
      w1: { files: { [path]: "nameserver 169.254.25.10\nnameserver 192.168.1.1\n" } },
    });
    expect(said(found, "note").filter((text) => text.includes("cluster's DNS"))).toEqual([
      expect.stringMatching(/^w1: the host itself asks the cluster's DNS at 169.254.25.10, which/),
    ]);
  },
);
