// Which server the kubelet and the controller manager of a control plane node use with `failover: fast`.
import { argument, RunningControlPlane } from "../../support/runningControlPlane";
import { succeeded, type Outcome } from "../../support/sandbox";

const [balancer, own] = ["192.168.1.9:8443", "192.168.1.21:6443"];
const fast = { FAILOVER_SERVER: balancer };
const chosen = "/var/lib/kubeadm-ha/failover-server";
const components = ["kubelet", "controller-manager"];
const conf = (name: string): string => `/etc/kubernetes/${name}.conf`;

let host: RunningControlPlane;
beforeEach(() => {
  host = new RunningControlPlane();
  host.write("/var/lib/kubeadm-ha/backup.env", "SNAPSHOTS_KEPT=9\nSNAPSHOTS_MIB=99\n");
  host.cluster.answers(balancer);
  for (const name of components) host.write(conf(name), `    server: https://${own}\n`);
});
afterEach(() => host.remove());

/** Lets the node have had the setting for a while. */
function uses(server: string): void {
  host.write(chosen, `${server}\n`);
  for (const name of components) host.write(conf(name), `    server: https://${server}\n`);
}
/** The servers of the kubelet and of the controller manager. */
const servers = () =>
  components.map((name) => /https:..(.*)/.exec(host.read(conf(name)) ?? "")?.[1]);
const move = (FAILOVER_SERVER = balancer, KUBERNETES_VERSION = "1.37.2"): Outcome =>
  host.step("use-load-balancer", {
    HOST_NAME: "cp1",
    ADDRESS: "192.168.1.21",
    KUBERNETES_VERSION,
    FAILOVER_SERVER,
    CONTROL_PLANES: "cp1 cp2 cp3",
  });
const restarts = () => [host.kubeletRestarts(), ...host.started()];

describe("use-load-balancer", () => {
  it("moves both components once, and takes them home when the setting is gone", () => {
    expect([move(), move()]).toEqual([succeeded, succeeded]);
    expect([servers(), host.read(chosen)]).toEqual([[balancer, balancer], `${balancer}\n`]);
    expect(restarts()).toEqual([1, "kube-controller-manager"]);
    expect(move("")).toEqual(succeeded);
    expect([servers(), host.has(chosen)]).toEqual([[own, own], false]);
    expect(restarts()).toEqual([2, "kube-controller-manager", "kube-controller-manager"]);
    host.forget();
    expect([move(""), host.calls()]).toEqual([succeeded, []]);
  });

  it.each([
    ["cp3", "1.36.8", own],
    ["cp3", "1.37.0", balancer],
    ["w1", "1.35.3", balancer],
    // This node is leaving the cluster.
    ["cp4", "1.36.8", balancer],
    ["cp3", "1.a[$(touch /tmp/ran)].2", own],
  ])("with %s down and at %s, both use %s", (name, version, server) => {
    host.cluster.addNode(name, { version, ready: "Unknown" });
    expect(move()).toEqual(succeeded);
    expect([servers(), host.has("/tmp/ran")]).toEqual([[server, server], false]);
  });

  it.each<[string, () => void, string]>([
    [
      "the load balancer does not answer",
      () => host.cluster.stopsAnswering(balancer),
      "does not answer this host",
    ],
    [
      "the Nodes cannot be read",
      () =>
        host.extendStub(
          "kubectl",
          '[[ $* != *" get nodes -l "* ]] || { echo Forbidden >&2; exit 1; }',
        ),
      "Forbidden",
    ],
  ])("changes nothing if %s", (_, damage, message) => {
    damage();
    expect(move()).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
    expect([servers(), host.has(chosen), restarts()]).toEqual([[own, own], false, [0]]);
  });

  it("restarts both in the next run if this one was killed after it has changed their files", () => {
    host.killAfter("ctr", "==kube-controller-manager");
    expect(move().code).toBe(137);
    expect([servers(), restarts()]).toEqual([[balancer, balancer], [0]]);
    expect(move()).toEqual(succeeded);
    expect(restarts()).toEqual([1, "kube-controller-manager"]);
  });
});

