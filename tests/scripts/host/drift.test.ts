import { DriftCheck, withBaseline } from "../../support/drift";
import { addressOf, memberParameters } from "../../support/etcdHost";
import { HostToPrepare } from "../../support/hostToPrepare";
import { JoiningEtcd, names } from "../../support/joiningEtcd";
import { Sandbox, succeeded } from "../../support/sandbox";

const baselines = "/var/lib/kubeadm-ha/baselines";

let machine: Sandbox;
let drift: DriftCheck;
afterEach(() => machine.remove());

function shell(text: string): void {
  expect(machine.run(["bash", "-euc", text], "")).toMatchObject({ code: 0, stderr: "" });
}

describe("a step's baseline", () => {
  const step = (body: string): number =>
    machine.bash(`HOST_NAME=cp1 BASELINE=test; main() { ${body}; }; run_step test`).code;
  const files = `write_if_changed /etc/public 0644 $'one\\ntwo'
    write_if_changed $PKI/ca.key 0600 'the key'`;

  beforeEach(() => {
    machine = new Sandbox();
    drift = new DriftCheck(machine, "cp1", "control-plane");
    expect(step(files)).toBe(0);
  });

  it("has each file that the step writes, and the text only of those that everybody may read", () => {
    expect(drift.differences("test")).toEqual([]);
    shell("echo three >>/etc/public; echo 'another key' >/var/lib/kubeadm-ha/pki/ca.key");
    const changed = { kind: "file", expected: "unchanged", found: "changed" };
    expect(drift.answer().baselines.get("test")).toEqual([
      {
        ...changed,
        name: "/etc/public",
        diff: "--- stack\n+++ host\n@@ -1,2 +1,3 @@\n one\n two\n+three\n",
      },
      { ...changed, name: "/var/lib/kubeadm-ha/pki/ca.key" },
    ]);
    expect(machine.run(["grep", "-rl", "the key", baselines], "").code).toBe(1);
    expect(machine.mode(baselines)).toBe("700");
  });

  it("shows missing files and modes, which the step repairs", () => {
    shell("rm /etc/public; chmod 644 /var/lib/kubeadm-ha/pki/ca.key");
    expect(drift.differences("test")).toEqual([
      "file /etc/public missing",
      "mode /var/lib/kubeadm-ha/pki/ca.key 644 root:root",
    ]);
    step(files);
    expect(drift.differences("test")).toEqual([]);
    expect(machine.mode("/var/lib/kubeadm-ha/pki/ca.key")).toBe("600");
  });

  it.each([
    "echo private >>/etc/public; chmod 600 /etc/public",
    "ln -sf /var/lib/kubeadm-ha/pki/ca.key /etc/public",
  ])("gives no diff after: %s", (change) => {
    shell(change);
    expect(drift.run().stdout).toContain("differs\tfile\t/etc/public\tunchanged\tchanged\n");
  });

  it("lacks notes, files that the step removes again, and those that it no longer writes", () => {
    step(`write_if_changed $STATE/note 0600 x; write_if_changed /run/note 0644 x
      write_if_changed /etc/draft 0644 x; rm /etc/draft`);
    expect(machine.read(`${baselines}/test/list`)).toBe("");
    expect(drift.differences("test")).toEqual([]);
  });

  it("stays as it is if the step fails, or changes nothing", () => {
    const before = machine.inode(`${baselines}/test/list`);
    expect(step(files)).toBe(0);
    expect(step("write_if_changed /etc/public 0644 other; die broken")).toBe(1);
    expect(machine.inode(`${baselines}/test/list`)).toBe(before);
    expect(drift.differences("test")).toEqual(["file /etc/public changed"]);
  });

  it("is not compared during a maintenance", () => {
    machine.write("/var/lib/kubeadm-ha/maintenance", "reboot=no\n");
    expect(drift.run()).toEqual({ ...succeeded, stdout: "maintenance\n" });
  });

  it("is not compared on another machine, while the host starts, or while a step runs", () => {
    const refused = (text: string): object => ({
      code: 1,
      stdout: "",
      stderr: expect.stringContaining(text) as string,
    });
    expect(drift.run("c2")).toEqual(refused("is not the one that the stack has prepared"));
    machine.stub("flock", "exit 1");
    expect(drift.run()).toEqual(refused("another step is changing this host"));
    drift.units["is-system-running"] = "starting";
    expect(drift.run()).toEqual(refused("the host is still starting"));
  });
});

