import { RunningNode } from "../../support/runningNode";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: RunningNode;
beforeEach(() => (host = new RunningNode("w1", "192.168.1.101")));
afterEach(() => host.remove());

const update = (version = "1.37.2", kubeletArguments = "", CLIENT_ENVIRONMENT = ""): Outcome =>
  host.step("update-worker", {
    HOST_NAME: "w1",
    KUBERNETES_VERSION: version,
    KUBELET_ARGUMENTS: kubeletArguments,
    DRAIN_SECONDS: "20",
    CONTAINERD_PACKAGE: "containerd",
    OPEN_FILES: "1048576",
    CLIENT_ENVIRONMENT,
  });
const config = "/var/lib/kubelet/config.yaml";

it("tells a worker whose Node was deleted how to join again", () => {
  host.cluster.deleteNode("w1");
  // The kubelet runs already.
  host.extendStub("systemctl", '[[ $* != "start kubelet" ]] || exit 0');
  expect(update().stderr).toBe(
    "w1: update-worker: this host has no Node in the cluster\n" +
      "  fix: run `kubeadm-ha repair w1`, then run `pulumi up` again\n",
  );
});

it("the kubelet gets the environment of failover: fast and loses it, with one restart each", () => {
  const pings = "HTTP2_READ_IDLE_TIMEOUT_SECONDS=3\nHTTP2_PING_TIMEOUT_SECONDS=4\n";
  for (const [environment, restarts] of [
    [pings, 1],
    [pings, 1],
    ["", 2],
  ] as const) {
    expect(update("1.37.2", "", environment.trim())).toEqual(succeeded);
    expect(host.read("/etc/default/kubelet")).toBe(
      `# Written by kubeadm-ha.\nKUBELET_EXTRA_ARGS=\n${environment}`,
    );
    expect([host.kubeletRestarts(), host.drains()]).toEqual([restarts, 0]);
  }
});

it.each([
  ["is waited for", "", ""],
  [
    "is set back before failover: fast evicts its pods",
    "HTTP2_PING_TIMEOUT_SECONDS=4",
    "the kubelet does not reach the API",
  ],
])("a kubelet that needs a minute to reach the API %s", (_, environment, error) => {
  expect(update("1.37.2", "", environment)).toEqual(succeeded);
  host.cluster.setLease("w1", new Date());
  host.write("/cluster/kubelet-config", "maxPods: 200\n");
  // Each look at the Lease takes ten seconds in the sandbox.
  host.extendStub(
    "kubectl",
    `if [[ $* == *" get lease "* ]] && grep -q maxPods /host/kubelet && mkdir /tmp/slow 2>/dev/null; then echo 7 >/cluster/alive/w1; fi`,
  );
  const { code, stderr } = update("1.37.2", "", environment);
  expect([code, stderr]).toEqual(error ? [1, expect.stringContaining(error)] : [0, ""]);
  expect(host.read(config)?.includes("maxPods")).toBe(!error);
});

