import { refuseOtherEncryptionKey } from "../../../components/resources/pki/identity";
import { configOfArgs } from "../../../library/configOfArgs";
import { formerState } from "../../support/formerState";
import { standardInput } from "../../support/product";
import { runProgram } from "../../support/program";
import { registrations, type Registration } from "../../support/registrations";
import { agent, stackFile } from "../../support/stackFile";

const [key, other] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString("base64"));
const settings = stackFile({ controlPlanes: 1, workers: 0 }, agent);
const given = { ...settings, pki: { "encryption.key": `${key}\n` } };
const named = (all: readonly Registration[], name: string) =>
  all.find((one) => one.name === `cluster-${name}`);

let first: readonly Registration[];
beforeAll(async () => (first = await runProgram(() => given)));

it("encrypts with the given key, also without the profile, and generates none", () => {
  const { parameters } = standardInput(named(first, "cp1-certificates")!);
  expect(parameters["FILES"]).toContain(`secret: ${key}`);
  expect(named(first, "cp1-encrypt")).toBeDefined();
  expect(named(first, "encryption-key")).toBeUndefined();
  const withKey = first.filter(({ inputs }) => JSON.stringify(inputs).includes(key!));
  expect(withKey.map(({ name }) => name)).toEqual(["cluster-cp1-certificates"]);
});

it.each([
  ["must stay the key", undefined, true],
  ["must stay the key", other, true],
  ["can only be given to a stack that has no cluster yet", key, false],
  ["is not 32 bytes in base64", "a password", true],
])("a later run is refused: %s", async (message, now, wasGiven) => {
  const program = async () => {
    const former = await formerState();
    const pki = now === undefined ? {} : { "encryption.key": now };
    const config = await configOfArgs("cluster", { ...settings, pki } as any);
    return refuseOtherEncryptionKey(former, config.encryptionKey);
  };
  const outputsInState = { "cluster-id": wasGiven ? named(first, "id")!.inputs : {} };
  const run = { project: "site", stack: "test", preview: true, inState: ["cluster-id"] };
  await expect(registrations(program, () => ({}), { ...run, outputsInState })).rejects.toThrow(
    message,
  );
});
