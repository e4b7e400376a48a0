// Downloads and renders charts with the real Helm.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { renderCharts, type ChartAccess } from "../../config/charts/renderCharts";
import type { RenderedChart } from "../../config/charts/renderChart";
import type { SpecInput } from "../../config/schema/spec";
import { hookEvents, hooksOf, objectsOf } from "../../config/sources/addons";
import { standIn } from "../../config/sources/chartSecrets";
import { makeRegistryCertificates } from "../../lab/mirror/privateRegistry";
import { Charts, shopChart } from "../support/charts";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.setTimeout(120_000);
const charts = new Charts();
const secret = `open "sesame": it's\n{{ 1 }} ü`;

/** Renders the add-on `shop`, which follows those of `more`. */
function render(
  chart: object,
  more: Partial<SpecInput> = {},
  access: Partial<ChartAccess> = {},
): RenderedChart {
  const addons = [...(more.addons ?? []), { name: "shop", namespace: "shop", chart }];
  const spec = specOf(stackFile({}, { ...more, addons }));
  const given = { fileName: "the file", passwords: {}, secrets: { a: secret }, ...access };
  return renderCharts(spec, given).addons.get("shop")!;
}

function refusal(...args: Parameters<typeof render>): string {
  try {
    render(...args);
  } catch (error) {
    const { message } = error as Error;
    expect(message).not.toContain("sesame");
    return message;
  }
  throw new Error("the chart is accepted");
}

const map = (name: string, data = "{}"): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata: ${data}\n`;
const withTemplate = (text: string, values: object = {}, files: object = {}): object => ({
  ...charts.packFiles({ "templates/a.yaml": text, ...files }),
  values,
});
const dataOf = ({ applied }: RenderedChart): unknown => objectsOf(applied)[0]?.value["data"];
const password = { password: "{{secret.a}}" };

describe("a chart with hooks and a secret value", () => {
  let shop: RenderedChart;
  beforeAll(() => void (shop = render({ ...charts.pack(shopChart), values: password })));

  it("has its CRD first, knows that API, and puts its objects into its namespace", () => {
    const objects = objectsOf(shop.applied).map(
      (one) => `${one.kind}/${one.namespace}/${one.name}`,
    );
    expect(objects[0]).toMatch(/^CustomResourceDefinition\/.*orders\.shop\.test$/);
    expect(objects.slice(1).sort()).toEqual([
      ...["ConfigMap/shop/extra", "ConfigMap/shop/settings", "Deployment/shop/web"],
      ...["Order/shop/first", "Secret/shop/login", "Service/shop/web"],
    ]);
  });

  it("has its hooks by their weights, and only the name of that of an uninstall", () => {
    const names = hookEvents.map((event) => hooksOf(shop.applied, event).map(({ name }) => name));
    expect(names).toEqual([
      ["temporary", "setup"],
      ["greet"],
      ["temporary", "migrate"],
      ["greet"],
      ["uninstall"],
      [],
    ]);
    expect(hooksOf(shop.applied, "pre-delete")[0]?.value).not.toHaveProperty("spec");
    expect(shop.applied.release?.uninstallHooks).toBeUndefined();
  });

  it("has the revision that format 12 gave it, also with its uninstall hooks", () => {
    const { applied } = render({
      ...charts.pack(shopChart),
      values: password,
      uninstallHooks: true,
    });
    expect(hooksOf(applied, "pre-delete")[0]?.value).toHaveProperty("spec.template");
    const revision = "0adce74fa732e4391a34d54ce9df80878a9d946ebb467c3222feda9a0cfc7ac0";
    expect(applied.release).toMatchObject({ revision, uninstallHooks: true });
    expect(shop.applied.release?.revision).toBe(revision);
  });

  it("gives the hosts the secret as it is, and shows what does not depend on the secret", () => {
    const settings = objectsOf(shop.applied).find(({ name }) => name === "settings");
    expect(settings?.value["data"]).toMatchObject({ url: `postgres://shop:${secret}@db` });
    expect(shop.shown.manifest).toContain(`postgres://shop:${standIn}@db`);
    const chart = { ...charts.pack(shopChart), values: password };
    const other = render(chart, {}, { secrets: { a: "barley" } });
    expect(other.shown).toEqual(shop.shown);
    expect(other.applied.release?.revision).not.toBe(shop.applied.release?.revision);
  });
});

