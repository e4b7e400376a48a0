import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { addonProblems } from "../../../config/checks/addonProblems";
import { addonWarnings } from "../../../config/checks/addonWarnings";
import { localFileProblems } from "../../../config/checks/localFileProblems";
import { validate } from "../../../config/checks/validate";
import { objectionText } from "../../../config/common/failure";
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
  ["a List without entries", `apiVersion: v1\nkind: List\nitems:\n---\n${map}`],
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
  ["addonsMayDelete[0]", { addonsMayDelete: ["Deployment.apps/shop/web"] }],
  ["addons[0].namespace", { addons: [{ ...addon, namespace: "Shop" }] }],
  ["kubernetes.kubeletServingCertificates", metricsWith({ kubeletServingCertificates: false })],
  ["metricsServer", metricsWith({ kubelet: { serverTLSBootstrap: false } })],
  ["metricsServer", metricsWith({ version: "1.30.3" })],
])("refuses %s in %j", (where, settings) => {
  expect(validate({ ...stackFile(), ...settings })).toEqual({
    ok: false,
    problems: [expect.objectContaining({ path: where })],
  });
});

it("accepts the titles of custom resources in addonsMayDelete", () => {
  const addonsMayDelete = ["App.gitops.example.com/default/root", "Issuer.cert-manager.io/a.b"];
  expect(validate({ ...stackFile(), addonsMayDelete }).ok).toBe(true);
});

it("tells objects apart by the add-on's namespace, if their kind has namespaces", () => {
  const role =
    "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: { name: a }\n";
  const twice = (text: string): unknown[] =>
    addonProblems({
      addons: ["a", "b"].map((name) => ({ name, namespace: name, manifest: `${text}x: ${name}` })),
    });
  expect(twice(map)).toEqual([]);
  expect(twice(role)).toHaveLength(1);
});

describe("an APIService for metrics beside metricsServer", () => {
  const service = (spec: string): string =>
    `apiVersion: apiregistration.k8s.io/v1\nkind: APIService\nmetadata: { name: v1beta1.metrics.k8s.io }\nspec: { ${spec} }`;
  const validated = (manifest: string, metricsServer = true): unknown =>
    validate({ ...stackFile(), metricsServer, addons: [{ name: "a", manifest }] });
  const message = expect.stringContaining("both provide the APIService v1beta1.metrics.k8s.io");

  it.each(["service: { name: adapter, namespace: monitoring }", "insecureSkipTLSVerify: true"])(
    "is refused with %s",
    (spec) => {
      const manifest = service(spec);
      expect(validated(manifest)).toEqual({
        ok: false,
        problems: [{ path: "addons[0].manifest", message }],
      });
      expect(validated(manifest, false)).toMatchObject({ ok: true });
      writeFileSync(file, manifest);
      expect(
        localFileProblems({ metricsServer: true, addons: [{ name: "a", file }] }, null),
      ).toEqual([{ path: "addons[0].file", message }]);
    },
  );

  it("is accepted as a patch", () => {
    expect(validated(service("versionPriority: 50"))).toMatchObject({ ok: true });
  });
});

describe("warnings", () => {
  it.each([
    ["pre-delete", 1],
    ["post-delete, Test", 1],
    ["pre-rollback", 1],
    ["pre-install,pre-delete", 0],
    ["post-upgrade", 0],
    ["crd-install", 0],
  ])("of the hook %s: %d", (hook, count) => {
    const manifest = map.replace("a }", `a, annotations: { helm.sh/hook: "${hook}" } }`);
    expect(addonWarnings({ addons: [{ name: "a", manifest }] }).map(objectionText)).toEqual(
      Array(count).fill(expect.stringContaining(`skipped: the ConfigMap a (${hook})`)),
    );
  });

  it("name a binding whose account goes to another namespace", () => {
    const account = "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: controller }\n";
    const manifest = `${account}---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: controller }
subjects: [{ kind: ServiceAccount, name: controller, namespace: gitops }]`;
    expect(addonWarnings({ addons: [{ name: "a", manifest }] }).map(objectionText)).toEqual([
      expect.stringMatching(
        /namespace gitops, but that account goes to default.*\n.*`namespace: gitops`/,
      ),
    ]);
    expect(addonWarnings({ addons: [{ name: "a", manifest, namespace: "gitops" }] })).toEqual([]);
    const other = { name: "b", manifest: account, namespace: "gitops" };
    expect(addonWarnings({ addons: [{ name: "a", manifest }, other] })).toEqual([]);
  });
});
