import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { runPulumi } from "../../cli/shared/project/pulumi";
import { readStack } from "../../cli/shared/project/stack";
import { recordOf } from "../../config/settings/settingsRecord";
import { resolveSettings } from "../../config/settings/stackSettings";
import { absolutePath } from "../../config/sources/readLocalFile";
import { sshKey } from "../support/sshKey";
import { agent, hostKey, stackFile } from "../support/stackFile";

jest.mock("../../cli/shared/project/pulumi");
delete process.env["SSH_AUTH_SOCK"];

const [checkout, folder] = [process.cwd(), mkdtempSync(path.join(tmpdir(), "kubeadm-ha-stack-"))];
beforeAll(() => process.chdir(folder));
afterAll(() => (process.chdir(checkout), rmSync(folder, { recursive: true })));

const secret = (value: unknown) => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  plaintext: JSON.stringify(value),
});

/** What a run has saved of a cluster before it changed any host. */
function saved(name: string, values: any, { ofProgram = true } = {}): object[] {
  const secrets = {
    sshPrivateKey: undefined,
    backupCredentials: undefined,
    secretFiles: undefined,
  };
  const settings = resolveSettings({
    fileName: "",
    defaultName: "prod",
    values,
    encryptedKeys: [],
    ...secrets,
  });
  const record = JSON.stringify(recordOf({ ...settings, ...(ofProgram && { args: values }) }));
  const parent = `urn::${name}`;
  return [
    { urn: parent, type: "kubeadm-ha:index:HighlyAvailableCluster" },
    {
      urn: `${parent}-settings`,
      parent,
      type: "kubeadm-ha:index:Settings",
      outputs: { settings: record, sshPrivateKey: secret(`key of ${name}`) },
    },
    {
      urn: `${parent}-pki`,
      parent,
      type: "kubeadm-ha:index:ClusterPki",
      outputs: { kubeconfig: secret(`kubeconfig of ${name}`) },
    },
  ];
}

function project(config: object | undefined, resources: object[], outputs = {}): void {
  writeFileSync("Pulumi.yaml", "name: infra\n");
  rmSync("Pulumi.prod.yaml", { force: true });
  if (config) writeFileSync("Pulumi.prod.yaml", JSON.stringify({ config }));
  const listed = Object.entries(config ?? {}).map(([key, value]) => [
    `infra:${key}`,
    { value: JSON.stringify(value) },
  ]);
  jest.mocked(runPulumi).mockReset();
  jest.mocked(runPulumi).mockImplementation(async ([first, second]) => {
    if (first === "config") return JSON.stringify(Object.fromEntries(listed));
    return JSON.stringify(second === "export" ? { deployment: { resources } } : outputs);
  });
}

const values = stackFile({ controlPlanes: 1, workers: 1 }, agent);
const prod = { stack: "prod" };

it.each([
  ["no stack file", undefined],
  ["settings of its own", { controlPlanes: 3, region: "fsn1" }],
])("a program's cluster is read from the state, with %s", async (_, config) => {
  project(config, saved("blue", values));
  const stack = await readStack(prod);
  expect(stack.settings.spec).toMatchObject({
    name: "prod",
    workers: [{ name: "w1", generation: 1 }],
  });
  expect(stack.settings.logins.get("w1")).toMatchObject({ user: "admin", hostKey: hostKey("w1") });
  expect([stack.sshPrivateKey, await stack.kubeconfig()]).toEqual([
    "key of blue",
    "kubeconfig of blue",
  ]);
});

it("one of several clusters has to be chosen", async () => {
  project(undefined, [...saved("blue", values), ...saved("green", values)]);
  await expect(readStack(prod)).rejects.toThrow("choose one of blue, green with --cluster");
  await expect(readStack({ ...prod, cluster: "red" })).rejects.toThrow("has no cluster red");
  const green = await readStack({ ...prod, cluster: "green" });
  expect(await green.kubeconfig()).toBe("kubeconfig of green");
  expect((await green.state()).resources.map(({ name }) => name)).toEqual([
    "green",
    "green-settings",
    "green-pki",
  ]);
});

it("a stack without settings and state says that both are possible", async () => {
  project(undefined, []);
  await expect(readStack(prod)).rejects.toThrow(
    /^there is no Pulumi\.prod\.yaml here[^]*as arguments, run `pulumi up` first/,
  );
  project({}, []);
  await expect(readStack(prod)).rejects.toThrow(
    /controlPlanes: [^]*as arguments, run `pulumi up` first/,
  );
});

it("a valid stack file needs no state, and an invalid one is not replaced by it", async () => {
  project(values, []);
  await readStack(prod);
  expect(jest.mocked(runPulumi).mock.calls.map(([[command]]) => command)).toEqual(["config"]);
  project({ ...values, colour: "blue" }, saved("cluster", values, { ofProgram: false }));
  await expect(readStack(prod)).rejects.toThrow(/Pulumi\.prod\.yaml has a problem[^]*colour/);
});

