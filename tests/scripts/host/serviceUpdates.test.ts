import { factsIn, type WaitingFacts } from "../../../cli/shared/health/facts";
import { holdBack, offerUpdates, runWithReplacedFiles } from "../../support/heldBack";
import { HostToPrepare } from "../../support/hostToPrepare";
import { HostToTearDown } from "../../support/hostToTearDown";
import { Sandbox, succeeded } from "../../support/sandbox";

const apt = "/etc/apt/apt.conf.d/99zz-kubeadm-ha";
const needrestart = "/etc/needrestart/conf.d/zz-kubeadm-ha.conf";

describe("automatic updates", () => {
  let host: HostToPrepare;
  beforeEach(() => {
    host = new HostToPrepare();
  });
  afterEach(() => host.remove());

  const packages = [
    ...["containerd", "containerd.io", "runc", "nftables", "haproxy", "keepalived", "etcd-server"],
    ...["nginx", "nginx-common", "libnginx-mod-stream", "libc6", "openssl", "systemd", "runcit"],
  ];
  /** Returns the packages that unattended-upgrades skips. apt itself reads the file, after an entry of the host. */
  const skipped = (): string[] => {
    host.write("/etc/apt/apt.conf.d/50own", 'Unattended-Upgrade::Package-Blacklist {"own$";};\n');
    const list = [
      "apt-config",
      "dump",
      "--format",
      "%v%n",
      "Unattended-Upgrade::Package-Blacklist",
    ];
    host.write("/var/lib/dpkg/status", "");
    const patterns = host.run(list, "").stdout.split("\n").filter(Boolean);
    return ["own", ...packages].filter((name) => patterns.some((one) => name.match(`^${one}`)));
  };
  /** The services that needrestart leaves alone. Perl reads the file as needrestart does, after an entry of the host. */
  const spared = (): string[] => {
    const services = [
      ...["dbus", "containerd", "kubelet", "haproxy", "nginx", "keepalived", "etcd", "ssh"],
      ...["systemd-networkd", "systemd-resolved", "kubeadm-ha-backup", "kubeadm-ha-exporter"],
    ];
    const program = `use strict; my %nrconf = (override_rc => {qr(^dbus) => 0});
      eval do { local (@ARGV, $/) = "${needrestart}"; <> }; die $@ if $@;
      for my $name (qw(${services.join(" ")})) {
        print "$name\\n" if grep { "$name.service" =~ /$_/ && !$nrconf{override_rc}{$_} } keys %{$nrconf{override_rc}};
      }`;
    const { stdout, stderr } = host.run(["perl", "-e", program], "");
    expect(stderr).toBe("");
    return stdout.split("\n").filter(Boolean);
  };

  it("leave a node's services alone, and nothing else", () => {
    expect(host.prepare()).toEqual(succeeded);
    expect(skipped()).toEqual(["own", "containerd", "containerd.io", "nftables"]);
    expect(spared()).toEqual([
      "dbus",
      "containerd",
      "kubelet",
      "systemd-networkd",
      "kubeadm-ha-backup",
    ]);
  });

  it("leave a load balancer's services alone, and follow its kind", () => {
    expect(host.prepareLoadBalancer()).toEqual(succeeded);
    expect(skipped()).toEqual(["own", "nftables", "haproxy"]);
    expect(host.prepareLoadBalancer({ SERVICES: "nginx keepalived" })).toEqual(succeeded);
    expect(skipped()).toEqual([
      ...["own", "nftables", "keepalived", "nginx", "nginx-common", "libnginx-mod-stream"],
    ]);
    expect(spared()).toEqual([
      "dbus",
      "nginx",
      "keepalived",
      "systemd-networkd",
      "kubeadm-ha-backup",
    ]);
  });

  it("leave an external etcd alone", () => {
    const reserve = "ROLE=etcd SERVICES= reserve_service_updates";
    expect(host.bash(reserve)).toEqual(succeeded);
    expect(skipped()).toEqual(["own", "etcd-server"]);
    expect(spared()).toEqual(["dbus", "etcd", "systemd-networkd", "kubeadm-ha-backup"]);
  });

  it("are left to the system by the setting, and drift then expects no files", () => {
    const expected = (): string => host.read("/var/lib/kubeadm-ha/baselines/prepare/list") ?? "";
    const withBaseline = "BASELINE=prepare bash -s";
    expect(host.prepare({}, withBaseline)).toEqual(succeeded);
    for (const file of [apt, needrestart]) expect(expected()).toContain(`file\t${file}\t644 `);
    expect(host.prepare({ SERVICE_UPDATES: "system" }, withBaseline)).toEqual(succeeded);
    expect([host.has(apt), host.has("/etc/needrestart")]).toEqual([false, false]);
    for (const file of [apt, needrestart]) expect(expected()).not.toContain(file);
  });
});

