// When a chart is rendered again, with the real Helm.
import * as fs from "node:fs";
import path from "node:path";
import { gunzipSync } from "node:zlib";

import { Helm } from "../../config/charts/helm";
import { renderCharts } from "../../config/charts/renderCharts";
import { Charts } from "../support/charts";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.setTimeout(120_000);
const charts = new Charts();
const folder = path.join(charts.env.KUBEADM_HA_CHART_CACHE, "rendered");
const valuesFile = path.join(charts.folder, "values.yaml");
const calls = jest.spyOn(Helm.prototype, "run");
const files = (): string[] => fs.readdirSync(folder).map((name) => path.join(folder, name));

let packed: { file: string };
beforeAll(() => {
  const text = `{ apiVersion: v1, kind: ConfigMap, metadata: { name: a }, data: {{ toJson .Values }} }`;
  packed = charts.packFiles({ "templates/a.yaml": text });
});
beforeEach(() => fs.writeFileSync(valuesFile, "b: one"));

function render({ secret = "sesame", chart = {}, addon = {}, settings = {} } = {}) {
  calls.mockClear();
  const values = { a: "{{secret.a}}" };
  const addons = [{ name: "a", chart: { ...packed, values, valuesFile, ...chart }, ...addon }];
  const spec = specOf(stackFile({}, { addons, ...settings }));
  const result = renderCharts(spec, { fileName: "", passwords: {}, secrets: { a: secret } });
  const hasRendered = calls.mock.calls.some(([[command]]) => command === "template");
  return { hasRendered, ...result.addons.get("a")! };
}

it("an unchanged chart is not rendered again, and its file shows nobody a secret", () => {
  const first = render();
  expect(first).toMatchObject({
    hasRendered: true,
    applied: { manifest: expect.stringContaining("sesame") },
  });
  expect(render({ addon: { wait: true } })).toEqual({ ...first, hasRendered: false });
  const [file = ""] = files();
  expect([folder, file].map((one) => fs.statSync(one).mode & 0o077)).toEqual([0, 0]);
  const bytes = fs.readFileSync(file);
  expect(bytes.toString()).not.toMatch(/sesame|ConfigMap/);
  expect(() => gunzipSync(bytes.subarray(28))).toThrow("incorrect header");
});

it.each([
  ["a secret", { secret: "barley" }],
  ["a value", { chart: { values: { a: "plain" } } }],
  ["the namespace", { addon: { namespace: "other" } }],
  ["Kubernetes", { settings: { kubernetes: { version: "1.34.3" } } }],
])("a change of %s renders it again", (_, change) => {
  render();
  expect(render(change).hasRendered).toBe(true);
});

it("a changed file of values renders it again, and a changed archive is refused", () => {
  render();
  fs.writeFileSync(valuesFile, "b: two");
  expect(render().applied.manifest).toContain("two");
  const archive = fs.readFileSync(packed.file);
  fs.copyFileSync(charts.packFiles({}).file, packed.file);
  expect(render).toThrow("has another digest");
  fs.writeFileSync(packed.file, archive);
});

it("a damaged file is replaced, and an unused one is deleted after a month", () => {
  const first = render();
  for (const file of files()) {
    fs.truncateSync(file, 40);
    fs.utimesSync(file, 0, 0);
  }
  expect(render()).toEqual({ ...first, hasRendered: true });
  expect(files()).toHaveLength(1);
  expect(render().hasRendered).toBe(false);
});
