import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const [old, fresh] = ["2020-01-01T00:00:00Z", "2999-01-01T00:00:00Z"];
const hostPaths = { "calico-node": "/etc/cni/net.d", multus: "/opt/cni/bin", logs: "/var/log" };

let machine: Sandbox;
const list = (name: string, items: readonly object[]): void =>
  machine.write(`/lists/${name}`, JSON.stringify({ items }));

/** Lets calico-node have a pod on each of these nodes since the given time. */
function runsSince(times: Readonly<Record<string, string>>): void {
  const ownerReferences = [
    { controller: true, apiVersion: "apps/v1", kind: "DaemonSet", name: "calico-node" },
  ];
  const volumes = [{ projected: { sources: [{ serviceAccountToken: {} }] } }];
  list(
    "pods",
    Object.entries(times).map(([nodeName, startedAt]) => ({
      metadata: { namespace: "net", name: nodeName, ownerReferences, creationTimestamp: startedAt },
      spec: { nodeName, volumes, containers: [{}] },
      status: { containerStatuses: [{ state: { running: { startedAt } } }] },
    })),
  );
}

beforeEach(() => {
  machine = new Sandbox();
  machine.write("/var/lib/kubeadm-ha/.folder", "");
  machine.write("/lists/record", "");
  machine.stub(
    "kubectl",
    `case $* in
      *"get daemonsets -A"*) cat /lists/daemonsets ;;
      *"get deployments"*) echo '{"items":[]}' ;;
      *"--raw /api/v1/nodes"*) cat /lists/nodes ;;
      *"--raw /api/v1/namespaces/net/pods"*) cat /lists/pods ;;
      *"get configmap kubeadm-ha"*) cat /lists/record ;;
      *"patch configmap kubeadm-ha"*) jq -r .data.keys "\${*: -1}" >/lists/record ;;
    esac`,
  );
  list(
    "daemonsets",
    Object.entries(hostPaths).map(([name, path]) => ({
      metadata: { namespace: "net", name },
      spec: { template: { spec: { volumes: [{ hostPath: { path } }] } } },
    })),
  );
  list(
    "nodes",
    Object.entries({ w1: "True", w2: "True", down: "Unknown" }).map(([name, status]) => ({
      metadata: { name },
      status: { conditions: [{ type: "Ready", status }] },
    })),
  );
  runsSince({ w1: fresh, w2: fresh, down: old });
});
afterEach(() => machine.remove());

const end = (PHASE: "trust" | "switch", PODS_DEPEND_ON: "ca" | "sa" | ""): Outcome =>
  machine.step("end-key-change", {
    HOST_NAME: "cp1",
    KEYS_STAGE: "1",
    PHASE,
    REPLACED: PODS_DEPEND_ON || "sa",
    PODS_DEPEND_ON,
  });
const restarted = (): string[] =>
  machine
    .calls("kubectl")
    .flatMap((call) => /rollout restart daemonset\/(.*)/.exec(call)?.[1] ?? []);

it("the nodes' own DNS servers of failover: fast are restarted too", () => {
  machine.write("/var/lib/kubeadm-ha/failover-server", "192.168.1.9:8443\n");
  machine.extendStub(
    "kubectl",
    '[[ $* != *"get daemonset coredns-on-node "*name ]] || exec echo daemonset.apps/coredns-on-node',
  );
  expect(end("trust", "ca")).toMatchObject({ code: 0, stderr: "" });
  expect(machine.calls()).toContain(
    "kubectl -n kube-system rollout restart daemonset.apps/coredns-on-node",
  );
});

it.each([
  ["trust", "ca"],
  ["switch", "sa"],
] as const)(
  "the phase %s of %s restarts every pod network once, and no other DaemonSet",
  (phase, key) => {
    expect([end(phase, key), end(phase, key)]).toEqual([succeeded, succeeded]);
    expect(restarted()).toEqual(["calico-node", "multus"]);
  },
);

it("a phase on which no pod depends restarts nothing", () => {
  expect([end("trust", ""), restarted()]).toEqual([succeeded, []]);
});

it("a phase does not end while a pod of a pod network is older", () => {
  runsSince({ w1: fresh, w2: old });
  for (const { code, stderr } of [end("switch", "sa"), end("switch", "sa")]) {
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /the pod network net\/calico-node may still have an old key .*: w2\n {2}fix: run `kubeadm-ha restart-pods`/,
    );
  }
  // restart-pods needs this time.
  expect(machine.read("/lists/record")).toContain("podsBefore");
  runsSince({ w1: fresh, w2: fresh });
  expect([end("switch", "sa"), restarted()]).toEqual([succeeded, ["calico-node", "multus"]]);
});
