import { readFileSync } from "node:fs";
import path from "node:path";

import { listHosts } from "../../../lab/hosts/containers";
import { readyNodes } from "../support/cluster/nodes";
import { expectSafeDefaults } from "../support/cluster/safeDefaults";
import { stackedMembers } from "../support/cluster/stackedEtcd";
import { eventually } from "../support/eventually";
import { Project, settingsOf } from "../support/suite/project";
import { suite } from "../support/suite/suites";

const pool = suite("special");
const project = new Project();
const up = ["up", "--yes", "--skip-preview"];
const virtualIp = "198.18.26.9";

type Machines = Record<string, string>;

/** Says which of the lab's hosts is the machine of each node. */
function writePlan(controlPlanes: Machines, workers: Machines): void {
  const { kubernetes, containerd, mirror, network, ssh } = settingsOf(pool);
  const loadBalancer = { kind: "haproxy", onControlPlanes: true, port: 8443, virtualIp };
  const addresses = (all: Machines): Machines =>
    Object.fromEntries(Object.entries(all).map(([name, host]) => [name, pool.addressOf(host)]));
  const plan = {
    settings: { kubernetes, containerd, mirror, network, loadBalancer, ingress: {} },
    keyFile: ssh.privateKeyFile,
    controlPlanes: addresses(controlPlanes),
    workers: addresses(workers),
  };
  project.write("plan.json", JSON.stringify(plan));
}

/** The resources that a preview lists, each as `operation name`, and all that it prints of their inputs. */
async function preview(): Promise<{ steps: string[]; text: string }> {
  const text = await project.output("pulumi", ["preview", "--json", "--show-secrets"]);
  const { steps } = JSON.parse(text) as { steps: { op: string; urn: string }[] };
  const changes = steps.filter(({ op }) => op !== "same");
  return { steps: changes.map(({ op, urn }) => `${op} ${urn.split("::").at(-1)}`), text };
}

async function namesInState(): Promise<string[]> {
  const { deployment } = JSON.parse(await project.output("pulumi", ["stack", "export"]));
  const urns: string[] = deployment.resources.map(({ urn }: { urn: string }) => urn);
  return urns
    .filter((urn) => !urn.includes("::pulumi:providers:"))
    .map((urn) => urn.split("::").at(-1)!);
}

async function stopped(): Promise<string[]> {
  const own = (await listHosts()).filter(({ stack }) => stack === pool.lab.stack);
  return own
    .filter(({ state }) => state !== "running")
    .map(({ host }) => host)
    .sort();
}

const first = { cp1: "cp1", cp2: "cp2", cp3: "cp3" };
const later = { ...first, cp3: "spare1" };

beforeAll(async () => {
  pool.writeMachines();
  pool.writeStackFile(({ config }) => {
    Object.assign(config["kubeadm-ha:loadBalancer"], {
      hosts: [],
      onControlPlanes: true,
      port: 8443,
      virtualIp,
    });
    config["kubeadm-ha:workers"].splice(
      1,
      1,
      pool.hostEntry("spare1", 31),
      pool.hostEntry("spare2", 32),
    );
  });
  await Promise.all([pool.freshHosts(), project.install()]);
  project.write("Pulumi.yaml", "name: infrastructure\nruntime: nodejs\nmain: index.mjs\n");
  project.write("index.mjs", readFileSync(path.join(__dirname, "machines.program.mjs"), "utf8"));
  await project.pulumi(["stack", "init", "test"]);
});

afterAll(async () => {
  project.remove();
  await pool.removeHosts();
});

it("the first preview has every resource of the first update, and no made-up value", async () => {
  writePlan(first, { w1: "w1" });
  const { steps, text } = await preview();
  expect(text).not.toMatch(/198\.19\.|NotKnownYet/);
  await project.pulumi(up);
  expect(steps.sort()).toEqual((await namesInState()).map((name) => `create ${name}`).sort());
  expect(await readyNodes(pool)).toEqual(["cp1", "cp2", "cp3", "w1"]);
});

it("the next preview has no changes, and the commands find the cluster in the state", async () => {
  expect((await preview()).steps).toEqual([]);
  const status = await project.kubeadmHa(["status", "--wait", "60s"]);
  expect(status).toMatchObject({ code: 0 });
  expect(status.stdout).toMatch(/workers +1 of 1 Ready/);
  expect((await project.kubeadmHa(["kubeconfig"])).stdout).toContain(
    `server: https://${virtualIp}:8443`,
  );
});

it("the component's cluster is safe without being asked", async () =>
  expectSafeDefaults(pool, await project.output("pulumi", ["stack", "export", "--show-secrets"])));

it("a plan that replaces all control planes is refused before a machine is touched", async () => {
  writePlan({ cp1: "cp2", cp2: "cp3", cp3: "spare1" }, { w1: "w1" });
  const output = await project.failingPulumi(["up", "--yes"]);
  expect(output).toContain(
    "The cluster prod would lose its data: this run replaces the machines of cp1, cp2, cp3",
  );
  expect(output).not.toMatch(/^\s+at /m);
  expect(await stopped()).toEqual([]);
});

it("the replaced machines of a control plane and a worker are replaced nodes", async () => {
  await pool.kubectl("create configmap marker");
  writePlan(later, { w1: "spare2" });
  const { steps } = await preview();
  expect(steps.filter((step) => /^(delete|replace)\S* prod/.test(step))).toEqual([]);
  const { changed } = await project.pulumi(up);
  // Whatever the update has changed, the preview has announced.
  const announced = steps.map((step) => step.split(" ")[1]);
  expect(
    changed.map((line) => line.split(" ").at(-1)).filter((name) => !announced.includes(name)),
  ).toEqual([]);

  expect(await stopped()).toEqual(["cp3", "w1"]);
  expect(await readyNodes(pool)).toEqual(["cp1", "cp2", "cp3", "w1"]);
  const addresses = await pool.kubectl("get nodes cp3 w1 -o 'jsonpath={..addresses[0].address}'");
  expect(addresses).toBe(`${pool.addressOf("spare1")} ${pool.addressOf("spare2")}`);
  expect(await stackedMembers(pool, "cp1")).toHaveLength(3);
  expect(await pool.kubectl("get configmap marker -o name")).toBe("configmap/marker");
});

// A teardown fails on a machine that is switched off.
it("a removed worker is cleaned before its machine goes", async () => {
  writePlan(later, {});
  const { changed } = await project.pulumi(up);
  const deleted = changed.filter((line) => /^deleted (prod-w1-teardown|machine-w1)$/.test(line));
  expect(deleted).toEqual(["deleted prod-w1-teardown", "deleted machine-w1"]);
  expect(await readyNodes(pool)).toEqual(["cp1", "cp2", "cp3"]);
});

it("destroy cleans the hosts, and then deletes their machines", async () => {
  await project.pulumi(["destroy", "--yes", "--skip-preview"]);
  await eventually(60, async () => expect(await stopped()).toHaveLength(6));
});
