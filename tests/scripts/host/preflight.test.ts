import { readdirSync } from "node:fs";

import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

it("accepts a host that meets the requirements", () => {
  expect(host.preflight()).toMatchObject({ code: 0, stderr: "" });
});

it("changes nothing on the host, and leaves no log or lock", () => {
  const files = (): string[] =>
    readdirSync(host.root, { recursive: true, encoding: "utf8" }).filter(
      (path) => path !== "stubs/calls",
    );
  const before = files();
  host.preflight();
  host.preflight({ ADDRESS: "10.9.9.9" });
  expect(files()).toEqual(before);
});

it.each(["debian 12", "debian 13", "ubuntu 22.04", "ubuntu 24.04", "ubuntu 26.04"])(
  "accepts %s",
  (system) => {
    const [id, version] = system.split(" ");
    host.write("/etc/os-release", `NAME="x"\nID=${id}\nVERSION_ID="${version}"\n`);
    expect(host.preflight().code).toBe(0);
  },
);

it.each(["debian 14", "ubuntu 25.10", "ubuntu 28.04"])("refuses %s", (system) => {
  const [id, version] = system.split(" ");
  host.write("/etc/os-release", `ID=${id}\nVERSION_ID="${version}"\n`);
  expect(host.findings()).toEqual([
    `runs ${system}; supported are Debian 12 and 13, Ubuntu 22.04, 24.04 and 26.04`,
  ]);
});

it("reports all problems at once", () => {
  host.write("/etc/os-release", "ID=arch\n");
  host.run(["rmdir", "/run/systemd/system"], "");
  host.stub("uname", "echo riscv64");
  host.stub("nproc", "echo 1");
  host.stub("df", "printf 'Avail\\n  100\\n'");
  host.proc("meminfo", "MemTotal:         524288 kB\n");
  host.write("/etc/kubernetes/kubelet.conf", "");
  host.listen("127.0.0.1", 6443);
  host.listen("127.0.0.1", 10250);
  expect(host.findings({ ADDRESS: "10.9.9.9" })).toEqual([
    "runs arch; supported are Debian 12 and 13, Ubuntu 22.04, 24.04 and 26.04",
    "has a riscv64 processor; supported are x86_64 and aarch64",
    "is not run by systemd",
    "has 1 CPU; its role, control-plane, needs 2",
    "has 512 MiB of memory; its role, control-plane, needs 1700",
    "has 100 MiB free in /var/lib; its role, control-plane, needs 4096",
    expect.stringMatching(/^has no interface with the address 10\.9\.9\.9; it has /),
    expect.stringMatching(/^already has a Kubernetes that kubeadm-ha did not install; /),
    portInUse(6443),
    portInUse(10250),
  ]);
});

it("refuses an address on the loopback interface for flannel only", () => {
  expect(host.findings({ NETWORK_CARD_FOR: "flannel" })).toEqual([
    expect.stringMatching(
      /^has the address 127\.0\.0\.1 on its loopback interface, from which flannel/,
    ),
  ]);
  expect(host.preflight({ NETWORK_CARD_FOR: "" }).code).toBe(0);
});

it("refuses a kernel that lacks what the pod network needs", () => {
  const needs = { KERNEL_NEEDS: "5.10 btf wireguard" };
  const runs = (release: string): void =>
    host.stub("uname", `case $1 in -n) echo vm1 ;; -r) echo ${release} ;; *) echo x86_64 ;; esac`);
  runs("5.4.0-216-generic");
  host.stub("modinfo", "exit 1");
  expect(host.findings(needs).map((text) => text.split(",")[0])).toEqual([
    "runs Linux 5.4.0-216-generic",
    "has a kernel without BTF (CONFIG_DEBUG_INFO_BTF)",
    "has no kernel module wireguard",
  ]);
  runs("5.10.0-8-amd64");
  host.stub("modinfo");
  host.write("/sys/kernel/btf/vmlinux", "");
  expect(host.preflight(needs).code).toBe(0);
});

