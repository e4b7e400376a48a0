import type { StepParameters } from "../../../components/steps/steps";
import type { Role } from "../../../config/facts/topology";
import { FakeCluster } from "../../support/fakeCluster";
import { FakeEtcd } from "../../support/fakeEtcd";
import { holdBack, offerUpdates, runWithReplacedFiles } from "../../support/heldBack";
import { makeProvable } from "../../support/provableHost";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const addresses = { cp1: "192.168.1.21", cp2: "192.168.1.22", cp3: "192.168.1.23" };
const names = ["cp1", "cp2", "cp3"] as const;
const members = names.map((name) => `${name} ${addresses[name]}\n`).join("");

let machine: Sandbox;
let cluster: FakeCluster;
let etcd: FakeEtcd;

beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  etcd = new FakeEtcd(machine);
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord("members", names.map((n) => `${n} ${addresses[n]} k control-plane\n`).join(""));
  for (const name of names) {
    cluster.addNode(name);
    cluster.setAlive(name);
    cluster.answers(`${addresses[name]}:6443`);
    etcd.add(name, addresses[name]);
  }
  cluster.applications.add("db", ["cp1"]);
  etcd.setLeader("cp1");
  for (const port of [10257, 10259]) cluster.answers(`127.0.0.1:${port}`);
  for (const name of ["kube-controller-manager", "kube-scheduler"]) {
    machine.write(`/etc/kubernetes/manifests/${name}.yaml`, "");
  }
  for (const name of ["systemd-run", "ctr", "dpkg-query"]) machine.stub(name);
  machine.stub("systemctl", "[[ $1 != show ]] || echo ActiveState=active");
  machine.stub("journalctl");
  makeProvable(machine);
  machine.write("/boot/vmlinuz-old", "");
  // Kernels were installed in the past, unless a test says so.
  machine.proc("stat", "cpu 1 2\nbtime 9999999999\n");
  machine.write("/run/kubeadm-ha/.folder", "");
});
afterEach(() => machine.remove());

const host = (role: Role = "control-plane"): StepParameters["verify-host"] => ({
  HOST_NAME: "cp1",
  ADDRESS: addresses.cp1,
  ROLE: role,
  MEMBERS: role === "control-plane" ? members : "",
  VIRTUAL_IP: "",
});
const begin = (more: Partial<StepParameters["begin-maintenance"]> = {}, role?: Role): Outcome =>
  machine.step("begin-maintenance", {
    ...host(role),
    PACKAGES: "no",
    REBOOT: "yes",
    DRAIN_SECONDS: "300",
    PORT: "6443",
    ...more,
  });
const plan = (more: Partial<StepParameters["plan-maintenance"]> = {}): unknown => {
  const parameters = { HOST_NAME: "cp1", PACKAGES: "no", REBOOT: "needed", ...more } as const;
  const { code, stdout, stderr } = machine.step("plan-maintenance", parameters);
  expect([code, stderr]).toEqual([0, ""]);
  return JSON.parse(stdout);
};
const verify = (role?: Role): Outcome => machine.step("verify-host", host(role));
const end = (): Outcome =>
  machine.step("end-maintenance", { HOST_NAME: "cp1", ROLE: "control-plane" });
/** What a reboot does: /run is in memory. */
const reboot = (): void => machine.delete("/run/kubeadm-ha");
const isCordoned = (): boolean => machine.has("/cluster/nodes/cp1/cordoned");
const nothing = { begun: false, asked: false, reboot: false, updates: 0, restarts: [] };