describe("the kubelet's settings", () => {
  it("restart it only if they changed", () => {
    expect(update()).toEqual(succeeded);
    expect(host.kubeletRestarts()).toBe(0);
    host.write("/cluster/kubelet-config", "maxPods: 200\n");
    expect(update()).toEqual(succeeded);
    expect(host.kubeletRestarts()).toBe(1);
    expect(host.read(config)).toBe("maxPods: 200\n");
    expect(host.drains()).toBe(0);
    expect(host.list("/etc/kubernetes/tmp")).toEqual([]);
  });

  it.each([
    ["broken: invalid maxPods", "kubelet does not stay up: E1218 invalid maxPods"],
    ["late: it has ended", "kubelet does not stay up: E1218 it has ended"],
    [
      "pressure: kubelet has disk pressure",
      "takes no new pods: DiskPressure=True (kubelet has disk",
    ],
    ["unreachable: tls: internal error", "does not reach the kubelet: tls: internal error"],
    ["maxPods: 1", "no room for another pod"],
  ])("that the node does not work with are replaced by the former ones: %s", (setting, error) => {
    host.write("/cluster/kubelet-config", `${setting}\n`);
    const { code, stderr } = update();
    expect(code).toBe(1);
    expect(stderr).toMatch(/^w1: update-worker: the node does not work with the new settings: /);
    expect(stderr).toContain(error);
    expect(stderr).toContain("this node has its previous settings back");
    expect(host.read(config)).toBe("cgroupDriver: systemd\n");
    expect(host.kubeletRestarts()).toBe(2);
    expect(host.has("/etc/kubernetes/manifests/kubeadm-ha-probe.yaml")).toBe(false);
  });

  describe("whose fault only shows after the test pod has passed", () => {
    it.each([
      ["touch /host/crashes", "kubelet does not stay up"],
      ["echo 'pressure: little room' >>/host/kubelet", "DiskPressure=True (little room)"],
      ["echo 'Failed shop/db b Evicted' >/cluster/own-pods", "has ended a pod that ran before"],
    ])("are rolled back too: %s", (fault, error) => {
      host.write("/cluster/own-pods", "Running shop/db b \n");
      host.write("/cluster/kubelet-config", "maxPods: 200\n");
      host.extendStub(
        "kubectl",
        `if [[ $* == *' logs '* && ! -e /once ]]; then touch /once; ${fault}; fi`,
      );
      expect(update().stderr).toContain(error);
      expect(host.read(config)).toBe("cgroupDriver: systemd\n");
    });
  });

  describe("with a policy that refuses the API's copy of the test pod", () => {
    /** @param pattern what the policy does not like in the pod's manifest. */
    const refuses = (pattern: string, answer: string): void => {
      const manifest = "/etc/kubernetes/manifests/kubeadm-ha-probe.yaml";
      host.extendStub(
        "kubectl",
        `if [[ $* == *podIP* ]] && grep -q ${pattern} ${manifest}; then exit; fi`,
      );
      host.write(
        "/journal",
        `E1227 1 kubelet.go:1] "Failed creating a mirror pod" err=<\n\t${answer}\n > pod="kube-system/kubeadm-ha-probe-w1"\n`,
      );
      host.stub("journalctl", "cat /journal");
      host.write("/cluster/kubelet-config", "maxPods: 200\n");
    };
    const denied = 'admission webhook "kyverno" denied the request:\n\n\trequire-team: no label';

    it("stay if containerd runs the pod, and the rest is not checked", () => {
      refuses("pause", denied);
      host.extendStub(
        "ctr",
        'case $* in *probe-w1) echo probe; exit ;; *"tasks ls") echo probe 7 RUNNING ;; esac',
      );
      const { code, stdout } = update();
      expect(code).toBe(0);
      expect(stdout).toMatch(
        /not checked: a new pod's network.*"kyverno" denied the request: require-team/,
      );
      expect(host.read(config)).toBe("maxPods: 200\n");
    });

    it("are taken back if containerd does not run it", () => {
      refuses("pause", denied);
      host.extendStub("ctr", "[[ $* != *probe-w1 ]] || exit 0");
      expect(update().stderr).toContain("a new pod does not start");
    });

    it("are proved with the defaults of a LimitRange", () => {
      refuses("limits", "minimum cpu usage per Container is 50m, but request is 0");
      expect(update()).toEqual(succeeded);
    });
  });

  it("are taken back if the kubelet ends pods that ran, and not for those that had failed before", () => {
    host.write("/cluster/own-pods", "Failed shop/old a OutOfcpu\nRunning shop/db b \n");
    host.write("/cluster/kubelet-config", "maxPods: 200\n");
    expect(update()).toEqual(succeeded);
    host.write("/cluster/kubelet-config", "maxPods: 300\n");
    host.extendStub(
      "systemctl",
      "[[ $1 != restart ]] || echo 'Failed shop/db b OutOfcpu' >/cluster/own-pods",
    );
    expect(update().stderr).toContain("has ended a pod that ran before: shop/db OutOfcpu\n  fix");
  });

  it("stay in an emergency, although the kubelet ends a pod", () => {
    host.write("/cluster/own-pods", "Running shop/db b \n");
    host.write("/cluster/nodes/w1/kubeadm-ha-turn", '{"kind":"restart","emergency":true}');
    host.write("/cluster/kubelet-config", "maxPods: 300\n");
    host.extendStub(
      "systemctl",
      "[[ $1 != restart ]] || echo 'Failed shop/db b OutOfcpu' >/cluster/own-pods",
    );
    expect([update(), host.kubeletRestarts()]).toEqual([succeeded, 1]);
  });

  it.each([
    ["whatever the reason", "Failed shop/db old-db NodeAffinity", "before: shop/db NodeAffinity\n"],
    ["but not at its own deadline", "Failed shop/db old-db DeadlineExceeded", /^$/],
    ["but not if its container has failed", "Failed shop/db old-db ", /^$/],
    ["but not for a new pod with its name", "Failed shop/db new-db OutOfcpu", /^$/],
  ])("are taken back if the kubelet ends a pod, %s", (_, pod, error) => {
    host.write("/cluster/kubelet-config", "maxPods: 200\n");
    host.extendStub("systemctl", `[[ $1 != restart ]] || echo '${pod}' >/cluster/own-pods`);
    expect(update().stderr).toMatch(error);
  });

  it("reach a node that was full before, where a test pod would displace one of the user's", () => {
    host.write("/host/kubelet", "maxPods: 1\n");
    host.write("/cluster/kubelet-config", "maxPods: 1\nother: 1\n");
    expect(update()).toEqual(succeeded);
    expect(host.has("/etc/kubernetes/manifests")).toBe(false);
  });

  it("say so if the node does not work with the former ones either", () => {
    host.write(config, "broken: the disk has failed\n");
    host.write("/cluster/kubelet-config", "broken: too\n");
    expect(update().stderr).toMatch(/E1218 too\n.*nor with its previous .*the disk has failed/);
  });

  it("reach it in the next run if this one was killed before the restart", () => {
    host.write("/cluster/kubelet-config", "maxPods: 200\n");
    host.killAfter("kubeadm", "phase kubelet-config");
    expect(update().code).toBe(137);
    expect(host.kubeletRestarts()).toBe(0);
    expect(update()).toEqual(succeeded);
    expect(host.kubeletRestarts()).toBe(1);
    expect(update()).toEqual(succeeded);
    expect(host.kubeletRestarts()).toBe(1);
  });
});

