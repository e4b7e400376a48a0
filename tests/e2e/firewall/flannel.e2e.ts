// The firewall through a cluster's life, with flannel, dual stack, kube-proxy's mode nftables and the ingress. trust/addons has it with Cilium.
import { ipv6Of } from "../../../lab/stack";
import { visitsDuring } from "../support/applications/visitor";
import { dualStack } from "../support/cluster/dualStack";
import {
  addStranger,
  answeringPorts,
  expectClosedToStranger,
  expectOnlyOpen,
  reachesTunnel,
  stranger,
} from "../support/cluster/firewall";
import { eventually } from "../support/eventually";
import { powerOff, powerOn } from "../support/faults/machines";
import { maintain, whileHostsReboot } from "../support/faults/maintenance";
import { repair, statusOf } from "../support/faults/repair";
import { driftOf, expectNoDrift } from "../support/hosts/drift";
import { kubernetes, read, save, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { deployWeb } from "../support/writes/visitor";
import { startWriter } from "../support/writes/writer";
import { gapIn } from "../support/writes/writes";

const cluster = suite("journey");
const virtualIp = cluster.hostEntry("virtual", 9).address;
const site = "web.example.com";

function edit(change: Edit): void {
  const file = read(cluster.lab.stackFile);
  change(file);
  save(cluster.lab.stackFile, file);
}

function node(name: string, last: number) {
  const entry = cluster.hostEntry(name, last);
  return { ...entry, ipv6Address: ipv6Of(entry.address) };
}

/** Does some work while the stranger writes to the API, and this machine asks the ingress. */
async function underClients<T>(what: string, work: () => Promise<T>): Promise<T> {
  const writer = await startWriter(cluster, { on: stranger });
  let result: T | undefined;
  const visits = await visitsDuring(virtualIp, site, async () => (result = await work()));
  await writer.steady(Date.now());
  const apiGap = gapIn(await writer.writes());
  await writer.remove();
  const answered = visits.filter(({ failure }) => failure === undefined);
  const gaps = answered.slice(1).map(({ begin }, i) => (begin - answered[i].begin) / 1000);
  const ingressGap = Math.max(...gaps);
  console.log(
    `${what}: longest pause of the API ${apiGap.toFixed(1)} s, of the ingress ${ingressGap.toFixed(1)} s; ${visits.length - answered.length} of ${visits.length} requests failed`,
  );
  expect(apiGap).toBeLessThan(10);
  expect(ingressGap).toBeLessThan(5);
  expect(answered.length).toBeGreaterThan(0.95 * visits.length);
  return result as T;
}

async function expectClosed(controlPlane: string, worker: string): Promise<void> {
  for (const [name, open] of [
    [controlPlane, [22, 6443]],
    [worker, [22]],
  ] as const) {
    const address = cluster.addressOf(name);
    await expectOnlyOpen(cluster, name, address, open);
    await expectOnlyOpen(cluster, name, ipv6Of(address), open);
  }
  expect(await answeringPorts(cluster, stranger, virtualIp, [80, 443, 6443])).toEqual([
    80, 443, 6443,
  ]);
}

const filesOn = (host: string) => cluster.outputOf(host, "find /etc -name 'kubeadm-ha-firewall*'");

const inner = [2379, 2380, 10250, 10080];
const innerPortsFor = (from: string, to = "cp1") =>
  answeringPorts(cluster, from, cluster.addressOf(to), inner);

beforeAll(async () => {
  cluster.writeStackFile((stack) => {
    const { config } = stack;
    dualStack("flannel")(stack);
    kubernetes({ kubeProxy: { mode: "nftables", conntrack: { maxPerCore: 0 } } })(stack);
    config["kubeadm-ha:controlPlanes"] = [node("cp1", 11), node("cp2", 12), node("cp3", 13)];
    // The ingress and the application need a second node.
    config["kubeadm-ha:controlPlanes"][0]["schedulable"] = true;
    const hosts = [cluster.hostEntry("lb1", 7), cluster.hostEntry("lb2", 8)];
    config["kubeadm-ha:loadBalancer"] = { kind: "haproxy", virtualIp, hosts };
    config["kubeadm-ha:ingress"] = { enabled: true };
    config["kubeadm-ha:firewall"] = { enabled: false };
  });
  await cluster.freshHosts();
  await addStranger(cluster);
  await cluster.pulumiUp();
  await deployWeb(cluster);
  await cluster.kubectl(`create ingress web --rule '${site}/*=web:8080'`);
});

afterAll(async () => {
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await cluster.removeHosts();
});

it("without the firewall, a stranger reaches etcd, the kubelet and the tunnel", async () => {
  const address = cluster.addressOf("cp1");
  expect(await innerPortsFor(stranger)).toEqual(inner);
  expect(await answeringPorts(cluster, stranger, ipv6Of(address), [10250])).toEqual([10250]);
  expect(await reachesTunnel(cluster, "cp1", address)).toBe(true);
  expect(await reachesTunnel(cluster, "cp1", ipv6Of(address))).toBe(true);
});

it("the firewall does not come while it would shut a Node out", async () => {
  const { address } = cluster.hostEntry("by-hand", 98);
  const status = { addresses: [{ type: "InternalIP", address }] };
  const input = JSON.stringify({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "by-hand" },
    status,
  });
  await cluster.kubectl("create -f -", { input });
  edit(({ config }) => (config["kubeadm-ha:firewall"] = {}));
  const output = await cluster.failingUp();
  await cluster.kubectl("delete node by-hand");
  expect(output).toContain(`the firewall would shut out the Node by-hand (${address})`);
  for (const host of ["lb1", "cp1", "w1"]) expect(await filesOn(host)).toBe("");
});

