import { described, excluding, fixture, said, troubles } from "./fakeCluster";

const text = expect.stringContaining;
const withContainers = (containers: object[]) => ({ spec: { template: { spec: { containers } } } });

describe("kube-proxy", () => {
  it("keeps its settings, also a zero that has a meaning", async () => {
    const kubeProxy = { mode: "ipvs", ipvs: { strictARP: true }, conntrack: { maxPerCore: 0 } };
    const found = await described({ kubeProxy });
    expect(found.settings).toEqual({ kubernetes: { kubeProxy } });
    expect(said(found, "restart")).not.toContainEqual(text("kube-proxy"));
  });

  it("may restart if somebody else than kubeadm has written its objects", async () => {
    const annotations = { "kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z" };
    const metadata = { managedFields: [{ manager: "kubeadm" }, { manager: "kubectl-rollout" }] };
    const daemonSet = { metadata, spec: { template: { metadata: { annotations } } } };
    const found = await described({ objects: { daemonSet } });
    expect(said(found, "restart")).toContainEqual(text("kube-proxy"));
    expect(troubles(found)).toEqual([]);
  });

  it("needs no hostnameOverride, because its argument goes over that", async () => {
    const found = await described({ kubeProxy: { hostnameOverride: "cp1" } });
    expect([found.settings, troubles(found)]).toEqual([{}, []]);
  });

  it("restarts for a clusterCIDR that it lacks", async () => {
    const found = await described({ kubeProxy: { clusterCIDR: "" } });
    expect(said(found, "restart")).toContainEqual(text("gets the clusterCIDR 10.244.0.0/16"));
  });

  it("loses the edits of its DaemonSet, which are named without their values", async () => {
    const [container] = JSON.parse(fixture("kube-proxy.json")).spec.template.spec.containers;
    const env = [...container.env, { name: "TOKEN", value: "hunter2" }];
    const daemonSet = withContainers([{ ...container, env, resources: { limits: { cpu: "1" } } }]);
    expect(said(await described({ objects: { daemonSet } }), "loss")).toEqual([
      text(
        "end: containers.kube-proxy.env.TOKEN.value, containers.kube-proxy.resources.limits.cpu",
      ),
    ]);
  });

  it.each([
    [{ kubeProxy: { clusterCIDR: "" } }, "no clusterCIDR"],
    [{ configuration: { controlPlaneEndpoint: "api.example.com" } }, "https://192.168.1.10:6443"],
    [{ objects: { configMap: { data: { own: "x" } } } }, "entries own end"],
    [{ objects: { configMap: null } }, "not kubeadm's"],
    [{ configuration: { proxy: { disabled: true } } }, "proxy.disabled"],
  ])("%j is named", async (cluster, words) => {
    expect(troubles(await described(cluster))).toEqual([text(words)]);
  });
});

it("an add-on that is missing stays so", async () => {
  const objects = { daemonSet: null, deployment: null };
  const cluster = { proxy: { disabled: true }, dns: { disabled: true } };
  expect((await described({ objects })).settings).toEqual({ kubernetes: { cluster } });
  const older = await described({ objects, version: "1.30.3" });
  expect(older.settings).toEqual({});
  expect(said(older, "note")).toContainEqual(text("without kubeadm's kube-proxy"));
});

describe("CoreDNS", () => {
  it.each([
    ["registry.k8s.io/coredns/coredns:v1.15.0", {}, { imageTag: "v1.15.0" }],
    ["example.com/k8s/coredns:v1.14.6", {}, { imageRepository: "example.com/k8s" }],
    ["coredns/coredns:1.15.0", {}, { imageRepository: "coredns", imageTag: "1.15.0" }],
    [
      "coredns/coredns:1.15.0",
      { dns: { imageRepository: "coredns", imageTag: "1.15.0" } },
      { imageRepository: "coredns", imageTag: "1.15.0" },
    ],
    ["registry.k8s.io/coredns/coredns:v1.14.6", { dns: { imageTag: "v1.9.0" } }, undefined],
    ["example.com/own-dns:1", { dns: { disabled: true } }, { disabled: true }],
  ])("keeps %s with the record %j", async (image, configuration, dns) => {
    const found = await described({
      configuration,
      objects: { deployment: withContainers([{ image }]) },
    });
    expect(found.settings.kubernetes?.cluster.dns).toEqual(dns);
    expect(troubles(found)).toEqual([]);
  });

  it.each([
    ["1.31.4", "v1.11.3", { disabled: true }],
    // This is also the image of that version's kubeadm.
    ["1.30.3", "v1.11.1", { imageTag: "v1.11.1" }],
  ])("without kubeadm's Service stays the user's in %s", async (version, tag, dns) => {
    const deployment = withContainers([{ image: `registry.k8s.io/coredns/coredns:${tag}` }]);
    const found = await described({ version, objects: { deployment, service: null } });
    expect([found.settings.kubernetes.cluster, troubles(found)]).toEqual([{ dns }, []]);
    expect(JSON.stringify(found.findings)).not.toContain("follow kubeadm");
  });

  it("loses an image that no setting can name", async () => {
    const deployment = withContainers([{ image: "example.com/own-dns:1" }]);
    const found = await described({ objects: { deployment } });
    expect(said(found, "loss")).toEqual([text("example.com/own-dns:1")]);
    expect(said(found, "restart")).toContainEqual(text("CoreDNS"));
  });

  it("gets a new pod if all are on one node", async () => {
    const pod = { spec: { nodeName: "cp1" } };
    const found = await described({ objects: { pods: { items: [pod, pod] } } });
    expect(said(found, "restart")).toContainEqual(text("all of them are on cp1"));
  });
});

describe("a Node", () => {
  it("keeps the user's labels and taints, and leaves the others to their owners", async () => {
    const own = { "node-role.kubernetes.io/worker": "", disk: "true" };
    const labels = {
      ...own,
      "topology.kubernetes.io/zone": "a",
      "node.kubernetes.io/instance-type": "cx22",
      "feature.node.kubernetes.io/cpu-cpuid.AVX": "true",
      "topology.ebs.csi.aws.com/zone": "a",
    };
    const taint = { key: "dedicated", value: "db", effect: "NoExecute" };
    const taints = [taint, { key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" }];
    const spec = { taints, unschedulable: true, providerID: "hcloud://7" };
    const found = await described({ w1: { node: { metadata: { labels }, spec } } });
    expect(found.entries).toEqual({ w1: { zone: "a", labels: own, taints: [taint] } });
    expect(said(found, "note")).toContain("w1: the Node stays cordoned");
  });

  it("of a control plane without its taint is schedulable, and keeps its label", async () => {
    const spec = { taints: [] };
    expect((await described({ cp1: { node: { spec } } })).entries).toEqual({
      cp1: { schedulable: true, labels: { [excluding]: "" } },
    });
    const metadata = { labels: { [excluding]: null } };
    expect((await described({ cp1: { node: { spec, metadata } } })).entries).toEqual({
      cp1: { schedulable: true },
    });
  });
});
