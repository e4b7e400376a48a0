// The cluster that the README recommends, from the installed package, through everything that the manual lets a user do to it.
//
// To go on after a failure, run it with KUBEADM_HA_KEEP=1, and then again with KUBEADM_HA_PROJECT as the failure prints it. The second
// run installs today's package, and skips what has passed.
import { copyFileSync, readFileSync } from "node:fs";
import path from "node:path";

import { parseDocument } from "yaml";

import type { Status } from "../../../cli/shared/health/status";
import { checkout } from "../../../lab/lab";
import { run } from "../../../lab/process";
import { reserved } from "../../../lab/stack";
import { Charts } from "../../support/charts";
import { lastRelease } from "../../support/lastRelease";
import { outsideOfCheckout } from "../../support/package";
import { settleInhabitants } from "../support/applications/inhabitants";
import { visit } from "../support/applications/visitor";
import { expectBenchmarkPasses } from "../support/cluster/benchmark";
import { clientOf, statusesFor } from "../support/cluster/credentials";
import { expectEndpoint } from "../support/cluster/endpoint";
import { addStranger, answeringPorts, stranger } from "../support/cluster/firewall";
import { nodes, readyNodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { damages } from "../support/faults/damage";
import { powerOff, wipe } from "../support/faults/machines";
import { whileHostsReboot } from "../support/faults/maintenance";
import { bootsOf } from "../support/faults/reboots";
import { expectNeeds, poolNeeds } from "../support/hosts/nodeNeeds";
import { publishSecurityUpdate } from "../support/hosts/securityUpdate";
import { pausesText, withClients, type Clients, type Pauses } from "../support/life/clients";
import {
  expectFastFailover,
  expectHardened,
  expectMetricsAndLogs,
  expectPolicy,
} from "../support/life/features";
import { expectLinesKept, startLineWriter } from "../support/life/lineWriter";
import { say, Stages } from "../support/life/stages";
import { Reader } from "../support/manual/reader";
import { tasks } from "../support/manual/tasks";
import { write, written } from "../support/restore/workload";
import { followIn } from "../support/runbooks/manual";
import { unpackForLab } from "../support/suite/earlierCommit";
import { Project } from "../support/suite/project";
import { prepareForReadme, readmeCommands } from "../support/suite/readme";
import { kubernetes } from "../support/suite/stackFile";
import { Suite } from "../support/suite/suite";
import {
  allRolesWork,
  machines,
  removeUbuntuMachines,
  three,
  virtualIp,
} from "../support/suite/threeMachines";
import { expectKubeadmContent } from "../support/upgrade";

const [former, next] = ["1.36.7", "1.37.2"];
const hosts = [...machines, "w1"];
const endpoint = { name: "api.life.test", address: three.hostEntry("virtual", 8).address };
const restoredNamespace = "writes-restored";
const { stack } = three.lab;

const kept = process.env["KUBEADM_HA_PROJECT"];
const project = new Project({}, kept);
const charts = new Charts();
const reader = new Reader(project, three, { no_proxy: "*" });
const stages = new Stages(path.join(project.top, "passed.json"), evidence);

/** The lab's hosts, with the outputs of the project's stack. */
const cluster = new (class extends Suite {
  override async stackOutput<T>(name: string): Promise<T> {
    const all = await project.output("pulumi", ["stack", "output", "--json", "--show-secrets"]);
    return (JSON.parse(all) as Record<string, T>)[name] as T;
  }
})(three.origin);

const patient = { timeout: 2700 };
const up = async (): Promise<string> =>
  (await project.pulumi(["up", "--yes", "--skip-preview"], patient)).output;
const kubeadmHa = (...args: string[]): Promise<string> =>
  project.output("npx", ["--no", "--offline", "--", "kubeadm-ha", ...args], patient);
const set = (config: object): void => reader.addSettings(JSON.stringify({ config }));
const kubeconfig = (): Promise<string> => cluster.stackOutput<string>("kubeconfig");

async function evidence(): Promise<string> {
  const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=15s";
  const look = `${kubectl} get nodes; ${kubectl} get pods -A -o wide
    ${kubectl} get events -A --field-selector type=Warning --sort-by .lastTimestamp | tail -n 25 | cut -c 1-300`;
  const results = await Promise.allSettled([
    project.kubeadmHa(["status"], { timeout: 180 }),
    cluster.onHost("cp1", look),
    ...hosts.map((host) => cluster.onHost(host, "journalctl -t kubeadm-ha -n 12 --no-pager")),
  ]);
  return [
    ...results.map((one) =>
      one.status === "fulfilled" ? one.value.stdout + one.value.stderr : String(one.reason),
    ),
    `if the hosts are kept, go on with KUBEADM_HA_KEEP=1 KUBEADM_HA_PROJECT=${project.top}`,
  ].join("\n");
}

/** The pauses in the stage that is running. */
let pauses: Pauses[] = [];

/** Changes the cluster while the clients run. They get the stack's kubeconfig as it is before the change, unless another is named. */
async function change(
  what: string,
  work: () => Promise<unknown>,
  clients: Partial<Clients> = {},
): Promise<void> {
  const measured = await stages.once(what, async () => {
    const text = clients.kubeconfig ?? (await kubeconfig());
    const localKubeconfig = text.replaceAll(endpoint.name, endpoint.address);
    return withClients(cluster, what, { ...clients, kubeconfig: text, localKubeconfig }, work);
  });
  pauses.push(measured);
}

async function expectFeatures(controlPlanes = machines): Promise<void> {
  await expectPolicy(cluster);
  await expectMetricsAndLogs(cluster, controlPlanes);
  await expectHardened(cluster, controlPlanes);
}

const published = "the first application is published";
const updated = "the update";
const failoverChanged = "the fast failover";
const volumeMoved = "the volume's move";

/** The ports of etcd, the kubelet and Cilium's health check that answer a machine outside the cluster. A worker has no etcd. */
function innerPortsOf(host: string): Promise<number[]> {
  const ports = [...(machines.includes(host) ? [2379] : []), 4240, 10250];
  return answeringPorts(cluster, stranger, cluster.addressOf(host), ports);
}

async function expectFirewall(): Promise<void> {
  for (const host of hosts)
    expect({ host, open: await innerPortsOf(host) }).toEqual({ host, open: [] });
  expect(await answeringPorts(cluster, stranger, cluster.addressOf("cp2"), [22, 8443])).toEqual([
    22, 8443,
  ]);
}

/** Expects the application of the manual at the virtual IP, the file in its volume, and what all nodes need. */
async function expectFirstApplication(): Promise<void> {
  const address = stages.has("the move") ? endpoint.address : virtualIp;
  await eventually(120, async () =>
    expect((await visit(address, "hello.example.com")).failure).toBeUndefined(),
  );
  const volumeHost = stages.has(volumeMoved) ? "cp1" : "w1";
  expect(await cluster.outputOf(volumeHost, "cat /var/lib/local-storage/*/greeting")).toBe("hello");
  for (const host of hosts) await expectNeeds(cluster, host);
}

async function expectHealthy(): Promise<void> {
  expect(await kubeadmHa("status", "--wait", "5m")).toMatch(
    new RegExp(`^${stack} is healthy `, "m"),
  );
  expect(await readyNodes(cluster)).toEqual(hosts);
  await expectFeatures();
  if (stages.has(published)) await expectFirstApplication();
  if (stages.has(updated)) await expectFirewall();
  if (stages.has(failoverChanged)) await expectFastFailover(cluster, hosts);
  // The chart's Secret was encrypted with the cluster's first key.
  const password = await cluster.kubectl("-n shop get secret login -o jsonpath={.data.password}");
  expect(atob(password)).toBe("the-shop-password");
  await eventually(180, async () => {
    const available = "-n shop get deployment web -o jsonpath={.status.availableReplicas}";
    expect(await cluster.kubectl(available)).toBe("1");
  });
}

/** Expects that the hosts pass the CIS benchmark, that nothing has drifted, and that another run would change nothing. */
async function expectSettled(): Promise<void> {
  await kubeadmHa("status", "--wait", "5m");
  await expectBenchmarkPasses(cluster, hosts);
  expect(await kubeadmHa("drift")).toMatch(/^4 hosts without drift\n\d+ objects without drift$/m);
  await project.pulumi(["preview", "--expect-no-changes"]);
}

function stage(name: string, work: () => Promise<void>, check = expectHealthy): void {
  stages.add(name, async () => {
    const begin = Date.now();
    pauses = [];
    await work();
    await check();
    say(
      `PASSED: ${name}: ${((Date.now() - begin) / 60_000).toFixed(1)} min; ${pausesText(pauses)}`,
    );
  });
}

/** Follows the README with the last release, up to `pulumi up`, and adds its lines for production and a chart. */
async function writeProject(): Promise<void> {
  const release = path.join(project.top, "release");
  await unpackForLab(lastRelease, release);
  const packed = await run("npm", ["pack", "--silent"], { cwd: release, env: outsideOfCheckout() });
  await prepareForReadme(project, (file) => {
    kubernetes({ version: former, kubeProxy: { conntrack: { maxPerCore: 0 } } })(file);
    file.config["kubeadm-ha:workers"] = [three.hostEntry("w1", 21)];
    file.config["kubeadm-ha:network"] = { cni: { plugin: "cilium" } };
    file.config["kubeadm-ha:metricsServer"] = true;
    file.config["kubeadm-ha:ingress"] = { enabled: true };
  });
  const commands = readmeCommands(project, `--stack ${stack} --kubernetes-version ${former}`).map(
    (command) =>
      command
        .replace(/^npm install .*/, `npm install ${path.join(release, packed.stdout.trim())}`)
        .replace("{11,12,13}", "{11,12,13,21}"),
  );
  await followIn(project, commands.slice(0, commands.indexOf("pulumi up")));
  // `init` proposes both. The running cluster is to get the firewall by today's default, and the failover by an edit.
  for (const key of ["firewall", "failover"]) reader.removeSetting(key);

  const readme = readFileSync(path.join(checkout, "README.md"), "utf8");
  const lines = /^profile: .*\nmetricsServer: .*\n/m.exec(readme)?.[0] ?? "";
  reader.addSettings(`config:\n${lines.replace(/^(?=.)/gm, "  ")}`);
  const { file, digest } = charts.pack(path.join(release, "tests/support/shopChart"));
  copyFileSync(file, path.join(project.folder, "shop.tgz"));
  const chart = { file: "shop.tgz", digest, values: { password: "{{secret.shop}}" } };
  set({ addons: [{ name: "shop", namespace: "shop", wait: true, chart }] });
  await project.pulumi(["config", "set", "--secret", "--path", 'chartSecrets["shop"]'], {
    input: "the-shop-password",
  });
}

const created = `the last release creates it, with Kubernetes ${former}`;

beforeAll(async () => {
  say(`the project is in ${project.top}`);
  if (kept === undefined) await writeProject();
  else if (stages.has("the last release saves it")) await project.install();
});

afterAll(async () => {
  project.remove();
  await removeUbuntuMachines();
});

stage(created, async () => {
  expect(await up()).not.toContain("weakens");
  await allRolesWork();
  expect(await cluster.kubectl("-n kube-system get daemonsets -o name")).toContain("cilium");
  await (await settleInhabitants(cluster)).watcher.stop();
  await cluster.kubectl("-n inhabitants expose deployment shop --port 8080");
  // Positive control: without the firewall, a stranger reaches the inner ports.
  await addStranger(cluster);
  expect(await innerPortsOf("cp1")).toEqual([2379, 4240, 10250]);
});

stage("it gets this release", async () => {
  await stages.once("the last release saves it", () => kubeadmHa("backup"));
  await project.install();
  await change(updated, async () => {
    say(await kubeadmHa("plan"));
    expect(await up()).not.toContain("weakens");
  });
  await expectSettled();

  const file = "/etc/kubernetes/files/kubeadm-ha-encryption.yaml";
  const key = await cluster.outputOf("cp1", `sed -n 's/^ *secret: //p' ${file}`);
  expect(Buffer.from(key, "base64")).toHaveLength(32);
  const places = ["--exclude-dir=node_modules", project.home, project.folder];
  const filesWith = async (input: string): Promise<string> =>
    (await project.attempt("grep", ["-rlFf", "-", ...places], { input })).stdout;
  // Positive control: the search reads Pulumi's state.
  expect(await filesWith("urn:pulumi:")).toContain(`${stack}.json`);
  expect(await filesWith(key)).toBe("");
});

stage("it gets an ingress, local storage, and a package for all nodes", async () => {
  const page = tasks.publish();
  reader.addSettings(page.settings);
  set({ nodes: poolNeeds });
  await change("the new settings", up);
  await stages.once(published, async () => {
    // The volume must not be on the control plane that is lost later.
    const input = page.manifest.replace(
      /^( *)restartPolicy: Never$/m,
      "$&\n$1nodeSelector: { kubernetes.io/hostname: w1 }",
    );
    await cluster.kubectl("apply -f -", { input });
    await cluster.kubectl("wait job/hello --for condition=Complete --timeout 100s");
    expect(await eventually(120, () => reader.run(`${page.curl} --fail`))).toContain(
      `X-Real-Ip: ${reserved.gateway}`,
    );
  });
  await expectSettled();
});

stage("it gets the fast failover", async () => {
  set({ failover: "fast" });
  await change(failoverChanged, up);
  await expectSettled();
});

stage("a volume moves to another node while a pod writes to it", async () => {
  await stages.once("a pod writes to the volume", async () => {
    await cluster.kubectl("delete job hello");
    await startLineWriter(cluster, "hello");
  });
  await change(volumeMoved, () =>
    expectLinesKept(cluster, async () => {
      say(await kubeadmHa("volumes", "move", "default/hello", "--to", "cp1", "--yes"));
    }),
  );
  expect(await cluster.outputOf("w1", "ls -A /var/lib/local-storage")).not.toContain("hello");
});

stage("damaged nodes are repaired", async () => {
  for (const [host, damage] of [
    ["cp3", damages.etcdDatabase],
    ["cp2", damages.containerdDatabase],
  ] as const) {
    const what = `${damage.text} on ${host}`;
    const repair = async (): Promise<void> => {
      await stages.once(what, async () => {
        await cluster.outputOf(host, damage.script);
        await eventually(180, async () => {
          const { stdout } = await project.kubeadmHa(["status", "--json"]);
          const { causes } = JSON.parse(stdout) as Status;
          expect(causes).toContainEqual(expect.objectContaining({ host, ...damage.cause }));
        });
      });
      say(await kubeadmHa("repair", host, "--yes"));
    };
    await change(`the repair: ${what}`, repair, { mayInterrupt: true });
  }
  await expectSettled();
});

stage("a control plane is lost, and a new machine replaces it", async () => {
  const uid = await stages.once("cp2's Node", async () => (await nodes(cluster)).get("cp2")?.uid);
  const replace = async (): Promise<void> => {
    await stages.once("cp2 is lost", async () => {
      await powerOff(cluster, "cp2");
      await eventually(180, async () =>
        expect(await readyNodes(cluster)).toEqual(["cp1", "cp3", "w1"]),
      );
      await expectFeatures(["cp1", "cp3"]);
      await wipe(cluster, "cp2");
    });
    const key = await cluster.outputOf(
      "cp2",
      "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub",
    );
    const setting = "controlPlanes[1].ssh.hostKey";
    await project.pulumi(["config", "set", "--plaintext", "--path", setting, key]);
    await up();
  };
  await change("the loss and the replacement of cp2", replace, { mayInterrupt: true });
  expect((await nodes(cluster)).get("cp2")?.uid).not.toBe(uid);
  expect(await cluster.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
  await allRolesWork();
});

/** Takes the backup to which the cluster later goes back. @returns the name of its snapshot. */
const snapshot = (): Promise<string> =>
  stages.once("the backup", async () => {
    await write(cluster, "before");
    await cluster.kubectl("create secret generic deleted --from-literal=password=open-sesame");
    await cluster.kubectl(`create namespace ${restoredNamespace}`);
    const name = /^created the snapshot (\S+)/m.exec(await kubeadmHa("backup"))?.[1] ?? "";
    expect(name).toMatch(/\.db$/);
    await write(cluster, "after");
    await cluster.kubectl("delete secret deleted");
    return name;
  });

const firstKubeconfig = (): Promise<string> => stages.once("the first kubeconfig", kubeconfig);
const caOnWorker = (): Promise<string> => cluster.outputOf("w1", "cat /etc/kubernetes/pki/ca.crt");

/** Expects the status with which all API servers answer a kubeconfig's certificate. */
async function expectAnswer(text: string, status: number): Promise<void> {
  expect(await statusesFor(cluster, machines, clientOf(text))).toEqual(machines.map(() => status));
}

/** Runs a phase of a replacement of all keys. */
async function enter(phase: string): Promise<void> {
  set({ keys: { replace: { phase } } });
  await up();
}

/** The phase `trust`, with the restart of the pods that the manual asks for. */
async function trust(): Promise<void> {
  await enter("trust");
  await kubeadmHa("restart-pods", "--yes");
}

stage("a replacement of keys is called off", async () => {
  await snapshot();
  const first = await firstKubeconfig();
  const ca = await stages.once("the first CA", caOnWorker);
  await change("the first phase trust", trust);
  const calledOff = await stages.once("the kubeconfig that is called off", kubeconfig);
  await change("the first phase switch", () => enter("switch"));
  await change("back to the phase trust", () => enter("trust"));
  // The stack's kubeconfig is of the new CA, which this run gives up.
  const callOff = (): Promise<string> => {
    set({ keys: {} });
    reader.removeSetting("keys");
    return up();
  };
  await change("back to the first keys", callOff, { kubeconfig: first });
  expect(await caOnWorker()).toBe(ca);
  await expectAnswer(first, 200);
  await expectAnswer(await kubeconfig(), 200);
  await expectAnswer(calledOff, 401);
});

stage("a replacement of keys is completed", async () => {
  await change("the phase trust", trust);
  await change("the phase switch", async () => {
    await enter("switch");
    await kubeadmHa("restart-pods", "--yes");
  });
  await change("the phase drop", () => enter("drop"));
  await expectAnswer(await firstKubeconfig(), 401);
  await expectAnswer(await kubeconfig(), 200);
  await stages.once("the replacement ends", () => Promise.resolve(reader.removeSetting("keys")));
  await kubeadmHa("backup");
});

stage("it moves to an endpoint with a DNS name", async () => {
  await change("the move", () => {
    const balancer = { kind: "haproxy", onControlPlanes: true, virtualIp, port: 8443 };
    set({
      endpoint: endpoint.name,
      network: { hostsEntries: true },
      loadBalancer: { virtualIp: endpoint.address },
      formerLoadBalancer: { ...balancer, endpoint: virtualIp },
    });
    return up();
  });
  expect(await cluster.stackOutput("endpoint")).toBe(`https://${endpoint.name}:8443`);
  await stages.once("the former endpoint leaves the stack file", () =>
    Promise.resolve(reader.removeSetting("formerLoadBalancer")),
  );
  await change("the end of the former endpoint", up);
  await expectEndpoint(cluster, `${endpoint.name}:8443`);
  for (const host of machines)
    expect(await cluster.outputOf(host, `ip -4 -oneline address show to ${virtualIp}`)).toBe("");
});

stage("it goes back to a snapshot from before the new keys and the new endpoint", async () => {
  const from = await snapshot();
  const host = /-(cp\d)-/.exec(from)?.[1];
  set({ restore: { from, host, reason: "a Secret was deleted", evenIfHealthy: true } });
  await change("the restore", up, { mayInterrupt: true, restoredNamespace });
  expect(await written(cluster)).toEqual(["before"]);
  const password = await cluster.kubectl("get secret deleted -o jsonpath={.data.password}");
  expect(atob(password)).toBe("open-sesame");
  await expectAnswer(await firstKubeconfig(), 401);
  await expectEndpoint(cluster, `${endpoint.name}:8443`);
  await expectSettled();
  reader.removeSetting("restore");
});

/** Applies the version that the stack file has now. */
async function changeVersion(what: string, version: string): Promise<void> {
  await change(what, async () => {
    expect(await kubeadmHa("validate")).toContain("is valid");
    say(await kubeadmHa("plan"));
    await up();
  });
  const versions = [...(await nodes(cluster)).values()].map((node) => node.version);
  expect(versions).toEqual(hosts.map(() => `v${version}`));
  await expectKubeadmContent(cluster, version);
  await expectSettled();
}

stage(`it is upgraded to Kubernetes ${next}`, async () => {
  set({ kubernetes: { version: next } });
  await changeVersion("the upgrade", next);
});

stage(`it is rolled back to Kubernetes ${former}`, async () => {
  await stages.once("a write after the upgrade", () => write(cluster, "upgraded"));
  set({ kubernetes: { version: former, rollback: { from: next } } });
  await changeVersion("the rollback", former);
  expect(await written(cluster)).toEqual(["before", "upgraded"]);
});

stage("a maintenance updates containerd, and reboots a control plane", async () => {
  const boots = await stages.once("updates are waiting", async () => {
    await publishSecurityUpdate(cluster, hosts);
    // The clients run on w1, so that host must stay up.
    await cluster.outputOf("cp3", "touch /run/reboot-required");
    return bootsOf(cluster, ["cp3"]);
  });
  await change("the maintenance", async () => {
    const printed = await whileHostsReboot(cluster, () => kubeadmHa("maintenance", "--yes"));
    say(printed);
    expect(printed).toMatch(/^the probe has passed$/m);
  });
  expect(await bootsOf(cluster, ["cp3"])).not.toEqual(boots);
  for (const host of hosts)
    expect(await cluster.outputOf(host, "dpkg-query -W containerd")).toContain("security1");
});

const lastKubeconfig = (): Promise<string> => stages.once("the last kubeconfig", kubeconfig);

stage(
  "it is released to plain kubeadm",
  async () => {
    const release = async (): Promise<void> => {
      const printed = await stages.once("the command release", () => kubeadmHa("release", "--yes"));
      expect(printed).toContain("The cluster is released");
      await project.pulumi(["destroy", "--yes", "--skip-preview"], patient);
    };
    await change("the release", release, { kubeconfig: await lastKubeconfig() });
  },
  async () => {
    expect(await readyNodes(cluster)).toEqual(hosts);
    await expectPolicy(cluster);
    await expectMetricsAndLogs(cluster, machines);
  },
);

stage("the same stack adopts it again", async () => {
  const clients = { kubeconfig: await lastKubeconfig() };
  await stages.once("the command adopt", async () => {
    const file = parseDocument(project.read(reader.stackFile));
    file.delete("config");
    project.write(reader.stackFile, file.toString());
    const login = `admin@${cluster.addressOf("cp1")}`;
    const options = ["--yes", "--accept-losses"];
    say(await kubeadmHa("adopt", login, "--stack", stack, ...options));
    set({ nodes: poolNeeds, failover: "fast" });
  });
  await change("the takeover", up, clients);
  await stages.once("the takeover ends", () => Promise.resolve(reader.removeSetting("adopt")));
  await change("the run without the section adopt", up, clients);
  expect(await kubeadmHa("backup")).toMatch(/^created the snapshot /m);
});

// Not a part of those stages, so that a long pause does not keep the later ones from running.
it.each(["the phase trust", "the phase switch", "the phase drop"])(
  "%s has paused the API for less than 10 seconds, and the application for less than 5",
  (phase) => {
    const measured = stages.resultOf(phase) as Pauses | undefined;
    expect(measured?.api).toBeLessThan(10);
    expect(measured?.application).toBeLessThan(5);
  },
);
