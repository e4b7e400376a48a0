import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { addonProblems } from "../../../config/checks/addonProblems";
import { validate } from "../../../config/checks/validate";
import { stackFile } from "../../support/stackFile";

const folder = mkdtempSync(path.join(tmpdir(), "addons-"));
const file = path.join(folder, "a.yaml");
afterAll(() => rmSync(folder, { recursive: true }));

const map = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n";
const secret = "apiVersion: v1\nkind: Secret\nmetadata: { name: a }\n";

function problemsOf(text: string | Buffer): string[] {
  writeFileSync(file, text);
  const problems = addonProblems({ addons: [{ name: "a", file }] });
  return problems.map(({ message }) => message.replaceAll(file, "a.yaml"));
}

it.each([
  ["empty documents and comments", `---\n# Source: a\n--- # more\n${map}---\n`],
  ["the same object twice", `${map}---\n${map}`],
  ["a key twice, a merge and a date", `${map}data: { <<: { a: b }, c: d, c: 2027-01-01 }\n`],
  [
    "Windows' UTF-16",
    Buffer.from(`\ufeff${map}---\n${secret}`.replaceAll("\n", "\r\n"), "utf16le"),
  ],
  [
    "a List in JSON with tabs",
    '{\n\t"kind": "List",\n\t"items": [{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}}]\n}',
  ],
])("accepts %s", (_, text) => {
  expect(problemsOf(text)).toEqual([]);
});

it.each([
  [
    `${map}---\n${secret}data:\n  a: b\n c: sesame\n`,
    "line 10: is not valid YAML: bad indentation",
  ],
  [`${secret}stringData:\n  a: *sesame\n`, "line 5: is not valid YAML: unidentified alias"],
  [`${secret}stringData:\n  a: !sesame b\n`, "is not valid YAML: unknown tag"],
  [`${secret}stringData:\n  a: !sesame%ff b\n`, "is not valid YAML"],
  [`${map}data: &a { a: *a }\n`, "its aliases have no end"],
  [`${map}---\n\n# values\npassword: sesame\n`, "line 7: an object needs an apiVersion and a kind"],
  ["<html>sesame</html>", "line 1: this is no object of Kubernetes"],
  [map.replace("name", "generateName"), "the ConfigMap needs a metadata.name"],
  [map.replace("a }", "a, namespace: 1 }"), "must be a DNS label, as text"],
  ["apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n", "kubectl kustomize"],
  [`${secret}data: { a: open sesame }\n`, "the Secret a needs base64"],
  [`${secret}stringData: { a: 1 }\n`, "put numbers in quotes"],
  [`${secret}stringData: { a: sesame }\nsops: {}\n`, "is encrypted with SOPS"],
  [`${map}--- { kind: sesame }\n`, "line 4: only a comment may follow"],
  [`${map}...\n${secret}`, "line 1: separate objects by a line ---"],
  [`${map}${secret}`, "line 1: separate objects by a line ---"],
  [`${map}---\n${map}data: {}\n`, "line 5: the ConfigMap a differs from that in a.yaml, line 1"],
  [Buffer.from(`${map}data: { a: é }`, "latin1"), "line 4: has an unknown character"],
  ["# nothing\n", "a.yaml has no objects"],
])("refuses %j, and quotes no value", (text, message) => {
  expect(problemsOf(text)).toEqual([expect.stringContaining(message)]);
  expect(problemsOf(text).join()).not.toContain("sesame");
});

it("refuses a missing file, and the data of a Secret in the settings", () => {
  const addons = [
    { name: "a", file: path.join(folder, "none") },
    { name: "b", manifest: `${secret}stringData: { a: b }` },
    { name: "c", manifest: secret.replace("a }", "token }") },
  ];
  expect(addonProblems({ addons })).toEqual([
    { path: "addons[0].file", message: expect.stringContaining("cannot read the file") },
    { path: "addons[1].manifest", message: expect.stringContaining("would be plain text") },
  ]);
});

const addon = { name: "a", manifest: map };
const metricsWith = (more: object): object => ({
  metricsServer: true,
  kubernetes: { version: "1.37.2", ...more },
});

it.each([
  ["addons[1].name", { addons: [addon, addon] }],
  ["addons[0]", { addons: [{ ...addon, file }] }],
  ["addons[0]", { addons: [{ name: "a" }] }],
  ["addonsMayDelete[0]", { addonsMayDelete: ["PersistentVolumeClaim/data"] }],
  ["kubernetes.kubeletServingCertificates", metricsWith({ kubeletServingCertificates: false })],
  ["metricsServer", metricsWith({ kubelet: { serverTLSBootstrap: false } })],
  ["metricsServer", metricsWith({ version: "1.30.3" })],
])("refuses %s in %j", (where, settings) => {
  expect(validate({ ...stackFile(), ...settings })).toEqual({
    ok: false,
    problems: [expect.objectContaining({ path: where })],
  });
});
