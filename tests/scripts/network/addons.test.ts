import { drainRbac } from "../../../components/render/kubernetes/addonParameters";
import {
  initConfiguration,
  kubeProxyConfiguration,
} from "../../../components/render/kubernetes/kubeadm";
import type { StepParameters } from "../../../components/steps/steps";
import { yamlDocument } from "../../../components/text/yaml";
import { kubeadmCluster } from "../../support/kubeadmCluster";
import { addressOf, RunningNode } from "../../support/runningNode";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: RunningNode;
beforeEach(() => (host = new RunningNode("cp1", addressOf("cp1"))));
afterEach(() => host.remove());

/** What the step gives to the objects that it creates. The stub of kubectl only reads JSON, and keeps the text. */
const mark = '"annotations":{"kubeadm-ha/owner":"pod-network"}';
const namespace = (name: string): string =>
  `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"${name}",${mark}}}\n`;
const flannel = namespace("kube-flannel");
const calico = namespace("calico-system");

/** What a test changes in the stack file. */
interface Changes {
  readonly version?: string;
  readonly cluster?: object;
  readonly kubeProxy?: object;
}
function install(
  { version = "1.37.2", cluster = {}, kubeProxy = {} }: Changes = {},
  manifest = "",
  more: Partial<StepParameters["addons"]> = {},
): Outcome {
  const fragments = { cluster: { ...cluster }, kubelet: {}, kubeProxy: { ...kubeProxy } };
  const settings = kubeadmCluster({ kubernetesVersion: version, fragments });
  return host.step("addons", {
    HOST_NAME: "cp1",
    CNI_MANIFEST: manifest,
    KUBE_PROXY_CONFIG: yamlDocument(kubeProxyConfiguration(settings)),
    POD_NETWORK_HELP: "check the pod network",
    KUBEADM_CONFIG: initConfiguration(settings, { name: "cp1", address: addressOf("cp1") }),
    DRAIN_RBAC: drainRbac(),
    DNS_ADDRESS: "127.0.0.10",
    DNS_DOMAIN: "cluster.local",
    ...more,
  });
}
const addons = (): string[] =>
  host.calls("kubeadm").flatMap((call) => /phase addon (\S+) --config/.exec(call)?.[1] ?? []);

it("lets kubelets drain their own nodes", () => {
  expect(install()).toEqual(succeeded);
  expect(host.cluster.applied()).toBe(drainRbac());
});

describe("the pod network", () => {
  it.each([flannel, calico])("is applied: %j", (manifest) => {
    expect(install({}, manifest)).toEqual(succeeded);
    expect(host.cluster.applied()).toBe(drainRbac() + manifest);
    expect(host.calls("kubectl")).toContain(
      "kubectl apply --server-side --force-conflicts --field-manager=kubeadm-ha -f -",
    );
  });

  it.each(["", flannel, calico])("leaves the user's own Cilium alone, beside %j", (manifest) => {
    host.cluster.setDaemon("kube-system", "cilium", {});
    host.cluster.addNode("w1", { ready: "Unknown" });
    expect(install({}, manifest)).toEqual(succeeded);
    expect(host.calls("kubectl").filter((call) => / patch daemonset /.test(call))).toEqual([]);
  });

  it("is updated in spite of a node that is down, if it is our Cilium", () => {
    host.cluster.setDaemon("kube-system", "cilium", {});
    host.write("/cluster/annotations", '{"kubeadm-ha/configuration":"1"}');
    host.cluster.addNode("w1", { ready: "Unknown" });
    expect(install({}, "kind: Namespace\nmetadata: {name: cilium-agent}\n")).toEqual(succeeded);
    expect(host.calls("kubectl")).toContainEqual(expect.stringContaining("patch daemonset cilium"));
  });
});

