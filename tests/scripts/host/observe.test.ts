import { factsIn, type HostFacts } from "../../../cli/shared/health/facts";
import type { StepParameters } from "../../../components/steps/steps";
import type { Role } from "../../../config/facts/topology";
import { certificate, datedCertificate, kubeconfigWith } from "../../support/certificate";
import { issue } from "../../support/companyPki";
import { Sandbox } from "../../support/sandbox";
import { VerifiedCluster } from "../../support/verifiedCluster";

type Parameters = StepParameters["observe"];

/** What `observe` prints on a host, which must neither fail nor complain. */
function observe(machine: Sandbox, role: Role, more: Partial<Parameters>): HostFacts {
  const parameters = { HOST_NAME: "cp1", ADDRESS: "192.168.1.21", BACKEND: "", VIRTUAL_IP: "" };
  const outcome = machine.step(
    "observe",
    { ...parameters, PARTS: "", NODE_NAMES: "", NETWORK_PODS: "", ...more },
    role,
  );
  expect([outcome.code, outcome.stderr]).toEqual([0, ""]);
  const { time, ...facts } = factsIn(outcome.stdout);
  expect(time).toBeCloseTo(Date.now() / 1000, -2);
  return facts;
}

/** A time so many days from now, give or take some minutes. */
const inDays = (days: number): unknown => expect.closeTo(Date.now() / 1000 + days * 86_400, -3);