it("refuses another endpoint for a member, whose API server has no certificate for it, and another address", () => {
  host.mark("c1", "cp1", "control-plane");
  host.write("/var/lib/kubeadm-ha/admin.conf", "    server: https://192.168.1.7:6443\n");
  // Before the cluster has this host, the stack file may change.
  expect(host.preflight().code).toBe(0);
  host.write("/var/lib/kubeadm-ha/joined", "c1\n");
  expect(host.findings()).toEqual([
    "has the endpoint 192.168.1.7:6443, which cannot change to 192.168.1.9:6443 without formerLoadBalancer (kubeadm-ha/docs/operate/endpoint.md); set endpoint (kind existing: loadBalancer.endpoint) to 192.168.1.7, and loadBalancer.port to 6443",
  ]);
  expect(host.preflight({ ENDPOINT: "192.168.1.7:6443" }).code).toBe(0);
  expect(host.preflight({ ENDPOINT_MOVES: "yes" }).code).toBe(0);
  // The stack file was set back after a move that failed at its beginning.
  host.write("/etc/kubernetes/admin.conf", "    server: https://192.168.1.9:6443\n");
  expect(host.preflight().code).toBe(0);
  host.write(
    "/etc/kubernetes/manifests/etcd.yaml",
    "    - --initial-advertise-peer-urls=https://192.168.1.21:2380\n",
  );
  // The procedure for another address deletes kubelet.conf.
  expect(host.preflight().code).toBe(0);
  host.write("/etc/kubernetes/kubelet.conf", "");
  expect(host.findings({ ENDPOINT: "192.168.1.7:6443" })).toEqual([
    "has the address 192.168.1.21 in etcd, and 127.0.0.1 in the stack file; revert `address`, or follow kubeadm-ha/docs/operate/endpoint.md#changing-ip-addresses, which keeps etcd's data and the snapshots",
  ]);
});

it("refuses a worker that is to be a control plane", () => {
  host.mark("c1", "cp1", "worker");
  host.write("/var/lib/kubeadm-ha/joined", "c1\n");
  expect(host.findings()).toEqual([
    expect.stringMatching(/^is cp1 \(worker\) of this cluster, .* correct this entry/),
  ]);
});

it("refuses a virtual IP that is not in the network of the host's address", () => {
  const addresses = 'echo "2: eth0 inet 192.0.2.11/24 scope global eth0"';
  host.stub(
    "ip",
    `case "$*" in *address*) ${addresses} ;; *"match 192.0.2.9 dev eth0"*) echo 192.0.2.0/24 ;; esac`,
  );
  expect(host.preflight({ ADDRESS: "192.0.2.11", VIRTUAL_IP: "192.0.2.9" }).code).toBe(0);
  expect(host.findings({ ADDRESS: "192.0.2.11", VIRTUAL_IP: "192.0.3.9" })).toEqual([
    "is in another network than loadBalancer.virtualIp, 192.0.3.9; choose a free address of the network of 192.0.2.11 (clouds: kubeadm-ha/docs/start/topologies.md)",
  ]);
});

/** The problem of a port in use. Its program is only known where `ss` can see it. */
function portInUse(port: number): unknown {
  return expect.stringMatching(
    `^already has a program that listens on port ${port}(: perl, process \\d+)?$`,
  );
}

describe("the owner of the host", () => {
  it("may be the same host of this cluster, whose ports are then in use", () => {
    host.mark("c1", "cp1", "control-plane");
    host.write("/etc/kubernetes/kubelet.conf", "");
    host.listen("127.0.0.1", 6443);
    expect(host.preflight()).toMatchObject({ code: 0, stderr: "" });
  });

  it.each(["c1", "c9"])("must not have released it, as %s has", (cluster) => {
    host.mark(`released-${cluster}`, "cp1", "control-plane");
    expect(host.findings()).toEqual([
      "was released to plain kubeadm; give up its stack (kubeadm-ha/docs/operate/releasing.md); take the cluster over with `kubeadm-ha adopt`, or reinstall the machine if no cluster needs it",
    ]);
  });

  it("must not be another cluster", () => {
    host.mark("c9", "node7", "worker");
    expect(host.findings()).toEqual([
      expect.stringMatching(
        /^belongs to another cluster of kubeadm-ha \(id c9, host node7\); .*restore or rebuild its state .*; if node7 is another machine, keep it and its entry, /,
      ),
    ]);
  });

  it.each([
    ["name", "cp2", "control-plane"],
    ["role", "cp1", "worker"],
  ])("must not have another %s in this cluster", (_, name, role) => {
    host.mark("c1", name, role);
    expect(host.findings()).toEqual([
      `is ${name} (${role}) of this cluster, or a copy of it; if ${name} is another machine, keep it and its entry, and switch this copy off and reinstall it; otherwise correct this entry's address, name or role (to change them: kubeadm-ha/docs/operate/nodes.md#changing-a-name-or-role)`,
    ]);
  });
});

