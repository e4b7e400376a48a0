import { factsIn, type HostFacts } from "../../../cli/shared/health/facts";
import { ingressRulesParameter } from "../../../config/addons/ingressRules";
import { term } from "../../support/applications";
import { ingressOf } from "../../support/ingresses";
import { succeeded } from "../../support/sandbox";
import { VerifiedCluster } from "../../support/verifiedCluster";

/** Prints the file in /lists whose name is in an address, and an empty list for others. Only with the administrator's key. */
const lists = `
if [[ $* == *--parallel* ]]; then cat /lists/kubelets >&2; exit; fi
if [[ $* == *--key* ]]; then
  while [[ $1 != --key ]]; do shift; done
  [[ $(<"$2") == 'the key' ]] || exit 22
  shift 2
  for url; do
    found=$(ls /lists | while read -r name; do [[ $url != *"$name"* ]] || cat "/lists/$name"; done)
    [[ $found != fails ]] || exit 22
    if [[ -n $found ]]; then echo "$found"; else echo '{"items":[]}'; fi
  done
  exit
fi`;

let machine: VerifiedCluster;
beforeEach(() => {
  machine = new VerifiedCluster();
  machine.stub("systemctl", "exit 3");
  machine.stub("df", "exit 1");
  machine.extendStub("curl", lists);
  machine.write("/lists/kubelets", "");
  const data = (text: string): string => Buffer.from(text).toString("base64");
  machine.write(
    "/var/lib/kubeadm-ha/admin.conf",
    `      client-certificate-data: ${data("the certificate")}\n      client-key-data: ${data("the key")}\n`,
  );
});
afterEach(() => machine.remove());

const host = { HOST_NAME: "cp1", ADDRESS: "192.168.1.21" };
const list = (name: string, ...items: readonly object[]): void =>
  machine.write(`/lists/${name}`, JSON.stringify({ items }));
function observed(NETWORK_PODS = "", INGRESS_RULES = ""): HostFacts {
  const parameters = {
    PARTS: "control-plane",
    BACKEND: "",
    VIRTUAL_IP: "",
    NODE_NAMES: "cp1\nw1",
    NETWORK_PODS,
    INGRESS_RULES,
  };
  const { code, stdout, stderr } = machine.step(
    "observe",
    { ...host, ...parameters },
    "control-plane",
  );
  expect([code, stderr]).toEqual([0, ""]);
  return factsIn(stdout);
}

const ago = (hours: number): string => new Date(Date.now() - hours * 3_600_000).toISOString();
/** So many hours in seconds, give or take a few minutes. */
const hours = (count: number): unknown => expect.closeTo(count * 3600, -3);
const ownedBy = (kind: string, name: string): object => ({ ownerReferences: [{ kind, name }] });
const pod = (
  name: string,
  metadata: object,
  status: object = {},
  spec: object = { nodeName: "w1" },
): object => ({
  metadata: { name, namespace: "ns", creationTimestamp: ago(1), ...metadata },
  spec,
  status,
});
const running = {
  conditions: [{ type: "Ready", status: "True" }],
  initContainerStatuses: [{ restartCount: 7, state: { terminated: { exitCode: 0 } } }],
  containerStatuses: [{ restartCount: 1, state: { running: { startedAt: ago(2) } } }],
};
const crashing = {
  containerStatuses: [
    {
      restartCount: 4,
      state: { waiting: { reason: "CrashLoopBackOff" } },
      lastState: { terminated: { startedAt: ago(3), finishedAt: ago(2) } },
    },
  ],
};

