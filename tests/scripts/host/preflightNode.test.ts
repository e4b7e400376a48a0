import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

it("refuses cgroup v1 unless the kubelet is set to accept it", () => {
  host.run(["rm", "/sys/fs/cgroup/cgroup.controllers"], "");
  expect(host.findings()).toEqual([
    expect.stringMatching(/^uses cgroup v1, .*systemd\.unified_cgroup_hierarchy=1/),
  ]);
  expect(host.preflight({ CGROUP_V1: "accepted" }).code).toBe(0);
});

describe("swap", () => {
  const header = "Filename Type Size Used Priority\n";

  it("that a program turns on is refused, on nodes only", () => {
    host.proc("swaps", `${header}/dev/zram0 partition 100 0 100\n`);
    expect(host.findings()).toEqual([expect.stringContaining("has swap on /dev/zram0")]);
    expect(host.preflight({ ROLE: "etcd" }).code).toBe(0);
  });

  it("that systemd turns on, with or without /etc/fstab, is accepted: the preparation disables it", () => {
    const partition = `${header}/dev/sda2 partition 100 0 -2\n`;
    host.proc("swaps", partition);
    expect(host.preflight().code).toBe(0);
    host.proc("swaps", `${partition}/swapfile file 100 0 -3\n`);
    host.write("/etc/fstab", "UUID=1 / ext4 defaults 0 1\n/swapfile none swap sw 0 0\n");
    expect(host.preflight().code).toBe(0);
    host.proc("swaps", `${partition}/dev/zram0 partition 100 0 100\n`);
    expect(host.findings()).toEqual([expect.stringContaining("has swap on /dev/zram0")]);
  });

  it("in a file that is not in /etc/fstab is refused: it would be back after a reboot", () => {
    host.proc("swaps", `${header}/mnt/swapfile file 100 0 -2\n`);
    host.write("/etc/fstab", "UUID=1 / ext4 defaults 0 1\n#/mnt/swapfile none swap sw 0 0\n");
    expect(host.findings()).toEqual([expect.stringContaining("has swap on /mnt/swapfile")]);
  });
});

describe("another version of the kubelet than the stack file's", () => {
  beforeEach(() => {
    host.stub("kubelet", "echo 'Kubernetes v1.35.3'");
    host.mark("c1", "cp1", "control-plane");
    host.write("/etc/kubernetes/kubelet.conf", "");
  });
  const upgradeTo = (version: string): { KUBERNETES_VERSION: string } => ({
    KUBERNETES_VERSION: version,
  });

  it.each(["1.35.2", "1.35.4", "1.36.0"])("is upgraded to %s", (version) => {
    expect(host.preflight(upgradeTo(version)).code).toBe(0);
  });

  it("is refused on a member if the new one skips a minor version; the message has the next one", () => {
    expect(host.findings(upgradeTo("1.37.2"))).toEqual([
      "runs Kubernetes 1.35.3, which upgrades one minor version at a time; set kubernetes.version to the newest 1.36 first",
    ]);
  });

  it("is refused on a member if the new one is an older minor version", () => {
    expect(host.findings(upgradeTo("1.34.9"))).toEqual([
      "runs Kubernetes 1.35.3, and only a rollback goes to an older minor version; set kubernetes.version to 1.35.3 or later, or set kubernetes.rollback: { from: 1.35.3 } (kubeadm-ha/docs/operate/rollback.md)",
    ]);
  });

  it("goes back in a rollback from its own minor version, and in no other", () => {
    expect(host.preflight({ ...upgradeTo("1.34.9"), ROLLBACK_FROM: "1.35.4" }).code).toBe(0);
    expect(host.findings({ ...upgradeTo("1.33.4"), ROLLBACK_FROM: "1.34.9" })).toHaveLength(1);
  });

  describe("on a worker", () => {
    const worker = (version: string) => ({ ROLE: "worker", ...upgradeTo(version) }) as const;
    beforeEach(() => host.mark("c1", "cp1", "worker"));

    it("may skip minor versions, but its pool cannot take it back", () => {
      expect(host.preflight(worker("1.38.0")).code).toBe(0);
      expect(host.preflight(worker("1.34.9")).stderr).toContain(
        "and its pool's kubeletVersion if it has one, to 1.35.3 or later",
      );
    });

    it("may be the version that runs again after a failed upgrade", () => {
      const former = "/.usr-local/lib/kubeadm-ha/former-kubelet/kubelet";
      host.write(former, "#!/bin/bash\necho Kubernetes v1.34.9\n", 0o755);
      expect(host.preflight(worker("1.34.9")).stderr).toContain("only a rollback");
      host.write("/etc/systemd/system/kubelet.service.d/kubeadm-ha-former.conf", "");
      expect(host.preflight(worker("1.34.9"))).toMatchObject({ code: 0, stderr: "" });
    });
  });

  it("is accepted on any other host: the preparation installs the right one", () => {
    host.delete("/etc/kubernetes/kubelet.conf");
    expect(host.preflight(upgradeTo("1.37.2")).code).toBe(0);
    expect(host.preflight(upgradeTo("1.34.9")).code).toBe(0);
  });
});

