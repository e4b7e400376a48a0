import { probed, term, type Applications } from "../../support/applications";
import type { FakeCluster } from "../../support/fakeCluster";
import { InhabitedCluster } from "../../support/inhabitedCluster";

let host: InhabitedCluster;
let cluster: FakeCluster;
let applications: Applications;
beforeEach(() => {
  host = new InhabitedCluster();
  ({ cluster, applications } = host);
});
afterEach(() => host.remove());

const drain = { nodes: ["w1"], kind: "drain" } as const;
const restart = { nodes: ["w1"], kind: "restart" } as const;
const limited = (kubelet: object) => ({ ...restart, kubelet: { droppedSysctls: [], ...kubelet } });
const requiring = (...nodeSelectorTerms: object[]) => ({
  affinity: {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  },
});
const noOtherNode = expect.stringMatching(/^blocks: all its Ready pods are on w1, and no other/);

describe("a drain", () => {
  it("is judged by the kind of each application, and by its Ready pods", () => {
    applications.add("web", ["w1", "w2"]);
    applications.add("together", ["w1", "w1"]);
    applications.add("store", ["w1", "w2"], { kind: "StatefulSet", localVolumes: true });
    applications.add("single", ["w1"]);
    applications.add("bare", ["w1"], { kind: "Pod" });
    applications.add("report", ["w1"], { kind: "Job" });
    applications.add("agent", ["w1"], { kind: "DaemonSet" });
    applications.add("static", ["w1"], { kind: "Node" });
    applications.add("elsewhere", ["w2"]);
    for (const name of ["half", "starting", "down"]) applications.add(name, ["w1", "w2"]);
    applications.setPod("half-1", "w2", "broken");
    applications.setPod("starting-1", "w2", "starting");
    applications.setPod("down-0", "w1", "broken");
    applications.setPod("down-1", "w2", "broken");
    expect(host.effects(drain)).toEqual([
      {
        ...{ web: "moves", together: "moves", store: "returns", down: "moves" },
        single: "pauses: it has a single replica",
        "bare-0": "ends: the pod has no owner that would create it again",
        report: "ends: the pod is ended before it has finished",
        half: "blocks: half-0 is its last Ready pod",
        starting: "waits: starting-0 is its last Ready pod",
      },
    ]);
  });

  it("needs a node whose labels suit the pods", () => {
    cluster.setEntries("w1", "label", ["disk=ssd", "cores=8", "old="]);
    cluster.setEntries("w2", "label", ["disk=hdd", "cores=16", "new="]);
    const onlyHere = { matchFields: [{ key: "metadata.name", operator: "In", values: ["w1"] }] };
    const tied = {
      selector: { nodeSelector: { disk: "ssd" } },
      in: requiring(term("disk", "In", "ssd", "nvme")),
      "not-in": requiring(term("disk", "NotIn", "hdd")),
      exists: requiring(term("old", "Exists")),
      missing: requiring(term("new", "DoesNotExist")),
      less: requiring(term("cores", "Lt", "9")),
      name: requiring(onlyHere),
      both: requiring({ ...onlyHere, ...term("disk", "Exists") }),
    };
    const free = {
      greater: requiring(term("cores", "Gt", "7")),
      either: requiring(term("disk", "In", "ssd"), term("new", "Exists")),
      unlabeled: requiring(term("zone", "NotIn", "a")),
    };
    for (const [name, spec] of Object.entries({ ...tied, ...free })) {
      applications.add(name, ["w1", "w1"], { spec });
    }
    const all = (names: object, effect: unknown) => Object.keys(names).map((one) => [one, effect]);
    expect(host.effects(drain)).toEqual([
      Object.fromEntries([...all(tied, noOtherNode), ...all(free, "moves")]),
    ]);
  });

  it("needs a node whose taints the pods tolerate, and that has their volumes", () => {
    cluster.setEntries("w2", "taint", ["team=db:NoSchedule", "slow=:PreferNoSchedule"]);
    const add = (name: string, toleration: object, localVolumes = false) =>
      applications.add(name, ["w1", "w1"], { spec: { tolerations: [toleration] }, localVolumes });
    add("equal", { key: "team", value: "db", effect: "NoSchedule" });
    add("exists", { key: "team", operator: "Exists" });
    add("value", { key: "team", value: "web" });
    add("effect", { key: "team", operator: "Exists", effect: "NoExecute" });
    add("volume", { operator: "Exists" }, true);
    expect(host.effects(drain)).toEqual([
      {
        equal: "moves",
        exists: "moves",
        value: noOtherNode,
        effect: noOtherNode,
        volume: noOtherNode,
      },
    ]);
  });

  it("does not count on a node that is cordoned, down or drained with it, but on one that joins", () => {
    applications.add("web", ["w1", "w1"]);
    const tolerations = [{ key: "node.kubernetes.io/unschedulable", operator: "Exists" }];
    applications.add("operator", ["w1", "w1"], { spec: { tolerations } });
    cluster.cordon("w2");
    cluster.addNode("w3", { ready: "Unknown" });
    const both = expect.stringContaining("blocks: all its Ready pods are on w1, w2,");
    expect(host.effects(drain, { nodes: ["w1", "w2"], kind: "remove" })).toEqual([
      { web: noOtherNode, operator: "moves" },
      { web: both, operator: both },
    ]);
    const joining = [{ name: "w4", labels: {}, taints: [] }];
    const { turns } = host.preview({ turns: [drain], joining });
    expect(turns[0]?.applications.map(({ effect }) => effect)).toEqual(["moves", "moves"]);
  });

  it.each([
    [{ mayInterrupt: ["shop/web"] }, "pauses: you allow that", noOtherNode],
    [{ emergency: true }, "pauses: you allow that", "pauses: you allow that"],
    [{ alone: true }, ...Array(2).fill(expect.stringMatching(/^pauses: all its Ready pods/))],
  ])("may interrupt with the rules %j", (rules, web, other) => {
    for (const name of ["web", "other"]) applications.add(name, ["w1", "w1"]);
    cluster.cordon("w2");
    host.rules = rules;
    expect(host.effects(drain)).toEqual([{ web, other }]);
  });

  it("only names a budget that allows nothing at rest, and its preview changes nothing", () => {
    applications.add("db", ["w1", "w2"], { kind: "Cluster" });
    applications.addBudget("primary", term("app", "In", "db"));
    applications.add("api", ["w1", "w2"]);
    applications.addBudget("roomy", { matchLabels: { app: "api" } }, 1);
    applications.addBudget("unrelated", { matchLabels: { app: "web" } });
    cluster.annotate("cp1", "turn", { kind: "restart", by: "kubeadm-ha convert" });
    const db = { application: "shop/db", kind: "Cluster", pods: ["db-0"], budgets: ["primary"] };
    const api = { application: "shop/api", kind: "Deployment", pods: ["api-0"], budgets: [] };
    const moving = [db, api].map((application) => ({ ...application, effect: "moves" }));
    expect(host.preview({ turns: [drain] })).toEqual({
      turns: [{ ...drain, applications: moving }],
      volumes: [],
      unfinished: [{ node: "cp1", by: "kubeadm-ha convert" }],
    });
    expect(host.calls("kubectl").filter((call) => !call.includes(" get "))).toEqual([]);
  });

  it("is judged by all pages of the lists", () => {
    host.write("/cluster/page-size", "2");
    for (const name of ["a", "b", "c"])
      applications.add(name, ["w1", "w2"], { localVolumes: true });
    expect(host.effects(drain)).toEqual([{ a: "returns", b: "returns", c: "returns" }]);
  });
});