it("a stack file's hosts get the keys that the state pins", async () => {
  const trusting = {
    ...values,
    ssh: { ...agent.ssh, trustOnFirstUse: true },
    workers: [{ name: "w1", address: "192.168.1.101" }],
  };
  project(trusting, saved("cluster", values, { ofProgram: false }));
  expect((await readStack(prod)).settings.logins.get("w1")?.hostKey).toBe(hostKey("w1"));
});

it("the kubeconfig of an earlier release is the stack's output", async () => {
  project(values, saved("cluster", values).slice(0, 1), { kubeconfig: "the output" });
  expect(await (await readStack(prod)).kubeconfig()).toBe("the output");
});

it("a program's cluster without a kubeconfig does not get the stack's output", async () => {
  project(undefined, saved("blue", values).slice(0, 2), { kubeconfig: "that of green" });
  await expect((await readStack(prod)).kubeconfig()).rejects.toThrow("has no kubeconfig yet");
});

it("a program without a stack file has one for its backup", async () => {
  project(undefined, saved("blue", values));
  expect((await readStack(prod)).file).toBe("config: {}\n");
});

it("a section that a program has left empty is read as the run has read it", async () => {
  project(undefined, saved("blue", { ...values, network: null }));
  expect((await readStack(prod)).settings.spec.network.cni.plugin).toBe("cilium");
});

it("a program's hosts have no key before they have shown one, and that one afterwards", async () => {
  const ssh = { ...agent.ssh, trustOnFirstUse: true };
  const before = saved("blue", {
    ...values,
    ssh,
    workers: [{ name: "w1", address: "192.168.1.101" }],
  });
  project(undefined, before);
  expect((await readStack(prod)).settings.logins.get("w1")).toMatchObject({
    host: "192.168.1.101",
    hostKey: undefined,
  });
  const [, record] = saved("blue", values, { ofProgram: false }) as any[];
  project(undefined, [
    ...before,
    { ...record, urn: record.urn.replace(/settings$/, "trusted-keys") },
  ]);
  expect((await readStack(prod)).settings.logins.get("w1")?.hostKey).toBe(hostKey("w1"));
});

describe("the stack file", () => {
  beforeEach(() => {
    process.chdir(mkdtempSync(path.join(folder, "project-")));
    project(values, []);
    for (const one of ["stacks", "below"]) mkdirSync(one);
  });
  afterEach(() => process.chdir(folder));

  async function expectRead(file: string, configFile?: string): Promise<void> {
    const stack = await readStack({ ...prod, configFile });
    expect(JSON.parse(stack.file)).toEqual({ config: values });
    expect(jest.mocked(runPulumi).mock.calls[0]?.[0].slice(-2)).toEqual(["--config-file", file]);
  }

  it("is in stackConfigDir, whatever lies beside Pulumi.yaml", async () => {
    writeFileSync("Pulumi.yaml", "name: infra\nstackConfigDir: stacks\n");
    renameSync("Pulumi.prod.yaml", "stacks/Pulumi.prod.yaml");
    writeFileSync("Pulumi.prod.yaml", "config: {}\n");
    await expectRead("stacks/Pulumi.prod.yaml");
  });

  it("is found from below the project's folder, where its paths still begin", async () => {
    const top = process.cwd();
    process.chdir("below");
    await expectRead("../Pulumi.prod.yaml");
    expect(absolutePath("keys/id")).toBe(path.join(top, "keys/id"));
    expect(process.cwd()).toBe(path.join(top, "below"));
  });

  it.each(["infra/", "infra/index.js"])(
    "has its paths below the program with main: %s",
    async (main) => {
      const ssh = { user: "admin", privateKeyFile: "key" };
      project(stackFile({ controlPlanes: 1, workers: 1 }, { ssh }), []);
      writeFileSync("Pulumi.yaml", `name: infra\nmain: ${main}\n`);
      mkdirSync("infra");
      writeFileSync("infra/index.js", "");
      writeFileSync("infra/key", sshKey);
      expect((await readStack(prod)).settings.spec.ssh).toMatchObject(ssh);
      expect(absolutePath("key")).toBe(path.resolve("infra/key"));
    },
  );

  it("is blamed for a failure of Pulumi only if it is no YAML", async () => {
    jest.mocked(runPulumi).mockRejectedValue(new Error("what Pulumi says"));
    await expect(readStack(prod)).rejects.toThrow("what Pulumi says");
    writeFileSync("Pulumi.prod.yaml", "config:\n  name:\u00A0prod\n  protect: true\n");
    await expect(readStack(prod)).rejects.toThrow("line 2 has a no-break space (U+00A0)");
  });

  it("is named from the current folder", async () => {
    renameSync("Pulumi.prod.yaml", "below/config.yaml");
    process.chdir("below");
    await expectRead("config.yaml", "config.yaml");
  });

  it.each(["Pulumi.prod.yml", "Pulumi.prod.yaml"])("of Pulumi.yml may be %s", async (file) => {
    renameSync("Pulumi.yaml", "Pulumi.yml");
    renameSync("Pulumi.prod.yaml", file);
    await expectRead(file);
  });
});