describe("another policy of the CPU manager", () => {
  const policy = "cpuManagerPolicy: static\n";
  const checkpoint = (): string | undefined => host.read("/var/lib/kubelet/cpu_manager_state");

  it("drains the node with a kubelet that runs, and starts without the checkpoint", () => {
    host.extendStub("kubectl", "[[ $* != */eviction* || ! -e /host/crashes ]] || exit 1");
    host.write("/cluster/kubelet-config", policy);
    expect(update()).toEqual(succeeded);
    expect(host.drains()).toBe(1);
    expect([host.read(config), checkpoint(), host.isCordoned()]).toEqual([
      policy,
      "static\n",
      false,
    ]);
  });

  it("is taken back with its checkpoint if the node does not work then", () => {
    host.write("/cluster/kubelet-config", `${policy}late: it has ended\n`);
    expect(update().stderr).toMatch(/E1218 it has ended\n.*previous settings back/);
    expect([checkpoint(), host.isCordoned(), host.has("/host/crashes")]).toEqual([
      "\n",
      false,
      false,
    ]);
  });

  it("leaves the node working as it was if it cannot be drained", () => {
    host.cluster.applications.refuseEviction("db-0");
    host.write("/cluster/kubelet-config", policy);
    expect(update().stderr).toContain("w1 could not be drained");
    expect([checkpoint(), host.isCordoned(), host.has("/host/crashes")]).toEqual([
      "\n",
      false,
      false,
    ]);
  });
});

describe("containerd's settings", () => {
  const wanted = "/var/lib/kubeadm-ha/containerd-wanted.toml";
  const file = "/etc/containerd/config.toml";

  it("restart it once, and it is not restarted for those of the kubelet", () => {
    host.write(wanted, "other = 1\n");
    expect(update()).toEqual(succeeded);
    expect(host.read("/host/containerd")).toBe("other = 1\n");
    host.write("/cluster/kubelet-config", "maxPods: 200\n");
    expect(update()).toEqual(succeeded);
    expect(host.calls().filter((call) => call === "systemctl restart containerd")).toHaveLength(1);
  });

  it("reach the kubelet only when containerd has loaded its containers", () => {
    host.write(wanted, "other = 1\n");
    host.extendStub(
      "curl",
      `if [[ $* == *containerd.sock* ]]; then
        if (($(grep -c containerd.sock /stubs/calls) < 3)); then echo "grpc-message: server is not initialized yet"; fi
        exit
      fi`,
    );
    expect(update()).toEqual(succeeded);
    const calls = host.calls().filter((call) => /RuntimeService|restart kubelet/.test(call));
    expect(calls.map((call) => call.split(" ")[0])).toEqual(["curl", "curl", "curl", "systemctl"]);
  });

  it.each([
    ["broken", "containerd does not serve the kubelet"],
    ["no_network", "a new pod does not start"],
  ])("that the node does not work with are replaced by the former ones: %s", (setting, error) => {
    const before = host.read(file);
    host.write(wanted, `${setting} = true\n`);
    expect(update().stderr).toMatch(new RegExp(`${error}.*\n.*previous settings back`));
    expect([host.read(file), host.read("/host/containerd")]).toEqual([before, before]);
  });
});

