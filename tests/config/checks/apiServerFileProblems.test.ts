import { apiServerFileProblems } from "../../../config/checks/apiServerFileProblems";
import { apiServerFilesKnownUpTo } from "../../../config/facts/apiServerFiles";
import { sealedValue } from "../../../config/sources/stackFile";
import { fileCases, problemsWith, startsWith } from "../../support/apiServerFileCases";
import { specOf } from "../../support/spec";
import { stackFile, withOwnSettings } from "../../support/stackFile";

const minors = [30, 31, 32, 33, 34, 35, 36, 37, 38];

it.each(fileCases)("$argument: $title", (file) => {
  for (const minor of minors) {
    const message = expect.stringContaining(file.message ?? "");
    expect({ minor, problems: problemsWith(file, `1.${minor}.0`) }).toEqual({
      minor,
      problems: startsWith(file, minor) ? [] : [message],
    });
  }
});

const argument = "encryption-provider-config";
const head = "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\n";

it.each([
  `${head}resources: [{ providers: [{ aescbc: { keys: [{ name: a, sesame }] } }] }]`,
  `${head}resources: *sesame`,
  `${head}resources: !sesame%ff a`,
  `${head}resources: "sesame`,
  `${head.replace("v1", "sesame")}resources: [a]`,
  "kind: sesame",
  "sesame",
])("does not quote the secret file %j", (text) => {
  const problems = problemsWith({ argument, text }, "1.37.2", { isSecret: true });
  expect(problems).toEqual([expect.stringMatching(/^secretFiles\.a\.yaml: /)]);
  expect(problems[0]).not.toContain("sesame");
});

it("leaves out a file that is still encrypted, or that the user allows", () => {
  expect(problemsWith({ argument, text: sealedValue }, "1.37.2", { isSecret: true })).toEqual([]);
  const allowUnknownKeys = ["kubernetes.files.a.yaml"];
  expect(problemsWith({ argument, text: "[" }, "1.37.2", { allowUnknownKeys })).toEqual([]);
});

it("lets a later minor version have other apiVersions and fields, but no broken YAML", () => {
  const version = `1.${apiServerFilesKnownUpTo + 1}.0`;
  const text = `${head.replace("v1", "v2")}future: true`;
  expect(problemsWith({ argument, text }, version)).toEqual([]);
  expect(problemsWith({ argument, text: "[" }, version)).toHaveLength(1);
});

it.each(minors)("accepts the files of the hardened profile with 1.%i", (minor) => {
  const spec = specOf(stackFile({}, { profile: "hardened" }));
  const kubernetes = { ...spec.kubernetes, version: `1.${minor}.0` };
  expect(apiServerFileProblems({ ...spec, kubernetes }, {})).toEqual([]);
});

it("checks a file that only one control plane node names", () => {
  const extraArgs = { audit_policy_file: "/etc/kubernetes/files/a.yaml" };
  const cp2 = { cluster: { apiServer: { extraArgs } } };
  const spec = specOf(withOwnSettings({ kubernetes: { files: { "a.yaml": "[" } }, cp2 }));
  expect(apiServerFileProblems(spec, {})).toMatchObject([{ path: "kubernetes.files.a.yaml" }]);
});
