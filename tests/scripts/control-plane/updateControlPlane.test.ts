import { argument, RunningControlPlane } from "../../support/runningControlPlane";
import { addressOf } from "../../support/runningNode";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: RunningControlPlane;
beforeEach(() => (host = new RunningControlPlane()));
afterEach(() => host.remove());

const scheduler = argument("scheduler", "v", "4");
const etcd = argument("etcd", "heartbeat-interval", "200");
/** Expects a refusal before anything was restarted. */
function expectRefused({ code, stderr }: Outcome, message: string, fix: string): void {
  expect(code).toBe(1);
  expect(stderr).toContain(`cp1: update-control-plane: ${message}`);
  expect(stderr).toContain(fix);
  expect(host.started()).toEqual([]);
  expect(host.calls("systemctl")).toEqual(["systemctl start kubelet"]);
}

it("does nothing on a host that is not a member yet", () => {
  host.delete("/etc/kubernetes/kubelet.conf");
  expect(host.update(scheduler)).toEqual(succeeded);
  expect(host.calls()).toEqual([]);
});

it("leaves a host whose Node was deleted to its join", () => {
  host.cluster.deleteNode("cp1");
  host.write("/var/lib/kubeadm-ha/join.conf", "the join credential\n");
  expect(host.update(scheduler)).toEqual(succeeded);
  expect(host.calls("kubeadm")).toEqual([]);
  expect(host.has("/var/lib/kubeadm-ha/join.conf")).toBe(true);
});

it("deletes the join credential of a member", () => {
  host.write("/var/lib/kubeadm-ha/join.conf", "the join credential\n");
  expect(host.update()).toEqual(succeeded);
  expect(host.has("/var/lib/kubeadm-ha/join.conf")).toBe(false);
});

