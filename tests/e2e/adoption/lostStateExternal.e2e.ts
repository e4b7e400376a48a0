import { etcdPki, members } from "../support/cluster/etcd";
import { journal } from "../support/cluster/journal";
import { killDuringUp } from "../support/faults/interruption";
import { loseAndAdopt, withoutAdopt } from "../support/faults/lostState";
import { expectNoDrift } from "../support/hosts/drift";
import { controlPlanes, etcdHosts } from "../support/suite/external";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { startWriter } from "../support/writes/writer";
import { failuresAfter } from "../support/writes/writes";

const cluster = suite("specialExternal");
const hosts = ["lb1", ...etcdHosts, ...controlPlanes, "w1"];
const formerPki = "/run/former-pki";

const oneBalancer: Edit = ({ config }) => {
  config["kubeadm-ha:loadBalancer"].hosts?.splice(1);
  delete config["kubeadm-ha:loadBalancer"]["virtualIp"];
};

let kubeconfig: string;
let formerMembers: unknown;

/** Whether a member answers the client with the certificate in this folder of etcd1. The client trusts today's CA. */
async function accepts(member: string, folder: string): Promise<boolean> {
  const tls = `--cacert=${etcdPki}/ca.crt --cert=${folder}/client.crt --key=${folder}/client.key`;
  const to = `--endpoints=https://${cluster.addressOf(member)}:2379 --command-timeout=3s`;
  return (await cluster.onHost("etcd1", `/usr/local/bin/etcdctl ${to} ${tls} get a`)).code === 0;
}

beforeAll(async () => {
  cluster.writeStackFile(oneBalancer);
  await cluster.freshHosts();
  await cluster.pulumiUp();
  kubeconfig = await cluster.stackOutput<string>("kubeconfig");
  formerMembers = await members(cluster, "etcd1");
  await cluster.outputOf("etcd1", `cp -a ${etcdPki} ${formerPki}`);
});

afterAll(() => cluster.removeHosts());

it("adopt names the restarts for etcd's new CA", async () => {
  const printed = await loseAndAdopt(cluster);
  console.log(printed);
  expect(printed).toContain("etcd1, etcd2, etcd3: etcd, twice");
  expect(printed).toContain("cp1, cp2: the API server");
  expect(await accepts("etcd2", formerPki)).toBe(true);
});

it("replaces the CA while a client writes, although Pulumi is killed in between", async () => {
  const writer = await startWriter(cluster, { on: "w1", kubeconfig });
  const begin = Date.now();
  await killDuringUp(cluster, {
    on: "cp1",
    line: "trust-etcd-ca: restarting the API server",
    resource: "cp1-trust-etcd-ca",
  });
  await cluster.pulumiUp();
  const seconds = (Date.now() - begin) / 1000;
  await writer.steady(Date.now());
  const { lost, acknowledged, attempted, gap, writes } = await writer.stop();
  const restarts: Record<string, string[]> = {};
  for (const host of [...etcdHosts, ...controlPlanes]) {
    const lines = (await journal(cluster, host, begin)).filter(([, text]) =>
      /restarting/.test(text),
    );
    restarts[host] = lines.map(([at, text]) => `${((at - begin) / 1000).toFixed(1)} s ${text}`);
  }
  console.log(
    `etcd's CA replaced: ${seconds.toFixed(1)} s; gap: ${gap.toFixed(1)} s, ${acknowledged} of ${attempted} acknowledged, ${lost.length} lost\n${failuresAfter(begin, writes)}\n${JSON.stringify(restarts, null, 1)}`,
  );
  expect(lost).toEqual([]);
  expect(gap).toBeLessThan(10);
  expect(Object.values(restarts).map(({ length }) => length)).toEqual([2, 2, 2, 1, 1]);
  expect(await members(cluster, "etcd1")).toEqual(formerMembers);
});

it("every member refuses the former client's certificate", async () => {
  for (const member of etcdHosts) {
    const answers = [await accepts(member, etcdPki), await accepts(member, formerPki)];
    expect([member, ...answers]).toEqual([member, true, false]);
  }
});

it("all hosts have only the new CA, and have not drifted", async () => {
  const texts = await Promise.all([
    ...etcdHosts.map((host) => cluster.outputOf(host, `cat ${etcdPki}/ca.crt`)),
    ...controlPlanes.map((host) => cluster.outputOf(host, "cat /etc/kubernetes/pki/etcd/ca.crt")),
  ]);
  expect([...new Set(texts)].join("").match(/BEGIN CERTIFICATE/g)).toHaveLength(1);
  await expectNoDrift(cluster, hosts);
});

it("the next preview has no changes, also without the section adopt", async () => {
  await cluster.pulumiPreview(["--expect-no-changes", "--diff"]);
  await cluster.pulumiPreview(["--expect-no-changes", "--diff"], withoutAdopt);
});