describe("on a control plane with stacked etcd", () => {
  let machine: VerifiedCluster;
  beforeEach(() => {
    machine = new VerifiedCluster();
    machine.stub("systemctl", "exit 3");
    machine.stub("df", "exit 1");
    // The Nodes are read through the load balancer. readings.test.ts has the other lists of the API.
    const kubeconfig = "/var/lib/kubeadm-ha/admin.conf";
    machine.write(kubeconfig, "    server: https://balancer:6443\n");
    machine.extendStub(
      "curl",
      `if [[ $* == *" https://balancer:6443/api/v1/nodes" ]]; then exec kubectl --kubeconfig ${kubeconfig} get --raw /api/v1/nodes 2>/dev/null; fi
      [[ $* != *--cert* ]] || exit 7`,
    );
  });
  afterEach(() => machine.remove());
  const observed = (): HostFacts =>
    observe(machine, "control-plane", { PARTS: "control-plane etcd" });

  it("prints the API server's, the nodes' and the etcd member's state, the newest backup and the first certificate that expires", () => {
    machine.cluster.addNode("w1", { ready: "Unknown" });
    machine.etcd.setLeader("cp1");
    machine.etcd.setRecord("backup/cp1", "1700000000 a.db");
    machine.etcd.setRecord("backup/cp2", "1750000000 b.db");
    machine.etcd.setRecord("backup/cp3", "4000000000 c.db");
    const days = { "apiserver.crt": 20, "ca.crt": 3650, "etcd/server.crt": 10 };
    for (const [name, valid] of Object.entries(days)) {
      machine.write(`/etc/kubernetes/pki/${name}`, certificate(valid));
    }
    machine.write("/etc/kubernetes/pki/other.crt", "no certificate\n");
    const { certificatesExpire = 0, ...facts } = observed();
    const pressure = ["MemoryPressure"];
    expect(facts).toEqual({
      apiServerReady: true,
      nodes: [
        { name: "cp1", version: "v1.37.2", ready: true, pressure },
        { name: "cp2", version: "v1.37.2", ready: true, pressure },
        { name: "cp3", version: "v1.37.2", ready: true, pressure },
        { name: "w1", version: "v1.37.2", ready: false, silent: true, pressure },
      ],
      certificatesBegin: inDays(0),
      etcd: {
        id: expect.any(String) as string,
        version: "3.7.3",
        role: "leader",
        bytes: 1048576,
        quotaBytes: 2147483648,
        errors: [],
      },
      newestBackup: 1750000000,
      lastBackups: { cp1: 1700000000, cp2: 1750000000, cp3: 4000000000 },
      podsReached: {},
    });
    expect(certificatesExpire / 86_400 - Date.now() / 86_400_000).toBeCloseTo(10, 1);
  });

  it("prints what the member knows without a majority", () => {
    machine.stopControlPlane("cp2");
    machine.stopControlPlane("cp3");
    machine.cluster.answers("192.168.1.21:6443", 500);
    machine.cluster.isDown("the API does not answer");
    expect(observed()).toMatchObject({ apiServerReady: false, newestBackup: null });
    expect(observed().etcd?.role).toBe("leaderless");
    expect(observed().nodes).toBeUndefined();
  });

  it("prints the member's id with all its digits", () => {
    const id = "18249187646912138824";
    const status = `[{"Status":{"header":{"member_id":${id}},"leader":${id},"errors":["memberID:${id} alarm:CORRUPT "]}}]`;
    const etcdctl = `#!/bin/bash\necho '${status}'\n`;
    machine.write("/.usr-local/lib/kubeadm-ha/etcdctl", etcdctl, 0o755);
    expect(observed().etcd).toMatchObject({ id, role: "leader" });
  });

  it("prints the last start of a certificate, also in a kubeconfig", () => {
    machine.write("/etc/kubernetes/pki/ca.crt", datedCertificate(-9, 3650));
    machine.write("/etc/kubernetes/scheduler.conf", kubeconfigWith(datedCertificate(400, 765)));
    expect(observed()).toMatchObject({
      certificatesBegin: inDays(400),
      certificatesExpire: inDays(765),
    });
  });

  it.each([
    ["renewed since", "now", [0, 365], ["kube-scheduler"]],
    [
      "renewed since by kubeadm 1.30, which takes the CA's start",
      "now",
      [-900, 365],
      ["kube-scheduler"],
    ],
    ["renewed before", "2 hours ago", [-1, 364], undefined],
    ["only edited since", "now", [-10, 355], undefined],
    ["written by a clock that was ahead", "next year", [365, 730], undefined],
  ] as const)(
    "names a scheduler whose kubeconfig was %s",
    (_, written, [begins, expires], stale) => {
      const file = "/etc/kubernetes/scheduler.conf";
      const container = "/run/containerd/io.containerd.runtime.v2.task/k8s.io/1f/config.json";
      machine.write(container, JSON.stringify({ process: { args: [`--kubeconfig=${file}`] } }));
      machine.write(file, kubeconfigWith(datedCertificate(begins, expires)));
      machine.bash(`touch -d '1 hour ago' ${container}; touch -d '${written}' ${file}`);
      expect(observed().staleComponents).toEqual(stale);
    },
  );

  it("names a second manifest of a static pod", () => {
    const file = "/etc/kubernetes/manifests/kube-apiserver.yaml.bak";
    machine.write(file, '{"metadata":{"name":"kube-apiserver","namespace":"kube-system"}}');
    expect(observed().secondManifests).toEqual([{ pod: "kube-system/kube-apiserver", file }]);
  });

  it("says which endpoints of an existing etcd answer a read, and leaves out those that are down", () => {
    const etcdctl = `#!/bin/bash
      case $1 in
        *//frozen:*) exit 124 ;;
        *//strict:*) echo 'Error: etcdserver: permission denied' >&2; exit 1 ;;
      esac\n`;
    machine.write("/.usr-local/lib/kubeadm-ha/etcdctl", etcdctl, 0o755);
    machine.extendStub("timeout", "[[ ${*: -1} != 2379 ]] || { [[ $* != *down* ]]; exit; }");
    const urls = ["down", "frozen", "good", "strict"].map((name) => `https://${name}:2379`);
    const parameters = { PARTS: "existing-etcd", ETCD_ENDPOINTS: urls.join(" ") };
    expect(observe(machine, "control-plane", parameters).existingMembers).toEqual([
      { url: "https://frozen:2379", serves: false },
      { url: "https://good:2379", serves: true },
      { url: "https://strict:2379", serves: true },
    ]);
  });

  it("leaves out a member that does not answer", () => {
    machine.stopControlPlane("cp1");
    expect(Object.keys(observed())).toEqual(["apiServerReady", "nodes", "podsReached"]);
  });

  it("names a member as slow if it accepts connections, unless a certificate is refused", () => {
    machine.stopControlPlane("cp1");
    machine.extendStub("timeout", "[[ ${*: -1} != 2379 ]] || exit 0");
    expect(observed().slow).toEqual(["etcd"]);
    machine.write(
      "/.usr-local/lib/kubeadm-ha/etcdctl",
      "#!/bin/bash\necho 'x509: expired' >&2; exit 1\n",
      0o755,
    );
    expect(observed().slow).toBeUndefined();
  });

  it("names an API server as slow, and the endpoint only if that accepts connections", () => {
    machine.write("/var/lib/kubeadm-ha/admin.conf", "    server: https://192.168.1.9:6443\n");
    machine.extendStub(
      "curl",
      "[[ $* != */readyz ]] || exit 28; [[ $* != */api/v1/nodes ]] || exit 124",
    );
    expect(observed()).not.toHaveProperty("apiServerReady");
    machine.listen("192.168.1.9", 6443);
    expect(observed().slow).toEqual(["apiServerReady", "nodes"]);
    machine.delete("/.listen");
    expect(observed().slow).toEqual(["apiServerReady"]);
  });

  it.each<[string, () => void]>([
    ["another step runs", () => machine.stub("flock", "[[ $* != *kubeadm-ha/lock* ]]")],
    ["a backup is created", () => machine.stub("flock", "[[ $* != *kubeadm-ha/backup-lock* ]]")],
    ["it is in maintenance", () => machine.write("/var/lib/kubeadm-ha/maintenance", "")],
    ["a drill is under way", () => machine.stub("systemctl", "[[ $* == *end-drill.timer ]]")],
  ])("prints that the host is being changed when %s", (_, begin) => {
    for (const lock of ["lock", "backup-lock"]) machine.write(`/run/kubeadm-ha/${lock}`, "");
    expect(observed().changing).toBeUndefined();
    begin();
    expect(observed().changing).toBe(true);
  });

  it("changes nothing: no lock, no log", () => {
    observed();
    expect([machine.has("/run/kubeadm-ha/lock"), machine.has("/var/log/kubeadm-ha")]).toEqual([
      false,
      false,
    ]);
    expect(machine.etcd.changes()).toEqual([]);
  });
});

