import type { HostFacts } from "../../../cli/shared/health/facts";
import { daemonsIn } from "../../../cli/shared/health/networkDaemons";
import { ObservedCluster, podOf } from "../../support/observedCluster";
import { hosts, stackFile } from "../../support/stackFile";

/** Three control planes with stacked etcd, two workers. CoreDNS is on cp1 and w2. */
const stacked = (more = {}): ObservedCluster => new ObservedCluster(stackFile({}, more));
const withCluster = (cluster: object, more = {}): ObservedCluster =>
  stacked({ kubernetes: { version: "1.37.2", cluster }, ...more });
const noNetwork = { network: { cni: { plugin: "none" } } };

type Change = (facts: HostFacts) => HostFacts;
const kubelet =
  (node: string, code: number, starts: readonly number[] = []): Change =>
  ({ kubelets, kubeletStarts }) => ({
    kubelets: { ...kubelets, [node]: code },
    kubeletStarts: { ...kubeletStarts, [node]: starts },
  });
const lease =
  (name: string, age: number, seconds = 15): Change =>
  ({ leases = [] }) => ({
    leases: leases.map((one) => (one.name === name ? { name, age, seconds } : one)),
  });
const waiting =
  (age: number): Change =>
  () => ({ waitingPods: [{ name: "shop/web-1", age }] });
const unavailable =
  (age: number): Change =>
  () => ({ unavailableApis: [{ name: "v1.shop", age, why: "no endpoints" }] });
const crashing = {
  ready: false,
  waitsFor: "CrashLoopBackOff",
  restarts: 5,
  runsFor: null,
  ranFor: 1,
};
const loop = [4, 15, 26, 37];
const names = (cluster: ObservedCluster): string[] =>
  cluster.status().problems.map(({ name }) => name);

