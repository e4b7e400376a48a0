import { createHash } from "node:crypto";

import { encryptsSecrets } from "../../../components/resources/kubernetes/encryption";
import { stackState } from "../../../components/state/state";
import { specSchema, type SpecInput } from "../../../config/schema/spec";
import { plan, standardInput, type Plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

const shape = { controlPlanes: 3, workers: 1 };
const hardened = { profile: "hardened" } as const;
const cluster = (settings: Partial<SpecInput>, inState: readonly string[] = []) =>
  plan(stackFile(shape, { ...agent, ...settings }), { inState });
const ours = "/etc/kubernetes/files/kubeadm-ha-encryption.yaml";
const parameter = (product: Plan, step: string, name: string): string =>
  standardInput(product.command(step)).parameters[name] ?? "";
const summary = (product: Plan) => ({
  hasKey: parameter(product, "cp1-certificates", "FILES").includes("secretbox"),
  usesKey: parameter(product, "cp1-update", "KUBEADM_CONFIG").includes(ours),
  steps: [...product.commands.keys()].filter((name) => name.includes("encrypt")).length,
});

const on = { hasKey: true, usesKey: true, steps: 4 };
const off = { hasKey: false, usesKey: false, steps: 0 };
const running = ["init", "verify"];
const asked = (encryptSecrets) => ({ kubernetes: { version: "1.37.2", encryptSecrets } });

it.each([
  ["a new cluster", {}, [], on],
  ["a new cluster that declines", asked(false), [], off],
  ["a running cluster", {}, running, off],
  ["a running cluster that asks for it", asked(true), running, on],
  ["a running cluster that gets the profile", hardened, running, on],
  ["such a cluster that declines", { ...hardened, ...asked(false) }, running, off],
])("is decided for %s", async (_, settings, inState, expected) => {
  expect(summary(await cluster(settings, inState))).toEqual(expected);
});

it.each([
  ["with the key", {}, {}, true],
  ["without the key, which an earlier attempt has left", asked(false), asked(false), false],
  ["without the key, as earlier releases did", asked(false), {}, false],
])(
  "follows a creation that has stopped after kubeadm init %s",
  async (_, before, now, expected) => {
    const { stdin } = (await cluster(before)).command("init").inputs;
    const resources = new Map(Object.entries({ "c-init": { stdin }, "c-encryption-key": {} }));
    const spec = specSchema.parse(stackFile(shape, now));
    const origin = { isAdopted: false, hasKey: false };
    expect(encryptsSecrets(stackState("c", resources), spec, origin)).toBe(expected);
  },
);

it("does not begin with a takeover, and goes on if the cluster has the key", () => {
  const [state, spec] = [stackState("c", new Map()), specSchema.parse(stackFile(shape))];
  expect(encryptsSecrets(state, spec, { isAdopted: true, hasKey: false })).toBe(false);
  expect(encryptsSecrets(state, spec, { isAdopted: true, hasKey: true })).toBe(true);
});

it("cannot be turned off", () => {
  const state = stackState("c", new Map(["c-init", "c-cp1-encrypt"].map((name) => [name, {}])));
  const spec = specSchema.parse(stackFile(shape, asked(false)));
  expect(() => encryptsSecrets(state, spec, { isAdopted: false, hasKey: false })).toThrow(
    "the cluster encrypts its Secrets, and could not read them without the key; nothing was changed",
  );
});

it("lets API servers write with the key in turn, after all can read with it and before any joins", async () => {
  const product = await cluster(hardened);
  expect(summary(product)).toEqual({ hasKey: true, usesKey: true, steps: 4 });
  expect(product.edges("cp1-encrypt")).toEqual(["cp3-update"]);
  expect(product.edges("cp3-encrypt")).toEqual(["cp2-encrypt"]);
  expect(product.edges("cp1-join")).toContain("cp3-encrypt");
  expect(product.edges("encrypt-secrets")).toEqual(["verify"]);
});

it("gives the key only to the steps whose input is secret", async () => {
  const product = await cluster(hardened);
  const key = createHash("sha256").update("random text of encryption-key").digest("base64");
  const withKey = [...product.commands]
    .filter(([, { inputs }]) => String(inputs["stdin"]).includes(key))
    .map(([name]) => name);
  expect(withKey.sort()).toEqual(["cp1-certificates", "cp2-certificates", "cp3-certificates"]);
});

it.each(["cp2-encrypt", "encrypt-secrets"])(
  "goes on without the profile after %s",
  async (step) => {
    const product = await cluster({}, [...running, "encryption-key", step]);
    expect(summary(product)).toEqual({ hasKey: true, usesKey: true, steps: 4 });
  },
);

it("does not begin if the profile was removed after a run that stopped earlier", async () => {
  const product = await cluster({}, [...running, "encryption-key"]);
  expect(summary(product)).toEqual({ hasKey: true, usesKey: false, steps: 0 });
});

it("gives way to the user's configuration, and keeps a key that exists", async () => {
  const extraArgs = { "encryption-provider-config": "/etc/kubernetes/pki/own.yaml" };
  const own = { kubernetes: { version: "1.37.2", cluster: { apiServer: { extraArgs } } } };
  expect(summary(await cluster({ ...hardened, ...own }))).toEqual(off);
  const later = await cluster({ ...hardened, ...own }, ["encryption-key", "encrypt-secrets"]);
  expect(summary(later)).toEqual({ ...off, hasKey: true });
});

it("gives way to an argument that is written with underscores", async () => {
  const extraArgs = { encryption_provider_config: "/etc/kubernetes/pki/own.yaml" };
  const own = { kubernetes: { version: "1.37.2", cluster: { apiServer: { extraArgs } } } };
  const product = await cluster({ ...hardened, ...own });
  expect(summary(product)).toEqual({ hasKey: false, usesKey: false, steps: 0 });
});

it("does not begin while a control plane is in maintenance, but goes on", async () => {
  const controlPlanes = stackFile(shape).controlPlanes.map((node, index) => ({
    ...node,
    maintenance: index === 2,
  }));
  const spec = specSchema.parse(stackFile(shape, { ...hardened, controlPlanes }));
  const after = (...steps: string[]) => {
    const state = stackState("c", new Map(steps.map((step) => [`c-${step}`, {}])));
    return encryptsSecrets(state, spec, { isAdopted: false, hasKey: false });
  };
  expect(() => after("init")).toThrow("while cp3 is in maintenance");
  expect(after("init", "cp1-encrypt")).toBe(true);
});

it("encrypts older Secrets again after the maintenance of a control plane that had not begun", async () => {
  const controlPlanes = stackFile(shape).controlPlanes.map((node, index) => ({
    ...node,
    maintenance: index === 2,
  }));
  const during = await cluster({ ...hardened, controlPlanes }, ["cp1-encrypt"]);
  const after = await cluster(hardened, ["cp1-encrypt"]);
  expect(parameter(during, "encrypt-secrets", "WAITING")).toBe("cp3");
  expect(parameter(after, "encrypt-secrets", "WAITING")).toBe("");
});