describe("on a worker", () => {
  let machine: Sandbox;
  beforeEach(() => {
    machine = new Sandbox();
    machine.stub("systemctl", "exit 3");
  });
  afterEach(() => machine.remove());
  const observed = (): HostFacts => observe(machine, "worker", { PARTS: "waiting" });

  it("prints each file system of the kubelet and of containerd's root once", () => {
    machine.write("/etc/containerd/config.toml", 'version = 2\nroot = "/data/images"\n');
    for (const path of ["/var/lib/kubelet", "/var/log/pods", "/data/images"])
      machine.write(`${path}/file`, "");
    machine.stub(
      "df",
      `printf '%s\\n' 'Used Avail Inodes IFree Mounted on' '7000000000 5 100 9 /' '1 2 - - /my "data"' '7000000000 5 100 9 /'; exit 1`,
    );
    expect(observed().disks).toEqual([
      { mount: "/", usedKib: 7_000_000_000, freeKib: 5, inodes: 100, freeInodes: 9 },
      { mount: "/my ?data?", usedKib: 1, freeKib: 2, inodes: 0, freeInodes: 0 },
    ]);
    expect(machine.calls("df").join()).toContain("/var/lib/kubelet /data/images ");
    machine.delete("/stubs/df");
    expect(observed().disks).toMatchObject([{ freeKib: expect.any(Number) as number }]);
  });

  it("prints the CA that must be extended first, a year ahead or halfway", () => {
    machine.write("/etc/kubernetes/pki/apiserver.crt", datedCertificate(-9, 40));
    expect(observed().authority).toBeUndefined();
    machine.write("/etc/kubernetes/pki/ca.crt", issue("/CN=a", { days: 3650 }).certificate);
    machine.write("/etc/kubernetes/pki/etcd/ca.crt", issue("/CN=b", { days: 1000 }).certificate);
    expect(observed()).toMatchObject({
      authority: { noticeBegins: inDays(635), expires: inDays(1000) },
      certificatesExpire: inDays(40),
    });
    machine.write("/etc/kubernetes/pki/ca.crt", issue("/CN=a", { days: 300 }).certificate);
    expect(observed().authority).toEqual({ noticeBegins: inDays(150), expires: inDays(300) });
  });

  it("prints the validity of the kubelet's client certificate apart from the others", () => {
    machine.write("/etc/kubernetes/pki/ca.crt", datedCertificate(-900, 2750));
    machine.write(
      "/var/lib/kubelet/pki/kubelet-client-current.pem",
      `${datedCertificate(-360, 5, "system:node:w1")}the key\n`,
    );
    expect(observed()).toMatchObject({
      kubeletCertificate: { begins: inDays(-360), expires: inDays(5) },
      certificatesExpire: inDays(2750),
    });
  });
});