describe("a prepared node", () => {
  const toml = "/etc/containerd/config.toml";
  let host: HostToPrepare;
  const prepare = (more = {}): void =>
    expect(
      host.prepare({ ...withBaseline("prepare"), HOSTS_ENTRIES: "192.0.2.1 w1\n", ...more }),
    ).toMatchObject({ code: 0, stderr: "" });

  beforeEach(() => {
    machine = host = new HostToPrepare();
    drift = new DriftCheck(host, "w1", "worker");
    // As in a container, only the network's settings can be set.
    host.write("/tmp/sysctl/kernel.panic", "0\n");
    host.stub(
      "sysctl",
      `case $1 in
        -n) cat "/tmp/sysctl/$2" 2>/dev/null || echo 128 ;;
        -w) for one in "\${@:2}"; do echo "\${one#*=}" >"/tmp/sysctl/\${one%=*}"; done ;;
      esac`,
    );
    host.stub("apt-mark", `[[ $1 != hold ]] || printf 'hi |%s\\n' "\${@:2}" >/tmp/held`);
    host.extendStub("dpkg-query", "[[ $* != *Abbrev* || ! -e /tmp/held ]] || cat /tmp/held");
    prepare();
  });

  it("shows packages, holds, kernel settings, modules, swap, units and our part of /etc/hosts", () => {
    shell(
      "echo '192.0.2.7 own' >>/etc/hosts; echo 9999999 >/tmp/sysctl/fs.inotify.max_user_watches",
    );
    expect(drift.differences("prepare")).toEqual([]);
    shell(`sed -i '/^jq /d; s/^kubeadm .*/kubeadm 1.37.3-1.1/' /tmp/installed; sed -i /kubelet/d /tmp/held
      echo 0 >/tmp/sysctl/net.ipv4.ip_forward; echo 128 >/tmp/sysctl/fs.inotify.max_user_instances
      sed -i s/192.0.2.1/192.0.2.2/ /etc/hosts`);
    host.proc("filesystems", "nodev\tproc\n");
    host.proc("swaps", "Filename Type Size Used Priority\n/swap file 1 0 -2\n");
    drift.units["is-enabled kubelet"] = "masked";
    drift.units["is-active containerd"] = "failed";
    expect(drift.differences("prepare")).toEqual([
      "file /etc/hosts changed",
      "hold kubelet not held",
      "module overlay not loaded",
      "package jq missing",
      "package kubeadm 1.37.3",
      "swap swap on",
      "sysctl fs.inotify.max_user_instances 128",
      "sysctl net.ipv4.ip_forward 0",
      "unit containerd failed",
      "unit kubelet masked",
    ]);
  });

  it("unmasks its services when it is prepared again", () => {
    shell("ln -s /dev/null /etc/systemd/system/kubelet.service");
    prepare();
    expect(host.calls("systemctl")).toContain("systemctl unmask kubelet.service");
  });

  it("does not take a member's edited containerd configuration for the baseline", () => {
    host.write("/var/lib/kubeadm-ha/joined", "c1\n");
    shell(`sed -i 's/SystemdCgroup = true/SystemdCgroup = false/' ${toml}`);
    prepare();
    expect(drift.differences("prepare")).toEqual([`file ${toml} changed`]);
    expect(drift.answer().hasAddedSettings).toBe(false);
    // This is what the node's update does.
    shell(`cat /var/lib/kubeadm-ha/containerd-wanted.toml >${toml}`);
    expect(drift.differences("prepare")).toEqual([]);
  });

  it("says when containerd has added settings, which the preparation does not overwrite", () => {
    shell(`echo 'own_setting = 1' >>${toml}`);
    expect(drift.answer().hasAddedSettings).toBe(true);
  });
});