describe("a control plane", () => {
  it("is drained, hands over etcd's leadership, ends its API server first, and reboots after the step", () => {
    expect(begin()).toEqual({ code: 0, stdout: "rebooting\n", stderr: "" });
    const parts = /eviction|move-leader id-cp2|stop kubelet|tasks ls|systemctl reboot/;
    const order = machine.calls().flatMap((call) => parts.exec(call) ?? []);
    expect([...new Set(order)]).toEqual([
      ...["move-leader id-cp2", "eviction", "stop kubelet", "tasks ls", "systemctl reboot"],
    ]);
    expect(plan()).toEqual({ ...nothing, begun: true, asked: true });
  });

  it("flushes its disks before the reboot is scheduled, which could cut a later flush off", () => {
    machine.stub("sync");
    expect(begin().code).toBe(0);
    const order = machine.calls().flatMap((call) => /^sync -f|systemctl reboot/.exec(call) ?? []);
    expect(order).toEqual(["sync -f", "systemctl reboot"]);
  });

  it("returns to service when it has rebooted and works", () => {
    begin();
    expect(verify().stdout).toBe("rebooting\n");
    reboot();
    expect(verify()).toEqual(succeeded);
    expect(isCordoned()).toBe(true);
    expect(end()).toEqual(succeeded);
    expect(isCordoned()).toBe(false);
    expect(plan()).toEqual(nothing);
  });

  it("that the user has made unschedulable stays so", () => {
    machine.write("/cluster/nodes/cp1/cordoned", "");
    begin();
    reboot();
    end();
    expect(isCordoned()).toBe(true);
  });

  it.each([
    ["etcd member", () => etcd.stop(addresses.cp1), "its etcd member does not serve"],
    ["API server", () => cluster.answers(`${addresses.cp1}:6443`, 500), "kube-apiserver does not"],
    ["scheduler", () => cluster.stopsAnswering("127.0.0.1:10259"), "kube-scheduler does not work"],
    ["node", () => cluster.addNode("cp1", { ready: "False" }), "its node is not Ready"],
    [
      "pod network",
      () => machine.write("/host/containerd", "no_network"),
      "a new pod does not start",
    ],
    [
      "containerd",
      () => machine.stub("systemctl", "[[ $1 != show ]] || echo ActiveState=activating"),
      "containerd does not stay up",
    ],
  ])("whose %s does not work again stays out of service", (_, fail, message) => {
    begin();
    reboot();
    fail();
    const { code, stderr } = verify();
    expect(code).toBe(1);
    expect(stderr).toContain(`cp1: verify-host: not healthy after its maintenance: ${message}`);
    expect(stderr).toMatch(/\n {2}fix: .*; then run `kubeadm-ha maintenance` again\n$/);
    expect(isCordoned()).toBe(true);
  });

  it.each([
    [
      "API server",
      () => names.slice(1).forEach((n) => cluster.stopsAnswering(`${addresses[n]}:6443`)),
    ],
    ["majority of etcd", () => etcd.stop(addresses.cp3)],
  ])("is not touched if the cluster has no other %s", (_, fail) => {
    fail();
    const { code, stderr } = begin();
    expect(code).toBe(1);
    expect(stderr).toContain("then run `kubeadm-ha maintenance` again; nothing was restarted");
    expect(machine.calls("kubectl").filter((call) => call.includes("eviction"))).toEqual([]);
    expect(plan()).toEqual(nothing);
  });

  it("with a member of an existing etcd only reboots while the others are a majority", () => {
    const existing = {
      MEMBERS: "",
      ETCD_ENDPOINTS: `https://${addresses.cp2}:2379`,
      ETCD_PREFIX: "/registry/",
    };
    machine.stub("getent");
    etcd.stop(addresses.cp3);
    expect(begin(existing).stderr).toContain("without cp1 only 1 would be healthy");
    expect([isCordoned(), machine.calls("systemd-run")]).toEqual([false, []]);
    etcd.start(addresses.cp3);
    expect([begin(existing).stdout, etcd.changes()]).toEqual(["rebooting\n", []]);
  });

  it("is not touched if the API does not say which other control planes there are", () => {
    cluster.isDown("the server rejected our request");
    expect(begin().code).toBe(1);
    expect(machine.calls("systemd-run")).toEqual([]);
  });

  it("is not rebooted if containerd does not answer", () => {
    machine.stub("ctr", "exit 1");
    expect(begin().stderr).toContain("cp1: begin-maintenance: containerd does not answer");
    expect(machine.calls("systemd-run")).toEqual([]);
  });

  it("that is the only one reboots all the same", () => {
    cluster.setRecord("members", `cp1 ${addresses.cp1} k control-plane\n`);
    expect(begin({ MEMBERS: `cp1 ${addresses.cp1}\n` }).stdout).toBe("rebooting\n");
  });

  it("that cannot be drained does not reboot, and accepts pods again", () => {
    cluster.applications.refuseEviction("db-0");
    const { code, stderr } = begin({ DRAIN_SECONDS: "20" });
    expect(code).toBe(1);
    expect(stderr).toContain("cp1 could not be drained in 20 s");
    expect(stderr).toContain("then run `kubeadm-ha maintenance` again");
    expect(isCordoned()).toBe(false);
    expect(machine.calls("systemd-run")).toEqual([]);
  });

  it("whose maintenance an interrupted call still does is not drained again", () => {
    begin();
    machine.forget();
    expect(begin()).toEqual({ code: 0, stdout: "rebooting\n", stderr: "" });
    expect(machine.calls()).toEqual([]);
  });
});