describe("data that kubeadm-ha did not write", () => {
  it.each(["manifests/etcd.yaml", "kubelet.conf", "admin.conf", "pki/ca.crt"])(
    "are refused: /etc/kubernetes/%s",
    (file) => {
      host.write(`/etc/kubernetes/${file}`, "");
      expect(host.findings()).toEqual([expect.stringMatching(/^already has a Kubernetes/)]);
    },
  );

  it("are accepted if they are static pods of the stack file", () => {
    const manifest = "/etc/kubernetes/manifests/kube-vip.yaml";
    host.write(manifest, "");
    expect(host.preflight({ POD_FILES: `${manifest} /etc/a` }).code).toBe(0);
    host.write("/etc/kubernetes/manifests/etcd.yaml", "");
    expect(host.findings({ POD_FILES: manifest })).toHaveLength(1);
  });

  // A reset after an interrupted join and the teardown would delete them.
  it.each(["etcd", "control-plane", "worker"] as const)(
    "are refused in /var/lib/etcd for the role %s",
    (role) => {
      host.write("/var/lib/etcd/member/snap/db", "");
      expect(host.preflight({ ROLE: "load-balancer" }).code).toBe(0);
      const { code, stderr } = host.preflight({ ROLE: role });
      expect([code, stderr]).toEqual([
        3,
        expect.stringContaining("data in /var/lib/etcd that kubeadm-ha did not write"),
      ]);
      host.mark("c1", "cp1", role);
      expect(host.preflight({ ROLE: role }).code).toBe(0);
    },
  );

  it("are refused if /var/lib/etcd is a symbolic link to them", () => {
    host.write("/data/default/member/snap/db", "");
    host.run(["ln", "-s", "/data", "/var/lib/etcd"], "");
    expect(host.findings()).toEqual([
      expect.stringMatching(/^already has data in \/var\/lib\/etcd/),
    ]);
  });

  it("do not include lost+found, which a new file system for etcd contains", () => {
    host.run(["mkdir", "-p", "/var/lib/etcd/lost+found"], "");
    expect(host.preflight().code).toBe(0);
  });

  it.each(["kubelet", "docker-compose.yml"])("do not include /etc/kubernetes/%s", (file) => {
    host.write(`/etc/kubernetes/${file}`, "");
    expect(host.preflight().code).toBe(0);
  });
});

describe("ports", () => {
  it("must be free at every address, but only those of the role", () => {
    host.listen("127.0.0.1", 2379);
    host.listen("127.0.0.1", 9999);
    expect(host.findings()).toEqual([portInUse(2379)]);
  });

  it("in use are reported with the program", () => {
    host.stub(
      "ss",
      `[[ $* != *:6443 ]] || echo 'LISTEN 0 5 *:6443 *:* users:(("nginx",pid=17,fd=3),("nginx",pid=16,fd=3))'`,
    );
    expect(host.findings()).toEqual([
      "already has a program that listens on port 6443: nginx, process 17",
    ]);
  });
});

describe("free space", () => {
  beforeEach(() => {
    host.stub("mountpoint", "[[ $2 == /var/lib/etcd || $2 == /var/lib/containerd ]]");
    host.stub("df", `[[ $* == */var/lib ]] && echo 8000 || echo 100`);
  });

  it("is also checked in separate file systems of etcd and containerd", () => {
    expect(host.findings()).toEqual([
      "has 100 MiB free in /var/lib/containerd; its role, control-plane, needs 4096",
      "has 100 MiB free in /var/lib/etcd; its role, control-plane, needs 2048",
    ]);
  });

  it("is not checked in file systems that the role does not use, nor on a prepared host", () => {
    expect(host.preflight({ ROLE: "load-balancer" }).code).toBe(0);
    host.mark("c1", "cp1", "control-plane");
    expect(host.preflight().code).toBe(0);
  });
});