it("a chart gets its release, the cluster's version and APIs, and `values` over its `valuesFile`", () => {
  const valuesFile = path.join(charts.folder, "values.yaml");
  writeFileSync(valuesFile, "{ a: file, b: file }");
  const has = ["policy/v1/PodDisruptionBudget", "shop.test/v1/Order", "named.test/v1", "no.test/v1"]
    .map((api) => `{{ .Capabilities.APIVersions.Has "${api}" }}`)
    .join(" ");
  const text = `{{ .Release.Name }} {{ .Capabilities.KubeVersion }} {{ .Values.a }} {{ .Values.b }} ${has}`;
  const chart = withTemplate(map("a", `{ text: '${text}' }`), { b: "own" });
  const earlier = { name: "orders", file: path.join(shopChart, "crds/orders.yaml") };
  const settings = { release: "mine", valuesFile, apiVersions: ["named.test/v1"] };
  expect(dataOf(render({ ...chart, ...settings }, { addons: [earlier] }))).toEqual({
    text: "mine v1.37.2 file own true true true false",
  });
});

it("a hook that a chart only has in an upgrade is found", () => {
  const hook = map("b").replace("\ndata", "\n  annotations: { helm.sh/hook: pre-upgrade }\ndata");
  const text = `${map("a")}---\n{{ if .Release.IsUpgrade }}\n${hook}{{ end }}`;
  expect(hooksOf(render(withTemplate(text)).applied, "pre-upgrade")).toMatchObject([{ name: "b" }]);
});

it("an uninstall hook gets a name for its `generateName`, and may only be random if it does not run", () => {
  const hook = (name: string): string =>
    `---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  ${name}\n  annotations:\n    helm.sh/hook: post-delete\n`;
  const text = map("b") + hook("generateName: clean-") + hook("name: x{{ randAlpha 9 | lower }}");
  const names = hooksOf(render(withTemplate(text)).applied, "post-delete").map(({ name }) => name);
  expect(names).toEqual(["a", "clean-hook"]);
  expect(refusal({ ...withTemplate(text), uninstallHooks: true })).toMatch(/renders differently/);
});

it.each([
  [
    "generates a password",
    map("a", "{ key: {{ .Values.auth.password | default (randAlpha 20) }} }"),
    /values: renders differently each time, .* the ConfigMap a \(templates\/a\.yaml, data\.key\); look in `helm show values`/,
  ],
  ["writes the time", map("a", "{ at: '{{ now | unixEpoch }}' }"), /differently .*data\.at/],
  ["writes the day", map("a", `{ at: '{{ now | date "2" }}' }`), /differently .*data\.at/],
  ["fails", '{{ required "set a host" .Values.host }}', /cannot be rendered: .*set a host$/],
  ["has no objects", "# nothing", /renders no objects with these values/],
  ["has an object without a name", map(""), /cannot be applied: templates\/a\.yaml: /],
])("a chart that %s is refused", (_, text, message) => {
  expect(refusal(withTemplate(text, { auth: {} }))).toMatch(message);
});

it.each([
  [
    "names an object after it",
    map("a-{{ .Values.password | sha256sum | trunc 8 }}"),
    /the name or the existence of the ConfigMap a-\w{8} \(templates\/a\.yaml\) depends on {{secret\.a}}/,
  ],
  [
    "quotes it in an error",
    `{{ if contains "open" .Values.password }}{{ fail .Values.password }}{{ end }}${map("a")}`,
    /cannot be rendered with {{secret\.a}}\. The error may quote a secret/,
  ],
  [
    "refuses its stand-in",
    `{{ if not (contains "open" .Values.password) }}{{ fail "no key" }}{{ end }}${map("a")}`,
    /the chart refuses a stand-in for {{secret\.a}}.*no key/,
  ],
])("a secret is not shown if the chart %s", (_, text, message) => {
  expect(refusal(withTemplate(text, password))).toMatch(message);
});

it("the chart's schema judges the secret, and not its stand-in", () => {
  const schema = JSON.stringify({ properties: { password: { pattern: "^open" } } });
  const chart = withTemplate(map("a"), password, { "values.schema.json": schema });
  expect(render(chart).applied.release?.secrets).toEqual([secret]);
  expect(refusal(chart, {}, { secrets: { a: "sesame" } })).toMatch(/does not match pattern/);
});

it("an object that another add-on has with other contents is refused", () => {
  const addons = [{ name: "first", namespace: "shop", manifest: map("a", "{ b: c }") }];
  expect(refusal(withTemplate(map("a")), { addons })).toContain(
    "addons[1].chart: the ConfigMap a is twice in first and shop",
  );
});

