// docs/start/first-application.md on the README's three machines, from the installed package, and what its clients notice afterwards.
//
// To go on after a failure, run it with KUBEADM_HA_KEEP=1, and then again with KUBEADM_HA_PROJECT as the failure prints it.
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { ensure } from "../../../lab/build/recipe";
import { gatewayApiCrds } from "../../../lab/build/recipes/gatewayApi";
import { lines } from "../../../lab/output";
import { reserved } from "../../../lab/stack";
import { visit, visitsDuring, type Visit } from "../support/applications/visitor";
import { nodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { powerOff, powerOn } from "../support/faults/machines";
import { whileHostsReboot } from "../support/faults/maintenance";
import {
  driftOfRemovedNeeds,
  expectNeeds,
  poolNeeds,
  removeNeeds,
} from "../support/hosts/nodeNeeds";
import { say, Stages } from "../support/life/stages";
import { Reader } from "../support/manual/reader";
import { tasks } from "../support/manual/tasks";
import { followIn } from "../support/runbooks/manual";
import { Project } from "../support/suite/project";
import { prepareForReadme, readmeCommands } from "../support/suite/readme";
import { kubernetes } from "../support/suite/stackFile";
import { machines, removeUbuntuMachines, three, virtualIp } from "../support/suite/threeMachines";

const [former, next] = ["1.36.7", "1.37.2"];
const site = "hello.example.com";
const maxConnections = 500;

const kept = process.env["KUBEADM_HA_PROJECT"];
const project = new Project({}, kept);
const reader = new Reader(project, three, { no_proxy: "*" });
const stages = new Stages(path.join(project.top, "passed.json"), async () => {
  const pods = await three.kubectl("get pods -A -o wide").catch(String);
  return `${pods}\nif the hosts are kept, go on with KUBEADM_HA_KEEP=1 KUBEADM_HA_PROJECT=${project.top}`;
});

const up = async (): Promise<string> =>
  (await project.pulumi(["up", "--yes", "--skip-preview"])).output;
const set = (config: object): void => reader.addSettings(JSON.stringify({ config }));
const onAll = (command: string): Promise<string[]> =>
  Promise.all(machines.map((host) => three.outputOf(host, command)));
const greeting = async (): Promise<string> =>
  (await onAll("cat /var/lib/local-storage/*/greeting 2>/dev/null || true")).join("");
const nodesOfSite = async (): Promise<string[]> =>
  (await three.kubectl("get pods -l app=hello -o jsonpath={..nodeName}")).split(" ");
const failures = (visits: readonly Visit[]): Visit[] =>
  visits.filter(({ failure }) => failure !== undefined);

async function holderOfVirtualIp(): Promise<string> {
  const addresses = await onAll(`ip -4 -oneline address show to ${virtualIp}`);
  return machines.find((_, i) => addresses[i] !== "") ?? "";
}

/** Makes sure that a replica runs on a node. */
async function moveReplicaTo(node: string): Promise<void> {
  if ((await nodesOfSite()).includes(node)) return;
  const others = machines.filter((name) => name !== node).join(" ");
  await three.kubectl(`cordon ${others}`);
  await three.kubectl(
    `delete ${(await three.kubectl("get pods -l app=hello -o name")).split("\n")[0]}`,
  );
  await three.kubectl("rollout status deployment/hello --timeout 100s");
  await three.kubectl(`uncordon ${others}`);
  expect(await nodesOfSite()).toContain(node);
}

/** Expects that no request fails during some work, unless it was open within a second of a move of the virtual IP. */
async function undisturbed(what: string, work: () => Promise<unknown>): Promise<void> {
  const since = Date.now();
  const visits = await visitsDuring(virtualIp, site, work);
  const logged = await onAll(
    "journalctl -u keepalived -o short-unix | grep 'Entering MASTER' || true",
  );
  const moves = logged
    .join("\n")
    .split("\n")
    .map((line) => parseFloat(line) * 1000)
    .filter((time) => time > since);
  const others = failures(visits).filter(
    ({ begin, end }) => !moves.some((time) => begin - 1000 < time && time < end + 1000),
  );
  const slowest = Math.max(...visits.map(({ begin, end }) => end - begin));
  const atMoves = `${failures(visits).length - others.length} more at ${moves.length} moves of the virtual IP`;
  say(
    `${what}: ${others.length} of ${visits.length} requests failed, and ${atMoves}; the slowest took ${slowest} ms`,
  );
  expect(others.map(({ begin, failure }) => `${new Date(begin).toISOString()} ${failure}`)).toEqual(
    [],
  );
}

beforeAll(() => (kept === undefined ? undefined : project.install()));

afterAll(async () => {
  project.remove();
  await removeUbuntuMachines();
});

stages.add("the README creates a hardened cluster", async () => {
  await prepareForReadme(project, (file) => {
    kubernetes({ version: former, kubeProxy: { conntrack: { maxPerCore: 0 } } })(file);
    file.config["kubeadm-ha:workers"] = [three.hostEntry("w1", 21)];
    file.config["kubeadm-ha:ingress"] = { enabled: true };
  });
  const options = `--stack ${three.lab.stack} --kubernetes-version ${former} --pod-network flannel --set profile=hardened`;
  await followIn(
    project,
    readmeCommands(project, options).filter((command) => !command.endsWith(" status")),
  );
});

stages.add("the page ends with an answer by HTTPS, which has the client's address", async () => {
  const page = tasks.publish();
  reader.addSettings(page.settings);
  // The reader's kubectl runs on cp1.
  await three.outputOf("cp1", "cat >~admin/hello.yaml", page.manifest);
  expect(await reader.run(page.up)).toContain("restart none of the cluster's services");
  expect(await reader.run(page.apply, page.pods, page.job, page.curl)).toContain(
    `X-Real-Ip: ${reserved.gateway}`,
  );
  expect(await greeting()).toBe("hello");
  expect(await reader.healthy("npx kubeadm-ha status")).toContain(
    "443 (https): 3 of 3 nodes answer",
  );
});

stages.add("Traefik gets a default certificate, and serves an HTTPRoute", async () => {
  const certificate = tasks.defaultCertificate();
  const gateway = tasks.gateway();
  await stages.once("the certificate", async () => {
    const create = `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=${site} -keyout tls.key -out tls.crt`;
    await reader.run(`ssh cp1 ${create}`, "ssh cp1 cat tls.crt >tls.crt", certificate.secret);
  });
  const crds = (await ensure([gatewayApiCrds], lines())).get(gatewayApiCrds.name) ?? "";
  project.write(
    "standard-install.yaml",
    readFileSync(path.join(crds, "standard-install.yaml"), "utf8"),
  );
  reader.addSettings(certificate.settings);
  reader.addSettings(gateway.settings);
  set({ ingress: { maxConnections, maxConnectionsPerClient: 2 * maxConnections } });
  await undisturbed("new pods of Traefik", up);
  await reader.run(tasks.publish().curl.replace("--insecure", "--cacert tls.crt"));
  await three.kubectl("apply -f -", { input: gateway.manifest });
  const answer = await eventually(30, () =>
    reader.run(`curl -f -H 'Host: route.example.com' http://${virtualIp}`),
  );
  expect(answer).toContain(`X-Real-Ip: ${reserved.gateway}`);
});

stages.add("the API answers while port 443 has more connections than its limit", async () => {
  const medianOfApi = async (): Promise<string | undefined> => {
    const ask = `curl -fsk -m 5 -o /dev/null -w '%{time_total}\\n' https://${virtualIp}:8443/readyz`;
    return (await reader.run(`for _ in {1..41}; do ${ask}; done`)).trim().split("\n").sort()[20];
  };
  const before = await medianOfApi();
  const sockets = Array.from({ length: 2 * maxConnections }, () =>
    connect(443, virtualIp).on("error", () => undefined),
  );
  try {
    await sleep(2000);
    say(
      `the API's median: ${before} s before, and ${await medianOfApi()} s while port 443 is full`,
    );
    expect((await visit(virtualIp, site)).failure).toBeDefined();
  } finally {
    for (const socket of sockets) socket.destroy();
  }
  await eventually(30, async () => expect((await visit(virtualIp, site)).failure).toBeUndefined());
});

stages.add("no request fails while all machines reboot", async () => {
  await onAll("touch /run/reboot-required");
  await undisturbed("the maintenance", async () =>
    say(await whileHostsReboot(three, () => reader.run("npx kubeadm-ha maintenance --yes"))),
  );
  await onAll("test ! -e /run/reboot-required");
});

stages.add("a new worker has what its pool needs, and no request fails", async () => {
  const hostKey = await three.outputOf("w1", "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub");
  const worker = { ...three.hostEntry("w1", 21), pool: "storage", ssh: { hostKey } };
  set({ pools: [{ name: "storage", ...poolNeeds }], workers: [worker] });
  await undisturbed("a new worker", async () => {
    await up();
    await moveReplicaTo("w1");
  });
  expect(await reader.healthy("npx kubeadm-ha status")).toContain("3 of 3 nodes answer");
  await expectNeeds(three, "w1");
});

stages.add("drift finds that it has lost them, and repair brings them back", async () => {
  await removeNeeds(three, "w1");
  const { stdout } = await project.kubeadmHa(["drift"]);
  for (const line of driftOfRemovedNeeds) expect(stdout).toContain(line);
  await reader.run("npx kubeadm-ha repair w1 --yes", "npx kubeadm-ha drift");
  await expectNeeds(three, "w1");
});

stages.add("no request fails while the worker leaves", async () => {
  await three.outputOf(
    "w1",
    "mkdir -p /var/lib/local-storage && echo kept >/var/lib/local-storage/file",
  );
  set({ workers: [] });
  await undisturbed("the removal of a worker", up);
  expect([...(await nodes(three)).keys()]).toEqual(machines);
  expect(await three.outputOf("w1", "cat /var/lib/local-storage/file")).toBe("kept");
});

stages.add("no request fails in a minor upgrade", async () => {
  set({ kubernetes: { version: next } });
  await undisturbed("the upgrade", up);
  expect([...(await nodes(three)).values()].map(({ version }) => version)).toEqual(
    machines.map(() => `v${next}`),
  );
});

stages.add(
  "few requests fail when the machine with the virtual IP and a replica loses its power",
  async () => {
    const machine = await holderOfVirtualIp();
    await moveReplicaTo(machine);
    let loss = 0;
    const visits = await visitsDuring(virtualIp, site, async () => {
      await sleep(5000);
      loss = Date.now();
      await powerOff(three, machine);
      await sleep(80_000);
    });
    await powerOn(three, machine);
    const failed = failures(visits).map(
      ({ begin, failure }) => `after ${begin - loss} ms: ${failure}`,
    );
    say(
      [`the power loss: ${failed.length} of ${visits.length} requests failed`, ...failed].join(
        "\n",
      ),
    );
    await reader.run("npx kubeadm-ha status --wait 4m");
    // Without attempts at the other pod, every second request would fail for a minute.
    expect(failed.length).toBeLessThan(visits.length / 20);
  },
);

stages.add("switching both off closes the ports, and deletes no data", async () => {
  set({ ingress: { enabled: false }, localStorage: { enabled: false } });
  const printed = await up();
  expect(printed).toContain("nothing serves them");
  expect(printed).toContain("new claims stay Pending");
  expect((await visit(virtualIp, site)).failure).toContain("ECONNREFUSED");
  expect(await three.kubectl("get storageclasses,ingressclasses,gatewayclasses -o name")).toBe("");
  expect(await greeting()).toBe("hello");
});