describe("the user's arguments of the kubelet", () => {
  const file = "/etc/default/kubelet";

  it("restart it only if they changed, and can be removed", () => {
    host.write(file, "KUBELET_EXTRA_ARGS=--v=2\n");
    expect(update()).toEqual(succeeded);
    expect(host.read(file)).toBe("KUBELET_EXTRA_ARGS=--v=2\n");
    expect(host.kubeletRestarts()).toBe(0);
    for (const [args, restarts] of [
      ["--cloud-provider=external", 1],
      ["--cloud-provider=external", 1],
      ["", 2],
    ] as const) {
      expect(update(undefined, args)).toEqual(succeeded);
      expect(host.read(file)).toContain(`KUBELET_EXTRA_ARGS=${args}\n`);
      expect(host.kubeletRestarts()).toBe(restarts);
    }
    expect(host.read(`${file}.before-kubeadm-ha`)).toBe("KUBELET_EXTRA_ARGS=--v=2\n");
  });

  it("that it does not work with are replaced by the former ones", () => {
    expect(update(undefined, "--broken=red").stderr).toContain(
      "this node has its previous settings",
    );
    expect(host.read(file)).toBe("");
  });

  it("reach it in the next run if this one was killed before the restart", () => {
    host.killAfter("kubeadm", "phase kubelet-config");
    expect(update(undefined, "--v=4").code).toBe(137);
    expect(update(undefined, "--v=4")).toEqual(succeeded);
    expect(host.kubeletRestarts()).toBe(1);
  });
});

describe("a new version of the kubelet", () => {
  it("is installed from the downloaded packages, and needs no drain as a patch", () => {
    host.download("1.37.3");
    expect(update("1.37.3")).toEqual(succeeded);
    expect(host.version()).toBe("v1.37.3");
    expect(host.drains()).toBe(0);
    expect(host.calls("kubeadm")).toEqual([
      "kubeadm upgrade node --help",
      "kubeadm upgrade node --skip-phases=preflight,control-plane,addon",
    ]);
    expect(host.has("/var/lib/kubeadm-ha/kubelet-packages")).toBe(false);
  });

  it("fails before anything has changed if the packages are not there", () => {
    const { code, stderr } = update("1.37.3");
    expect(code).toBe(1);
    expect(stderr).toContain("the packages of the kubelet 1.37.3 are missing");
    expect(host.calls("kubeadm")).toEqual([]);
  });

  it("that does not start is reported with its own error", () => {
    host.download("1.37.3");
    host.write("/cluster/kubelet-config", "broken: unknown flag\n");
    expect(update("1.37.3").stderr).toMatch(/with the kubelet 1.37.3: .* E1218 unknown flag\n/);
  });

  it.each(["1.37.2", "1.37.14"])(
    "that does not work gives way to the former one, and that to %s",
    (next) => {
      host.download("1.37.13");
      expect(update("1.37.13").stderr).toContain("this node has its previous settings back");
      expect([host.version(), host.has("/host/crashes")]).toEqual(["v1.37.2", false]);
      host.delete("/var/lib/kubeadm-ha/kubelet-packages");
      host.download(next);
      expect(update(next)).toEqual(succeeded);
      expect([host.version(), host.read("/host/packages/kubelet")]).toEqual([
        `v${next}`,
        `${next}\n`,
      ]);
      expect(host.list("/etc/systemd/system/kubelet.service.d")).toEqual([]);
    },
  );

  it("loses the flag that only kubeadm 1.35 would remove", () => {
    const flags = "/var/lib/kubelet/kubeadm-flags.env";
    host.cluster.addNode("w1", { version: "1.34.3" });
    host.write(
      flags,
      'KUBELET_KUBEADM_ARGS="--node-ip=192.168.1.101 --pod-infra-container-image=r/pause:3.10"\n',
    );
    host.download("1.37.3");
    expect(update("1.37.3")).toEqual(succeeded);
    expect(host.read(flags)).toBe('KUBELET_KUBEADM_ARGS="--node-ip=192.168.1.101"\n');
  });
});