describe("a kubelet's restart", () => {
  it("moves only the pods that the kubelet would or might reject", () => {
    cluster.setEntries("w2", "label", ["tier=old"]);
    const sysctl = (name: string) => ({ securityContext: { sysctls: [{ name }] } });
    const specs = {
      plain: {},
      selector: { nodeSelector: { tier: "old" } },
      affinity: requiring(term("tier", "Exists")),
      device: { initContainers: [{ resources: { requests: { "example.com/gpu": "1" } } }] },
      sysctl: sysctl("net.core.somaxconn"),
      "other-sysctl": sysctl("kernel.msgmax"),
    };
    for (const [name, spec] of Object.entries(specs))
      applications.add(name, ["w1", "w2"], { spec });
    const always = { selector: "moves", affinity: "moves", device: "moves" };
    expect(
      host.effects(
        restart,
        limited({ droppedSysctls: ["net.core.*"] }),
        limited({ droppedSysctls: ["kernel.msgmax", "net.core"] }),
      ),
    ).toEqual([always, { ...always, sysctl: "moves" }, { ...always, "other-sysctl": "moves" }]);
  });

  it("rejects pods for a taint only if that has the effect NoExecute", () => {
    cluster.setEntries("w1", "taint", ["a=1:NoExecute", "b=1:NoSchedule"]);
    applications.add("web", ["w1", "w2"]);
    applications.add("tolerant", ["w1", "w2"], {
      spec: { tolerations: [{ key: "a", value: "1" }] },
    });
    expect(host.effects(restart)).toEqual([{ web: "moves" }]);
  });

  it("moves the newest pods for which new limits leave no room", () => {
    const asking = (requests: object) => ({ container: { resources: { requests } } });
    applications.add("agent", ["w1"], { kind: "DaemonSet", ...asking({ cpu: "500m" }) });
    applications.add("cpu", ["w1", "w2"], asking({ cpu: "2" }));
    applications.add("memory", ["w1", "w2"], asking({ memory: "4Gi" }));
    const turns = [
      [{ maxPods: 120, kubeReserved: { cpu: "1", memory: "1Gi" } }, {}],
      // The node's smoke test needs room for one more pod.
      [{ maxPods: 4 }, {}],
      [{ maxPods: 3 }, { memory: "moves" }],
      [{ kubeReserved: { cpu: "1" }, systemReserved: { cpu: "600m" } }, { cpu: "moves" }],
      [{ reservedSystemCPUs: "0-1" }, { cpu: "moves" }],
      [{ systemReserved: { memory: "4Gi" } }, { memory: "moves" }],
      [{ evictionHard: { "memory.available": "60%" } }, { memory: "moves" }],
      // Such a kubelet does not start, and is set back.
      [{ kubeReserved: { cpu: "5" } }, {}],
      [
        { kubeReserved: { cpu: "3800m" } },
        {
          agent: "blocks: w1 would have no room for it (cpu), and it cannot run elsewhere",
          cpu: "moves",
        },
      ],
    ] as const;
    expect(host.effects(...turns.map(([kubelet]) => limited(kubelet)))).toEqual(
      turns.map(([, effects]) => effects),
    );
  });

  it("counts the request of a whole pod in place of its containers' requests", () => {
    const container = { resources: { requests: { cpu: "100m" } } };
    const spec = { resources: { requests: { cpu: "2" } }, overhead: { cpu: "500m" } };
    applications.add("web", ["w1", "w2"], { container, spec });
    const reserving = (cpu: string) => limited({ kubeReserved: { cpu } });
    expect(host.effects(reserving("1500m"), reserving("1600m"))).toEqual([{}, { web: "moves" }]);
  });

  it("names the lack of room for a DaemonSet's pod, also if the node has a new taint", () => {
    cluster.setEntries("w1", "taint", ["a=1:NoExecute"]);
    const container = { resources: { requests: { cpu: "2" } } };
    applications.add("agent", ["w1"], { kind: "DaemonSet", container });
    expect(host.effects(limited({ kubeReserved: { cpu: "3" } }))).toEqual([
      { agent: "blocks: w1 would have no room for it (cpu), and it cannot run elsewhere" },
    ]);
  });

  it("makes pods with a probe unready only before 1.35", () => {
    cluster.addNode("w1", { version: "1.34.3" });
    cluster.addNode("w2", { version: "1.35.0" });
    applications.add("old", ["w1", "w1"], probed);
    applications.add("tied", ["w1", "w1"], { ...probed, localVolumes: true });
    applications.add("spread", ["w1", "w2"], probed);
    applications.add("unprobed", ["w1", "w1"], { localVolumes: true });
    applications.add("new", ["w2", "w2"], { ...probed, localVolumes: true });
    expect(host.effects(restart, { ...restart, nodes: ["w2"] })).toEqual([
      { old: "moves", tied: noOtherNode },
      {},
    ]);
  });
});