it("a load balancer with a virtual IP shows its files, services and rules, and is repaired", () => {
  machine = new Sandbox();
  drift = new DriftCheck(machine, "lb1", "load-balancer");
  for (const program of ["haproxy", "keepalived", "systemctl"]) machine.stub(program);
  machine.write("/etc/passwd", `${machine.read("/etc/passwd") ?? ""}nobody:x:0:0::/:/bin/false\n`);
  machine.stub(
    "nft",
    "if [[ $1 == -f ]]; then touch /tmp/table; else [[ -e /tmp/table ]] && echo ' drop'; fi",
  );
  machine.stub("ip", '[[ $* != *address* ]] || echo "2: eth0 inet 192.0.2.11/24"');
  machine.listen("127.0.0.1", 6443);
  machine.listen("192.0.2.9", 6443);
  const configure = (): void =>
    expect(
      machine.step("configure-load-balancer", {
        ...withBaseline("configure"),
        HOST_NAME: "lb1",
        ADDRESS: "192.0.2.11",
        KIND: "haproxy",
        PORT: "6443",
        CA_CERTIFICATE: "the CA\n",
        BALANCER_CONFIG: "# Written by kubeadm-ha.\n",
        BALANCER_CHECK: "#!/bin/bash\n",
        VIRTUAL_IP: "192.0.2.9",
        VRRP_HOSTS: "lb1 192.0.2.11\nlb2 192.0.2.12\n",
        TAKEOVER_SECONDS: "1",
        KEEPALIVED_CONFIG: "# Written by kubeadm-ha.\n  192.0.2.9/32 dev @INTERFACE@\n",
      }),
    ).toEqual(succeeded);
  configure();
  expect(drift.differences("configure")).toEqual([]);
  shell(
    "echo 'priority 1' >>/etc/keepalived/keepalived.conf; chmod 666 /etc/haproxy/haproxy.cfg; rm /tmp/table",
  );
  drift.units["is-active keepalived"] = "inactive";
  expect(drift.differences("configure")).toEqual([
    "file /etc/keepalived/keepalived.conf changed",
    "mode /etc/haproxy/haproxy.cfg 666 root:root",
    "nftables ip kubeadm-ha-vrrp not loaded",
    "unit keepalived inactive",
  ]);
  machine.forget();
  configure();
  delete drift.units["is-active keepalived"];
  expect(machine.calls("systemctl")).toContain("systemctl reload keepalived");
  expect(machine.mode("/etc/haproxy/haproxy.cfg")).toBe("644");
  expect(drift.differences("configure")).toEqual([]);
});

it("a member of an external etcd shows its settings and keys, and is repaired", () => {
  const host = new JoiningEtcd();
  machine = host;
  drift = new DriftCheck(host, "etcd3", "etcd");
  host.running("etcd1", "etcd2");
  const parameters = { ...memberParameters("etcd3", names), ...withBaseline("join") };
  const join = (): void =>
    expect(host.step("join-etcd", parameters)).toMatchObject({ code: 0, stderr: "" });
  join();
  expect(drift.differences("join")).toEqual([]);
  const settings = host.read("/etc/etcd/etcd.env");
  shell("echo ETCD_LOG_LEVEL=debug >>/etc/etcd/etcd.env; rm /etc/etcd/pki/peer.key");
  host.etcd.stop(addressOf("etcd3"));
  expect(drift.differences("join")).toEqual([
    "file /etc/etcd/etcd.env changed",
    "file /etc/etcd/pki/peer.key missing",
  ]);
  join();
  expect(host.read("/etc/etcd/etcd.env")).toBe(settings);
  expect(drift.differences("join")).toEqual([]);
});
