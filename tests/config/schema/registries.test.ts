import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { makeRegistryCertificates } from "../../../lab/mirror/privateRegistry";
import { loadConfig } from "../../support/loadConfig";
import { projectName, setConfig, stackName } from "../../support/pulumiConfig";
import { agent, stackFile } from "../../support/stackFile";

const folder = mkdtempSync(join(tmpdir(), "registries-"));
beforeAll(async () => {
  await pulumi.runtime.setMocks(
    { newResource: jest.fn(), call: jest.fn() },
    projectName,
    stackName,
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

function load(settings: object, passwords?: unknown) {
  const secrets = passwords === undefined ? {} : { registryPasswords: JSON.stringify(passwords) };
  setConfig({ ...stackFile({}, agent), ...settings }, secrets);
  return loadConfig();
}

const login = { host: "a.example", username: "me" };
const password = { "a.example": "hunter2" };

it.each<[string, object, unknown?]>([
  ["[0].host: must be a registry as it is", { registries: [{ host: "https://a.example" }] }],
  ["[0].host: must be a registry as it is", { registries: [{ host: "../a" }] }],
  ["[1].host: is the same registry as", { registries: [{ host: "a" }, { host: "a:443" }] }],
  ["[0].username: must be a user name", { registries: [{ host: "a", username: "me:you" }] }],
  ["[0].username: has no password in the secret", { registries: [login] }],
  ["[0].caFile: cannot read the file", { registries: [{ host: "a", caFile: "/nowhere" }] }],
  ["LICENSE has no certificate", { registries: [{ host: "a", caFile: "LICENSE" }] }],
  ["has a password for a.example, but", { registries: [{ host: "a.example" }] }, password],
  ["registryPasswords: must have a password for each host", { registries: [login] }, "hunter2"],
  ["registryPasswords: must be encrypted", { registries: [login], registryPasswords: password }],
  [
    "[0].mirrors[0]: is plain HTTP, over which the login of a.example is never sent",
    { registries: [{ ...login, mirrors: ["http://a.example/b"] }] },
    password,
  ],
  [
    "mirror.images: is plain HTTP",
    { registries: [login], mirror: { images: "http://a.example" } },
    password,
  ],
])("says: %s", (message, settings, passwords = undefined) => {
  expect(() => load(settings, passwords)).toThrow(message);
  expect(() => load(settings, passwords)).not.toThrow("hunter2");
});

it("takes only the certificates from a CA's file, and refuses a damaged one", async () => {
  await makeRegistryCertificates(folder, ["127.0.0.1"]);
  const [ca = "", key, server] = ["ca.crt", "ca.key", "server.crt"].map((name) =>
    readFileSync(join(folder, name), "utf8"),
  );
  const caFile = join(folder, "all.pem");
  const settings = { registries: [{ host: "a", caFile }] };
  writeFileSync(caFile, `${ca}${key}${server}`.replaceAll("\n", "\r\n"));
  expect(load(settings).registryCas.get("a")).toBe(ca + server);
  writeFileSync(caFile, server + ca.slice(0, 200));
  expect(() => load(settings)).toThrow("or a damaged one");
});
