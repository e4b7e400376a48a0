import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { beginRun } from "../../components/resources/run/beginRun";
import { encryptionSalt, passphrase } from "../../lab/pulumi";
import { formerState } from "../support/formerState";
import { loadConfig } from "../support/loadConfig";
import { stateAfter } from "../support/plans";
import { plan } from "../support/product";
import { projectName, setConfig, stackName } from "../support/pulumiConfig";
import { registrations } from "../support/registrations";
import { agent, stackFile } from "../support/stackFile";

/** What `pulumi stack init` 3.280.0 has written for these passphrases. */
const salts = {
  empty: "v1:AYmpDVwODlM=:v1:P4RPhBJpIrjGREx9:tfy8wCrcwaj0XLLK+G967SK3Y26TcQ==",
  placeholder: "v1:NhtKx4QwsSs=:v1:097zNARPYzR/6317:VzkNkrXMZwerDw/5/yfZUzIIZO0zSQ==",
};

const file = stackFile({ controlPlanes: 1, workers: 0 }, agent);
const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-passphrase-"));
const [environment, folder] = [process.env, process.cwd()];
const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
const warnings = () => warn.mock.calls.flatMap(([text]) => (/passphrase/.test(text) ? text : []));

beforeAll(() => process.chdir(directory));
afterAll(() => {
  process.env = environment;
  process.chdir(folder);
  rmSync(directory, { recursive: true });
});

function stackWith(encryption: string, given?: string): void {
  warn.mockClear();
  writeFileSync(`Pulumi.${stackName}.yaml`, encryption);
  process.env = { ...environment, PULUMI_CONFIG_PASSPHRASE: given };
  process.env["PULUMI_CONFIG_PASSPHRASE_FILE"] = undefined;
}

it.each([
  ["an empty variable", salts.empty, ""],
  ["the placeholder in the variable", salts.placeholder, "…"],
  ["an empty answer to Pulumi", salts.empty, undefined],
])("a new cluster is refused with %s", async (_, salt, given) => {
  stackWith(`encryptionsalt: ${salt}`, given);
  setConfig(file);
  const program = async () => beginRun("cluster", loadConfig(), await formerState(), {} as any);
  const run = { project: projectName, stack: stackName };
  await expect(registrations(program, () => ({}), run)).rejects.toThrow(
    /nothing was changed\n {2}fix: .*change-secrets-provider/,
  );
});

it.each([passphrase, undefined])("a good passphrase passes with the variable %j", async (given) => {
  stackWith(`encryptionsalt: ${encryptionSalt}`, given);
  await plan(file);
  expect(warnings()).toEqual([]);
});

it("a cluster that has its keys goes on, with a warning", async () => {
  stackWith("");
  const state = { ...(await stateAfter(file)), id: { hex: "0123456789abcdef" } };
  stackWith(`encryptionsalt: ${salts.placeholder}`, "…");
  await plan(file, { state });
  expect(warnings()).toEqual([expect.stringContaining("#after-a-leak")]);
});

it("an empty file only warns if the stack may not use it, and the variable wins over it", async () => {
  writeFileSync("passphrase", "\n");
  for (const given of [undefined, "another"]) {
    stackWith("secretsprovider: awskms://key", given);
    process.env["PULUMI_CONFIG_PASSPHRASE_FILE"] = "passphrase";
    await plan(file);
    expect(warnings()).toEqual(given ? [] : [expect.stringContaining("If this stack")]);
  }
});
