// The defaults of kubespray 2.30 that the lab's imitation cannot have: containerd 2, IPVS, and its reservations.
import { described, dump, troubles } from "./fakeCluster";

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