describe("on a load balancer", () => {
  let machine: Sandbox;
  beforeEach(() => {
    machine = new Sandbox();
    machine.stub("systemctl", '[[ $* == "is-active -q keepalived" ]]');
    const check = "/.usr-local/lib/kubeadm-ha/check-load-balancer";
    machine.write(check, "#!/bin/bash\n[[ $1 == once ]]\n", 0o755);
  });
  afterEach(() => machine.remove());
  const parameters = { PARTS: "load-balancer", VIRTUAL_IP: "192.168.1.9" };

  it("prints whether HAProxy answers, which servers it sees down, and whether the host has the virtual IP", () => {
    const servers =
      "kubernetes-backend,cp1,UP\nkubernetes-backend,cp2,DOWN\nkubernetes-backend,cp3,DOWN 1/2\n";
    machine.stub(
      "socat",
      `printf '# pxname,svname,status\n${servers}kubernetes-backend,BACKEND,UP\n'`,
    );
    machine.listen("192.168.1.9", 6443);
    expect(
      observe(machine, "load-balancer", { ...parameters, BACKEND: "kubernetes-backend" }),
    ).toEqual({
      loadBalancer: { answers: true, keepalived: true, virtualIp: true, down: ["cp2", "cp3"] },
    });
  });

  it.each([
    ["(kubernetes): entering FAULT state (src address not configured)", true],
    ["(kubernetes) Entering FAULT STATE", true],
    ["(kubernetes) Entering BACKUP STATE (init)", undefined],
    ["", undefined],
  ])("on a standby whose keepalived has last said %j, the fault is %s", (message, fault) => {
    machine.stub(
      "journalctl",
      `printf '%s\\n' 'Reload complete' '${message}' ${message && "'(kubernetes) Entering FAULT STATE'"}`,
    );
    expect(observe(machine, "load-balancer", parameters).loadBalancer?.fault).toBe(fault);
  });

  it.each([
    ["", true],
    ["UNCONN 0      0      192.168.1.112:1 0.0.0.0:*\n", true],
    ["UNCONN 0      0      192.168.1.11:112 0.0.0.0:*\n", undefined],
  ])("on a standby with the raw sockets %j, noSocket is %s", (sockets, noSocket) => {
    machine.stub("journalctl", "echo '(kubernetes) Entering BACKUP STATE'");
    machine.stub("ss", `printf '%s' '${sockets}'`);
    expect(observe(machine, "load-balancer", parameters).loadBalancer?.noSocket).toBe(noSocket);
  });

  it.each([
    ["restored\nmore\n", "restored"],
    ['"}\n', undefined],
  ])("with the marker %j, the host has stood down: %s", (text, cause) => {
    machine.write("/var/lib/kubeadm-ha/stood-down", text);
    expect(observe(machine, "load-balancer", parameters).stoodDown).toBe(cause);
  });

  it("does not say that no server is down if HAProxy gives no statistics", () => {
    machine.stub("socat", "exit 1");
    expect(
      observe(machine, "load-balancer", { ...parameters, BACKEND: "kubernetes-backend" }),
    ).toMatchObject({ loadBalancer: { answers: true, down: null } });
  });

  it("names a load balancer as slow whose check reaches the time limit", () => {
    machine.write(
      "/.usr-local/lib/kubeadm-ha/check-load-balancer",
      "#!/bin/bash\nexit 124\n",
      0o755,
    );
    expect(observe(machine, "load-balancer", parameters).slow).toEqual(["loadBalancer"]);
  });

  it("prints the servers that its guard has taken out, and a guard that does not run", () => {
    machine.write("/.usr-local/lib/kubeadm-ha/guard-api", "");
    machine.stub("nft", `printf '%s\\n' 'comment "cp2 silent",' 'comment "cp3 unreachable" }'`);
    expect(observe(machine, "load-balancer", parameters)).toMatchObject({
      takenOut: [
        { guard: "api", server: "cp2", reason: "silent" },
        { guard: "api", server: "cp3", reason: "unreachable" },
      ],
      stoppedGuards: ["api"],
    });
  });

  it("prints the same for nginx, which has no statistics", () => {
    machine.stub("systemctl", "exit 3");
    machine.delete("/.usr-local/lib/kubeadm-ha/check-load-balancer");
    expect(observe(machine, "load-balancer", parameters)).toEqual({
      loadBalancer: { answers: false, keepalived: false, virtualIp: false, down: [] },
    });
  });
});