it("with the firewall, the stranger reaches SSH, the endpoint and the ingress, and no pod, Service or inner port", async () => {
  await underClients("the firewall is switched on", () => cluster.pulumiUp());
  await expectClosedToStranger(cluster);
  expect(await innerPortsFor("w1")).toEqual(inner);
  expect(await statusOf(cluster, "--probe")).toMatchObject({ problems: [] });
});

it("flushed rules come back by themselves", async () => {
  const isBack = "nft list table inet kubeadm-ha-firewall | grep -q drop";
  await cluster.outputOf(
    "w1",
    `nft flush table inet kubeadm-ha-firewall; timeout 60 sh -c 'until ${isBack}; do sleep 1; done'`,
  );
});

it("status and drift notice that the firewall was turned off, and repair loads it again", async () => {
  await cluster.outputOf(
    "w1",
    "systemctl stop kubeadm-ha-firewall; nft flush table inet kubeadm-ha-firewall",
  );
  expect((await statusOf(cluster)).problems).toMatchObject([
    { name: "FirewallDown", text: expect.stringContaining("kubeadm-ha repair w1") },
  ]);
  expect((await driftOf(cluster)).hosts.flatMap(({ differences }) => differences)).toMatchObject([
    { kind: "nftables", name: "inet kubeadm-ha-firewall" },
  ]);
  expect(await repair(cluster, ["w1", "--yes"])).toMatchObject({ code: 0 });
  expect(await innerPortsFor(stranger, "w1")).toEqual([2379, 2380]);
});

it("a worker joins", async () => {
  edit(({ config }) => config["kubeadm-ha:workers"].push(node("w2", 22)));
  await cluster.addHosts();
  await underClients("a worker joins", () => cluster.pulumiUp());
  await expectClosed("cp2", "w2");
});

it("a control plane node is replaced while a worker is down", async () => {
  await cluster.kubectl("drain w2 --ignore-daemonsets --delete-emptydir-data --timeout=100s");
  edit(({ config }) => (config["kubeadm-ha:controlPlanes"][2] = node("cp4", 14)));
  await cluster.addHosts();
  await powerOff(cluster, "w2");
  await cluster.kubectl("wait --for=condition=Ready=Unknown node/w2 --timeout=100s");
  const { output } = await underClients("a control plane node is replaced", () =>
    cluster.pulumiUp(),
  );
  expect(output).toContain("w2 does not answer, so this run leaves its firewall as it is");
  expect(await cluster.stackOutput("health")).toMatchObject({ etcdMembers: 3 });
  await expectClosed("cp4", "w1");
});

it("the worker returns, and with the next run admits the new node", async () => {
  await powerOn(cluster, "w2");
  await cluster.kubectl("uncordon w2");
  await underClients("a host catches up", () => cluster.pulumiUp());
  expect(await innerPortsFor("cp4", "w2")).toEqual(inner);
  await eventually(150, async () => expect(await innerPortsFor("cp3")).toEqual([]));
  expect(await filesOn("cp3")).toBe("");
});

it("all hosts reboot, and have their rules again", async () => {
  const hosts = ["lb1", "lb2", "cp1", "cp2", "cp4", "w1", "w2"];
  await underClients("all hosts reboot", () =>
    whileHostsReboot(cluster, () => maintain(cluster, ["--reboot", "always"])),
  );
  await expectClosed("cp1", "w2");
  await expectNoDrift(cluster, hosts);
  expect((await cluster.pulumiPreview(["--expect-no-changes"])).changed).toEqual([]);
});

it("the API and the node ports can be limited", async () => {
  await cluster.kubectl("create service nodeport web-port --tcp 8080 --node-port 30080");
  const firewall = { apiFrom: [], nodePortsFrom: [] };
  edit(({ config }) => (config["kubeadm-ha:firewall"] = firewall));
  await cluster.pulumiUp();
  expect(await answeringPorts(cluster, stranger, virtualIp, [443, 6443])).toEqual([443]);
  const ports = [22, 6443, 30080];
  expect(await answeringPorts(cluster, stranger, cluster.addressOf("cp1"), ports)).toEqual([22]);
  expect(await statusOf(cluster, "--probe")).toMatchObject({ problems: [] });
});

it("with enabled: false, the rules are gone", async () => {
  edit(({ config }) => (config["kubeadm-ha:firewall"] = { enabled: false }));
  await cluster.pulumiUp();
  expect(await innerPortsFor(stranger)).toEqual(inner);
  expect(await filesOn("lb1")).toBe("");
  expect(await driftOf(cluster)).toMatchObject({ state: "clean" });
});