describe("new settings of a DaemonSet", () => {
  const network = (image: string): string =>
    `{"apiVersion":"apps/v1","kind":"DaemonSet","metadata":{"namespace":"net","name":"cni",${mark}},"spec":{"template":{"image":"${image}"}}}\n`;
  const deletions = (): string[] =>
    host.calls("kubectl").filter((call) => / delete pod /.test(call));
  /** Whether the other nodes were let go with this image. */
  const reachedOthers = (image: string): boolean => host.cluster.applied().includes(network(image));
  beforeEach(() => {
    expect(install({}, network("v1"))).toEqual(succeeded);
    host.forget();
  });

  it("restart nothing if they are the same", () => {
    expect(install({}, network("v1"))).toEqual(succeeded);
    expect(deletions()).toEqual([]);
    expect(host.read("/cluster/objects")).toBe(network("v1"));
  });

  it("are tried on this node while the others wait, and then reach all", () => {
    expect(install({}, network("v2"))).toEqual(succeeded);
    expect(deletions()).toHaveLength(1);
    expect(host.read("/cluster/daemon")).toMatch(/"v2".*"OnDelete"/);
    expect(host.read("/cluster/objects")).toBe(network("v2"));
  });

  it.each([
    ["broken", "the pod cni-x does not stay up: E1226 no such mode"],
    ["useless", "a new Service cannot be reached from cp1"],
  ])("that are %s are taken back, and reach no other node", (image, error) => {
    const { code, stderr } = install({}, network(image));
    expect(code).toBe(1);
    expect(stderr).toContain(
      `cp1: addons: pod-network does not work with the new settings: ${error}`,
    );
    expect(stderr).toContain("this node has its previous settings back");
    expect(host.read("/cluster/daemon")).toContain('"v1"');
    expect(host.read("/cluster/objects")).not.toContain("OnDelete");
    expect(reachedOthers(image)).toBe(false);
  });

  it("are also tried in a cluster whose DNS is the Service coredns at another address", () => {
    const spec = {
      clusterIP: "127.0.0.3",
      selector: { "k8s-app": "kube-dns" },
      ports: [{ port: 53 }],
    };
    host.write(
      "/cluster/services",
      JSON.stringify({ items: [{ metadata: { name: "coredns" }, spec }] }),
    );
    host.stub("host", '[[ $6 == 127.0.0.10 ]] || echo "$5 has address 10.96.0.1"');
    expect(install({}, network("useless")).stderr).toContain(
      "a new Service cannot be reached from cp1",
    );
    expect(reachedOthers("useless")).toBe(false);
  });

  it("are taken back by the next run if this one was killed", () => {
    host.killAfter("kubectl", " delete pod ");
    expect(install({}, network("broken")).code).toBe(137);
    expect(install({}, network("broken")).code).toBe(1);
    expect(host.read("/cluster/daemon")).toContain('"v1"');
  });

  it("may repair a network that one node alone cannot repair", () => {
    host.cluster.breaks("services-cp1");
    expect(install({}, network("v2"))).toEqual({
      ...succeeded,
      stdout: expect.stringContaining("not checked: whether pods reach each other") as string,
    });
    expect(reachedOthers("v2")).toBe(true);
  });
});

it("updates the other nodes while one is down", () => {
  const patches = (): string[] =>
    host.calls("kubectl").filter((call) => call.includes(" patch daemonset "));
  host.cluster.setDaemon("kube-flannel", "kube-flannel-ds", {});
  expect(install({}, flannel)).toEqual(succeeded);
  expect(patches()).toEqual([]);
  host.cluster.addNode("w1", { ready: "Unknown" });
  expect(install({}, flannel)).toEqual(succeeded);
  expect(patches()).toEqual([
    'kubectl -n kube-flannel patch daemonset kube-flannel-ds --type merge -p {"spec":{"updateStrategy":{"rollingUpdate":{"maxUnavailable":2}}}}',
  ]);
});