it("the pods of the control plane, DNS and the network are read, without those that end", () => {
  list(
    "control-plane",
    pod("a", { labels: { component: "kube-scheduler" }, ...ownedBy("Node", "w1") }, crashing),
  );
  const dns = { labels: { "k8s-app": "kube-dns" }, ...ownedBy("ReplicaSet", "coredns-1") };
  list(
    "kube-dns",
    pod("b", dns, {}, {}),
    pod("evicted", dns, { phase: "Failed" }),
    pod("deleted", { ...dns, deletionTimestamp: ago(0) }, running),
  );
  list("calico", pod("c", ownedBy("DaemonSet", "calico-node"), running));
  const stopped = { ready: false, waitsFor: null, runsFor: null, ranFor: null, node: "w1" };
  expect(observed("ns/pods?labelSelector=app%3Dcalico").pods).toEqual([
    {
      ...stopped,
      name: "ns/a",
      app: "kube-scheduler",
      waitsFor: "CrashLoopBackOff",
      restarts: 4,
      ranFor: hours(1),
    },
    { ...stopped, name: "ns/b", app: "kube-dns", node: null, restarts: 0 },
    { ...stopped, name: "ns/c", app: "calico-node", ready: true, restarts: 1, runsFor: hours(2) },
  ]);
});

it("the times when Kubernetes did not hear from a node are read, also beside a broken event", () => {
  const event = (name: string, more: object): object => ({
    metadata: { creationTimestamp: ago(2) },
    involvedObject: { kind: "Node", name },
    ...more,
  });
  list(
    "NodeNotReady",
    event("w1", { count: 3, lastTimestamp: ago(1) }),
    event("w2", { lastTimestamp: "never" }),
    event("w3", { lastTimestamp: null, series: { count: 2, lastObservedTime: ago(0.5) } }),
  );
  expect(observed().silences).toEqual([
    { node: "w1", count: 3, first: hours(2), last: hours(1) },
    { node: "w3", count: 2, first: hours(2), last: hours(0.5) },
  ]);
});

it("the pods that wait for a silent node are read, and only then", () => {
  const node = (name: string, status: string, ...keys: string[]): object => ({
    metadata: { name },
    spec: { taints: keys.map((key) => ({ key, effect: "NoExecute" })) },
    status: { conditions: [{ type: "Ready", status }] },
  });
  const set = ownedBy("StatefulSet", "db");
  const volumes = [{ configMap: {} }, { persistentVolumeClaim: { claimName: "files" } }];
  list(
    "nodeName%3Dw1",
    pod("db-0", { ...set, deletionTimestamp: ago(0) }, { phase: "Running" }),
    pod("db-1", set, { phase: "Failed" }),
    pod("files", ownedBy("ReplicaSet", "files"), { phase: "Running" }, { nodeName: "w1", volumes }),
    pod("web", ownedBy("ReplicaSet", "web"), { phase: "Running" }),
  );
  list("nodes", node("cp1", "True"), node("w1", "False"));
  expect(observed()).not.toHaveProperty("stuckPods");
  list("nodes", node("cp1", "True"), node("w1", "Unknown", "node.kubernetes.io/out-of-service"));
  expect(observed()).toMatchObject({
    nodes: [{ name: "cp1" }, { name: "w1", silent: true, outOfService: true }],
    stuckPods: [
      { name: "ns/db-0", node: "w1" },
      { name: "ns/files", node: "w1" },
    ],
  });
});

it("the claims that only one node can use are read while a node is silent", () => {
  const volume = (name: string, phase: string, ...nodes: string[]): object => {
    const nodeSelectorTerms = [term("kubernetes.io/hostname", "In", ...nodes)];
    const affinity = nodes.length > 0 && { nodeAffinity: { required: { nodeSelectorTerms } } };
    const spec = { claimRef: { namespace: "shop", name }, local: { path: `/srv/${name}` } };
    return { spec: { ...spec, ...affinity }, status: { phase } };
  };
  list(
    "persistentvolumes",
    ...[volume("network", "Bound"), volume("data", "Bound", "w1")],
    ...[volume("shared", "Bound", "w1", "w2"), volume("deleted", "Released", "w1")],
  );
  expect(observed()).not.toHaveProperty("localClaims");
  const status = {
    nodeInfo: { kubeletVersion: "v1.37.2" },
    conditions: [{ type: "Ready", status: "Unknown" }],
  };
  list("nodes", { metadata: { name: "w1" }, spec: {}, status });
  expect(observed().localClaims).toEqual([{ name: "shop/data", node: "w1", path: "/srv/data" }]);
});

