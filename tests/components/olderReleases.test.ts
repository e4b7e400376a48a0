// What keeps an older release from harming a stack, and what a newer one does after such a release has run.
import { readFileSync } from "node:fs";

import { clusterIn } from "../../cli/shared/project/state";
import { keyChangeIn } from "../../components/resources/pki/keyRecord";
import { formatType, storedFormat } from "../../components/state/format";
import type { KeyState } from "../../components/state/keyState";
import { stackState } from "../../components/state/state";
import { clusterType } from "../../components/state/urns";
import { Failure } from "../../config/common/failure";
import { recordOf, type SettingsRecord } from "../../config/settings/settingsRecord";
import { formerState } from "../support/formerState";
import { after, firstKeys } from "../support/keyStates";
import { loadConfig } from "../support/loadConfig";
import { beginRun, stateOf, type State } from "../support/plans";
import { plan, type Plan } from "../support/product";
import { registrations } from "../support/registrations";
import { specOf } from "../support/spec";
import { agent, stackFile } from "../support/stackFile";

const file = stackFile({ controlPlanes: 1, workers: 1 }, agent);
const read = (state: State) =>
  stackState("c", new Map(Object.entries(state).map(([name, one]) => [`c-${name}`, one])));

let product: Plan;
let created: State;
let machines: SettingsRecord["machines"];
beforeAll(async () => {
  product = await plan(file);
  ({ machines } = recordOf(loadConfig()));
  created = { ...stateOf(product), id: {} };
});

describe("the format", () => {
  const run = (format: number) =>
    registrations(formerState, () => ({}), {
      ...{ project: "site", stack: "test", inState: ["cluster-format"] },
      outputsInState: { "cluster-format": { format } },
    });
  const command = (format: number) => {
    const resources = [
      { urn: "a::b::c::cluster", type: clusterType },
      { urn: "a::b::d::cluster-format", type: formatType, outputs: { format } },
    ];
    return clusterIn(JSON.stringify({ deployment: { resources } }));
  };

  it("is recorded by a resource that no failure can hold back", () => {
    expect(product.get(formatType, "format").dependencies).toEqual([]);
  });

  it("is refused by the program and by the commands if it is newer", async () => {
    const refusal = `it has format ${storedFormat + 1}, and this version only knows format ${storedFormat}`;
    await expect(run(storedFormat + 1)).rejects.toThrow(refusal);
    expect(() => command(storedFormat + 1)).toThrow(refusal);
    expect(() => command(storedFormat + 1)).toThrow(Failure);
  });

  it.each([storedFormat, storedFormat - 1])("is accepted if it is %d", async (format) => {
    await expect(run(format)).resolves.toBeDefined();
    expect(command(format)?.component).toBe("cluster");
  });

  it("is the one that the manual names", () => {
    const page = readFileSync("docs/develop/architecture.md", "utf8");
    expect(page).toContain(`Today's format is ${storedFormat},`);
  });
});

describe("the record of the keys", () => {
  const replaced = after(["trust", "switch", "drop"]);
  const followed = { create: "run", stdin: `KEYS_STAGE='${replaced.stage}'\n` };
  const record = (keys: KeyState) => ({ keys: JSON.stringify(keys) });
  const change = (state: State, keys?: object) =>
    keyChangeIn(read({ ...created, ...state }), { spec: specOf({ ...file, keys } as any) }, false);

  it.each([
    ["is dropped", "keys-changed", {}],
    ["is dropped while the change has not ended", "publish-keys", {}],
    ["has the first keys again", "keys-changed", record(firstKeys)],
  ])("stops the run after a replacement if it %s", (_, step, pki) => {
    expect(() => change({ [step]: followed, pki })).toThrow(/has lost its record.*\n {2}fix: /);
  });

  it("is used if it is as new as the steps", () => {
    const { next } = change({ "keys-changed": followed, pki: record(replaced) });
    expect(next.versions).toEqual(replaced.versions);
  });

  it("is rebuilt for the first keys, and gives revoked credentials no rights again", () => {
    const dropped = { pki: {}, "kubeconfig-3": {} };
    const { former, next } = change(dropped, { credentials: 3 });
    expect(former).toMatchObject({ stage: 0, credentials: 3, sharesKubeconfig: false });
    expect(next).toEqual(former);
    expect(change(dropped).refusals[0]?.fix).toBe("set keys.credentials to 3");
  });
});

it("the machines and their host keys are rebuilt from the steps", () => {
  const { settings, pins } = read({ ...created, settings: {}, "trusted-keys": {} });
  expect(machines.every(({ login }) => login.hostKey !== undefined)).toBe(true);
  expect(new Set(settings?.machines)).toEqual(new Set(machines));
  expect(pins).toEqual(settings);
});

it("the plan warns of a dropped record of the last run, but not of a state that never had one", async () => {
  const fixes = async (state: State) =>
    (await beginRun(state, file)).plan.warnings.map(({ fix }) => fix);
  expect(await fixes(created)).toEqual([]);
  expect(await fixes({ ...created, "run-begun": {} })).toEqual([
    "run `kubeadm-ha drift` after this run",
  ]);
});
