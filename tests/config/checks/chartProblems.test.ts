import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { exemptNamespaces } from "../../../config/presets/files";
import { resolveSettings, type InvalidStackFile } from "../../../config/settings/stackSettings";
import { stackFileOf } from "../../../config/sources/stackFile";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
const valuesFile = join(folder, "values.yaml");
beforeAll(() => writeFileSync(valuesFile, 'password: "{{secret.a}}"'));
afterAll(() => rmSync(folder, { recursive: true }));

const remote = { repository: "oci://registry.example.com/charts", name: "shop", version: "1.2.3" };
const withChart = (chart: object): object => ({ addons: [{ name: "shop", chart }] });

/** Without Helm or a download: every command checks the stack file in this way. */
function problemsOf(more: object, encryptedKeys = ["chartSecrets"]): string {
  const entries = Object.entries({ ...stackFile({}, agent), ...more });
  const texts = Object.fromEntries(entries.map(([key, value]) => [key, JSON.stringify(value)]));
  try {
    resolveSettings(stackFileOf({ fileName: "", defaultName: "test", encryptedKeys }, texts));
    return "";
  } catch (error) {
    return (error as InvalidStackFile).problems
      .map((one) => `${one.path}: ${one.message}`)
      .join("\n");
  }
}

it("a chart with a secret value is accepted", () => {
  const values = { login: [{ password: "{{secret.a}}" }] };
  expect(problemsOf({ ...withChart({ ...remote, values }), chartSecrets: { a: "b" } })).toBe("");
});

it.each([
  [{ ...remote, version: "^1.2" }, "addons[0].chart.version: must be an exact version"],
  [{ ...remote, version: undefined }, "addons[0].chart: must have either a `repository`"],
  [{ ...remote, file: "shop.tgz" }, "addons[0].chart: must have either a `repository`"],
  [{ ...remote, repository: "https://me:pw@example.com" }, "without user"],
  [{ ...remote, digest: "abc" }, "addons[0].chart.digest: must be sha256:"],
  [{ ...remote, valuesFile: "missing.yaml" }, "valuesFile: cannot read the file missing.yaml"],
  [{ ...remote, valuesFile }, "has {{secret.a}}, which is only replaced in `values`"],
  [{ ...remote, values: { a: "{{secret.b}}" } }, "values: there is no secret for {{secret.b}}"],
])("a mistake in a chart is named: %#", (chart, message) => {
  expect(problemsOf(withChart(chart))).toContain(message);
});

it("an add-on has one source, and a release one add-on", () => {
  const addons = ["a", "b"].map((name) => ({ name, chart: { ...remote, release: "shop" } }));
  expect(problemsOf({ addons })).toContain("is also the release of addons[0].chart");
  expect(problemsOf({ addons: [{ name: "a", file: valuesFile, chart: remote }] })).toContain(
    "addons[0]: must have exactly one of `file`, `manifest` and `chart`",
  );
});

it("secret values must be encrypted, and in chartSecrets", () => {
  expect(problemsOf({ chartSecrets: { a: "b" } }, [])).toContain("chartSecrets: must be encrypted");
  expect(problemsOf({ chartSecrets: { a: { b: "c" } } })).toContain(
    "must have a text for each name",
  );
  expect(problemsOf(withChart(remote), ["addons"])).toContain("for a chart's values, chartSecrets");
});

it.each([
  [{}, ["kube-system"]],
  [{ namespace: "network" }, ["kube-system", "network"]],
])("the hardened profile exempts the namespace of the pod network's chart: %j", (more, exempt) => {
  const network = { cni: { plugin: "chart" as const, chart: remote, ...more } };
  expect(exemptNamespaces(specOf(stackFile({}, { network })))).toEqual(exempt);
});

it("an add-on's name that is too long for a release is refused, unless the release has its own name", () => {
  const name = "a".repeat(54);
  expect(problemsOf({ addons: [{ name, chart: remote }] })).toContain(
    "the add-on's name is too long for a release",
  );
  expect(problemsOf({ addons: [{ name, chart: { ...remote, release: "shop" } }] })).toBe("");
});
