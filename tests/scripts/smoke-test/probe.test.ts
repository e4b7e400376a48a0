import { warningsIn } from "../../../components/programs/warnings";
import { succeeded, type Outcome } from "../../support/sandbox";
import { dns, endpoint, VerifiedCluster } from "../../support/verifiedCluster";

let host: VerifiedCluster;
beforeEach(() => (host = new VerifiedCluster()));
afterEach(() => host.remove());

const probe = (POD_NETWORK: "verify" | "none" = "verify"): Outcome =>
  host.step("probe", {
    HOST_NAME: "cp1",
    ENDPOINT: endpoint,
    DNS_ADDRESS: dns,
    DNS_DOMAIN: "cluster.local",
    POD_NETWORK,
    POD_NETWORK_HELP: "check the pod network",
    NODE_NAMES: "cp1\ncp2\ncp3\nw1\n",
  });
const dnsFailsFor = (pattern: string): void =>
  host.stub("host", `[[ $* == ${pattern} ]] || echo "$5 has address 10.96.0.1"`);

it("asks from within a pod: each pod with a full-size packet, and the DNS by a new Service", () => {
  expect(probe()).toEqual(succeeded);
  const inPod = host
    .calls("nsenter")
    .map((call) => call.replace("nsenter --target 4711 --net ", ""));
  expect(inPod.filter((call) => call.startsWith("ping "))).toEqual(
    Array(4).fill("ping -n -q -c 1 -W 2 -M do -s 1422 127.0.0.1"),
  );
  expect(inPod.filter((call) => call.startsWith("host "))).toEqual([
    `host -t A -W 2 kubernetes.default.svc.cluster.local. ${dns}`,
    `host -t A -W 2 new.kube-system.svc.cluster.local. ${dns}`,
    "host -t A -W 2 new.kube-system.svc.cluster.local. 127.0.0.11",
  ]);
  expect(["daemon", "service"].filter((kind) => host.has(`/cluster/probe-${kind}`))).toEqual([]);
});

it.each<[string, () => void]>([
  ["the API does not accept a write: denied", () => host.cluster.breaks("write", "denied")],
  ['follow "No space left"', () => host.cluster.breaks("write", "database space exceeded")],
  ["the controller manager creates no pod", () => host.cluster.breaks("controller")],
  ["the scheduler places no new pod", () => host.cluster.breaks("scheduler")],
  [
    "a pod cannot start on every node:\n    cp3: has no pod\n    w1: Failed Evicted",
    () => host.write("/cluster/probes", "cp1 127.0.0.1\ncp2 127.0.0.1\nw1\n"),
  ],
  [
    "an API server does not reach the kubelet on w1: tls: internal error",
    () => host.cluster.breaks("kubelet-w1", "tls: internal error"),
  ],
  ["the pod 127.0.0.1 on cp1 cannot be reached from cp1", () => host.stub("ping", "exit 1")],
  ["full-size packets do not get from cp1", () => host.stub("ping", "((${10} < 1400))")],
  [`CoreDNS at ${dns} does not resolve kubernetes.default`, () => host.stopDns()],
  ["CoreDNS does not learn of a new Service", () => dnsFailsFor("*new.kube-system*")],
  ["a new Service cannot be reached from cp1", () => dnsFailsFor("*127.0.0.11")],
  ["a new Service cannot be reached from w1", () => host.cluster.breaks("services-w1")],
])("reports: %s", (message, fail) => {
  fail();
  const { code, stderr } = probe();
  expect(code).toBe(1);
  expect(stderr).toMatch(/^cp1: probe: .*\n {2}fix: /s);
  expect(stderr).toContain(message);
});

it("names the error of a pod that does not start, and leaves it there", () => {
  host.write("/cluster/probes", "cp1 127.0.0.1\ncp2 127.0.0.1\ncp3 127.0.0.1\nw1\n");
  host.write("/cluster/events", "an older one\nfailed to setup network for sandbox\n");
  expect(probe().stderr).toContain("w1: Failed Evicted failed to setup network for sandbox\n");
  expect(host.read("/cluster/probe-daemon")).toContain('"image": "registry/pause:3.10.2"');
});

it("says what it has not verified without a pod network", () => {
  const { code, stdout } = probe("none");
  expect([code, warningsIn(stdout)]).toEqual([0, [expect.stringContaining("were not verified")]]);
});

it("advises a restart of the pod network on a node whose pod cannot be reached", () => {
  host.write("/cluster/daemons/kube-flannel/kube-flannel-ds", "");
  host.stub("ping", "exit 1");
  expect(probe().stderr).toMatch(
    /fix: restart .*`kubectl -n kube-flannel delete pod -l app=flannel --field-selector spec.nodeName=cp1`; .* check the pod network/,
  );
});

it.each([
  ["coredns", {}],
  ["names", { "k8s-app": "kube-dns" }],
])("asks the DNS at its own address, if that is the Service %s %j", (name, labels) => {
  const service = (name: string, clusterIP: string, port: number, labels = {}): object => ({
    metadata: { name, labels },
    spec: { clusterIP, selector: { app: name }, ports: [{ port }] },
  });
  const items = [
    service("metrics", dns, 443),
    service("kube-dns", "None", 53),
    service(name, "127.0.0.3", 53, labels),
  ];
  host.write("/cluster/services", JSON.stringify({ items }));
  dnsFailsFor(`*${dns}`);
  expect(probe()).toEqual(succeeded);
  expect(host.calls("host").map((call) => call.split(" ").at(-1))).toEqual([
    "127.0.0.3",
    "127.0.0.3",
    "127.0.0.11",
  ]);
});