describe("a cluster whose Nodes are Ready is degraded", () => {
  const restarting = "KubeletRestarting: the kubelet starts again and again on";
  it.each<[string, ObservedCluster, string]>([
    [
      "kubelets in a restart loop",
      ["cp1", "cp2", "cp3", "w1", "w2"].reduce(
        (all, node) => all.read(kubelet(node, 503, loop)),
        stacked(),
      ),
      `${restarting} cp1, cp2, cp3, w1, w2`,
    ],
    [
      "a worker's kubelet in a loop, at a moment when it answers",
      stacked().read(kubelet("w1", 200, loop)),
      `${restarting} w1`,
    ],
    [
      "a kubelet that ends after a minute",
      stacked().read(kubelet("w1", 200, [55, 125, 196, 266])),
      `${restarting} w1`,
    ],
    [
      "a kubelet of the stack that asks for a serving certificate in vain",
      stacked().read(() => ({ unapprovedKubelets: ["stranger", "w1"] })),
      "CertificateExpiresSoon: the kubelet of w1 gets no new serving certificate (`kubectl describe csr` says why)",
    ],
    [
      "kubelets that no API server reaches",
      stacked().read(kubelet("w1", 0)).read(kubelet("w2", 0)),
      "KubeletUnreachable: the API server on cp1, cp2, cp3 does not reach the kubelet of w1, w2 (no answer)",
    ],
    [
      "one API server that a kubelet refuses",
      stacked().change("cp2", { kubelets: { w1: 403 } }),
      "KubeletUnreachable: the API server on cp2 does not reach the kubelet of w1 (access denied)",
    ],
    [
      "no scheduler, and pods that wait for it",
      stacked()
        .read(lease("kube-scheduler", 31, 1))
        .read(waiting(90)),
      "SchedulerMissing: no kube-scheduler has renewed the leader's lease for 31 s",
    ],
    [
      "a second manifest of a static pod",
      stacked().change("cp2", { secondManifests: [{ pod: "kube-system/etcd", file: "/m/old" }] }),
      "StaticPodDuplicate: cp2: /m/old is a second manifest of kube-system/etcd",
    ],
    [
      "an Ingress without its protection",
      stacked().read(() => ({ unsafeIngresses: ["the Ingress shop/admin asks for a login"] })),
      "IngressUnsafe: the Ingress shop/admin asks for a login",
    ],
    [
      "no controller manager",
      stacked().read(lease("kube-controller-manager", 600)),
      "ControllerManagerMissing: no kube-controller-manager has renewed the leader's lease for 10 min",
    ],
    [
      "a scheduler that leads, and does nothing",
      stacked().read(waiting(180)),
      "PodsNotScheduled: the scheduler has not looked at pods for up to 3 min: shop/web-1",
    ],
    [
      "an APIService that is unavailable",
      stacked().read(unavailable(600)),
      "ApiServiceUnavailable: the APIService v1.shop has been unavailable for 10 min, so no namespace can be deleted (no endpoints)",
    ],
    [
      "APIServices that cannot be read in time",
      stacked().slow("cp1", "unavailableApis"),
      "StatusIncomplete: could not be read: APIServices",
    ],
    [
      "no CoreDNS pod",
      stacked().changePods("kube-dns", undefined),
      "DnsDown: there is no CoreDNS pod",
    ],
    [
      "CoreDNS that crashes",
      stacked().changePods("kube-dns", crashing),
      "DnsDown: no CoreDNS pod is ready (CrashLoopBackOff)",
    ],
    [
      "a node without flannel",
      stacked().changePods("kube-flannel-ds", undefined, "w1"),
      "NodeNetworkDown: kube-flannel-ds has no pod on w1",
    ],
    [
      "kube-proxy that crashes",
      stacked().changePods("kube-proxy", crashing, "cp2", "w1"),
      "NodeNetworkDown: kube-proxy is not ready (CrashLoopBackOff) on cp2, w1",
    ],
    [
      "a pod of the user's pod network that is not ready",
      stacked(noNetwork)
        .knows({ ownNetwork: ["calico-node"] })
        .read(({ pods = [] }) => ({
          pods: [...pods, podOf("calico-node", "w1", { ready: false })],
        })),
      "NodeNetworkDown: calico-node is not ready on w1",
    ],
    [
      "a pod network that reports its failure",
      stacked(noNetwork).read(({ nodes = [] }) => ({
        nodes: nodes.map((node) =>
          node.name === "w1" ? { ...node, networkUnavailable: true } : node,
        ),
      })),
      "NodeNetworkDown: the pod network reports that it is unavailable on w1",
    ],
    [
      "one scheduler that crashes",
      stacked().changePods("kube-scheduler", crashing, "cp3"),
      "PodRestarting: kube-scheduler starts again and again on cp3 (5 restarts)",
    ],
    [
      "flannel between two crashes",
      stacked().changePods("kube-flannel-ds", { restarts: 3, runsFor: 10, ranFor: 30 }, "w1"),
      "PodRestarting: kube-flannel-ds starts again and again on w1 (3 restarts)",
    ],
  ])("with %s", (_, cluster, problem) => {
    expect([cluster.status().state, cluster.problems()]).toEqual(["degraded", [problem]]);
  });
});

describe("a cluster is healthy", () => {
  const [first, second] = hosts("w", 2, 100);
  it.each<[string, ObservedCluster]>([
    [
      "when a kubelet has outlived those of its loop",
      stacked().read(kubelet("w1", 200, [12, 23, 34, 45])),
    ],
    [
      "after a run has restarted a kubelet several times",
      stacked().read(kubelet("cp1", 200, [20, 28, 70, 95])),
    ],
    [
      "after a restart of a kubelet whose others were long ago",
      stacked().read(kubelet("w1", 200, [2, 900, 1800, 2700])),
    ],
    [
      "after a reboot or a restore",
      stacked().changePods("kube-scheduler", { restarts: 9, runsFor: 5, ranFor: 120 }),
    ],
    [
      "when a pod has outlived its last crash",
      stacked().changePods("kube-apiserver", { restarts: 9, runsFor: 25, ranFor: 20 }),
    ],
    [
      "while another scheduler takes over",
      stacked().read(lease("kube-scheduler", 20)).read(waiting(20)),
    ],
    ["with a lease that holds for long", stacked().read(lease("kube-scheduler", 100, 120))],
    ["while the pod of an APIService starts", stacked().read(unavailable(40))],
    ["with one CoreDNS pod", stacked().changePods("kube-dns", { ready: false }, "w2")],
    [
      "without flannel and kube-proxy if the pod network is the user's",
      stacked(noNetwork)
        .changePods("kube-flannel-ds", undefined)
        .changePods("kube-proxy", undefined),
    ],
    [
      "without CoreDNS if it is disabled",
      withCluster({ dns: { disabled: true } }).changePods("kube-dns", undefined),
    ],
    [
      "without kube-proxy if it is disabled",
      withCluster({ proxy: { disabled: true } }, noNetwork).changePods(
        "kube-proxy",
        undefined,
        "w1",
      ),
    ],
    [
      "with an old lease if no leader is elected",
      withCluster({ scheduler: { extraArgs: [{ name: "leader-elect", value: "false" }] } }).read(
        lease("kube-scheduler", 9000),
      ),
    ],
    [
      "whatever a host in maintenance does",
      stacked({ workers: [{ ...first, maintenance: true }, second] })
        .read(kubelet("w1", 0, loop))
        .changePods("kube-proxy", crashing, "w1"),
    ],
  ])("%s", (_, cluster) => {
    expect([cluster.problems(), cluster.status().unchecked]).toEqual([[], []]);
  });

  it("if the clock of one control plane is ahead of the leader's", () => {
    const leases = ["kube-scheduler", "kube-controller-manager"].map((name) => ({
      name,
      age: 500,
      seconds: 15,
    }));
    expect(stacked().change("cp1", { leases }).problems()).toEqual([]);
  });
});