it.each([
  ["containerd.io", "containerd"],
  ["containerd", "containerd.io"],
] as const)("refuses an installed %s if the stack file has %s", (installed, wanted) => {
  host.stub("dpkg-query", `[[ $* == *" ${installed}" ]] && printf installed`);
  expect(host.findings({ CONTAINERD_PACKAGE: wanted })).toEqual([
    expect.stringMatching(
      `^has the package ${installed}, .* set containerd.package: ${installed}, .* drains every node; or if none .*: apt-get purge ${installed}$`,
    ),
  ]);
  expect(host.preflight({ CONTAINERD_PACKAGE: installed }).code).toBe(0);
  expect(host.preflight({ ROLE: "etcd", CONTAINERD_PACKAGE: "" }).code).toBe(0);
});

it("names Docker if it would go with the other package, and accepts it beside the wanted one", () => {
  host.stub("dpkg-query", '[[ $* == *" "@(containerd.io|docker-ce) ]] && printf installed');
  expect(host.findings()).toEqual([
    expect.stringMatching(/^has Docker with the package containerd.io, /),
  ]);
  expect(host.preflight({ CONTAINERD_PACKAGE: "containerd.io" }).code).toBe(0);
});

it("accepts the other package of containerd on a host that is ours, where the run replaces it", () => {
  host.stub("dpkg-query", '[[ $* == *" containerd" ]] && printf installed');
  host.mark("c1", "cp1", "control-plane");
  expect(host.preflight({ CONTAINERD_PACKAGE: "containerd.io" }).code).toBe(0);
});

describe("Kubernetes 1.38", () => {
  const needs = { KUBERNETES_VERSION: "1.38.0", LOWEST_CONTAINERD: "2.0" };
  const ubuntu = (): void => host.write("/etc/os-release", 'ID=ubuntu\nVERSION_ID="24.04"\n');
  const installed = (version: string): void =>
    host.stub("dpkg-query", `[[ $* == *Version*" containerd" ]] && echo installed ${version}`);

  it("is refused with Debian's containerd, also before that is installed, and accepted with Docker's", () => {
    const finding = (version: string): unknown[] => [
      `gets containerd ${version} from the package containerd, and Kubernetes 1.38.0 needs 2.0 or later; set containerd.package: containerd.io (kubeadm-ha/docs/configure/containerd.md)`,
    ];
    expect(host.findings(needs)).toEqual(finding("1.6"));
    installed("1.6.20~ds1-1");
    expect(host.findings(needs)).toEqual(finding("1.6.20~ds1"));
    expect(host.preflight({ ...needs, CONTAINERD_PACKAGE: "containerd.io" }).code).toBe(0);
  });

  it("needs the update of an Ubuntu that still has containerd 1", () => {
    ubuntu();
    expect(host.preflight(needs).code).toBe(0);
    installed("1.7.28-0ubuntu1");
    expect(host.findings(needs)).toEqual([
      expect.stringMatching(/1\.7\.28 .*`kubeadm-ha maintenance`/),
    ]);
    installed("2.2.1-0ubuntu1");
    expect(host.preflight(needs).code).toBe(0);
  });
});

it("refuses a node without the memory cgroup, of either version", () => {
  const finding = [expect.stringMatching(/^has no memory cgroup, .*cgroup_enable=memory/)];
  host.write("/sys/fs/cgroup/cgroup.controllers", "cpuset cpu io pids\n");
  expect(host.findings()).toEqual(finding);
  expect(host.preflight({ ROLE: "etcd", KUBERNETES_VERSION: "" }).code).toBe(0);
  host.delete("/sys/fs/cgroup/cgroup.controllers");
  host.proc("cgroups", "memory\t0\t91\t0\n");
  expect(host.findings({ CGROUP_V1: "accepted" })).toEqual(finding);
});
