import type { StepParameters } from "../../../components/steps/steps";
import { fixedSettings } from "../../../components/render/kubernetes/fixedSettings";
import { initConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { FakeCluster } from "../../support/fakeCluster";
import { pkiFiles } from "../../support/files";
import { kubeadmCluster } from "../../support/kubeadmCluster";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const endpoint = "127.0.0.1:6443";
const state = "/var/lib/kubeadm-ha";
let machine: Sandbox;
let cluster: FakeCluster;
beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  // The load balancer accepts connections before there is an API server.
  machine.listen("127.0.0.1", 6443);
  machine.stub("systemctl");
  machine.stub("systemd-run", "mkdir -p /var/lib/etcd/member");
  for (const file of pkiFiles) machine.write(`${state}/pki/${file}`, `our ${file}\n`);
  machine.write(`${state}/files/audit.yaml`, "the audit policy\n");
});
afterEach(() => machine.remove());

const settings = fixedSettings(kubeadmCluster(), "stacked");
const parameters: StepParameters["init"] = {
  HOST_NAME: "cp1",
  ADDRESS: "192.168.1.21",
  CLUSTER_ID: "c1",
  ENDPOINT: endpoint,
  SETTINGS: settings,
  KUBEADM_CONFIG: initConfiguration(kubeadmCluster(), { name: "cp1", address: "192.168.1.21" }),
  BALANCER: "built",
  EXISTS: "",
  ETCD_TOPOLOGY: "stacked",
};
const init = (more: Partial<typeof parameters> = {}): Outcome =>
  machine.step("init", { ...parameters, ...more });
/** A kubeadm that accepts the settings, and starts no API server. */
const begun =
  "[[ $1 == init ]] || exit 0; mkdir -p /etc/kubernetes; touch /etc/kubernetes/kubelet.conf";
const kubeadmCalls = (): string[] =>
  machine.calls("kubeadm").map((call) => call.split(" ")[1] ?? "");
const expectRefused = (message: string): void => {
  const { code, stderr } = init();
  expect(code).toBe(1);
  expect(stderr).toContain(`cp1: init: ${message}`);
  expect(machine.calls("kubeadm")).toEqual([]);
};

describe("the initialization", () => {
  it("runs kubeadm init with the stack's CAs, and writes the cluster's record", () => {
    expect(init()).toEqual(succeeded);
    expect(machine.calls("kubeadm")).toEqual([
      "kubeadm config validate --config /var/lib/kubeadm-ha/kubeadm-init.yaml",
      "kubeadm init --config /var/lib/kubeadm-ha/kubeadm-init.yaml --skip-token-print",
      "kubeadm version -o short",
    ]);
    expect(cluster.record("kubeadmRbac")).toBe("v1.37.2");
    expect(machine.read("/etc/kubernetes/files/audit.yaml")).toBe("the audit policy\n");
    expect(machine.read("/etc/kubernetes/pki/ca.key")).toBe("our ca.key\n");
    expect(machine.read(`${state}/kubeadm-init.yaml`)).toBe(parameters.KUBEADM_CONFIG);
    expect(cluster.record("clusterId")).toBe("c1");
    expect((cluster.record("settings") ?? "").trimEnd()).toBe(settings.trimEnd());
    expect(cluster.record("members")).toBe("");
    expect(cluster.applied()).not.toContain("kubeadm-ha:joiners");
  });

  const repeated = (): string[] =>
    machine.calls("kubeadm").filter((call) => call.includes("--skip-phases=preflight,"));

  it.each(["unexpected EOF", "connection reset by peer", "write: broken pipe", "new words"])(
    "repeats kubeadm's requests if the API answers after: %s",
    (error) => {
      machine.write("/cluster/kubeadm-loses-connection", error);
      expect(init()).toEqual(succeeded);
      expect(repeated()).toHaveLength(1);
    },
  );

  it("does not repeat kubeadm's requests if the API does not answer", () => {
    machine.write("/cluster/kubeadm-fails-once", "the kubelet is not healthy: EOF");
    expect(init().stderr).toContain("the kubelet is not healthy");
    expect(repeated()).toEqual([]);
  });

  it("creates the data of stacked etcd, whose members can only join a cluster", () => {
    expect(init()).toEqual(succeeded);
    const [created = ""] = machine.calls("systemd-run");
    expect(created).toContain("--initial-cluster=cp1=https://192.168.1.21:2380");
    expect(parameters.KUBEADM_CONFIG).toMatch(/name: initial-cluster-state\n +value: existing\n/);
  });

  it("does not begin with a key that kubeadm does not know", () => {
    const { code, stderr } = init({ KUBEADM_CONFIG: `${parameters.KUBEADM_CONFIG}noSuchKey: 1\n` });
    expect(code).toBe(1);
    expect(stderr).toMatch(/kubeadm rejects the settings:\n.*unknown field "noSuchKey"/);
    expect(kubeadmCalls()).toEqual(["config"]);
    expect(machine.calls("systemd-run")).toEqual([]);
  });

  it("creates no data with an external etcd", () => {
    for (const part of ["crt", "key"]) machine.write(`${state}/pki/etcd/client.${part}`, "ours\n");
    expect(init({ ETCD_TOPOLOGY: "external" })).toEqual(succeeded);
    expect(machine.calls("systemd-run")).toEqual([]);
  });

  it("accepts a new file system for etcd, which contains lost+found", () => {
    machine.run(["mkdir", "-p", "/var/lib/etcd/lost+found"], "");
    expect(init()).toEqual(succeeded);
  });

  it("deletes kubeadm's bootstrap token, and writes the record last", () => {
    init();
    const calls = machine.calls("kubectl").filter((call) => !call.includes("get "));
    expect(calls.map((call) => call.split(" ").slice(1, 5).join(" "))).toEqual([
      "-n kube-system delete secrets",
      "-n kube-system create configmap",
      expect.stringMatching(/^apply -f \/var\/lib\/kubeadm-ha\/record/),
    ]);
    expect(machine.has(`${state}/record.yaml`)).toBe(false);
  });
});