describe("what follows from another problem is left out", () => {
  it.each<[string, ObservedCluster, string[]]>([
    [
      "a worker that is down, with the last CoreDNS pod",
      stacked()
        .notReady("w2")
        .read(kubelet("w2", 0))
        .changePods("kube-dns", undefined, "cp1")
        .changePods("kube-dns", { ready: false })
        .changePods("kube-proxy", { ready: false }, "w2"),
      ["NodeNotReady"],
    ],
    [
      "a control plane that has just been switched off",
      stacked().silence("cp2").read(kubelet("cp2", 0)),
      ["HostUnreachable"],
    ],
    [
      "a kubelet in a loop whose Node is not Ready",
      stacked()
        .notReady("w1")
        .read(kubelet("w1", 503, loop)),
      ["KubeletRestarting"],
    ],
    [
      "an etcd member, with the pods beside it",
      stacked()
        .change("cp3", { etcd: undefined, leases: undefined, kubelets: { w1: 0 } })
        .changePods("kube-apiserver", crashing, "cp3"),
      ["EtcdMemberDown"],
    ],
    [
      "the API",
      stacked().read(lease("kube-scheduler", 90)).read(kubelet("w1", 0)).withoutApi(),
      ["ApiUnavailable"],
    ],
    [
      "an etcd that refuses writes",
      stacked()
        .changeEtcd("cp1", { errors: ["alarm:NOSPACE"] })
        .read(lease("kube-scheduler", 90))
        .read(waiting(90))
        .changePods("kube-scheduler", crashing),
      ["EtcdSpaceLow"],
    ],
    [
      "a pod network that the user has still to install",
      stacked(noNetwork)
        .notReady("cp1", "cp2", "cp3", "w1", "w2")
        .changePods("kube-dns", { ready: false, node: null }),
      ["NodeNotReady"],
    ],
  ])("%s", (_, cluster, problems) => {
    expect(names(cluster)).toEqual(problems);
  });
});

it("hosts with older scripts are judged by what they answer, and the rest is named", () => {
  const cluster = stacked().read(() => ({
    ...{ leases: undefined, pods: undefined, waitingPods: undefined },
    ...{ kubelets: undefined, kubeletStarts: undefined },
  }));
  expect(cluster.status().state).toBe("degraded");
  expect(cluster.picture()).toContain(
    "  not checked     leaders, kubelets, system pods, waiting pods\n",
  );
  expect(names(cluster.notReady("w1"))).toEqual(["NodeNotReady", "StatusIncomplete"]);
});

it("the DaemonSets of a pod network are found in its manifest", () => {
  const manifest = `---
---
kind: DaemonSet
metadata: { name: calico-node, namespace: kube-system }
spec: { selector: { matchLabels: { k8s-app: calico-node, tier: node } } }
---
kind: Deployment
metadata: { name: controllers }
spec: { selector: { matchLabels: { k8s-app: controllers } } }
`;
  expect(daemonsIn(manifest)).toEqual([
    { namespace: "kube-system", name: "calico-node", selector: "k8s-app=calico-node,tier=node" },
  ]);
  expect(daemonsIn("a: [")).toEqual([]);
});