it("a teardown removes the exemptions, and keeps needrestart's own files", () => {
  const host = new HostToTearDown();
  host.mark("c1", "etcd1", "etcd");
  host.stub("userdel");
  for (const file of [apt, needrestart, "/etc/needrestart/conf.d/README"]) host.write(file, "");
  expect(host.teardown({ HOST_NAME: "etcd1", ROLE: "etcd" })).toEqual(succeeded);
  expect([host.has(apt), host.list("/etc/needrestart/conf.d")]).toEqual([false, ["README"]]);
  host.remove();
});

describe("what is waiting on a worker", () => {
  let machine: Sandbox;
  beforeEach(() => {
    machine = new Sandbox();
    machine.stub("systemctl");
    machine.proc("stat", "btime 9999999999\n");
    machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=w1\nrole=worker\n");
    holdBack(machine, ["systemd-networkd", "containerd", "kubelet", "nginx"]);
  });
  afterEach(() => machine.remove());

  const host = { HOST_NAME: "w1", ADDRESS: "192.168.1.101" };
  const observed = (PARTS = "waiting"): WaitingFacts | undefined => {
    const unused = { BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "", NETWORK_PODS: "" };
    const outcome = machine.step("observe", { ...host, ...unused, PARTS }, "worker");
    expect([outcome.code, outcome.stderr]).toEqual([0, ""]);
    return factsIn(outcome.stdout).waiting;
  };
  const metrics = (): string[] => {
    expect(machine.step("write-metrics", host, "worker")).toEqual(succeeded);
    const text = machine.read("/run/kubeadm-ha-metrics/kubeadm-ha.prom") ?? "";
    return (text.match(/^[^#\n].*/gm) ?? []).map((line) =>
      line.replace("kubeadm_ha_waiting_for_maintenance", ""),
    );
  };

  it("is nothing if only other packages have updates, and only data files were replaced", () => {
    offerUpdates(machine, ["libc6"]);
    expect(observed()).toEqual({ updates: [], restarts: [], reboot: false });
    expect(metrics()).toEqual(['{what="updates"} 0', '{what="restarts"} 0', '{what="reboot"} 0']);
  });

  it("are held updates, services with replaced libraries, and a reboot", () => {
    offerUpdates(machine, ["runc", "containerd.io", "libc6", "containerd"]);
    runWithReplacedFiles(machine, ["kubelet", "ssh"]);
    machine.write("/run/reboot-required", "");
    expect(observed()).toEqual({
      updates: ["containerd", "containerd.io"],
      restarts: ["kubelet"],
      reboot: true,
    });
    expect(metrics()).toEqual(['{what="updates"} 2', '{what="restarts"} 1', '{what="reboot"} 1']);
  });

  it("costs a simulation only after apt's files have changed, and never a download", () => {
    observed();
    observed();
    offerUpdates(machine, ["containerd"]);
    expect(observed()?.updates).toEqual(["containerd"]);
    expect(machine.calls("apt-get")).toEqual(Array(2).fill(expect.stringMatching(/ --simulate$/)));
  });

  it("comes with the other parts only while apt need not be asked", () => {
    expect([observed("load-balancer waiting"), machine.calls("apt-get")]).toEqual([undefined, []]);
    offerUpdates(machine, ["containerd"]);
    observed();
    expect(observed("load-balancer waiting")?.updates).toEqual(["containerd"]);
  });

  it("are no updates if the system installs them", () => {
    offerUpdates(machine, ["containerd"]);
    machine.delete(apt);
    expect([observed()?.updates, machine.calls("apt-get")]).toEqual([[], []]);
  });

  it.each([
    ["apt-get", "updates"],
    ["systemctl", "restarts"],
  ])("is unknown if %s fails", (program, what) => {
    machine.stub(program, "exit 1");
    expect(observed()).toBeUndefined();
    expect(metrics().map((line) => line.includes(what))).toEqual([false, false]);
  });
});
