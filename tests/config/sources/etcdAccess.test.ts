import { warningsOf } from "../../../config/checks/warnings";
import { objectionText } from "../../../config/common/failure";
import { InvalidStackFile, resolveSettings } from "../../../config/settings/stackSettings";
import { parseEtcdAccess } from "../../../config/sources/etcdAccess";
import { stackFileOf, type StackFile } from "../../../config/sources/stackFile";
import { ecdsaKey, entriesOf, issue, openssl } from "../../support/companyPki";
import { agent, stackFile } from "../../support/stackFile";

const ca = issue("/CN=etcd");
const clientWith = (more: Parameters<typeof issue>[1] = {}) =>
  entriesOf(
    "apiserver-etcd-client",
    issue("/CN=client", { by: ca, extensions: "extendedKeyUsage=clientAuth", ...more }),
  );
const pki: Record<string, string> = { "etcd/ca.crt": ca.certificate, ...clientWith() };
const existing = (...endpoints: string[]) => ({ etcd: { topology: "existing", endpoints } });

function fileWith(files: object, more: object = {}): StackFile {
  const names = { fileName: "Pulumi.test.yaml", defaultName: "test", encryptedKeys: ["pki"] };
  const etcd = existing("https://etcd.example.com:2379", "https://192.168.1.32:2379");
  return {
    ...stackFileOf(names, { pki: JSON.stringify(files) }),
    values: { ...stackFile({ controlPlanes: 2 }), ...agent, ...etcd, ...more },
  };
}

function problemsOf(file: StackFile): string[] {
  try {
    resolveSettings(file, { checksLocalFiles: false });
    return [];
  } catch (error) {
    if (!(error instanceof InvalidStackFile)) throw error;
    return error.problems.map(({ path, message }) => `${path}: ${message}`);
  }
}
const warnings = (file: StackFile) =>
  warningsOf(file, resolveSettings(file, { checksLocalFiles: false }).spec).map(objectionText);

it("accepts etcd's CA without its key, and an even number of control planes", () => {
  expect([problemsOf(fileWith(pki)), warnings(fileWith(pki))]).toEqual([[], []]);
});

it("keeps a whole bundle, and puts the client's certificate before its chain", () => {
  const bundle = issue("/CN=former", { days: -1 }).certificate + ca.certificate;
  const own = pki["apiserver-etcd-client.crt"] ?? "";
  const files = {
    ...pki,
    "etcd/ca.crt": bundle,
    "apiserver-etcd-client.crt": ca.certificate + own,
  };
  expect(problemsOf(fileWith(files))).toEqual([]);
  expect(parseEtcdAccess(JSON.stringify(files))).toEqual({
    authorities: bundle,
    certificate: own + ca.certificate,
    key: openssl("ec", pki["apiserver-etcd-client.key"]),
  });
});

it.each<[string, object, object?]>([
  ['pki["etcd/ca.crt"]: is missing', { "etcd/ca.crt": undefined }],
  ['pki["etcd/ca.crt"]: is no certificate', { "etcd/ca.crt": "text" }],
  ['pki["etcd/ca.crt"]: has expired', { "etcd/ca.crt": issue("/CN=a", { days: -1 }).certificate }],
  ['pki["etcd/ca.key"]: is not needed for an existing etcd', { "etcd/ca.key": ca.key }],
  ['client.key"]: is missing', { "apiserver-etcd-client.key": undefined }],
  ['client.crt"]: is not the certificate of', { "apiserver-etcd-client.key": ecdsaKey() }],
  ['client.crt"]: has expired', clientWith({ days: -1 })],
  ['client.crt"]: is not for clients', clientWith({ extensions: "extendedKeyUsage=serverAuth" })],
  ["restore: kubeadm-ha cannot restore", {}, { restore: { reason: "lost", host: "cp1" } }],
  ["backup.repository: kubeadm-ha makes no backups", {}, { backup: { repository: "/mnt/b" } }],
  ["etcd.endpoints[1]: https://a:1 is listed twice", {}, existing("https://a:1", "https://a:1")],
  ...[
    "http://a:1",
    "https://a",
    "https://a:1/",
    "https://a:70000",
    "https://a b:1",
    "https://a:1\n",
  ].map((url): [string, object, object] => [
    "etcd.endpoints[0]: must be https://",
    {},
    existing(url),
  ]),
])("reports only %s", (...[expected, files, settings]) => {
  expect(problemsOf(fileWith({ ...pki, ...files }, settings))).toEqual([
    expect.stringContaining(expected),
  ]);
});

it("refuses the client's pair with another topology", () => {
  const stacked = { ...stackFile(), ...agent, etcd: { topology: "stacked" } };
  expect(problemsOf(fileWith(clientWith(), stacked))).toEqual([
    expect.stringContaining('client.crt"]: is only for an existing etcd'),
    expect.stringContaining('client.key"]: is only for an existing etcd'),
  ]);
});

it("checks only the names of a secret that it cannot read", () => {
  const unread = (files: object) => problemsOf({ ...fileWith(files), unreadSecrets: ["pki"] });
  const names = { "apiserver-etcd-client.crt": "", "apiserver-etcd-client.key": "" };
  expect(unread({ ...names, "etcd/ca.crt": "" })).toEqual([]);
  expect(unread(names)).toEqual([expect.stringContaining('pki["etcd/ca.crt"]: is missing')]);
});

it("warns of a CA in its last year", () => {
  const bundle = ca.certificate + issue("/CN=other", { days: 364 }).certificate;
  expect(warnings(fileWith({ ...pki, "etcd/ca.crt": bundle }))).toEqual([
    expect.stringContaining('ca.crt"] has a certificate that is only valid until'),
  ]);
});

it("warns of a certificate in its last 60 days", () => {
  expect(warnings(fileWith({ ...pki, ...clientWith({ days: 61 }) }))).toEqual([]);
  expect(warnings(fileWith({ ...pki, ...clientWith({ days: 59 }) }))).toEqual([
    expect.stringContaining('client.crt"] has a certificate that is only valid until'),
  ]);
});