it("an etcd host hands over the leadership, and reboots", () => {
  expect(begin({ MEMBERS: members }, "etcd").stdout).toBe("rebooting\n");
  expect(etcd.changes()).toEqual(["move-leader id-cp2"]);
  reboot();
  expect(machine.step("verify-host", { ...host("etcd"), MEMBERS: members })).toEqual(succeeded);
});

describe("a load balancer", () => {
  const balancer = { VIRTUAL_IP: "192.168.1.9" };

  it("gives the virtual IP away before it reboots", () => {
    machine.listen("192.168.1.9", 6443);
    expect(begin(balancer, "load-balancer").stdout).toBe("rebooting\n");
    expect(machine.calls().filter((call) => call.startsWith("system"))).toEqual([
      "systemctl stop keepalived",
      expect.stringMatching(/^systemd-run .* systemctl reboot;/),
    ]);
  });

  it("does not reboot if nobody takes it", () => {
    const { code, stderr } = begin(balancer, "load-balancer");
    expect(code).toBe(1);
    expect(stderr).toContain("no other load balancer takes over the virtual IP 192.168.1.9");
    machine.forget();
    expect(machine.step("verify-host", { ...host("load-balancer"), ...balancer })).toEqual(
      succeeded,
    );
    expect(machine.calls()).toEqual(["systemctl start keepalived"]);
  });
});

describe("a reboot is needed", () => {
  it("if the system says so", () => {
    machine.write("/run/reboot-required", "");
    expect(plan()).toEqual({ ...nothing, reboot: true });
  });

  it("if a kernel was installed since the last boot", () => {
    machine.proc("stat", "cpu 1 2\nbtime 1000000000\n");
    expect(plan()).toEqual({ ...nothing, reboot: true });
  });

  it("without taking a call for other hosts as the beginning of this one", () => {
    expect(plan({ REBOOT: "ask", ROUND: "one" })).toMatchObject({ asked: true });
    expect(plan({ ROUND: "one" })).toMatchObject({ asked: true });
    expect(plan({ ROUND: "all" })).toMatchObject({ asked: false });
  });

  it("if `--reboot always` has asked for it, until the next boot", () => {
    expect(plan({ REBOOT: "ask" })).toEqual({ ...nothing, asked: true, reboot: true });
    expect(plan({ REBOOT: "always" })).toEqual({ ...nothing, asked: true, reboot: true });
    expect(plan()).toEqual({ ...nothing, asked: true });
    machine.run(["touch", "-d", "8 days ago", "/run/kubeadm-ha/reboot-asked"], "");
    expect(plan()).toEqual(nothing);
    reboot();
    expect(plan({ REBOOT: "always" })).toEqual(nothing);
  });
});

