import { argument, RunningControlPlane } from "../../support/runningControlPlane";
import { succeeded } from "../../support/sandbox";

let host: RunningControlPlane;
beforeEach(() => (host = new RunningControlPlane()));
afterEach(() => host.remove());

const good = argument("scheduler", "v", "4");
/** The fake component logs this value, and does not work. */
const bad = argument("scheduler", "broken", "unknown flag: --colour");
const runs = (name: string): boolean =>
  host.has("/host/kubelet") && host.read(`/host/pods/${name}`) === host.manifest(name);
const expectNothingLeft = (): void => {
  expect(host.list("/etc/kubernetes/manifests")).toHaveLength(4);
  const left = host.list("/var/lib/kubeadm-ha").filter((name) => name.startsWith("former"));
  expect(left).toEqual([]);
};

it("a key that kubeadm does not know changes nothing", () => {
  const before = host.read("/cluster/kubelet-config");
  const { code, stderr } = host.update({ ...good, kubelet: { noSuchKey: 1 } });
  expect(code).toBe(1);
  expect(stderr).toMatch(/kubeadm rejects the settings:\n.*unknown field "noSuchKey"/);
  expect(host.started()).toEqual([]);
  expect(host.read("/cluster/kubelet-config")).toBe(before);
});

describe("settings that a component does not work with", () => {
  it("are replaced by the former ones; the message has the component's own error", () => {
    const before = host.manifest("kube-scheduler");
    const { code, stderr } = host.update(bad);
    expect(code).toBe(1);
    expect(stderr).toBe(
      "cp1: update-control-plane: kube-scheduler does not work with the new settings: Error: unknown flag: --colour\n" +
        "  fix: correct kubernetes in the stack file, or this node's own settings, then run `pulumi up` again; " +
        "this control plane node has its previous settings back, and the next ones were not changed\n",
    );
    expect(host.manifest("kube-scheduler")).toBe(before);
    expect(runs("kube-scheduler")).toBe(true);
    expect(host.started()).toEqual(["kube-scheduler", "kube-scheduler"]);
    expectNothingLeft();
    // Nodes that join later would get these settings.
    expect(host.read("/cluster/kubeadm-config")).not.toContain("broken");
  });

  it("are reported with the kubelet's error if the component never started", () => {
    const log = "/var/log/pods/kube-system_kube-scheduler-cp1_old/kube-scheduler/0.log";
    host.write(log, "2026-12-18T00:00:00Z stderr F E1218 the former one has ended\n");
    host.stub("journalctl", `echo 'E1218 no such folder" pod="kube-system/kube-scheduler-cp1"'`);
    host.extendStub("curl", "rm -rf /var/log/pods/*_uid");
    expect(host.update(bad).stderr).toContain("with the new settings: E1218 no such folder");
  });

  it.each([
    ["scheduler", "idle", "kube-scheduler", "the scheduler places no new pod"],
    [
      "controllerManager",
      "idle",
      "kube-controller-manager",
      "the controller manager creates no pod",
    ],
    ["scheduler", "flaps", "kube-scheduler", "it does not stay up"],
  ])("are also those with which it answers: %s --%s", (part, flag, name, error) => {
    const before = host.manifest(name);
    const { stderr } = host.update(argument(part, flag, "true"));
    expect(stderr).toContain(`${name} does not work with the new settings: ${error}`);
    expect(host.manifest(name)).toBe(before);
    expectNothingLeft();
  });

  it("are not assumed in a cluster that did not work before: they may be its repair", () => {
    host.cluster.breaks("scheduler");
    expect(host.update(good)).toEqual(succeeded);
  });

  it("are not assumed if a policy refused the test pods before, too", () => {
    host.cluster.breaks("write", "exceeded quota: none");
    expect(host.update(good)).toEqual(succeeded);
    expect(host.read("/stubs/calls")).toMatch(/not checked: the scheduler.*exceeded quota: none/);
  });

  it("are also those with which admission begins to refuse the test pods", () => {
    const refuse = "echo 'violates PodSecurity' >/cluster/faults/write";
    host.extendStub(
      "systemctl",
      `if [[ $1 == stop ]]; then mkdir -p /cluster/faults; ${refuse}; fi`,
    );
    expect(host.update(good).stderr).toContain(
      "with the new settings: admission refuses the test pods",
    );
    expectNothingLeft();
  });

  it("take the others with them: all that have changed go back together", () => {
    const { cluster: scheduler } = good;
    const { cluster: etcd } = argument("etcd", "broken", "bad value");
    const { stderr } = host.update({ cluster: { ...scheduler, ...etcd } });
    expect(stderr).toContain("etcd does not work with the new settings: Error: bad value\n");
    expect(host.manifest("kube-scheduler")).not.toContain("--v=4");
    expect(host.etcd.voters()).toEqual(["cp1", "cp2", "cp3"]);
    expectNothingLeft();
  });

  it("leave an etcd that works as it is: an older one may not be able to read its data", () => {
    const { cluster: etcd } = argument("etcd", "heartbeat-interval", "200");
    expect(host.update({ cluster: { ...bad.cluster, ...etcd } }).code).toBe(1);
    expect(host.manifest("etcd")).toContain("--heartbeat-interval=200\n");
    expect(host.manifest("kube-scheduler")).not.toContain("--broken");
    expectNothingLeft();
  });

  it("can be corrected, also if the former ones do not work any more", () => {
    host.write(
      "/etc/kubernetes/manifests/kube-scheduler.yaml",
      `${host.manifest("kube-scheduler")}    - --broken=the disk is full\n`,
    );
    expect(host.update(bad).stderr).toContain(
      "kube-scheduler does not work, neither with the new settings nor with the previous ones: Error: ",
    );
    expect(host.update(good)).toEqual(succeeded);
    expect(runs("kube-scheduler")).toBe(true);
    expectNothingLeft();
  });
});

