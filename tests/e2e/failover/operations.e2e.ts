// With `failover: fast`, no operation and no fault of the API's path may take a healthy node for dead. The tests build on each other.
import { setTimeout as sleep } from "node:timers/promises";

import { clusterStatus } from "../../../lab/pulumi";
import { settleInhabitants } from "../support/applications/inhabitants";
import { eventually } from "../support/eventually";
import {
  alarmsSince,
  costsIn,
  leadingNode,
  loseMachine,
  passDrill,
  runCommand,
} from "../support/faults/deadMachine";
import { maintain, whileHostsReboot } from "../support/faults/maintenance";
import { expectNoDrift } from "../support/hosts/drift";
import { say } from "../support/life/stages";
import { createSnapshot, restoring } from "../support/restore/backup";
import { kubernetes, read, save, type Edit } from "../support/suite/stackFile";
import { machines, three, threeMachines, virtualIp } from "../support/suite/threeMachines";
import { kubernetesVersion } from "../support/upgrade";

const [former, next] = ["1.33.4", "1.34.3"];
const editedName = { name: "edited.example", address: "192.0.2.7" };

const set =
  (key: string, value: unknown): Edit =>
  ({ config }) =>
    void (config[`kubeadm-ha:${key}`] = value);

async function up(...edits: Edit[]): Promise<void> {
  const stack = read(three.lab.stackFile);
  edits.forEach((edit) => edit(stack));
  save(three.lab.stackFile, JSON.parse(JSON.stringify(stack)));
  await three.pulumiUp();
}

/** @param work returns the nodes that it has not left alone. */
async function expectNoFalseAlarm(work: () => Promise<readonly string[] | void>): Promise<void> {
  const begin = Date.now();
  const disturbed = (await work()) ?? [];
  const { notReady, evicted } = await alarmsSince(three, begin);
  if (notReady.length > 0) say(`not Ready for a while: ${notReady.join(" ")}`);
  const healthy = notReady.filter((name) => !disturbed.includes(name));
  expect({ healthy, evicted }).toEqual({ healthy: [], evicted: [] });
}

/** The servers of the kubelets and the controller managers, each once. */
async function servers(): Promise<string[]> {
  const list =
    "sed -n 's|^ *server: https://||p' /etc/kubernetes/{kubelet,controller-manager}.conf";
  const all = await Promise.all(machines.map((host) => three.outputOf(host, list)));
  return [...new Set(all.join("\n").split("\n"))];
}

async function nodeDns(): Promise<{ preference: string; answers: string[] }> {
  const pods = "-n kube-system get pods -l kubeadm-ha/dns -o jsonpath={..status.podIP}";
  const addresses = (await three.kubectl(pods)).split(" ").filter(Boolean);
  const ask = (address: string) =>
    three.outputOf(
      "cp1",
      `host -t A ${editedName.name} ${address} | awk '/has address/ { print $NF }'`,
    );
  const service = "-n kube-system get service kube-dns -o jsonpath={.spec.trafficDistribution}";
  return {
    preference: await three.kubectl(service),
    answers: await Promise.all(addresses.map(ask)),
  };
}

const withNodeDns = {
  preference: "PreferSameNode",
  answers: machines.map(() => editedName.address),
};
const withoutNodeDns = { preference: "", answers: [] };

/** Keeps a static pod of the leading node stopped for two minutes. */
async function withoutStaticPod(pod: string): Promise<void> {
  const host = await leadingNode(three);
  const manifest = `/etc/kubernetes/manifests/${pod}.yaml`;
  await three.outputOf(host, `mv ${manifest} /root/ && pkill -KILL -x ${pod}`);
  await sleep(120_000);
  await three.outputOf(host, `mv /root/${pod}.yaml ${manifest}`);
  expect((await clusterStatus(three.lab, ["--wait", "10m"])).code).toBe(0);
}

jest.setTimeout(40 * 60_000);
afterAll(() => (process.env["KUBEADM_HA_KEEP"] === "1" ? undefined : three.removeHosts()));

it("is created with the default timers, inhabitants and an edited Corefile", async () => {
  three.writeStackFile((stack) => {
    [threeMachines, kubernetesVersion(former)].forEach((edit) => edit(stack));
    delete stack.config["kubeadm-ha:monitoring"];
  });
  await three.freshHosts();
  await three.pulumiUp();
  await (await settleInhabitants(three)).watcher.stop();
  const hosts = `hosts {\\n${editedName.address} ${editedName.name}\\nfallthrough\\n}\\n`;
  const edit = `jq '.data.Corefile |= sub("errors\\n"; "errors\\n${hosts}")'`;
  const corefile = await three.kubectl(`-n kube-system get configmap coredns -o json | ${edit}`);
  await three.kubectl("replace -f -", { input: corefile });
  expect(await servers()).toHaveLength(machines.length);
});

it("switches the fast failover on, which restarts all API servers with new arguments", async () => {
  await expectNoFalseAlarm(() => up(set("failover", "fast")));
  expect(await servers()).toEqual([`${virtualIp}:8443`]);
  expect(await nodeDns()).toEqual(withoutNodeDns);
  await expectNoDrift(three, machines);
  // The later tests would not see a pod evicted that tolerates a dead node for five minutes.
  await (await settleInhabitants(three)).watcher.stop();
  const seconds = "-n inhabitants get pod store-0 -o jsonpath={..tolerationSeconds}";
  expect(await three.kubectl(seconds)).toBe("30 30");
});