describe("the operating system's updates", () => {
  beforeEach(() => {
    machine.write("/etc/environment", "http_proxy=http://proxy:3128\n");
    machine.stub(
      "apt-get",
      `[[ $http_proxy == http://proxy:3128 ]] || exit 9
      [[ $* != *--simulate* ]] || printf 'Inst a [1] (2)\\nInst b [1] (2)\\nConf a (2)\\n'`,
    );
  });

  it("come from the host's own package sources", () => {
    expect(plan({ PACKAGES: "yes" })).toEqual({ ...nothing, updates: 2 });
    const [update] = machine.calls("apt-get");
    expect(update).toMatch(/ Dir::Etc::sourceparts=sources\.list\.d .*update --error-on=any$/);
  });

  it("include containerd.io, whose source the host's own may have or not", () => {
    const docker =
      "deb [signed-by=/k.asc] https://download.docker.com/linux/debian bookworm stable\n";
    const own = "deb http://deb.example.org/debian bookworm main\n";
    machine.write("/var/lib/kubeadm-ha/containerd.list", docker);
    machine.write("/etc/apt/sources.list", own);
    machine.write("/etc/os-release", "ID=debian\nVERSION_CODENAME=bookworm\n");
    const lists = (): string[] => {
      machine.forget();
      plan({ PACKAGES: "yes" });
      return machine.calls("apt-get").map((call) => /.*sourcelist=(\S+)/.exec(call)?.[1] ?? "");
    };
    expect(lists().map((list) => machine.read(list))).toEqual([docker + own, docker + own]);
    machine.write("/etc/apt/sources.list.d/docker.list", docker);
    expect(lists()).toEqual(["sources.list", "sources.list"]);
  });

  it.each([
    ["https://download.docker.com/linux/debian", "trixie"],
    ["https://mirror.example.com/linux/debian", "bookworm"],
  ])("of containerd.io come from %s %s after an upgrade to Debian 13", (url, suite) => {
    const source = (name: string): string => `deb [signed-by=/k.asc] ${url} ${name} stable\n`;
    machine.write("/var/lib/kubeadm-ha/containerd.list", source("bookworm"));
    machine.write("/etc/os-release", "ID=debian\nVERSION_CODENAME=trixie\n");
    plan({ PACKAGES: "yes" });
    expect(machine.read("/run/kubeadm-ha/sources.list")).toBe(source(suite));
  });

  it("are installed on a drained node, without a reboot if none needs it", () => {
    expect(begin({ PACKAGES: "yes", REBOOT: "no" })).toEqual(succeeded);
    const order = machine.calls().flatMap((call) => /eviction|^apt-get -q/.exec(call) ?? []);
    expect([...new Set(order)]).toEqual(["eviction", "apt-get -q"]);
    expect(machine.calls("systemd-run")).toEqual([]);
    expect(plan()).toEqual({ ...nothing, begun: true });
  });

  it("that were interrupted are finished before every reboot: a new kernel may be among them", () => {
    machine.stub("dpkg-query", "[[ -e /finished ]] || echo 'iU |linux-image'");
    machine.stub("dpkg", "touch /finished");
    expect(plan({ PACKAGES: "yes" })).toEqual({ ...nothing, updates: 3 });
    expect(begin().stdout).toBe("rebooting\n");
    const order = machine.calls().filter((call) => /^dpkg -|systemctl reboot/.test(call));
    expect(order).toEqual([
      expect.stringMatching(/^dpkg --configure -a/),
      expect.stringMatching(/^systemd-run/),
    ]);
  });

  it("begin with the removal of old kernels, which would fill a small /boot", () => {
    expect(begin({ PACKAGES: "yes", REBOOT: "no" })).toEqual(succeeded);
    expect(machine.calls("apt-get").map((call) => call.replace(/.* -o \S+ /, ""))).toEqual([
      "purge ?and(?garbage,?name(^linux-))",
      "upgrade",
    ]);
  });
  it("that cannot be installed are reported with apt's message", () => {
    machine.extendStub("apt-get", "echo 'E: Broken packages'; exit 100");
    const { code, stderr } = begin({ PACKAGES: "yes" });
    expect(code).toBe(1);
    expect(stderr).toContain("the operating system's updates cannot be installed:\n    E: Broken");
    expect(machine.calls("systemd-run")).toEqual([]);
  });
});