describe("no second cluster is initialized", () => {
  it("after a successful run", () => {
    init();
    machine.forget();
    expect(init()).toEqual(succeeded);
    expect(machine.calls("kubeadm")).toEqual([]);
    expect(machine.calls("kubectl")).toEqual([]);
  });

  it("if this cluster answers at the endpoint, even if another host has initialized it", () => {
    cluster.answers(endpoint);
    cluster.setRecord("clusterId", "c1");
    cluster.setRecord("members", "cp1 192.168.1.21 key/1 control-plane\n");
    expect(init()).toEqual(succeeded);
    expect(machine.calls("kubeadm")).toEqual([]);
    expect(cluster.record("members")).toBe("cp1 192.168.1.21 key/1 control-plane\n");
  });

  it("if another cluster with the same CA answers", () => {
    cluster.answers(endpoint);
    cluster.setRecord("clusterId", "another");
    expectRefused(`another cluster answers at ${endpoint}; nothing was changed\n`);
  });

  it("if the stack has one, whose control planes are down, and this step is given again on a new machine", () => {
    const { code, stderr } = init({ EXISTS: "yes" });
    expect([code, stderr]).toEqual([1, expect.stringContaining("the cluster exists, and its API")]);
    expect(machine.calls("kubeadm")).toEqual([]);
  });

  it("if anything else answers", () => {
    cluster.othersAnswer(endpoint);
    expectRefused(
      `something that is not this cluster answers at ${endpoint}; nothing was changed\n` +
        "  fix: choose another endpoint for this stack\n",
    );
  });

  it("if a cluster with the stack's CA and without a record answers, and kubeadm has not run here", () => {
    cluster.answers(endpoint);
    expectRefused(
      `a cluster with this stack's CA answers at ${endpoint} but has no record of kubeadm-ha\n`,
    );
  });

  it("on a member that has joined, even if the API does not answer", () => {
    machine.write(`${state}/joined`, "c1\n");
    machine.write("/etc/kubernetes/kubelet.conf", "");
    expect(init()).toEqual(succeeded);
    expect(machine.calls("kubeadm")).toEqual([]);
  });

  it("if the API cannot say whether there is a record", () => {
    // As on a first control plane that was replaced and has joined again.
    init();
    machine.delete(`${state}/joined`, `${state}/kubeadm-init-ended`);
    cluster.isDown("Unable to connect to the server: net/http: TLS handshake timeout");
    machine.forget();
    expectRefused(`the API at ${endpoint} does not answer whether the cluster is initialized: `);
  });
});

describe("an interrupted initialization", () => {
  it("during kubeadm init is reset and starts again", () => {
    machine.write("/cluster/kubeadm-fails", "error execution phase wait-control-plane: timed out");
    const { code, stderr } = init();
    expect(code).toBe(1);
    expect(stderr).toContain("    error execution phase wait-control-plane: timed out\n");
    machine.delete("/cluster/kubeadm-fails");
    machine.write("/etc/kubernetes/manifests/kube-apiserver.yaml", "");
    machine.write("/var/lib/etcd/member/of-the-first-try", "");
    machine.forget();
    expect(init()).toEqual(succeeded);
    expect(kubeadmCalls()).toEqual(["config", "reset", "init", "version"]);
    // The directory may be a mount point, so only its contents were deleted.
    expect(machine.list("/var/lib/etcd/member")).toEqual(["complete"]);
    expect(cluster.record("clusterId")).toBe("c1");
  });

  it("starts again even if its API server answers through HAProxy, without being healthy", () => {
    machine.write("/etc/kubernetes/manifests/kube-apiserver.yaml", "");
    cluster.answers(endpoint, 500);
    expect(init()).toEqual(succeeded);
    expect(kubeadmCalls()).toEqual(["config", "reset", "init", "version"]);
  });

  it("after kubeadm init continues from there", () => {
    init();
    machine.delete("/cluster/record", `${state}/joined`);
    machine.forget();
    expect(init()).toEqual(succeeded);
    expect(machine.calls("kubeadm")).toEqual([]);
    expect(cluster.record("clusterId")).toBe("c1");
  });
});

describe("the load balancer", () => {
  it("must accept connections before kubeadm runs", () => {
    machine.delete("/.listen");
    expectRefused(
      `the load balancer at ${endpoint} does not accept connections from this host\n` +
        `  fix: check that ${endpoint} leads to the load balancer and that no firewall is in between\n`,
    );
  });

  it("must lead to the new API server", () => {
    machine.stub("kubeadm", begun);
    const { code, stderr } = init();
    expect(code).toBe(1);
    expect(stderr).toContain("the API server runs but does not answer through the load balancer");
    expect(stderr).toContain("check the load balancer's journal, and firewalls between them");
    expect(cluster.record("clusterId")).toBeUndefined();
  });

  it.each([
    ["in kubeadm init", "exit 1"],
    ["after it", ""],
  ])(
    "may be a cloud's that cannot connect a control plane to itself: a failure %s says so",
    (_, end) => {
      machine.stub("kubeadm", `${begun}; ${end}`);
      expect(init({ BALANCER: "existing" }).stderr).toMatch(
        /^cp1: init: [^]*\n {2}fix: .*AWS.*Azure.*Google.*docs\/start\/topologies\.md/,
      );
    },
  );
});