it("each unfinished move of volumes is read with its first claim", () => {
  const move = { from: "w1", to: "w2", volumes: [{ claim: "shop/a" }, { claim: "shop/b" }] };
  list("volume-move", { data: { move: JSON.stringify(move) } });
  expect(observed().volumeMoves).toEqual([{ claim: "shop/a", from: "w1", to: "w2" }]);
});

it("no pods are reported if one of their lists is missing", () => {
  list("control-plane", pod("a", {}, running));
  machine.write("/lists/kube-dns", "fails");
  expect(Object.keys(observed()).sort()).toEqual([
    "apiServerReady",
    "kubeletStarts",
    "leases",
    "nodes",
    "podsReached",
    "silences",
    "time",
    "unavailableApis",
    "unplacedPods",
    "volumeMoves",
    "waitingPods",
  ]);
});

it("a list that is slow or has unexpected items leaves the others whole", () => {
  machine.extendStub("curl", "[[ $* != */leases ]] || exit 124");
  list("apiservices", {
    status: { conditions: [{ type: "Available", lastTransitionTime: "no" }] },
  });
  const facts = observed();
  expect(facts).toMatchObject({ slow: ["leases"], pods: [], waitingPods: [], kubeletStarts: {} });
  expect(facts).not.toHaveProperty("unavailableApis");
});

it("the APIServices that are not available are read, with a reason that is safe to print", () => {
  const service = (name: string, status: string): object => ({
    metadata: { name },
    status: {
      conditions: [{ type: "Available", status, lastTransitionTime: ago(2), message: "no\npods" }],
    },
  });
  const fresh = { metadata: { name: "v1.new" }, status: {} };
  list("apiservices", service("v1.apps", "True"), service("v1.shop", "False"), fresh);
  expect(observed().unavailableApis).toEqual([{ name: "v1.shop", age: hours(2), why: "no pods" }]);
});

it("with the ingress, the Ingresses that lack their protection are read", () => {
  const ingress = (name: string, annotations = {}): object => {
    const object = JSON.parse(ingressOf(name, annotations));
    return { metadata: { ...object.metadata, namespace: "shop" }, spec: object.spec };
  };
  const login = { "nginx.ingress.kubernetes.io/auth-type": "basic" };
  list("ingresses", ingress("public"), ingress("admin", login));
  expect(observed()).not.toHaveProperty("unsafeIngresses");
  const rules = ingressRulesParameter({ enabled: true, maxConnections: 1 });
  expect(observed("", rules).unsafeIngresses).toEqual([
    expect.stringContaining("auth-type of the Ingress shop/admin asks for a login"),
  ]);
  const secure = (name: string, annotations = {}): object => {
    const { metadata, spec } = ingress(name, annotations) as Record<string, object>;
    return { metadata, spec: { ...spec, tls: [{}] } };
  };
  list("ingresses", secure("plain"), secure("both", { "kubeadm-ha/allow-http": "true" }));
  expect(observed("", rules).plainIngresses).toEqual(["shop/plain"]);
});

it("only pods that the scheduler should have looked at wait for it", () => {
  const spec = { schedulerName: "default-scheduler" };
  list(
    "Pending",
    pod("waits", {}, {}, spec),
    pod("unschedulable", {}, { conditions: [{ type: "PodScheduled", status: "False" }] }, spec),
    pod("gated", {}, {}, { ...spec, schedulingGates: [{ name: "quota" }] }),
    pod("device", {}, {}, { ...spec, resourceClaims: [{ name: "gpu" }] }),
    pod("another", {}, {}, { schedulerName: "volcano" }),
  );
  expect(observed().waitingPods).toEqual([{ name: "ns/waits", age: hours(1) }]);
});

