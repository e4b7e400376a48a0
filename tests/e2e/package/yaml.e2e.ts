import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";

import { dump } from "js-yaml";

import { yamlLanguages } from "../../../lab/toolchain/environment";
import { toolchainVersions } from "../../../lab/toolchain/versions";
import { productionKeys } from "../../support/examplesHome";
import { yamlOf } from "../../support/stackFiles";
import { readyNodes } from "../support/cluster/nodes";
import { Project, settingsOf } from "../support/suite/project";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const project = new Project();
const temporary = path.join(project.home, "tmp");
const options = { env: { TMPDIR: temporary } };
const stackTrace = /^\s+at /m;

const privateKey = (): string => readFileSync(settingsOf(pair)["ssh"].privateKeyFile, "utf8");

/** Writes the example with the lab's settings and hosts. A Command that prints a host's address stands for its machine. */
async function writeProgram(edit: (resources: any) => void = () => undefined): Promise<void> {
  const program: any = yamlOf("examples/yaml/Pulumi.yaml");
  const { resources } = program;
  // This cluster has no backup repository, and is destroyed at the end.
  for (const key of [...productionKeys, "backupCredentials"])
    Reflect.deleteProperty(resources.cluster.properties, key);
  delete program.config.resticEnvironment;
  const onMachine = ({ name, address, ssh }: any): object => {
    resources[`machine-${name}`] = {
      type: "command:remote:Command",
      properties: {
        connection: { ...ssh, user: "admin", privateKey: "${sshPrivateKey}" },
        create: `printf %s ${address}`,
      },
      options: { version: toolchainVersions.command },
    };
    return {
      name,
      ssh,
      address: `\${machine-${name}.stdout}`,
      machineId: `\${machine-${name}.id}`,
    };
  };
  const { kubernetes, containerd, mirror, network, loadBalancer, controlPlanes, workers } =
    settingsOf(pair);
  Object.assign(resources.cluster.properties, {
    ...{ kubernetes, containerd, mirror, network },
    loadBalancer: { ...loadBalancer, hosts: loadBalancer.hosts.map(onMachine) },
    controlPlanes: controlPlanes.map(onMachine),
    workers: workers.map(onMachine),
  });
  program.plugins.languages = await yamlLanguages();
  edit(resources);
  project.write("Pulumi.yaml", dump(program, { noRefs: true }));
}

/** The resources that a preview would change, each as `operation name`. */
async function preview(): Promise<string[]> {
  const text = await project.output("pulumi", ["preview", "--json"], options);
  expect(text).not.toMatch(/198\.19\.|NotKnownYet/);
  const { steps } = JSON.parse(text) as { steps: { op: string; urn: string }[] };
  return steps.flatMap(({ op, urn }) => (op === "same" ? [] : [`${op} ${urn.split("::").at(-1)}`]));
}

beforeAll(async () => {
  mkdirSync(temporary);
  pair.writeMachines();
  pair.writeStackFile();
  await Promise.all([pair.freshHosts(), project.install()]);
  await writeProgram();
  await project.pulumi(["stack", "init", "test"]);
  await project.pulumi(["config", "set", "--secret", "sshPrivateKey"], { input: privateKey() });
});

afterAll(async () => {
  project.remove();
  await pair.removeHosts();
});

it("Pulumi accepts the plugin's schema", async () => {
  const plugin = "./node_modules/.bin/pulumi-resource-kubeadm-ha";
  project.write("schema.json", await project.output("pulumi", ["package", "get-schema", plugin]));
  expect(JSON.parse(project.read("schema.json"))).toMatchObject({ name: "kubeadm-ha" });
  await project.pulumi(["schema", "check", "schema.json"]);
});

it("an invalid argument is explained once, without a stack trace", async () => {
  await writeProgram(({ cluster }) => (cluster.properties.workers[0].name = "W_1"));
  const output = await project.failingPulumi(["preview"]);
  expect(output).not.toMatch(stackTrace);
  expect([output, output.match(/workers\[0\]\.name/g)?.length]).toEqual([output, 1]);
});

it("the first preview is complete, also with a second cluster that names a file of the project", async () => {
  project.write("key", privateKey());
  await writeProgram((resources) => {
    const { sshPrivateKey, ...properties } = structuredClone(resources.cluster.properties);
    expect(sshPrivateKey).toBeDefined();
    properties.ssh.privateKeyFile = "key";
    resources.second = { type: resources.cluster.type, properties };
  });
  const names = ["lb-configure", "init", "w1-join", "verify"];
  const wanted = names.flatMap((name) => [`create cluster-${name}`, `create second-${name}`]);
  expect(await preview()).toEqual(expect.arrayContaining(wanted));
});

it("a refused login fails the run with the hook's explanation", async () => {
  await writeProgram(({ cluster }) => (cluster.properties.ssh.user = "nobody"));
  const output = await project.failingPulumi(["up", "--yes", "--skip-preview"], options);
  expect(output).toMatch(/error: .*rejects the stack's SSH key for the login user/);
  expect(output).not.toMatch(stackTrace);
});

it("the commands know the cluster after that first run", async () => {
  const images = await project.kubeadmHa(["images"]);
  expect(images).toMatchObject({ code: 0, stdout: expect.stringContaining("kube-apiserver") });
});

it("`pulumi up` creates a cluster, and leaves no temporary file", async () => {
  await writeProgram();
  await project.pulumi(["up", "--yes"], options);
  expect(await readyNodes(pair)).toEqual(["cp1", "w1"]);
  expect(JSON.parse(await project.output("pulumi", ["stack", "output", "--json"]))).toEqual({
    endpoint: `https://${pair.addressOf("lb")}:6443`,
    kubeconfig: "[secret]",
    health: expect.objectContaining({ nodes: 2, podNetwork: true }),
  });
  expect(readdirSync(temporary).filter((name) => name.startsWith("kubeadm-ha"))).toEqual([]);
});

it("the state has no plain key, and a host's teardown depends on its own machine", async () => {
  const state = await project.output("pulumi", ["stack", "export"]);
  expect(state).not.toMatch(/PRIVATE KEY-----|client-key-data: /);
  const resources: { urn: string; dependencies: string[] }[] =
    JSON.parse(state).deployment.resources;
  const teardown = resources.find(({ urn }) => urn.endsWith("::cluster-w1-teardown"));
  expect(teardown?.dependencies).toContainEqual(expect.stringMatching(/::machine-w1$/));
});

it("the next preview has no changes, and `status` finds the cluster", async () => {
  expect(await preview()).toEqual([]);
  expect(await project.kubeadmHa(["status", "--wait", "60s"])).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/workers +1 of 1 Ready/),
  });
});

it("`pulumi destroy` cleans the hosts", async () => {
  await project.pulumi(["destroy", "--yes", "--skip-preview"]);
  for (const host of ["lb", "cp1", "w1"]) {
    expect((await pair.onHost(host, "test -e /var/lib/kubeadm-ha/marker")).code).toBe(1);
  }
});