it("is upgraded, and each node's DNS server has the edited Corefile", async () => {
  await expectNoFalseAlarm(() => up(kubernetes({ version: next })));
  expect(await servers()).toEqual([`${virtualIp}:8443`]);
  await eventually(60, async () => expect(await nodeDns()).toEqual(withNodeDns));
  await three.pulumiPreview(["--expect-no-changes"]);
});

it("answers every DNS query while the node's own server restarts", async () => {
  const address = await three.kubectl(
    "-n kube-system get service kube-dns -o jsonpath={.spec.clusterIP}",
  );
  const ask = `timeout 2 host -t A -W 5 kubernetes.default.svc.cluster.local. ${address} >/dev/null`;
  const asking = three.outputOf(
    "cp1",
    `while ((SECONDS < 30)); do ${ask}; echo $?; sleep 0.1; done`,
  );
  await sleep(2000);
  await three.kubectl(
    "-n kube-system delete pods -l kubeadm-ha/dns --field-selector spec.nodeName=cp1",
  );
  const results = (await asking).split("\n");
  say(`${results.length} queries while the node's own DNS server restarted`);
  expect(new Set(results)).toEqual(new Set(["0"]));
});

it("loses no query when a machine dies, and `out-of-service` frees its StatefulSet", async () => {
  const nodes = await three.kubectl(
    "-n inhabitants get pods -l app=store -o jsonpath={..nodeName}",
  );
  const dead = nodes.split(" ").find((name) => name !== "cp1") ?? "";
  const declare = (...flags: string[]) => runCommand(three, ["out-of-service", dead, ...flags]);
  const status = async () => (await clusterStatus(three.lab, [])).stdout;
  expect((await declare("--yes")).stderr).toMatch(/answers .*nothing was changed/);
  const costs = await loseMachine(three, dead, async () => {
    expect(await status()).toMatch(/PodsStuck[^]*inhabitants\/store-\d/);
    expect((await declare()).stderr).toContain("add --yes");
    expect(await declare("--yes")).toMatchObject({ code: 0 });
    await three.kubectl("-n inhabitants rollout status statefulset store --timeout 110s");
    expect(await status()).toContain(`kubeadm-ha out-of-service --end ${dead}`);
    expect(await declare("--end")).toMatchObject({ code: 0 });
  });
  say(`${dead} has died: ${JSON.stringify(costs)}`);
  expect(costs).toMatchObject({ failedQueries: 0 });
  expect(costs.queries).toBeGreaterThan(100);
});

it.each(["etcd", "kube-apiserver"])("stays Ready for two minutes without one %s", (pod) =>
  expectNoFalseAlarm(() => withoutStaticPod(pod)),
);

it.each(["virtual-ip", "load-balancer", "api-server", "etcd-leader", "control-plane"])(
  "stays Ready through the drill %s",
  (fault) =>
    expectNoFalseAlarm(async () => {
      const printed = await passDrill(three, [fault]);
      return fault === "control-plane" ? printed.split(":", 1) : [];
    }),
);

it("evicts only the pods of the node that the drill takes away", async () => {
  const dryRun = await runCommand(three, ["drill", "node", "--dry-run"]);
  say(dryRun.stdout);
  expect(dryRun.stdout).toMatch(/inhabitants\/Deployment.apps\/shop +all 2 pods are on cp\d/);
  const begin = Date.now();
  const printed = await passDrill(three, ["node", "cp3"]);
  say(printed);
  expect(costsIn(printed)).toMatchObject({ failedQueries: 0 });
  expect((await alarmsSince(three, begin)).notReady).toEqual(["cp3"]);
});

it("stays Ready through a maintenance with a reboot", () =>
  expectNoFalseAlarm(async () => {
    await whileHostsReboot(three, () => maintain(three, ["--reboot", "always", "cp2"]));
    return ["cp2"];
  }));

it("evicts no pod in a restore", async () => {
  const from = await createSnapshot(three);
  await expectNoFalseAlarm(async () => {
    await up(restoring({ reason: "a trial", from, host: from.split("-")[1], evenIfHealthy: true }));
    return machines;
  });
  await up(set("restore", undefined));
  expect(await servers()).toEqual([`${virtualIp}:8443`]);
});

it("stays Ready through a rollback, which takes the nodes' DNS servers away", async () => {
  await expectNoFalseAlarm(() => up(kubernetes({ version: former, rollback: { from: next } })));
  expect(await servers()).toEqual([`${virtualIp}:8443`]);
  expect(await nodeDns()).toEqual(withoutNodeDns);
});

it.each(["trust", "switch", "drop"])("stays Ready in the phase %s of a key rotation", (phase) =>
  expectNoFalseAlarm(() => up(set("keys", { replace: { phase } }))),
);

it("stays Ready while nginx replaces HAProxy", () =>
  expectNoFalseAlarm(() =>
    up(({ config }) => void (config["kubeadm-ha:loadBalancer"].kind = "nginx")),
  ));

it.each(["etcd", "kube-apiserver"])("stays Ready behind nginx without one %s", (pod) =>
  expectNoFalseAlarm(() => withoutStaticPod(pod)),
);

it("switches the fast failover off", async () => {
  await expectNoFalseAlarm(() => up(set("failover", undefined)));
  expect(await servers()).toHaveLength(machines.length);
  const environment = "-n kube-system get daemonset kube-proxy -o jsonpath={..env[*].name}";
  expect(await three.kubectl(environment)).toBe("NODE_NAME");
  await expectNoDrift(three, machines);
});