describe("the kubelet", () => {
  const recorded = (): string | undefined => host.read("/cluster/kubelet-config");

  it("gets its former settings back if the new ones do not work, and no other node gets them", () => {
    const before = recorded();
    const { code, stderr } = host.update({ kubelet: { broken: "maxPods is negative" } });
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^cp1: .*: the node does not work with the new settings: kubelet does not stay up: E1218 maxPods is negative\n.*\n$/,
    );
    expect(host.read("/var/lib/kubelet/config.yaml")).toBe(before);
    expect(recorded()).toBe(before);
  });

  it("is neither drained nor upgraded if the API does not say which version it has", () => {
    const error = "echo 'Error from server: etcdserver: request timed out' >&2; exit 1";
    host.extendStub("kubectl", `if [[ $* == *kubeletVersion* && -e /late ]]; then ${error}; fi`);
    host.extendStub("kubeadm", "if [[ $* == *upload-config* ]]; then touch /late; fi");
    expect(host.update().code).toBe(1);
    expect(host.drains()).toBe(0);
    expect(host.calls("apt-get")).toEqual([]);
  });
});

describe("an update that was killed", () => {
  const moments = [
    ["while it kept the former manifest", "sync", "former-manifests"],
    ["when the kubelet had stopped", "systemctl", "stop kubelet"],
    ["when the container had ended", "ctr", "tasks kill"],
    ["while it wrote the new manifest", "sync", "manifests"],
    ["when the new manifest was there", "mv", "manifests/kube-scheduler.yaml"],
    ["when the kubelet had started again", "systemctl", "stop kubeadm-ha-start-kubelet.timer"],
  ] as const;

  it.each(moments)("%s is finished by the next run", (_, program, call) => {
    host.killAfter(program, call);
    expect(host.update(good).code).toBe(137);
    expect(host.update(good)).toEqual(succeeded);
    expect(host.manifest("kube-scheduler")).toContain("--v=4\n");
    expect(runs("kube-scheduler")).toBe(true);
    expectNothingLeft();
  });

  it.each(moments.slice(-2))(
    "%s goes back in the next run if the settings are bad",
    (_, program, call) => {
      const before = host.manifest("kube-scheduler");
      host.killAfter(program, call);
      expect(host.update(bad).code).toBe(137);
      expect(host.update(bad).stderr).toContain("with the new settings: Error: unknown flag");
      expect(host.manifest("kube-scheduler")).toBe(before);
      expect(runs("kube-scheduler")).toBe(true);
      expectNothingLeft();
    },
  );

  it("leaves the only control plane without an API, which returns with the former settings", () => {
    host.cluster.setRecord("members", "cp1 192.168.1.21 key/1 control-plane");
    host.extendStub(
      "kubectl",
      "[[ -e /cluster/api/192.168.1.21:6443 ]] || { echo 'The connection was refused' >&2; exit 1; }",
    );
    host.killAfter("systemctl", "stop kubeadm-ha-start-kubelet.timer");
    host.update(argument("apiServer", "broken", "unknown flag: --colour"));
    expect(host.update(good)).toEqual(succeeded);
    expect(host.manifest("kube-apiserver")).not.toContain("--broken");
    expect(runs("kube-scheduler")).toBe(true);
    expectNothingLeft();
  });

  it("can be followed by other settings", () => {
    host.killAfter("systemctl", "stop kubeadm-ha-start-kubelet.timer");
    host.update(bad);
    expect(host.update(good)).toEqual(succeeded);
    expect(runs("kube-scheduler")).toBe(true);
    expectNothingLeft();
  });
});
