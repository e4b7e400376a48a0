import type { Role } from "../../../config/facts/topology";
import { DamagedHost } from "../../support/damagedHost";

let host: DamagedHost;
function use(role: Role): void {
  host = new DamagedHost(role);
}
afterEach(() => host.remove());

/** The part and the code of each finding. */
const causes = (): string[] => host.diagnose().map((line) => line.split(" | ", 2).join(" "));
const panic = "panic: assertion failed: Page expected to be: 168";
const crash = (service: string, ...lines: string[]): string[] => [
  `Starting ${service}.service...`,
  ...lines,
  `${service}.service: Scheduled restart job, restart counter is at 1.`,
];

it("names the deepest part of a control plane that fails, and changes nothing", () => {
  use("control-plane");
  expect(host.diagnose()).toEqual([]);
  const damages: [string, () => void][] = [
    ["node node-missing", () => host.write("/host/api-error", "Error from server (NotFound)")],
    ["kube-scheduler down", () => host.delete("/cluster/others/127.0.0.1:10259")],
    ["etcd damaged", () => host.etcdFails("fails", panic)],
    ["certificates certificate", () => host.write("/etc/kubernetes/scheduler.conf", "")],
    ["kubelet credential", () => host.write("/etc/kubernetes/kubelet.conf", "")],
    ["containerd stopped", () => host.service("containerd", "stopped")],
    ["host maintenance", () => host.write("/var/lib/kubeadm-ha/maintenance", "")],
    ["disk disk-full", () => host.write("/host/disk", "/var/lib 100M 10 10\n")],
  ];
  for (const [cause, damage] of damages) {
    damage();
    expect(causes()).toEqual([cause]);
  }
  expect(host.disturbances()).toEqual([]);
  expect(host.has("/var/log/kubeadm-ha")).toBe(false);
});

describe("an etcd member that panics", () => {
  beforeEach(() => {
    use("etcd");
    host.etcdFails("fails", ...crash("etcd", panic, "goroutine 1 [running]:"));
  });

  it.each([
    ["/host/disk", "/var/lib 900M 10 0\n", /^disk \| disk-full .* has no free inodes$/],
    ["/host/options", "ro,relatime\n", /^disk \| disk-read-only .* has \/var\/lib\/etcd, is read/],
    [
      "/etc/fstab",
      "/dev/sdb /var/lib/etcd ext4 nofail\n",
      /^disk \| disk-missing \| \/var\/lib\/etcd /,
    ],
  ])("is not called damaged if its disk fails: %s", (path, text, finding) => {
    host.write(path, text);
    expect(host.diagnose()).toEqual([expect.stringMatching(finding)]);
  });

  it("is damaged, whatever fstab says of other disks, and a lost quorum is named too", () => {
    const fstab = ["/dev/sdb /var/lib/et ext4 defaults", "/dev/sdc /var/lib/etcd ext4 noauto"];
    host.write("/etc/fstab", `${fstab.join("\n")}\n`);
    host.etcd.stop("192.168.1.22");
    expect(host.diagnose()).toEqual([
      `etcd | damaged | the data of the etcd member are damaged | ${panic}`,
      "etcd | no-quorum | no etcd member that this host reaches has quorum",
    ]);
  });

  it("is still damaged while its maintenance has not ended", () => {
    host.write("/var/lib/kubeadm-ha/maintenance", "");
    expect(causes()).toEqual(["etcd damaged"]);
  });

  it("is not called damaged if its binary is empty", () => {
    host.write("/.usr-local/lib/kubeadm-ha/etcd", "", 0o755);
    expect(causes()).toEqual(["etcd binary"]);
  });

  it.each([139, 0])("is not judged by an etcdctl that only exits with %i", (code) => {
    host.stub("etcdctl", `exit ${code}`);
    expect(causes()).toEqual(["etcdctl damaged"]);
  });

  it("is not examined on a machine of another cluster", () => {
    expect(host.diagnose({ CLUSTER_ID: "c2" })).toEqual([
      expect.stringMatching(/^host \| other-machine .*\/marker names c1 etcd1 etcd$/),
    ]);
  });
});

it("blames a wrong clock only if something fails", () => {
  use("etcd");
  const NOW = String(Math.round(Date.now() / 1000) + 3650);
  expect(host.diagnose({ NOW })).toEqual([]);
  host.etcdFails("fails", panic);
  expect(host.diagnose({ NOW })).toEqual([
    expect.stringContaining("clock | clock | its clock is 60 minutes behind"),
  ]);
});

