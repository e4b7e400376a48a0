import { described, said, troubles } from "./fakeCluster";

const text = expect.stringContaining;
const usersFile = "/etc/default/kubelet";

it("a cluster with kubeadm's defaults needs no setting, and restarts only its nodes' services", async () => {
  const found = await described();
  expect([found.settings, found.entries, troubles(found)]).toEqual([{}, {}, []]);
  expect(said(found, "restart")).toEqual([text("cp1,w1: the kubelet and containerd")]);
});

it("shares what all nodes have, and puts the rest into their entries", async () => {
  const evictionHard = { "memory.available": "200Mi" };
  const found = await described({
    cp1: { kubelet: { maxPods: 50, evictionHard } },
    w1: { kubelet: { maxPods: 200, evictionHard: { ...evictionHard, "nodefs.available": "5%" } } },
  });
  expect(found.settings).toEqual({ kubernetes: { kubelet: { evictionHard } } });
  expect(found.entries).toEqual({
    cp1: { kubelet: { maxPods: 50 } },
    w1: { kubelet: { maxPods: 200, evictionHard: { "nodefs.available": "5%" } } },
  });
});

it.each([
  [{ serializeImagePulls: false, registryPullQPS: 0, healthzPort: 0, resolvConf: "" }],
  [{ clusterDNS: ["169.254.20.10"], featureGates: { GracefulNodeShutdown: false } }],
  [{ authentication: { anonymous: { enabled: true } }, logging: { verbosity: 3 } }],
])("keeps %j", async (kubelet) => {
  expect((await described({ all: { kubelet } })).settings).toEqual({ kubernetes: { kubelet } });
});

it("keeps the meaning of empty values, which kubeadm would leave out", async () => {
  const found = await described({
    all: { kubelet: { evictionHard: {}, enforceNodeAllocatable: [] } },
  });
  expect(found.settings.kubernetes.kubelet).toEqual({
    evictionHard: { "memory.available": "0%" },
    enforceNodeAllocatable: ["none"],
  });
});

it("keeps the pods' name servers where ours would be those of systemd-resolved", async () => {
  const facts = ["resolver systemd"];
  const found = await described({
    cp1: { facts, kubelet: { resolvConf: "/run/systemd/resolve/resolv.conf" } },
    w1: { facts },
  });
  expect(found.entries).toEqual({ w1: { kubelet: { resolvConf: "/etc/resolv.conf" } } });
});

it("lets all nodes start on cgroup v1 if one has it", async () => {
  const w1 = { facts: ["cgroup v1"] };
  expect((await described({ w1 })).settings.kubernetes).toEqual({
    kubelet: { failCgroupV1: false },
    ignorePreflightErrors: ["SystemVerification"],
  });
  const older = await described({ w1, version: "1.34.3" });
  expect(older.settings.kubernetes.ignorePreflightErrors).toBeUndefined();
});

it("swap is a loss, and its settings are left out", async () => {
  const kubelet = { failSwapOn: false, memorySwap: { swapBehavior: "LimitedSwap" } };
  const found = await described({ w1: { kubelet, facts: ["swap /swap.img"] } });
  expect(found.entries).toEqual({});
  expect(said(found, "loss")).toEqual(["w1: the swap on /swap.img is turned off for good"]);
});

it("the kernel modules and sysctls of an earlier stack are a loss", async () => {
  const files = {
    "/etc/modules-load.d/kubeadm-ha-nodes.conf": "# Written by kubeadm-ha.\nrbd\nnfs\n",
    "/etc/sysctl.d/99-zzz-kubeadm-ha.conf": "# Written by kubeadm-ha.\nvm.swappiness=1\n",
  };
  expect(said(await described({ w1: { files } }), "loss")).toEqual([
    "w1: these `kernelModules` of the previous stack end at the next reboot: rbd, nfs",
    "w1: these `sysctls` of the previous stack end at the next reboot: vm.swappiness=1",
  ]);
});

it.each([
  [{ kubelet: { cgroupDriver: "cgroupfs" } }, "cgroup driver"],
  [{ kubelet: { cgroupDriver: null } }, "cgroup driver"],
  [{ args: ["--cgroup-driver=cgroupfs"] }, "cgroup driver"],
  [{ args: ["--container-runtime-endpoint=unix:///run/k3s/containerd.sock"] }, "runtime at"],
  [{ kubelet: { staticPodPath: "/srv/pods" } }, "/srv/pods"],
  [{ args: ["--config=/etc/kubernetes/kubelet-config.yaml"] }, "other paths"],
  [{ files: { "/var/lib/kubelet/config.yaml": "a: [" } }, "not YAML"],
  [{ parts: { "kubelet-command": "" } }, "does not run"],
])("%j is an obstacle", async (w1, words) => {
  expect(troubles(await described({ w1 }))).toEqual([text(words)]);
});