describe("what stays the same is not restarted:", () => {
  it("nothing without a change", () => {
    expect(host.update()).toEqual(succeeded);
    expect(host.started()).toEqual([]);
    expect(host.calls("systemctl")).toEqual(["systemctl start kubelet"]);
    expect(host.has("/var/lib/kubeadm-ha/rendered-manifests")).toBe(false);
  });

  it("one static pod with new settings restarts alone, during one stop of the kubelet", () => {
    expect(host.update(scheduler)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
    expect(host.manifest("kube-scheduler")).toContain("--v=4\n");
    expect(host.mode("/etc/kubernetes/manifests/kube-scheduler.yaml")).toBe("600");
    expect(host.calls("systemctl").slice(1)).toEqual([
      "systemctl stop kubeadm-ha-start-kubelet.timer",
      "systemctl stop kubelet",
      "systemctl start kubelet",
      "systemctl stop kubeadm-ha-start-kubelet.timer",
    ]);
    // If the step is killed, systemd starts the kubelet.
    expect(host.calls("systemd-run")).toHaveLength(1);
  });
});

it("finds the manifests where kubeadm renders them up to 1.31", () => {
  host.write("/host/old-kubeadm", "");
  expect(host.update()).toEqual(succeeded);
  expect(host.started()).toEqual([]);
  expect(host.update(scheduler)).toEqual(succeeded);
  expect(host.started()).toEqual(["kube-scheduler"]);
});

it("ends no component before every replacement is on the disk", () => {
  host.stub("install", '[[ $* != *.etcd.new ]] || exit 1; exec /usr/bin/install "$@"');
  const before = host.manifest("etcd");
  expect(host.update(etcd).code).toBe(1);
  expect(host.calls("ctr").filter((call) => call.includes("kill"))).toEqual([]);
  expect(host.manifest("etcd")).toBe(before);
});

describe("files of the control planes", () => {
  const wanted = "/var/lib/kubeadm-ha/files/audit-policy.yaml";
  const used = "/etc/kubernetes/files/audit-policy.yaml";
  const audit = argument("apiServer", "audit-policy-file", used);

  it("restart the components whose arguments name them, and no other", () => {
    host.write(wanted, "first");
    expect(host.update(audit)).toEqual(succeeded);
    expect(host.read(used)).toBe("first");
    expect(host.started()).toEqual(["kube-apiserver"]);
    host.write(wanted, "second");
    expect(host.update(audit)).toEqual(succeeded);
    expect(host.read(used)).toBe("second");
    expect(host.started()).toEqual(["kube-apiserver", "kube-apiserver"]);
    expect(host.update(audit)).toEqual(succeeded);
    expect(host.started()).toHaveLength(2);
  });

  it("that nothing names yet restart nothing", () => {
    host.write(wanted, "first");
    expect(host.update()).toEqual(succeeded);
    expect(host.read(used)).toBe("first");
    expect(host.started()).toEqual([]);
  });

  it("stay in the folder that running components have mounted", () => {
    const folder = (): string => host.run(["stat", "-c", "%i", "/etc/kubernetes/files"], "").stdout;
    host.write(wanted, "first");
    host.update(audit);
    const before = folder();
    host.write("/var/lib/kubeadm-ha/files/admission.yaml", "second");
    host.delete(wanted);
    host.update();
    expect(folder()).toBe(before);
    expect(host.list("/etc/kubernetes/files")).toEqual(["admission.yaml"]);
  });

  it("return to the former ones together with the settings that do not work", () => {
    host.write(wanted, "first");
    host.update(audit);
    host.write(wanted, "second");
    const both = argument("apiServer", "broken", "invalid audit policy");
    expect(host.update(both).stderr).toContain("invalid audit policy");
    expect(host.read(used)).toBe("first");
    expect(host.manifest("kube-apiserver")).toContain("audit-policy-file");
  });
});

it("records the settings in the cluster, where nodes that join later read them", () => {
  host.update(scheduler);
  expect(host.read("/cluster/kubeadm-config")).toContain("value: '4'");
});

it("reports what kubeadm says about wrong settings, before anything has changed", () => {
  host.write("/cluster/kubeadm-rejects", 'strict decoding error: unknown field "schedular"\n');
  expectRefused(host.update(scheduler), "kubeadm rejects the settings", 'field "schedular"');
});

describe("etcd", () => {
  it("keeps the list of members from its join, and does not restart for it", () => {
    const joined = `    - --initial-cluster=cp2=https://${addressOf("cp2")}:2380,cp1=https://${addressOf("cp1")}:2380\n`;
    const file = "/etc/kubernetes/manifests/etcd.yaml";
    host.write(file, host.manifest("etcd").replace(/^.*--initial-cluster=.*\n/m, joined));
    host.run(["systemctl", "restart", "kubelet"], "");
    host.forget();
    expect(host.update()).toEqual(succeeded);
    expect(host.started()).toEqual([]);
    expect(host.update(etcd)).toEqual(succeeded);
    expect(host.manifest("etcd")).toContain("--heartbeat-interval=200\n");
    expect(host.manifest("etcd")).toContain(joined);
  });

  it("restarts with the API server, which ends first: clients must not meet it without etcd", () => {
    expect(host.update(etcd)).toEqual(succeeded);
    expect(host.started().sort()).toEqual(["etcd", "kube-apiserver"]);
    const ended = host.calls("ctr").flatMap((call) => /SIGTERM (\D+)-\d+$/.exec(call)?.[1] ?? []);
    expect(ended).toEqual(["kube-apiserver", "etcd"]);
  });

  it("hands over its leadership before it restarts", () => {
    host.etcd.setLeader("cp1");
    expect(host.update(etcd)).toEqual(succeeded);
    expect(host.etcd.changes()).toEqual(["move-leader id-cp2"]);
  });

  it("does not restart if it would lose its majority", () => {
    host.etcd.stop(addressOf("cp3"));
    expectRefused(
      host.update(etcd),
      "etcd has 3 voting members and needs 2; while cp1 restarts only 1 would be healthy",
      "fix: bring the others back, as `kubeadm-ha status` says, then run `pulumi up` again; nothing was restarted",
    );
  });

  it("restarts with two members, which it has while a third one joins or is replaced", () => {
    host.etcd.remove("cp3");
    expect(host.update(etcd)).toEqual(succeeded);
    host.etcd.stop(addressOf("cp2"));
    expect(host.update(argument("etcd", "heartbeat-interval", "300")).code).toBe(1);
  });

  it("does not matter for a component that is restarted without it", () => {
    host.etcd.stop(addressOf("cp3"));
    expect(host.update(scheduler)).toEqual(succeeded);
  });
});

it("with an external etcd, the API server gets the members that the stack file has now", () => {
  const members = ["https://192.168.1.31:2379", "https://192.168.1.32:2379"];
  const external = { ETCD_TOPOLOGY: "external" } as const;
  expect(host.update({ etcdEndpoints: members }, external)).toEqual(succeeded);
  expect(host.manifest("kube-apiserver")).toContain(`--etcd-servers=${members.join(",")}\n`);
  expect(host.started()).toEqual(["kube-apiserver"]);
  // kubeadm reads the settings there when another control plane node joins.
  expect(host.read("/cluster/kubeadm-config")).toContain(`- ${members[1]}\n`);
  expect(host.etcd.changes()).toEqual([]);
});

describe("the other control planes", () => {
  it("must have an API server that is ready", () => {
    for (const name of ["cp2", "cp3"]) host.cluster.stopsAnswering(`${addressOf(name)}:6443`);
    expectRefused(
      host.update(scheduler),
      "no other control plane has an API server that is ready",
      "nothing was restarted",
    );
  });

  it("do not count if a restore has left them behind", () => {
    for (const name of ["cp2", "cp3"]) host.cluster.stopsAnswering(`${addressOf(name)}:6443`);
    host.cluster.setRecord("unconfirmed", "cp2\ncp3");
    expect(host.update(scheduler)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
  });

  it("do not count before they have joined", () => {
    for (const name of ["cp2", "cp3"]) {
      host.cluster.stopsAnswering(`${addressOf(name)}:6443`);
      host.cluster.deleteNode(name);
    }
    expect(host.update(scheduler)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
  });

  it("need not exist", () => {
    host.cluster.setRecord("members", "cp1 192.168.1.21 key/1 control-plane");
    expect(host.update(scheduler)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
  });
});

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "never restarts etcd without a majority, even if request %i to the API fails",
  (nth) => {
    host.etcd.stop(addressOf("cp3"));
    host.cluster.failsAt(nth);
    expect(host.update(etcd).code).toBe(1);
    expect(host.started()).toEqual([]);
  },
);

describe("the verification of kubelets", () => {
  const flag = "kubelet-certificate-authority";
  const verifying = argument("apiServer", flag, "/etc/kubernetes/pki/ca.crt");
  const update = (VERIFY_KUBELETS: "later" | "now"): Outcome => {
    host.forget();
    return host.update(verifying, { VERIFY_KUBELETS });
  };

  it("begins in a second pass, which the first one asks for", () => {
    expect(update("later")).toEqual({
      ...succeeded,
      stdout: expect.stringMatching(/^\d+$/) as string,
    });
    expect(host.started()).toEqual([]);
    expect(update("now")).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-apiserver"]);
    expect(host.manifest("kube-apiserver")).toContain(flag);
  });

  it("stays once it has begun, and the second pass then does nothing", () => {
    update("now");
    expect(update("later")).toEqual(succeeded);
    expect(host.started()).toEqual([]);
    expect(update("now")).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
  });

  it("is finished after an interruption", () => {
    update("now");
    host.write("/var/lib/kubeadm-ha/kubeadm-settings.yaml", "");
    expect(update("now")).toEqual(succeeded);
    expect(host.has("/var/lib/kubeadm-ha/kubeadm-settings.yaml")).toBe(false);
  });

  it("by other API servers does not fail a kubelet that gives its certificate up", () => {
    host.extendStub(
      "kubectl",
      '[[ $* != *" logs "* || $* == *--server=* ]] || { echo x509 >&2; exit 1; }',
    );
    expect(host.update({ kubelet: { serverTLSBootstrap: false } })).toEqual(succeeded);
    expect(host.calls("kubectl").join("\n")).toMatch(/--server=\S+ -n kube-system logs /);
  });
});