describe("kube-proxy", () => {
  /** How many times it was restarted on all nodes. */
  const restarts = (): number =>
    (host.read("/cluster/kube-proxy-restarts") ?? "").split("\n").length - 1;
  const nftables = { kubeProxy: { mode: "nftables" } };
  beforeEach(() => {
    host.cluster.setDaemon("kube-system", "kube-proxy", {});
    host.write("/cluster/kube-proxy", "v1.37.2\n");
    host.write(
      "/cluster/kube-proxy-config",
      "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n",
    );
  });

  it("is not restarted in a cluster without changes", () => {
    expect(install()).toEqual(succeeded);
    expect(install()).toEqual(succeeded);
    expect(restarts()).toBe(0);
  });

  it("is restarted once when its configuration has changed, and not by later changes of others", () => {
    expect(install(nftables)).toEqual(succeeded);
    expect(host.read("/cluster/kube-proxy-config")).toContain("mode: nftables\n");
    expect(restarts()).toBe(1);
    const scheduler = { extraArgs: [{ name: "v", value: "4" }] };
    expect(install({ ...nftables, cluster: { scheduler } })).toEqual(succeeded);
    expect(restarts()).toBe(1);
  });

  it("is restarted by the next run if this one was killed before", () => {
    host.killAfter("kubeadm", "addon kube-proxy");
    expect(install(nftables).code).toBe(137);
    expect(restarts()).toBe(0);
    expect(install(nftables)).toEqual(succeeded);
    expect(install(nftables)).toEqual(succeeded);
    expect(restarts()).toBe(1);
  });

  it("gets a new version, which restarts it once", () => {
    expect(install({ version: "1.37.3" })).toEqual(succeeded);
    expect(restarts()).toBe(1);
  });

  it("keeps its settings on all nodes if the first does not work with new ones", () => {
    const current = {
      kind: "DaemonSet",
      metadata: { namespace: "kube-system", name: "kube-proxy" },
    };
    host.write("/cluster/objects", JSON.stringify(current));
    const { stderr } = install({ kubeProxy: { mode: "broken" } });
    expect(stderr).toMatch(/kube-proxy does not work with the new settings: .* E1226 no such mode/);
    expect(addons()).toEqual([]);
    expect(restarts()).toBe(0);
  });

  it("is not installed where the pod network replaces it", () => {
    host.delete("/cluster/daemons/kube-system/kube-proxy");
    expect(install(nftables)).toEqual(succeeded);
    expect(addons()).toEqual([]);
  });
});

describe("CoreDNS", () => {
  const image = "/cluster/coredns-image";

  it("is updated for another version only: the user may have changed the rest", () => {
    host.write(image, "registry.k8s.io/coredns/coredns:v1.12.0");
    expect(install()).toEqual(succeeded);
    expect(install()).toEqual(succeeded);
    expect(addons()).toEqual(["coredns"]);
  });

  it("is not installed where there is none", () => {
    expect(install()).toEqual(succeeded);
    expect(addons()).toEqual([]);
  });
});

