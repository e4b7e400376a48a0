import { fixedSettings } from "../../../components/render/kubernetes/fixedSettings";
import { initConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { DriftCheck } from "../../support/drift";
import { HostToTearDown } from "../../support/hostToTearDown";
import { controlPlane, endpoint, JoiningNode } from "../../support/joiningNode";
import { kubeadmCluster } from "../../support/kubeadmCluster";
import { succeeded } from "../../support/sandbox";
import { keepalived, manifestOf, settingsFile, UserPods } from "../../support/staticPods";

const state = "/var/lib/kubeadm-ha";
const manifest = "/etc/kubernetes/manifests/keepalived.yaml";
const haproxy = (text: string) => ({
  name: "haproxy",
  manifest: manifestOf("haproxy"),
  files: [{ path: "/etc/haproxy/haproxy.cfg", text, mode: "0640" }],
});
const restarted = ["SIGTERM keepalived", "address gone", "start keepalived"];

let host: JoiningNode;
let pods: UserPods;
beforeEach(() => {
  host = new JoiningNode();
  pods = new UserPods(host, "cp2");
});
afterEach(() => host.remove());

function beMember(): void {
  for (const file of ["/etc/kubernetes/kubelet.conf", "/var/lib/kubelet/config.yaml"])
    host.write(file, "");
  host.write(`${state}/joined`, "c1\n");
}
/** Lets the endpoint answer only while this host has the address. */
const servesAlone = () => host.extendStub("curl", "[[ -e /pods/address ]] || exit 7");

describe("a member", () => {
  beforeEach(() => {
    beMember();
    expect(pods.update([keepalived(), haproxy("one")])).toEqual(succeeded);
    expect(pods.events()).toEqual(["start keepalived", "start haproxy"]);
  });

  it("gets its own texts and modes, and a second run restarts nothing", () => {
    expect(host.read(settingsFile)).toBe("priority 100\n192.168.1.21\n192.168.1.23\n");
    const files = [settingsFile, "/etc/haproxy/haproxy.cfg", manifest];
    expect(files.map((file) => host.mode(file))).toEqual(["644", "640", "600"]);
    expect(host.list("/etc/kubernetes/manifests")).toEqual(["haproxy.yaml", "keepalived.yaml"]);
    host.forget();
    expect(pods.update([keepalived(), haproxy("one")])).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
  });

  it("restarts only the pod that has changed, and gives the address up before any other ends", () => {
    expect(pods.update([keepalived("other"), haproxy("one")])).toEqual(succeeded);
    expect(pods.events()).toEqual(restarted);
    expect(pods.update([keepalived("other"), haproxy("two")])).toEqual(succeeded);
    expect(pods.events().slice(0, 3)).toEqual([...restarted.slice(0, 2), "SIGTERM haproxy"]);
  });

  it("returns to its former files if a pod does not stay up", () => {
    const broken = keepalived("crashes");
    broken.files.push({ path: "/etc/keepalived/new.sh", text: "" });
    const { code, stderr } = pods.update([broken]);
    expect(code).toBe(1);
    expect(stderr).toContain(
      "the container kube-system/keepalived-cp2/keepalived of a static pod does not stay up",
    );
    expect(host.list("/etc/keepalived")).toEqual(["keepalived.conf"]);
    expect(pods.events().slice(-2)).toEqual(["start keepalived", "start haproxy"]);
    expect(pods.update([keepalived(), haproxy("one")])).toEqual(succeeded);
    expect(pods.events()).toEqual([]);
  });

  it("still returns to them in the run after an interruption", () => {
    host.extendStub(
      "ctr",
      "[[ ! -e /kill ]] || ! grep -q crashes /etc/keepalived/* || { rm /kill; kill -9 $(</run/kubeadm-ha/lock); }",
    );
    host.write("/kill", "");
    expect(pods.update([keepalived("crashes")]).code).not.toBe(0);
    expect(host.read(settingsFile)).toBe("crashes");
    expect(pods.update([keepalived("crashes")]).stderr).toContain(
      "has its previous static pods back",
    );
    expect(host.read(settingsFile)).toMatch(/^priority 100/);
  });

  it("removes pods with their files, unless the endpoint ends with them", () => {
    servesAlone();
    expect(pods.update([]).stderr).toContain(`the API does not answer at ${endpoint} with the new`);
    expect(host.has("/pods/address")).toBe(true);
    expect(pods.update([keepalived()])).toEqual(succeeded);
    expect([host.list("/etc/haproxy"), host.has("/pods/haproxy.runs")]).toEqual([[], false]);
  });

  it("reports manual changes to `drift`, without the text of a file that has a secret", () => {
    const secret = {
      ...keepalived(),
      files: [{ path: settingsFile, mode: "0644", text: "{{secret.a}}" }],
    };
    expect(pods.update([secret, haproxy("one\n")], { a: "hidden" })).toEqual(succeeded);
    const drift = new DriftCheck(host, "cp2", "control-plane");
    expect(drift.differences("static-pods")).toEqual([]);
    host.write(settingsFile, "hidden too");
    host.write("/etc/haproxy/haproxy.cfg", "two\n");
    host.delete(manifest);
    expect(
      drift
        .answer()
        .baselines.get("static-pods")
        ?.map(({ name, diff }) => [name, diff]),
    ).toEqual([
      ["/etc/haproxy/haproxy.cfg", expect.stringContaining("-one\n+two")],
      [settingsFile, undefined],
      [manifest, undefined],
    ]);
    expect(pods.update([secret, haproxy("one\n")], { a: "hidden" })).toEqual(succeeded);
    expect(drift.differences("static-pods")).toEqual([]);
    expect(host.read("/stubs/calls")).not.toMatch(/hidden|aGlkZGVu/);
  });

  it("gives its address up when it leaves, and gets it back if the stack file is set back", () => {
    expect(host.step("leave", { HOST_NAME: "cp2", ENDPOINT: endpoint })).toEqual(succeeded);
    expect(pods.events()).toEqual(["SIGTERM keepalived", "address gone"]);
    expect(host.has(manifest)).toBe(false);
    expect(pods.update([keepalived(), haproxy("one")])).toEqual(succeeded);
    expect(pods.events()).toEqual(["start keepalived"]);
  });

  it("keeps its address if no other control plane takes it", () => {
    servesAlone();
    const { stderr } = host.step("leave", { HOST_NAME: "cp2", ENDPOINT: endpoint });
    expect(stderr).toContain("no other control plane takes over the endpoint");
    expect(pods.events()).toEqual(restarted);
  });

  it("gives its address up while another control plane is restored", () => {
    host.write(`${state}/marker`, "cluster=c1\nname=cp2\nrole=control-plane\n");
    const parameters = { HOST_NAME: "cp2", RESTORE: "r1", MEMBERS: "cp2 192.168.1.22\n" };
    host.write("/etc/kubernetes/manifests/kube-apiserver.yaml", "");
    expect(host.step("stop-etcd", parameters, "control-plane")).toEqual(succeeded);
    expect(pods.update([keepalived(), haproxy("one")])).toEqual(succeeded);
    expect(pods.events()).toEqual(["SIGTERM keepalived", "address gone"]);

    host.etcd.add("cp2", controlPlane.ADDRESS);
    host.cluster.addNode("cp2");
    host.stub("kubelet", "echo Kubernetes v1.37.2");
    expect(host.join({ ...controlPlane, ONLY_RETURN: "yes" })).toEqual(succeeded);
    expect(host.has(manifest)).toBe(true);
  });

  it("restarts the pods that mount admin.conf when that has changed since their start", () => {
    const volumes = "  volumes: [{ name: a, hostPath: { path: /etc/kubernetes/admin.conf } }]\n";
    pods.update([
      { ...keepalived(), manifest: manifestOf("keepalived", "a:1", volumes) },
      haproxy("one"),
    ]);
    pods.events();
    const id = host.read("/pods/keepalived.runs")?.trim();
    host.write(`/run/containerd/io.containerd.runtime.v2.task/k8s.io/${id}/config.json`, "");
    const changedAt = (time: string) =>
      host.bash(
        `STEP=test; touch -d '${time}' /etc/kubernetes/admin.conf; restart_with_renewed_certificates`,
      );
    expect(changedAt("1 hour ago")).toEqual(succeeded);
    expect(pods.events()).toEqual([]);
    expect(changedAt("1 minute")).toEqual(succeeded);
    expect(pods.events()).toEqual(["SIGTERM keepalived", "start keepalived"]);
  });
});

it("a host that was taken over keeps its running pod, and a file of its own returns when the pod is removed", () => {
  beMember();
  host.write(manifest, manifestOf("keepalived"));
  host.write(settingsFile, "same");
  host.write("/etc/haproxy/haproxy.cfg", "the package's");
  expect(pods.update([keepalived("same")])).toEqual(succeeded);
  expect(host.calls()).toEqual([]);
  expect(pods.update([keepalived("same"), haproxy("ours")])).toEqual(succeeded);
  expect(pods.update([])).toEqual(succeeded);
  expect(host.read("/etc/haproxy/haproxy.cfg")).toBe("the package's");
  expect([host.list("/etc/keepalived"), host.list("/etc/kubernetes/manifests")]).toEqual([[], []]);
});

describe("a host that is no member", () => {
  beforeEach(() => {
    expect(pods.update([keepalived()])).toEqual(succeeded);
    expect(host.has(manifest)).toBe(false);
  });

  it("starts the pods after its join, and again when it has to join once more", () => {
    host.extendStub("kubeadm", "[[ $1 != join && $1 != reset ]] || echo $1 >>/pods/events");
    expect(host.join(controlPlane)).toMatchObject({ code: 0, stderr: "" });
    expect(pods.events()).toEqual(["join", "start keepalived"]);

    host.delete("/cluster/nodes/cp2");
    host.write(`${state}/join.conf`, "the join credential\n");
    // kubeadm starts the kubelet.
    host.extendStub("kubeadm", "[[ $1 != join ]] || rm /pods/stopped");
    expect(host.join(controlPlane)).toMatchObject({ code: 0, stderr: "" });
    expect(pods.events()).toEqual([...restarted.slice(0, 2), "reset", "join", "start keepalived"]);
  });

  it("fails its join if a pod does not run there", () => {
    pods.update([keepalived("crashes")]);
    expect(host.join(controlPlane).stderr).toContain("or this host's staticPodValues");
  });

  it("has the pods, and rights for admin.conf, while `kubeadm init` runs", () => {
    host.cluster.stopsAnswering(endpoint);
    host.stub("systemd-run", "mkdir -p /var/lib/etcd/member");
    host.extendStub(
      "kubectl",
      `[[ $* != *clusterrolebinding*early-admins* ]] || { touch /rights; exit 0; }`,
    );
    host.extendStub(
      "kubeadm",
      `[[ $1 != init ]] || { until [[ -e /rights ]]; do /usr/bin/sleep 0.1; done; [[ -f ${manifest} ]] || exit 1; }`,
    );
    const outcome = host.step("init", {
      ...{ HOST_NAME: "cp2", ADDRESS: controlPlane.ADDRESS, CLUSTER_ID: "c1", ENDPOINT: endpoint },
      SETTINGS: fixedSettings(kubeadmCluster(), "stacked"),
      KUBEADM_CONFIG: initConfiguration(kubeadmCluster(), {
        name: "cp2",
        address: controlPlane.ADDRESS,
      }),
      ...{ BALANCER: "existing", EXISTS: "", ETCD_TOPOLOGY: "stacked" },
    } as const);
    expect(outcome).toEqual(succeeded);
    expect(host.calls("kubectl").filter((call) => call.includes("early-admins"))).toEqual([
      expect.stringContaining(`super-admin.conf --server https://${controlPlane.ADDRESS}:6443`),
      "kubectl delete clusterrolebinding kubeadm-ha:early-admins --ignore-not-found",
    ]);
  });
});

it.each([true, false])(
  "the teardown removes the address and the files; containerd answers: %s",
  (answers) => {
    const leaving = new HostToTearDown();
    try {
      leaving.makeControlPlane();
      leaving.stub("curl");
      leaving.write("/etc/kubernetes/kubelet.conf", "");
      leaving.write(`${state}/joined`, "c1\n");
      const own = new UserPods(leaving, "cp1");
      expect(own.update([keepalived()])).toEqual(succeeded);
      if (!answers) leaving.stub("ctr", "[[ $* != *pod.name* ]]");
      expect(leaving.teardown()).toEqual(succeeded);
      expect(own.events().slice(1)).toEqual(restarted.slice(answers ? 0 : 1, 2));
      expect(leaving.has("/etc/keepalived")).toBe(false);
    } finally {
      leaving.remove();
    }
  },
);