describe("a new minor version", () => {
  beforeEach(() => host.download("1.38.0"));

  it("drains the node first, which then takes pods again", () => {
    expect(update("1.38.0")).toEqual(succeeded);
    expect(host.drains()).toBe(1);
    const calls = host.calls().filter((call) => /eviction|^apt-get .* install /.test(call));
    expect(calls[0]).toContain("/eviction");
    expect(host.version()).toBe("v1.38.0");
    expect(host.isCordoned()).toBe(false);
  });

  it("does not drain a node again that its turn has drained, and leaves the wait to that turn", () => {
    const turn = { by: "pulumi up", since: 1, ready: { "shop/Deployment.apps/db": 1 } };
    host.cluster.cordon("w1");
    host.cluster.annotate("w1", "turn", { ...turn, kind: "drain", cordon: true, drained: true });
    expect(update("1.38.0")).toEqual(succeeded);
    expect([host.drains(), host.isCordoned()]).toEqual([0, false]);
    expect(host.cluster.turn("w1")).toEqual({ ...turn, kind: "returned" });
  });

  it("does not drain a node whose turn has found that an application would be interrupted", () => {
    host.cluster.annotate("w1", "turn", { kind: "restart", undrainable: ["shop/db"] });
    expect(update("1.38.0").stderr).toMatch(/cannot take now: shop\/db\n {2}fix: .*mayInterrupt/);
    expect([host.drains(), host.isCordoned(), host.version()]).toEqual([0, false, "v1.37.2"]);
  });

  it("does not wait for a pod that is stuck in Terminating", () => {
    host.cluster.applications.setPod("db-9", "w1", "stuck");
    expect(update("1.38.0")).toEqual(succeeded);
    expect(host.version()).toBe("v1.38.0");
  });

  it("ends the cordon that an earlier release has recorded in a file", () => {
    host.cluster.cordon("w1");
    host.write("/var/lib/kubeadm-ha/cordoned", "yes\n");
    expect(update("1.38.0")).toEqual(succeeded);
    expect([host.isCordoned(), host.has("/var/lib/kubeadm-ha/cordoned")]).toEqual([false, false]);
    expect(host.cluster.turn("w1")).toBeUndefined();
  });

  it("evicts no pod of a DaemonSet and no static one, and retries a refused eviction and uncordon", () => {
    const { applications } = host.cluster;
    applications.add("agent", ["w1"], { kind: "DaemonSet" });
    applications.add("static", ["w1"], { kind: "Node" });
    applications.refuseEviction("db-0", "Error from server (Forbidden): not yet", 1);
    host.extendStub(
      "kubectl",
      `if [[ $* == *'"unschedulable":null'* ]] && mkdir /refused 2>/dev/null; then exit 1; fi`,
    );
    expect(update("1.38.0")).toEqual(succeeded);
    expect([applications.evicted(), host.drains()]).toEqual([["db-0"], 2]);
    expect([host.has("/refused"), host.isCordoned()]).toEqual([true, false]);
  });

  it("leaves a node unschedulable that the user has made so", () => {
    host.write("/cluster/nodes/w1/cordoned", "");
    expect(update("1.38.0")).toEqual(succeeded);
    expect(host.version()).toBe("v1.38.0");
    expect(host.isCordoned()).toBe(true);
  });

  it.each([
    ["the drain", "kubectl", "/eviction"],
    ["the installation", "apt-get", " install "],
    ["the restart", "systemctl", "restart kubelet"],
  ])("ends our own cordon also if the step was killed after %s", (_, program, call) => {
    host.killAfter(program, call);
    expect(update("1.38.0").code).toBe(137);
    expect(host.isCordoned()).toBe(true);
    expect(update("1.38.0")).toEqual(succeeded);
    expect(host.version()).toBe("v1.38.0");
    expect(host.isCordoned()).toBe(false);
  });
});

describe("a drain that fails", () => {
  beforeEach(() => {
    host.download("1.38.0");
    host.cluster.applications.addBudget("db-budget", { matchLabels: { app: "db" } });
    host.cluster.applications.refuseEviction("db-0");
  });

  it("leaves the node as it was, and names the pod and its budget", () => {
    const { code, stderr } = update("1.38.0");
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^w1: update-worker: w1 could not be drained in 20 s:\n {4}shop\/db-0: the eviction is refused by the PodDisruptionBudget db-budget\n {2}fix: [^\n]*\n$/,
    );
    expect(host.isCordoned()).toBe(false);
    expect(host.version()).toBe("v1.37.2");
    expect(host.calls("apt-get")).toEqual([]);
  });

  it("ends our own cordon of an interrupted run, too, and no other", () => {
    host.killAfter("kubectl", "/eviction");
    update("1.38.0");
    expect(host.isCordoned()).toBe(true);
    expect(update("1.38.0").code).toBe(1);
    expect(host.isCordoned()).toBe(false);
    host.write("/cluster/nodes/w1/cordoned", "");
    expect(update("1.38.0").code).toBe(1);
    expect(host.isCordoned()).toBe(true);
  });
});
