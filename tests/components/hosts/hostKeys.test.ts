import { execFileSync } from "node:child_process";

import { ComponentResource } from "@pulumi/pulumi";

import { hostKeyFile } from "../../../components/engine/hostCommands";
import { readState } from "../../../components/engine/readState";
import { trustNewHostKeys } from "../../../components/resources/hosts/hostKeys";
import type { SettingsRecord } from "../../../config/settings/settingsRecord";
import { configOfArgs } from "../../../library/configOfArgs";
import { onNewMachines, runProgram } from "../../support/program";
import { registrations, type Registration } from "../../support/registrations";
import { hostKey } from "../../support/stackFile";

const cp1 = { name: "cp1", address: "192.168.1.11", machineId: "m1" };
const args = (host: object = cp1, ssh: object = {}) => ({
  kubernetes: { version: "1.37.2" },
  ssh: { user: "admin", agent: true, trustOnFirstUse: true, ...ssh },
  loadBalancer: { kind: "existing", endpoint: "api.example.com" },
  controlPlanes: [host],
});

const [shown, pinned] = [hostKey("cluster-cp1-host-key"), hostKey("pinned")];
const login = { host: cp1.address, port: 22, user: "admin", hostKey: pinned };
const before: SettingsRecord = {
  name: "test",
  machines: [{ ...cp1, generation: 1, hasEtcd: true, login }],
};
const inState = ["cluster-cp1-host-key"];

const connection = (all: readonly Registration[], name: string): any =>
  all.find((one) => one.name === `cluster-${name}`)?.inputs["connection"];
const keysOfSteps = (all: readonly Registration[]) =>
  new Set(
    all
      .filter(({ type, name }) => type.startsWith("command:") && !name.endsWith("-host-key"))
      .map(({ inputs }) => (inputs["connection"] as any).hostKey),
  );

it("only the first connection to a new machine accepts any key", async () => {
  const all = await runProgram(() => args());
  expect(connection(all, "cp1-host-key")).not.toHaveProperty("hostKey");
  expect(keysOfSteps(all)).toEqual(new Set([shown]));
});

it("the command that prints the key reads all of its input, or the plugin could fail with EOF", async () => {
  const step = (await runProgram(() => args())).find(({ name }) => name === inState[0]);
  const create = String(step?.inputs["create"]).replace(hostKeyFile, "<(echo key)");
  const printed = execFileSync("bash", ["-c", `${create}; echo "unread: $(cat)"`], {
    input: "GENERATION=1\n",
    encoding: "utf8",
  });
  expect(printed).toBe("key\nunread: \n");
});

it("the pinned key counts from then on, whatever the machine shows", async () => {
  const all = await runProgram(() => args(), { before, inState });
  expect(keysOfSteps(all)).toEqual(new Set([pinned]));
  expect(all.find(({ name }) => name === inState[0])?.options.ignoreChanges).toEqual(["*"]);
});

it.each([{ machineId: "m2" }, { generation: 2 }, { address: "192.168.1.12" }])(
  "%j is a new machine",
  async (change) => {
    const all = await runProgram(() => args({ ...cp1, ...change }), { before, inState });
    expect(keysOfSteps(all)).toEqual(new Set([shown]));
  },
);

it("a key in the host's entry wins, and nothing asks the machine", async () => {
  const all = await runProgram(() => args({ ...cp1, ssh: { hostKey: hostKey("own") } }), {
    before,
  });
  expect(keysOfSteps(all)).toEqual(new Set([hostKey("own")]));
  expect(connection(all, "cp1-host-key")).toBeUndefined();
});

it("a jump host's key is pinned before anything goes through it", async () => {
  const all = await runProgram(() => args(cp1, { bastion: { host: "jump.example.com" } }));
  expect(connection(all, "jump_host-host-key")).toMatchObject({ host: "jump.example.com" });
  for (const step of ["cp1-host-key", "cp1-preflight"]) {
    expect(connection(all, step).proxy.hostKey).toBe(hostKey("cluster-jump_host-host-key"));
  }
});

it("a preview that knows no key has all resources of the update", async () => {
  const program = () => args(onNewMachines([cp1])[0]);
  const urns = (all: readonly Registration[]) => all.map(({ urn }) => urn).sort();
  const preview = await runProgram(program, { preview: true });
  expect(urns(preview)).toEqual(urns(await runProgram(program)));
  expect(JSON.stringify(preview)).not.toMatch(/NotKnownYet|198\.19\./);
});

it.each([{ machineId: "m2" }, { generation: 2 }, { address: "192.168.1.12" }])(
  "after %j, a run that leaves out the new machine does not pin the former one's key",
  async (change) => {
    const former = (await runProgram(() => args())).find(({ name }) => name === inState[0]);
    const program = async () => {
      const parent = new ComponentResource("test:index:Cluster", "cluster");
      const state = await readState("cluster", parent);
      const config = await configOfArgs("cluster", args({ ...cp1, ...change }) as any);
      return trustNewHostKeys(state, config, parent).catch(String);
    };
    const kept = () => ({ ...former?.inputs, stdout: pinned });
    const { result } = await registrations(program, kept, { project: "infra", stack: "test" });
    expect(result).toMatch(/cp1: its host key could not be read[^]*without --target/);
  },
);

it("the settings are saved before the first connection, and the keys that it shows count in the next run", async () => {
  const names = (await runProgram(() => args())).map(({ name }) => name);
  const own = names.filter((name) => /-(settings|host-key|trusted-keys)$/.test(name));
  expect(own).toEqual(["cluster-settings", "cluster-cp1-host-key", "cluster-trusted-keys"]);
  const machines = before.machines.map((one) => ({
    ...one,
    login: { ...login, hostKey: undefined },
  }));
  const next = await runProgram(() => args(), {
    before: { ...before, machines },
    trusted: before,
    inState,
  });
  expect(keysOfSteps(next)).toEqual(new Set([pinned]));
});