it("leases, the last starts of kubelets and their answers are read; no key is an argument", () => {
  list("leases", {
    metadata: { name: "kube-scheduler" },
    spec: { renewTime: ago(1), leaseDurationSeconds: 15 },
  });
  const start = (name: string, age: number): object => ({
    metadata: { creationTimestamp: ago(age) },
    involvedObject: { name },
  });
  list("events", ...[5, 1, 4, 2, 3].map((age) => start("w1", age)), start("cp1", 6));
  const url = "https://192.168.1.21:6443/api/v1/nodes";
  machine.write("/lists/kubelets", `${url}/cp1/proxy/healthz/200\n${url}/w1/proxy/healthz/000\n`);
  expect(observed()).toMatchObject({
    leases: [{ name: "kube-scheduler", age: hours(1), seconds: 15 }],
    kubeletStarts: { w1: [1, 2, 3, 4].map(hours), cp1: [hours(6)] },
    kubelets: { cp1: 200, w1: 0 },
  });
  const calls = machine.calls().join("\n");
  expect(calls).toContain(`${url}/{cp1,w1}/proxy/healthz`);
  expect(calls).not.toMatch(/the key|dGhlIGtleQ/);
});

it.each([
  ["echo 7", '{"kubeletCrashes":7}\n'],
  ["echo", ""],
  ["exit 1", ""],
])("a worker says how often its kubelet has crashed, if systemd knows: %s", (answer, stdout) => {
  machine.stub("systemctl", `[[ $* == 'show -p NRestarts --value kubelet' ]] && ${answer}`);
  const unused = { BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "", NETWORK_PODS: "" };
  const outcome = machine.step("observe", { ...host, ...unused, PARTS: "kubelet" }, "worker");
  expect(outcome).toEqual({ ...succeeded, stdout });
});

it("a control plane writes metrics about these pods", () => {
  list("kube-proxy", pod("a", ownedBy("DaemonSet", "kube-proxy"), crashing));
  machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=cp1\nrole=control-plane\n");
  expect(machine.step("write-metrics", host, "control-plane")).toEqual(succeeded);
  expect(
    machine.read("/run/kubeadm-ha-metrics/kubeadm-ha.prom")?.match(/^kubeadm_ha_pod_.*/gm),
  ).toEqual([
    'kubeadm_ha_pod_ready{pod="ns/a",app="kube-proxy",node="w1"} 0',
    'kubeadm_ha_pod_restarts_total{pod="ns/a",app="kube-proxy",node="w1"} 4',
  ]);
});

it("kubelets that have asked for a serving certificate in vain are read, if this host approves them", () => {
  const request = (node: string, minutes: number, status = {}): object => ({
    metadata: { creationTimestamp: ago(minutes / 60) },
    spec: { username: `system:node:${node}` },
    status,
  });
  list(
    "certificatesigningrequests",
    ...[request("waiting", 5), request("asked-again", 15), request("asked-again", 0)],
    ...[request("just-asked", 0), request("gave-up", 60)],
    ...[request("served", 10), request("served", 5, { certificate: "x" })],
  );
  expect(observed()).not.toHaveProperty("unapprovedKubelets");
  machine.write("/var/lib/kubeadm-ha/scheduled/approve-kubelets", "");
  expect(observed().unapprovedKubelets).toEqual(["asked-again", "waiting"]);
});

