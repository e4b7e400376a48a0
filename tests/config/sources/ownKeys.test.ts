import { ownKeysProblems, parseOwnKeys } from "../../../config/sources/ownKeys";
import { stackFileOf, type StackFile } from "../../../config/sources/stackFile";
import { parseStackText } from "../../../config/sources/stackText";
import { ecdsaKey, entriesOf, issue, ofCa, openssl, rsaKey } from "../../support/companyPki";

const root = issue("/CN=root");
const ca = issue("/CN=ca", { key: rsaKey(), by: root });
const ecdsa = ecdsaKey("secp384r1");

const fileWith = (pki: unknown): StackFile =>
  stackFileOf(
    { fileName: "Pulumi.test.yaml", defaultName: "test", encryptedKeys: ["pki"] },
    { pki: JSON.stringify(pki) },
  );
const linesOf = (file: StackFile): string[] =>
  ownKeysProblems(file).map(({ path, message }) => `${path}: ${message}`);
const parsed = (pki: object) => parseOwnKeys(JSON.stringify(pki));
const caWith = (wanted: Parameters<typeof issue>[1]) => entriesOf("ca", issue("/CN=a", wanted));

it("accepts all keys, also CAs of the same root", () => {
  const clientsOnly = `${ofCa}\nextendedKeyUsage=clientAuth`;
  const pki = {
    ...entriesOf("ca", ca),
    ...entriesOf("front-proxy-ca", issue("/CN=proxy", { by: root, extensions: clientsOnly })),
    ...entriesOf("etcd/ca", issue("/CN=etcd")),
    "sa.key": ecdsa,
  };
  expect(linesOf(fileWith(pki))).toEqual([]);
  expect([...parsed(pki).keys()]).toEqual(["ca", "front-proxy-ca", "etcd/ca", "sa"]);
  expect(parsed(pki).get("sa")?.publicPart).toBe(openssl("pkey -pubout", ecdsa));
});

it("takes only the CA's own certificate from a file, wherever it is", () => {
  for (const text of [
    ca.certificate + root.certificate,
    `subject=root\n${root.certificate}${ca.key}${ca.certificate}`.replaceAll("\n", "\r\n"),
  ]) {
    expect(parsed({ "ca.crt": text, "ca.key": ca.key }).get("ca")?.publicPart).toBe(ca.certificate);
  }
});

it.each([
  ["RSA", ca.key, "rsa -traditional", ["pkey"]],
  [
    "ECDSA",
    ecdsa,
    "ec",
    ["pkey", "ec -conv_form compressed", "ec -no_public", "ec -param_enc explicit"],
  ],
])("gives each form of a key with %s the same text", (_, key, usual, others) => {
  for (const text of [key, key.trim(), ...others.map((form) => openssl(form, key))]) {
    expect(parsed({ "sa.key": text }).get("sa")).toEqual({
      privateKey: openssl(usual, key),
      publicPart: openssl("pkey -pubout", key),
    });
  }
});

it.each<[string, unknown]>([
  ["pki: must have a text for each file name", { ca: { key: ca.key } }],
  ['pki["sa.pub"]: unknown file', { "sa.pub": "" }],
  ["pki: unknown file", { [ca.key]: "" }],
  ['pki["etcd/ca.key"]: is missing', { "etcd/ca.crt": ca.certificate }],
  ['pki["ca.crt"]: is missing', { "ca.key": ca.key }],
  ['pki["ca.crt"]: is not the certificate of ca.key', entriesOf("ca", { ...ca, key: ecdsa })],
  ["higher up", { "ca.crt": ca.certificate + root.certificate, "ca.key": root.key }],
  ['pki["ca.crt"]: is no certificate', entriesOf("ca", { ...ca, certificate: ca.key })],
  ['pki["sa.key"]: is no private key', { "sa.key": "" }],
  ['pki["sa.key"]: is no private key', { "sa.key": ca.key.replace(/\n.*\n/, "\n") }],
  ['pki["sa.key"]: has several', { "sa.key": ca.key + ecdsa }],
  ["has a passphrase", { "sa.key": openssl("pkey -aes128 -passout pass:word", ecdsa) }],
  ["has a passphrase", { "sa.key": openssl("ec -aes128 -passout pass:word", ecdsa) }],
  ["is too weak, with 1024 bits", { "sa.key": rsaKey(1024) }],
  ["is of the kind secp224r1", { "sa.key": ecdsaKey("secp224r1") }],
  ["is of the kind ed25519", { "sa.key": openssl("genpkey -algorithm ed25519") }],
  ["may not sign", caWith({ extensions: "basicConstraints=CA:FALSE" })],
  ["may not sign", caWith({ extensions: "basicConstraints=CA:TRUE\nkeyUsage=cRLSign" })],
  ["extended key usage", caWith({ extensions: `${ofCa}\nextendedKeyUsage=serverAuth` })],
  ["has expired", caWith({ days: -1 })],
  ["use separate CAs", { ...entriesOf("ca", ca), ...entriesOf("front-proxy-ca", ca) }],
  ["use separate CAs", { ...entriesOf("ca", ca), ...entriesOf("etcd/ca", root) }],
])("refuses, and quotes no key: %s", (expected, pki) => {
  const lines = linesOf(fileWith(pki));
  expect(lines).toEqual([expect.stringContaining(expected)]);
  expect(lines[0]).not.toMatch(/[\w+/]{30}/);
});

it("refuses a CA that is not valid yet", () => {
  const now = jest.spyOn(Date, "now").mockReturnValue(0);
  const lines = linesOf(fileWith(entriesOf("ca", ca)));
  now.mockRestore();
  expect(lines).toEqual([expect.stringContaining("is not valid before")]);
});

it("refuses a plain key among encrypted entries", () => {
  const config = { pki: { "ca.crt": { secure: "v1:…" }, "ca.key": ca.key } };
  const text = parseStackText(JSON.stringify({ config }), "site");
  expect(linesOf({ ...fileWith(entriesOf("ca", ca)), text })).toEqual([
    expect.stringContaining('pki["ca.key"]: must be encrypted'),
  ]);
});

it("checks only the names of a secret that is not decrypted", () => {
  const file = fileWith({ "sa.key": "[secret]", "ca.crt": "[secret]" });
  expect(linesOf({ ...file, unreadSecrets: ["pki"] })).toEqual([
    expect.stringContaining('pki["ca.key"]: is missing'),
  ]);
  expect(linesOf({ ...file, pki: "[secret]", unreadSecrets: ["pki"] })).toEqual([]);
});