describe("what the system has held back", () => {
  const restarts = (): string[] => machine.calls("systemctl").filter((c) => / restart /.test(c));
  const held = { PACKAGES: "held", REBOOT: "no" } as const;
  beforeEach(() => holdBack(machine, ["containerd", "kubelet", "haproxy", "keepalived"]));

  it("is planned with fresh package lists, which a host without such updates does not need", () => {
    const refreshes = () => machine.calls("apt-get").filter((call) => / update /.test(call));
    offerUpdates(machine, ["libc6"]);
    expect([plan({ PACKAGES: "held" }), refreshes()]).toEqual([nothing, []]);
    offerUpdates(machine, ["libc6", "containerd", "containerd.io", "runc"]);
    runWithReplacedFiles(machine, ["haproxy"]);
    expect(plan({ PACKAGES: "held" })).toEqual({ ...nothing, updates: 2, restarts: ["haproxy"] });
    expect(refreshes()).toHaveLength(1);
  });

  it("includes an interrupted installation, during which apt may not answer", () => {
    machine.stub("dpkg-query", "echo 'iU |containerd'");
    machine.stub("apt-get", "exit 100");
    expect(plan({ PACKAGES: "held" })).toEqual({ ...nothing, updates: 1 });
  });

  it("is not taken for nothing if apt does not answer", () => {
    machine.stub("apt-get", "exit 100");
    const parameters = { HOST_NAME: "cp1", PACKAGES: "held", REBOOT: "needed" } as const;
    const { code, stderr } = machine.step("plan-maintenance", parameters);
    expect(code).toBe(1);
    expect(stderr).toMatch(/^cp1: plan-maintenance: apt does not say which .*\n {2}fix: .*\n$/);
  });

  it("is installed and restarted after the host has left service, and then nothing waits", () => {
    machine.listen("192.168.1.9", 6443);
    offerUpdates(machine, ["libc6", "containerd"]);
    runWithReplacedFiles(machine, ["keepalived", "haproxy", "containerd"]);
    expect(begin({ ...held, VIRTUAL_IP: "192.168.1.9" })).toEqual(succeeded);
    const parts = /eviction|move-leader|stop keepalived|--only-upgrade.*|restart .*|reboot/;
    expect([...new Set(machine.calls().flatMap((call) => parts.exec(call) ?? []))]).toEqual([
      ...["move-leader", "eviction", "stop keepalived", "--only-upgrade --no-remove containerd"],
      ...["restart containerd", "restart haproxy"],
    ]);
    expect(plan({ PACKAGES: "held" })).toEqual({ ...nothing, begun: true });
  });

  it("is not restarted if etcd has lost a member during the drain", () => {
    runWithReplacedFiles(machine, ["containerd"]);
    machine.extendStub("kubectl", "[[ $* != *eviction* ]] || touch /drained");
    machine.extendStub("etcdctl", "[[ ! -e /drained ]] || exit 1");
    expect(begin(held).stderr).toContain("no other etcd member serves");
    expect(restarts()).toEqual([]);
  });

  it("is not restarted before a reboot", () => {
    runWithReplacedFiles(machine, ["containerd"]);
    machine.write("/run/reboot-required", "");
    expect([begin(held).stdout, restarts()]).toEqual(["rebooting\n", []]);
  });

  it("stops the maintenance if a service does not start again", () => {
    runWithReplacedFiles(machine, ["haproxy"]);
    machine.extendStub("systemctl", "[[ $1 != restart ]] || exit 1");
    const { code, stderr } = begin(held);
    expect(code).toBe(1);
    expect(stderr).toContain("cp1: begin-maintenance: haproxy does not start again");
  });
});

it("keeps the forwarded ports closed across the reboot, until the maintenance ends", () => {
  const dropIn = "/etc/systemd/system/kubelet.service.d/kubeadm-ha-ports.conf";
  for (const name of ["nft", "conntrack"]) machine.stub(name);
  machine.listen(addresses.cp2, 10443);
  expect(begin({ SERVED_PORTS: `${addresses.cp1} 10443 ${addresses.cp2}` }).code).toBe(0);
  reboot();
  expect(machine.read(dropIn)).toContain("nft -f /var/lib/kubeadm-ha/closed-ports.nft");
  expect(end()).toEqual(succeeded);
  expect(machine.calls("nft").at(-1)).toBe("nft delete table ip kubeadm-ha-ports");
  expect(machine.has(dropIn)).toBe(false);
});