describe("whether applications can run", () => {
  const node = (
    name: string,
    last: number,
    spec: object = {},
    ...conditions: string[]
  ): object => ({
    metadata: { name, annotations: { "flannel.alpha.coreos.com/backend-type": "vxlan" } },
    spec: { podCIDR: `127.244.${last}.0/24`, ...spec },
    status: {
      nodeInfo: { kubeletVersion: "v1.37.2" },
      conditions: [
        ...["Ready", ...conditions].map((type) => ({ type, status: "True" })),
        { type: "PIDPressure", status: "False" },
      ],
    },
  });
  const taint = (key: string, effect = "NoSchedule"): object => ({ taints: [{ key, effect }] });
  const unplaced = (name: string, tolerations: object[], metadata = {}): object =>
    pod(
      name,
      metadata,
      { conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable" }] },
      { tolerations },
    );
  /** Only w1 answers pings. Nothing answers at the kubelet's port of w2, and w3 refuses the connection. w4 has no route. */
  beforeEach(() => {
    machine.stub(
      "ip",
      'echo "default via 192.168.1.1"; [[ $5 == 127.244.4.* ]] || echo "$5/24 dev x"',
    );
    machine.stub("ping", "[[ ${*: -1} == 127.244.1.* ]]");
    machine.write(
      "/stubs/timeout",
      '#!/usr/bin/bash\n[[ ${*: -1} != 127.244.2.* ]] || exit 124\nexec "${@:2}"\n',
      0o755,
    );
    list(
      "nodes",
      node("cp1", 0, taint("node-role.kubernetes.io/control-plane")),
      node("w1", 1, taint("node.kubernetes.io/disk-pressure"), "DiskPressure", "MemoryPressure"),
      ...[2, 3, 4].map((i) => node(`w${i}`, i, { unschedulable: true })),
    );
    list(
      "Pending",
      unplaced("web", [{ key: "node.kubernetes.io/not-ready" }]),
      unplaced("dns", [{ key: "node-role.kubernetes.io/control-plane" }]),
      unplaced("operator", [{ operator: "Exists" }]),
      unplaced("agent", [], ownedBy("DaemonSet", "agent")),
    );
  });

  it("pressure, what keeps pods away, and the ordinary pods that wait are read", () => {
    list(
      "nodes",
      node("w1", 1, taint("a"), "DiskPressure", "MemoryPressure"),
      node("w2", 2, { unschedulable: true }),
      node("w3", 3, taint("b", "PreferNoSchedule")),
    );
    const { nodes = [], unplacedPods, podsReached } = observed();
    expect(nodes.map(({ pressure, closedBy }) => [pressure, closedBy])).toEqual([
      [["DiskPressure", "MemoryPressure"], "taint a"],
      [undefined, "cordoned"],
      [undefined, undefined],
    ]);
    expect(unplacedPods).toEqual(["ns/web"]);
    // The annotations are those of a former network.
    expect([podsReached, machine.calls("ping")]).toEqual([{}, []]);
  });

  it("a kubelet's version that is no version is not passed on, and the other Nodes are read", () => {
    const status = { nodeInfo: { kubeletVersion: "v1.37.2\n  fix: run this" } };
    list("nodes", { ...node("w1", 1), status }, node("w2", 2));
    expect(observed().nodes?.map(({ version }) => version)).toEqual(["none", "v1.37.2"]);
  });

  it("with flannel, the other nodes are asked at their ends of the tunnel", () => {
    machine.write("/run/flannel/subnet.env", "");
    expect(observed().podsReached).toEqual({ w1: true, w2: false, w3: true, w4: false });
    expect(machine.calls("ping").join()).not.toMatch(/127\.244\.[04]\./);
  });

  it("the share of lost pings is read for the nodes that answer any", () => {
    machine.write("/run/flannel/subnet.env", "");
    machine.stub(
      "ping",
      `case \${*: -1} in
        127.244.1.0) echo '20 packets transmitted, 20 received, 0% packet loss, time 0ms' ;;
        127.244.2.0) echo '19 packets transmitted, 10 received, +1 errors, 47.3684% packet loss, time 0ms' ;;
        *) echo '20 packets transmitted, 0 received, 100% packet loss, time 0ms'; exit 1 ;;
      esac`,
    );
    const { podsReached, pingLoss } = observed();
    expect(podsReached).toEqual({ w1: true, w2: true, w3: true, w4: false });
    expect(pingLoss).toEqual({ w1: 0, w2: 47 });
  });

  it("with dual stack, a node must answer in both families", () => {
    machine.write("/run/flannel/subnet.env", "");
    machine.stub("ping", "[[ ${*: -1} == @(127.244.[13].0|fd00:1::) ]]");
    machine.extendStub("ip", "[[ $5 != fd00:3:: ]] || exit 0");
    const dual = (i: number): object => {
      const one: any = node(`w${i}`, i, { podCIDRs: [`127.244.${i}.0/24`, `fd00:${i}::/64`] });
      one.metadata.annotations["flannel.alpha.coreos.com/backend-v6-data"] = "{}";
      return one;
    };
    list("nodes", dual(1), dual(3));
    expect(observed()).toMatchObject({
      podsReached: { w1: true, w3: false },
      reachedOnlyByIpv4: ["w3"],
    });
  });

  it("with Cilium, at their health endpoints, and then at their routers", () => {
    const own = (name: string, health: string | undefined, router: string): object => ({
      metadata: { name },
      spec: {
        health: { ipv4: health },
        addresses: [
          { type: "InternalIP", ip: "127.0.0.1" },
          { type: "CiliumInternalIP", ip: router },
        ],
      },
    });
    machine.write("/run/cilium/state", "");
    machine.delete("/lists/nodes");
    list(
      "ciliumnodes",
      own("w1", "127.244.1.5", "127.244.1.6"),
      own("w2", "127.244.2.5", "127.244.2.6"),
      own("denied", "127.244.2.7", "127.244.3.6"),
      own("forger", 'x\nw2":true,"other 127.244.1.5\n', "127.244.2.9"),
      own("chained", undefined, "127.244.2.8"),
    );
    expect(observed().podsReached).toEqual({ w1: true, w2: false, denied: true });
    machine.write("/lists/ciliumnodes", "fails");
    expect(observed()).not.toHaveProperty("podsReached");
  });

  it("a control plane writes metrics about it", () => {
    machine.write("/run/flannel/subnet.env", "");
    machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=cp1\nrole=control-plane\n");
    expect(machine.step("write-metrics", host, "control-plane")).toEqual(succeeded);
    const written = machine.read("/run/kubeadm-ha-metrics/kubeadm-ha.prom");
    expect(written?.match(/^kubeadm_ha_(node.* 1|pods_.*)$/gm)).toEqual([
      'kubeadm_ha_node_pressure{node="w1",condition="DiskPressure"} 1',
      'kubeadm_ha_node_pressure{node="w1",condition="MemoryPressure"} 1',
      'kubeadm_ha_pods_reachable{node="w1"} 1',
      'kubeadm_ha_pods_reachable{node="w2"} 0',
      'kubeadm_ha_pods_reachable{node="w3"} 1',
      'kubeadm_ha_pods_reachable{node="w4"} 0',
      "kubeadm_ha_pods_without_node 1",
    ]);
  });
});

it("finds the pods with a token that are older than a phase of a replacement of keys", () => {
  const record = { phase: "trust", keys: ["ca"], podsBefore: ago(1) };
  list("configmaps", { data: { keys: JSON.stringify(record) } });
  const volumes = [{ projected: { sources: [{ serviceAccountToken: {} }] } }];
  const started = (name: string, startedAt: string, spec: object = { volumes }) => ({
    metadata: { namespace: "shop", name },
    spec,
    status: { containerStatuses: [{ state: { running: { startedAt } } }] },
  });
  list("Running", started("old", ago(2)), started("new", ago(0)), started("plain", ago(2), {}));
  const { stdout } = machine.bash("ADDRESS=192.168.1.21 read_key_replacement");
  expect(factsIn(stdout)).toEqual({
    keyReplacement: { phase: "trust", keys: ["ca"], pods: ["shop/old"] },
  });
});