describe("an update", () => {
  const apiServer = argument("apiServer", "v", "4");

  it("without the setting leaves the servers and the controller manager alone", () => {
    expect(host.update(apiServer)).toEqual(succeeded);
    expect([servers(), host.has(chosen), host.started()]).toEqual([
      [own, own],
      false,
      ["kube-apiserver"],
    ]);
  });

  it("that switches it on moves both while the kubelet is stopped, which leaves nothing to the later step", () => {
    expect(host.update(apiServer, fast)).toEqual(succeeded);
    expect(servers()).toEqual([balancer, balancer]);
    expect(host.started()).toEqual(["kube-apiserver", "kube-controller-manager"]);
    host.forget();
    expect([move(), restarts()]).toEqual([succeeded, [0]]);
  });

  it("that switches it off keeps the load balancer, because other nodes still have the short timers", () => {
    uses(balancer);
    expect(host.update(apiServer)).toEqual(succeeded);
    expect([servers(), host.started()]).toEqual([[balancer, balancer], ["kube-apiserver"]]);
  });

  it("ends a controller manager together with its only API server", () => {
    uses(own);
    expect(host.update(apiServer, { FAILOVER_SERVER: own })).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-apiserver", "kube-controller-manager"]);
    host.forget();
    const both = { cluster: { ...apiServer.cluster, ...argument("scheduler", "v", "4").cluster } };
    expect(host.update(both, { FAILOVER_SERVER: own })).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
  });

  it("also ends one whose load balancer has no other API server", () => {
    uses(balancer);
    host.extendStub("curl", `[[ $* != *${balancer}* || -e /cluster/api/${own} ]] || exit 7`);
    expect(host.update(apiServer, fast)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-apiserver", "kube-controller-manager"]);
  });

  it("is taken back if the API server refuses the kubelet, which the load balancer would hide", () => {
    uses(balancer);
    const before = host.manifest("kube-apiserver");
    host.extendStub(
      "kubectl",
      `if [[ $* == *"kubelet.conf --server=https://${own} "* ]] && grep -q v=4 /host/pods/kube-apiserver; then echo Unauthorized >&2; exit 1; fi`,
    );
    expect(host.update(apiServer, fast).stderr).toMatch(
      /^cp1: .*the kubelet cannot use it: Unauthorized/,
    );
    expect([host.manifest("kube-apiserver"), servers()]).toEqual([before, [balancer, balancer]]);
  });

  it("renews the node's Lease while the kubelet is stopped", () => {
    uses(balancer);
    const key = btoa("key");
    host.write(
      "/var/lib/kubeadm-ha/admin.conf",
      `    server: https://${balancer}\n    client-certificate-data: ${key}\n    client-key-data: ${key}\n`,
    );
    host.extendStub(
      "systemctl",
      '[[ $* != "is-active -q kubelet" ]] || exec test -e /host/kubelet',
    );
    host.extendStub(
      "curl",
      '[[ $* != *renewTime* ]] || { [[ -e /host/kubelet ]] || echo "$*" >>/tmp/renewed; exec echo {}; }',
    );
    // The API server takes until the second renewal to end.
    host.extendStub(
      "ctr",
      '[[ $* != *" kill "* ]] || for _ in {1..200}; do (($(wc -l </tmp/renewed) < 2)) || break; /usr/bin/sleep 0.1; done',
    );
    host.write("/tmp/renewed", "");
    expect(host.update(apiServer, fast)).toEqual(succeeded);
    const renewal = expect.stringMatching(
      /PATCH .*"renewTime":"\d{4}-\d\d-\d\dT[\d:]{8}\.\d{6}Z".* https:..192.168.1.9:8443\/.*\/kube-node-lease\/leases\/cp1 /,
    );
    expect(host.read("/tmp/renewed")?.split("\n").slice(0, 2)).toEqual([renewal, renewal]);
  });
});

describe("an upgrade", () => {
  const next = { kubernetesVersion: "1.38.0" };
  const settings = { ...fast, CLIENT_ENVIRONMENT: "HTTP2_PING_TIMEOUT_SECONDS=4" };
  beforeEach(() => {
    uses(balancer);
    host.download("1.38.0");
    host.cluster.addNode("cp2", { version: "1.38.0" });
    host.extendStub(
      "kubeadm",
      `[[ $* != "upgrade node --skip"* ]] || sed -i 's|//.*|//${own}|' ${conf("kubelet")}`,
    );
    // What the two components would read if they started now.
    host.extendStub(
      "systemctl",
      `[[ $* != *start\\ kubelet ]] || echo $(</host/packages/kubelet) $(sed 's|.*//||' /etc/kubernetes/{kubelet,controller-manager}.conf) >>/tmp/starts`,
    );
  });

  it("lets no new component reach an older API server, and the old kubelet keep the load balancer", () => {
    expect(host.update(next, settings)).toEqual(succeeded);
    expect(host.read("/tmp/starts")?.trim().split("\n").slice(-2)).toEqual([
      `1.37.2 ${balancer} ${own}`,
      `1.38.0 ${own} ${own}`,
    ]);
    expect([move(balancer, "1.38.0"), servers()]).toEqual([succeeded, [own, own]]);
    host.cluster.addNode("cp3", { version: "1.38.0" });
    expect([move(balancer, "1.38.0"), servers()]).toEqual([succeeded, [balancer, balancer]]);
  });

  it("that was killed while the kubelet was stopped ends in the same way", () => {
    host.killAfter("ctr", " kill ");
    expect(host.update(next, settings).code).toBe(137);
    expect(host.update(next, settings)).toEqual(succeeded);
    expect([host.version(), servers(), host.read(chosen)]).toEqual([
      "v1.38.0",
      [own, own],
      `${own}\n`,
    ]);
  });

  it("leaves both at the load balancer on the last node, although kubeadm takes the kubelet home", () => {
    host.cluster.addNode("cp3", { version: "1.38.0" });
    expect(host.update(next, settings)).toEqual(succeeded);
    expect(host.read("/tmp/starts")?.trim().split("\n").at(-1)).toBe(
      `1.38.0 ${balancer} ${balancer}`,
    );
  });
});

describe("a rollback", () => {
  const back = {
    kubernetesVersion: "1.36.4",
    cluster: { etcd: { local: { imageTag: "3.7.0-0" } } },
  };
  beforeEach(() => {
    uses(balancer);
    host.download("1.36.4");
    host.extendStub("kubectl", `[[ $* != *k8s-app=kube-proxy* ]] || exec echo '{"items":[]}'`);
    const client = "apiserver-kubelet-client";
    host.extendStub(
      "kubeadm",
      `[[ $* != *${client}* ]] || { echo issued | tee /etc/kubernetes/pki/new/${client}.{crt,key}; exit; }`,
    );
    expect(host.update(back, { ...fast, ROLLBACK: "in-turns" })).toEqual(succeeded);
  });

  it("keeps the newer controller manager at home until it has gone back itself", () => {
    expect([host.version(), servers()]).toEqual(["v1.36.4", [balancer, own]]);
    expect(host.started()).toContain("kube-controller-manager");
    expect(host.update(back, fast)).toEqual(succeeded);
    expect(servers()).toEqual([balancer, balancer]);
  });

  it("that fails takes the newer controller manager home again", () => {
    const cluster = { ...back.cluster, ...argument("scheduler", "broken", "no such flag").cluster };
    expect(host.update({ ...back, cluster }, fast).stderr).toContain("no such flag");
    expect(host.manifest("kube-controller-manager")).toContain(":v1.37.2\n");
    expect(servers()).toEqual([balancer, own]);
  });
});