it.each([
  [{ maxPod: 20 }, "maxPod ends"],
  [{ rotateCertificates: false, staticPodPath: null }, "staticPodPath, rotateCertificates"],
  [{ staticPodURLHeader: { Authorization: ["hunter2"] } }, "may be secret"],
])("%j is a loss", async (kubelet, words) => {
  const found = await described({ w1: { kubelet } });
  expect(said(found, "loss")).toEqual([text(words)]);
  expect(found.entries).toEqual({});
  expect(JSON.stringify(found)).not.toContain("hunter2");
});

describe("arguments", () => {
  it("are those of the running kubelet, without kubeadm's and the node's own", async () => {
    const args = [
      ...["--pod-infra-container-image=registry.k8s.io/pause:3.9", "--node-labels=a=b"],
      ...["--container-runtime-endpoint=unix:///var/run/containerd/containerd.sock"],
      ...["--cloud-provider", "external", "--protect_kernel_defaults", "-v=2", "--v=4"],
      ...["--system-reserved=cpu=1", "--system-reserved=memory=1Gi"],
    ];
    const found = await described({
      all: { args },
      w1: { args: [...args, "--node-ip=192.168.1.31", "--provider-id=hcloud://7"] },
    });
    expect(found.settings.kubernetes.kubeletArguments).toEqual({
      "cloud-provider": "external",
      "protect-kernel-defaults": "true",
      v: "4",
      "system-reserved": "cpu=1,memory=1Gi",
    });
    expect(found.entries).toEqual({ w1: { kubeletArguments: { "provider-id": "hcloud://7" } } });
    expect(troubles(found)).toEqual([]);
  });

  it("with thresholds become settings", async () => {
    const found = await described({
      all: {
        args: ["--eviction-hard=memory.available<1Gi,nodefs.available<5%"],
        kubelet: { evictionHard: { "pid.available": "1%" } },
      },
    });
    const evictionHard = { "memory.available": "1Gi", "nodefs.available": "5%" };
    expect(found.settings).toEqual({ kubernetes: { kubelet: { evictionHard } } });
  });

  it("that only the file has yet are kept, and its other variables are a loss", async () => {
    const file = `# KUBELET_EXTRA_ARGS=--v=9\nKUBELET_EXTRA_ARGS="--v=3 \\\n --max-pods=9"\nHTTPS_PROXY=http://a:hunter2@b\n`;
    const found = await described({ w1: { args: ["--v=3"], files: { [usersFile]: file } } });
    expect(found.entries).toEqual({ w1: { kubeletArguments: { v: "3", "max-pods": "9" } } });
    expect(said(found, "note")).toContainEqual(text("with its restart: max-pods"));
    expect(troubles(found)).toEqual([text("variables HTTPS_PROXY end")]);
    expect(JSON.stringify(found)).not.toContain("hunter2");
  });

  it("that kubeadm-ha does not know are allowed, because the kubelet runs with them", async () => {
    const found = await described({
      w1: { args: ["--brand-new=1"] },
      kubeProxy: { featureGates: { BrandNew: true } },
    });
    expect(found.settings.kubernetes.allowUnknownKeys).toEqual([
      "kubernetes.kubeletArguments.brand-new",
      "kubernetes.kubeProxy.featureGates.BrandNew",
    ]);
  });

  it.each([
    ["--eviction-minimum-reclaim=nodefs.available=5%", "--eviction-minimum-reclaim"],
    ["--node-ip=192.168.1.31,fd00::1", "becomes 192.168.1.31"],
  ])("%s is a loss", async (argument, words) => {
    expect(said(await described({ w1: { args: [argument] } }), "loss")).toEqual([text(words)]);
  });

  it("name the files that a new machine needs", async () => {
    const unit = "/etc/systemd/system/kubelet.service.d/20-own.conf";
    const found = await described({
      w1: { args: ["--config-dir=/etc/kubelet.d"], facts: [`unit ${unit}`] },
    });
    expect(said(found, "note")).toEqual(
      expect.arrayContaining([text("/etc/kubelet.d"), text(unit)]),
    );
  });
});

describe("the address at which the kubelets listen", () => {
  it("stays in the node's entry if it is the Node's", async () => {
    const at = (address: string) => ({ kubelet: { address } });
    const entries = { cp1: at("192.168.1.21"), w1: at("192.168.1.31") };
    const found = await described(entries);
    expect([found.settings, found.entries, troubles(found)]).toEqual([{}, entries, []]);
    expect(said(found, "note")).toContainEqual(text("cp1,w1: the node's entry has address"));
  });

  it("is only shared if every host has it", async () => {
    const withAddress = (address: string) => described({ all: { kubelet: { address } } });
    expect((await withAddress("::")).settings).toEqual({
      kubernetes: { kubelet: { address: "::" } },
    });
    expect((await withAddress("10.0.0.7")).settings).toEqual({});
  });
});