it.each([
  ["crds/a.yaml", /with the chart's values, or set `skipCrds: true` in the chart of shop$/],
  ["templates/b.yaml", /with the chart's values$/],
])("`skipCrds` is only advised where it helps, for a second CRD in %s", (file, message) => {
  const orders = path.join(shopChart, "crds/orders.yaml");
  const other = `${readFileSync(orders, "utf8")}status: {}\n`;
  const chart = withTemplate(map("a"), {}, { [file]: other });
  expect(refusal(chart, { addons: [{ name: "first", file: orders }] })).toMatch(message);
});

it("a revision is the digest of the values in YAML 1.2, as earlier releases have recorded it", () => {
  const chart = render(withTemplate(map("a", "{ mode: 0400, flag: yes }")));
  expect(dataOf(chart)).toEqual({ mode: 256, flag: true });
  const data = { mode: 400, flag: "yes" };
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" }, data };
  const contents = JSON.stringify([[object], [], [], [], []]);
  expect(chart.applied.release?.revision).toBe(createHash("sha256").update(contents).digest("hex"));
});

it("an archive must be a chart's, with the version and the digest of the stack file", () => {
  const { file, digest } = charts.packFiles({ "templates/a.yaml": map("a") });
  expect(refusal({ file })).toContain(
    `chart.digest: is missing; to pin the archive that ${file} has now, set \`digest: ${digest}\``,
  );
  expect(refusal({ file, digest, version: "2.0.0" })).toContain("has the version 1.0.0");
  expect(refusal({ file: __filename })).toContain("is not the archive of a chart");
  expect(refusal({ file: "missing.tgz" })).toContain("chart.file: cannot read the file");
});

it("a missing or an old Helm is named, and a stack without charts needs none", () => {
  const folder = path.join(charts.folder, "old");
  mkdirSync(folder);
  process.env["PATH"] = folder;
  try {
    expect(refusal({ file: "a.tgz" })).toMatch(/no program helm on the PATH; install Helm 4/);
    const access = { fileName: "", passwords: {}, secrets: {} };
    expect(renderCharts(specOf(stackFile()), access).addons.size).toBe(0);
    writeFileSync(path.join(folder, "helm"), "#!/bin/sh\necho v3.19.0", { mode: 0o755 });
    expect(refusal({ file: "a.tgz" })).toContain("this machine has Helm v3.19.0, which is too old");
  } finally {
    process.env["PATH"] = charts.env.PATH;
  }
});

// The product waits for Helm without running other code, so the repository needs a process of its own.
const repositoryProgram = `
  const { readFileSync } = require("node:fs");
  const tls = { cert: readFileSync("server.crt"), key: readFileSync("server.key") };
  const server = require("node:https").createServer(tls, ({ url, headers }, response) => {
    if (headers.authorization !== "Basic " + btoa("me:sesame")) return response.writeHead(401).end();
    response.end(readFileSync("." + url));
  });
  server.listen(0, "127.0.0.1", () => console.log(server.address().port));`;

it("a chart comes from a repository with a CA and a login, and then from the cache while that is intact", async () => {
  const cwd = path.join(charts.folder, "repository");
  await makeRegistryCertificates(cwd, ["127.0.0.1"]);
  const publish = (text: string): string => {
    const { file, digest } = charts.packFiles({ "templates/a.yaml": map("a", `{ a: ${text} }`) });
    copyFileSync(file, path.join(cwd, "test-1.0.0.tgz"));
    charts.helm(["repo", "index", cwd]);
    return digest;
  };
  const server = spawn(process.execPath, ["-e", repositoryProgram], { cwd });
  try {
    const host = `127.0.0.1:${Number(await once(server.stdout, "data"))}`;
    const chart = {
      repository: `https://${host}`,
      name: "test",
      version: "1.0.0",
      digest: publish("first"),
    };
    const more = { registries: [{ host, username: "me", caFile: path.join(cwd, "ca.crt") }] };
    const [right, wrong] = ["sesame", "sesame 2"].map((one) => ({ passwords: { [host]: one } }));
    expect(refusal(chart, more, wrong)).toMatch(
      /test 1\.0\.0 is not in this machine's cache, .*401/,
    );
    expect(dataOf(render(chart, more, right))).toEqual({ a: "first" });

    const changed = publish("second");
    expect(dataOf(render(chart, more, wrong))).toEqual({ a: "first" });
    const cache = charts.env.KUBEADM_HA_CHART_CACHE;
    rmSync(path.join(cache, "rendered"), { recursive: true });
    copyFileSync(path.join(cwd, "test-1.0.0.tgz"), path.join(cache, readdirSync(cache)[0] ?? ""));
    expect(refusal(chart, more, right)).toMatch(
      new RegExp(`has another digest.*${changed}.*changed under its version`),
    );
  } finally {
    server.kill();
  }
});