describe("an etcd member that does not serve", () => {
  const slow =
    '{"level":"error","caller":"a.go:1","msg":"failed to send","error":"unexpected EOF"}';
  const port = '{"level":"fatal","caller":"a.go:1","msg":"bind: address already in use"}';

  it.each<[string, Role, Parameters<DamagedHost["etcdFails"]>, string]>([
    ["runs", "control-plane", ["runs", slow], "etcd down"],
    ["was stopped", "etcd", ["stopped", slow], "etcd stopped"],
    [
      "has panicked before its last start",
      "etcd",
      ["fails", ...crash("etcd", panic), ...crash("etcd", port), "Starting etcd.service..."],
      "etcd down",
    ],
  ])("is not damaged if it %s", (_, role, failure, cause) => {
    use(role);
    host.etcdFails(...failure);
    expect(causes()).toEqual([cause]);
  });

  it("only lacks quorum if it waits for the others", () => {
    use("control-plane");
    for (const address of ["192.168.1.22", "192.168.1.23"]) host.etcd.stop(address);
    expect(causes()).toEqual(["etcd no-quorum"]);
  });

  it("has to join again if etcd has removed it, or if it has no data", () => {
    use("etcd");
    host.etcdFails("stopped");
    host.etcd.remove("etcd1");
    expect(host.diagnose()).toEqual(["etcd | damaged | this host is no voting member of etcd"]);
    host.delete("/var/lib/etcd/member/wal");
    expect(host.diagnose()).toEqual(["etcd | damaged | the etcd member has no data"]);
  });
});

describe("on a worker", () => {
  beforeEach(() => use("worker"));
  const corrupt = "containerd: failed to open database file: invalid database";

  it("containerd is damaged if its last start has crashed on its database, and not an earlier one", () => {
    const started = ["Starting containerd.service...", "Started containerd.service."];
    host.service("containerd", "loops", ...crash("containerd", corrupt), ...started);
    expect(host.diagnose()).toEqual([
      `containerd | damaged | containerd's data are damaged | ${corrupt}`,
    ]);
    const typo = "containerd: failed to load TOML";
    const crashes = [corrupt, typo].flatMap((error) => crash("containerd", error));
    host.service("containerd", "fails", ...crashes, ...started);
    expect(host.diagnose()).toEqual([`containerd | down | containerd does not stay up | ${typo}`]);
  });

  it("containerd is damaged if it runs, and cannot open the database of its snapshotter", () => {
    host.write("/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/metadata.db", "");
    const error = "failed to open database file: invalid database";
    host.extendStub("ctr", `[[ $* != *' overlayfs ls' ]] || { echo 'ctr: ${error}' >&2; exit 1; }`);
    expect(host.diagnose()).toEqual([
      `containerd | damaged | containerd's data are damaged | ${error}`,
    ]);
  });

  it("containerd is not damaged if it hangs, and a container's error has bbolt's words", () => {
    host.extendStub("ctr", "exit 124");
    const gpu =
      'level=error msg="StartContainer failed" error="nvml: driver/library version mismatch"';
    host.service("containerd", "runs", "Started containerd.service.", gpu);
    expect(causes()).toEqual(["containerd down"]);
  });

  it("the pods with files in an emptyDir are named, and the remedy that was interrupted", () => {
    const volume = "volumes/kubernetes.io~empty-dir/cache";
    host.write(`/var/lib/kubelet/pods/u-1/${volume}/file`, "");
    host.write(`/var/lib/kubelet/pods/u-2/${volume}`, "");
    host.write("/var/log/pods/shop_web-0_u-1/web/0.log", "");
    host.write("/var/lib/kubeadm-ha/repair", "containerd\n");
    host.service("kubelet", "stopped");
    expect(host.diagnose()).toEqual([
      "kubelet | stopped | kubelet is stopped",
      "unfinished | containerd",
      "empty-dir | u-1 | shop/web-0",
    ]);
  });
});

describe("a load balancer", () => {
  function addHaproxy(): void {
    host.write("/var/lib/kubeadm-ha/services", "haproxy\n");
    host.write("/.usr-local/lib/kubeadm-ha/check-load-balancer", "#!/usr/bin/bash\n", 0o755);
  }

  it("needs no jq, and its error cannot control a terminal or add a column", () => {
    use("load-balancer");
    host.stub("jq", "exit 127");
    addHaproxy();
    expect(host.diagnose()).toEqual([]);
    host.service("haproxy", "fails", "[ALERT] (1) : parsing [haproxy.cfg:9]\t\x1b[2J");
    expect(host.diagnose()).toEqual([
      "haproxy | down | haproxy does not stay up | [ALERT] (1) : parsing [haproxy.cfg:9] ?[2J",
    ]);
    expect(host.repair("restart:haproxy end")).toMatchObject({ code: 0, stderr: "" });
    expect(host.disturbances()).toContain("systemctl restart haproxy");
    expect(host.calls("jq")).toEqual([]);
  });

  it("on a control plane hides no damage of that node", () => {
    use("control-plane");
    addHaproxy();
    host.service("haproxy", "stopped");
    host.service("kubelet", "stopped");
    expect(causes()).toEqual(["haproxy stopped", "kubelet stopped"]);
  });
});