// tests/validation/nodeDns.test.ts has what a real API server makes of these requests.
describe("failover: fast", () => {
  const timers = { CLIENT_ENVIRONMENT: "HTTP2_PING_TIMEOUT_SECONDS=4" };
  const withDns = { ...timers, NODE_DNS: "yes" } as const;
  const labels = { "k8s-app": "kube-dns" };
  const object = (kind: string, name: string, spec: object, ...managers: string[]): object => ({
    apiVersion: kind === "Service" ? "v1" : "apps/v1",
    kind,
    metadata: {
      name,
      namespace: "kube-system",
      managedFields: ["kubeadm", ...managers].map((manager) => ({ manager })),
    },
    spec,
  });
  const coreDns = (podAntiAffinity: object = {}): object =>
    object("Deployment", "coredns", {
      template: {
        metadata: { labels },
        spec: { affinity: { podAntiAffinity }, containers: [{ name: "coredns" }] },
      },
    });
  const budget = (spec: object, matchLabels: object = labels): object =>
    object("PodDisruptionBudget", "dns", { ...spec, selector: { matchLabels } });
  const has = (...items: object[]): void =>
    host.write("/cluster/kube-system", JSON.stringify({ items }));
  const usual = (...managers: string[]): object[] => [
    object("DaemonSet", "kube-proxy", {}, ...managers),
    object("Service", "kube-dns", {}, ...managers),
  ];
  const hasFailover = (): void =>
    has(
      coreDns(),
      ...usual("kubeadm-ha-failover"),
      object("DaemonSet", "coredns-on-node", {}, "kubeadm-ha-failover"),
    );
  /** Lists, in their order, what has got our fields or lost them, what was deleted, and what kubeadm has installed. */
  const changes = (): string[] => (host.read("/tmp/changes") ?? "").split("\n").filter(Boolean);
  beforeEach(() => {
    host.extendStub(
      "kubectl",
      `case $* in
        *' --field-manager=kubeadm-ha-failover -f -')
          /usr/bin/jq -r '(if .spec then "set " else "unset " end) + .metadata.name' >>/tmp/changes; exit ;;
        *' delete daemonset '*) echo "delete \${*: -2:1}" >>/tmp/changes; exit ;;
      esac`,
    );
    host.extendStub(
      "kubeadm",
      '[[ $* != *" addon "*--kubeconfig* ]] || echo "kubeadm $4" >>/tmp/changes',
    );
  });

  it("changes nothing in a cluster that never had it", () => {
    has(coreDns(), ...usual());
    expect(install()).toEqual(succeeded);
    expect(changes()).toEqual([]);
  });

  it("sets its fields after kubeadm has replaced the objects, and prefers the servers when they exist", () => {
    has(coreDns(), ...usual());
    host.write("/cluster/coredns-image", "registry.k8s.io/coredns/coredns:v1.12.0");
    expect(install({}, "", withDns)).toEqual(succeeded);
    expect(changes()).toEqual([
      "kubeadm coredns",
      "set kube-proxy",
      "set coredns-on-node",
      "set kube-dns",
    ]);
  });

  it("takes everything back when it is switched off", () => {
    hasFailover();
    expect(install()).toEqual(succeeded);
    expect(changes()).toEqual(["unset kube-proxy", "unset kube-dns", "delete coredns-on-node"]);
  });

  it("takes only the DNS back in a rollback to 1.33, before kubeadm runs", () => {
    hasFailover();
    host.write("/cluster/coredns-image", "registry.k8s.io/coredns/coredns:v1.11.0");
    expect(install({ version: "1.33.7" }, "", timers)).toEqual(succeeded);
    expect(changes()).toEqual([
      "unset kube-dns",
      "delete coredns-on-node",
      "kubeadm coredns",
      "set kube-proxy",
    ]);
  });

  it.each([
    [
      "requires an anti-affinity",
      [coreDns({ requiredDuringSchedulingIgnoredDuringExecution: [{}] })],
    ],
    ["dns has no number as its minAvailable", [coreDns(), budget({ maxUnavailable: 1 })]],
    ["dns has no number as its minAvailable", [coreDns(), budget({ minAvailable: "50%" })]],
  ])("stops before any change of the DNS if something %s", (obstacle, objects) => {
    has(...objects);
    const { code, stderr } = install({}, "", withDns);
    expect([code, stderr, changes()]).toEqual([1, expect.stringContaining(obstacle), []]);
  });

  it("accepts a budget with a number, one for other pods, and a cluster without kube-proxy", () => {
    has(coreDns(), budget({ minAvailable: 1 }), budget({ maxUnavailable: 1 }, { app: "other" }));
    expect(install({}, "", withDns)).toEqual(succeeded);
    expect(changes()).toEqual(["set coredns-on-node", "set kube-dns"]);
  });

  it("only warns in a cluster without CoreDNS", () => {
    has(...usual());
    expect(install({}, "", withDns)).toEqual({
      ...succeeded,
      stdout: expect.stringMatching(
        /^warning cp1: addons: the nodes get no DNS server of their own/,
      ),
    });
    expect(changes()).toEqual(["set kube-proxy"]);
  });
});