it("the kind `pods` restarts those from before the change of keys that something starts again", () => {
  applications.add("web", ["w1", "w2"]);
  applications.add("agent", ["w1"], { kind: "DaemonSet" });
  applications.add("report", ["w1"], { kind: "Job" });
  applications.add("tokenless", ["w1", "w2"], { spec: { volumes: [] } });
  const after = (podsBefore: string) => {
    cluster.setRecord("keys", JSON.stringify({ podsBefore }));
    return host.effects({ nodes: ["w1"], kind: "pods" });
  };
  expect(after("2021-01-01T00:00:00Z")).toEqual([
    { web: "restarts", agent: "restarts", report: expect.stringMatching(/^stays: /) },
  ]);
  expect(after("2019-01-01T00:00:00Z")).toEqual([{}]);
});

it("the volumes at stake are the bound ones that no remaining node has", () => {
  cluster.addNode("w3");
  for (const name of ["w1", "w2"]) cluster.setEntries(name, "label", ["zone=a"]);
  for (const claim of ["only", "given-up", "cache-0-scratch"]) applications.addVolume(claim, "w1");
  applications.add("cache", ["w1"], { spec: { volumes: [{ name: "scratch", ephemeral: {} }] } });
  applications.addVolume("released", "w1", "Released");
  applications.addVolume("zonal", term("zone", "In", "a"));
  applications.addVolume("staying", "w2");
  applications.addVolume("gone", "w3");
  applications.addVolume("without-node", "w9");
  host.rules = { mayLoseVolumes: ["shop/given-up"] };
  const { volumes } = host.preview({ turns: [], leaving: ["w1"], lost: ["w3", "w9"] });
  expect(volumes.map(({ claim, nodes, effect }) => `${claim} ${nodes.join()} ${effect}`)).toEqual([
    ...["shop/given-up w1 lost", "shop/gone w3 lost", "shop/only w1 blocks"],
    "shop/without-node w9 lost",
  ]);
});
