import { readFileSync } from "node:fs";
import path from "node:path";

import { manifestObjects, pruningOf } from "../../../components/render/addons/objects";
import { metricsServerManifest } from "../../../components/render/addons/metricsServer";
import { metricsServerWithoutKeys } from "../../../components/render/addons/parameters";
import { summariesOf } from "../../../components/state/addonSummaries";
import { builtInGroups } from "../../../config/facts/kinds";
import { addonsOf } from "../../../config/sources/addons";

const text = (type: string, metadata: string, more = ""): string => {
  const [apiVersion, kind] = type.split(" ");
  return `---\napiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: { ${metadata} }\n${more}\n`;
};
const definition = (kind: string, scope: string): string =>
  text(
    "apiextensions.k8s.io/v1 CustomResourceDefinition",
    `name: ${kind.toLowerCase()}s.a.test`,
    `spec: { scope: ${scope}, names: { kind: ${kind} } }`,
  );
const wantedOf = (manifest: string, namespace = "shop") =>
  manifestObjects(
    summariesOf({ addons: addonsOf({ addons: [{ name: "a", manifest, namespace }] }) }),
  );
const hook = text("batch/v1 Job", "name: wipe, annotations: { helm.sh/hook: pre-delete }");
const app = text("a.test/v1 App", "name: root");
const shop = [
  text("v1 Namespace", "name: shop"),
  text("apps/v1 Deployment", "name: web"),
  text("v1 PersistentVolumeClaim", "name: data, namespace: other"),
  ...[definition("App", "Namespaced"), app],
  ...[definition("Pool", "Cluster"), text("a.test/v1 Pool", "name: all")],
].join("");

it("names each object once, where it goes", () => {
  expect(wantedOf(shop + app + hook).map(({ title }) => title)).toEqual([
    ...["Namespace/shop", "Deployment/shop/web", "PersistentVolumeClaim/other/data"],
    ...["CustomResourceDefinition/apps.a.test", "App.a.test/shop/root"],
    ...["CustomResourceDefinition/pools.a.test", "Pool.a.test/all"],
  ]);
});

it("finds the hooks that the last release has applied", () => {
  expect(manifestObjects(summariesOf({ addons: [{ name: "a", manifest: hook }] }))).toMatchObject([
    { kind: "Job", group: "batch", namespace: "default", name: "wipe", addon: "a" },
  ]);
});

it("has a digest that only the content changes", () => {
  const digest = (data: string): unknown => wantedOf(text("v1 Secret", "name: a", data))[0]?.digest;
  expect(digest("data: { a: YQ==, b: Yg== }")).toBe(digest("# b\ndata: { b: Yg==, a: YQ== }"));
  expect(digest("data: { a: YQ== }")).not.toBe(digest("data: { a: Yg== }"));
});

it("gives the same metrics-server for the step and for the configuration", () => {
  const METRICS_SERVER = metricsServerManifest(2, {
    caCertificate: "a",
    certificate: "b",
    key: "c",
  });
  const applied = manifestObjects([], METRICS_SERVER);
  expect(applied.map(({ title }) => title)).toContain("APIService/v1beta1.metrics.k8s.io");
  expect(manifestObjects([], metricsServerWithoutKeys(2))).toEqual(applied);
});

it.each([
  ["Deployment/shop/web", [], "", "deleted"],
  ["PersistentVolumeClaim/other/data", ["Namespace/shop"], "", "kept"],
  ["App.a.test/shop/root", [], "", "kept"],
  ["App.a.test/shop/root", ["App.a.test/shop/root"], "", "deleted"],
  ["App.a.test/shop/root", ["CustomResourceDefinition/apps.a.test"], "", "deleted"],
  ["App.a.test/shop/root", ["CustomResourceDefinition/pools.a.test"], "", "kept"],
  ["App.a.test/shop/root", ["Namespace/shop"], "", "deleted"],
  ["App.a.test/shop/root", ["Namespace/shop"], text("v1 Namespace", "name: shop"), "kept"],
  ["Namespace/shop", ["Namespace/shop"], app, "needed"],
  ["CustomResourceDefinition/apps.a.test", [], app, "needed"],
])("%s, with addonsMayDelete %j and %j left, is %s", (title, mayDelete, left, fate) => {
  const applied = wantedOf(shop);
  const object = applied.find((one) => one.title === title)!;
  expect(pruningOf(object, { applied, wanted: wantedOf(left), mayDelete })).toBe(fate);
});

it.each([
  ["Secret/shop/key", ["Namespace/shop"], "kept"],
  ["Namespace/shop", ["Namespace/shop"], "kept"],
  ["App.a.test/shop/root", ["Namespace/shop"], "kept"],
  ["PersistentVolumeClaim/own/data", ["PersistentVolumeClaim/own/data"], "deleted"],
])("with resource policies, %s and addonsMayDelete %j, it is %s", (title, mayDelete, fate) => {
  const keep = "annotations: { helm.sh/resource-policy: keep }";
  const applied = wantedOf(
    shop +
      text("v1 Secret", `name: key, ${keep}`) +
      text("v1 PersistentVolumeClaim", `name: data, namespace: own, ${keep}`),
  );
  const object = applied.find((one) => one.title === title)!;
  expect(pruningOf(object, { applied, wanted: [], mayDelete })).toBe(fate);
});

it("knows the same groups as the script", () => {
  const script = path.join(__dirname, "../../../components/scripts/addons/prune.sh");
  const lines = readFileSync(script, "utf8").matchAll(/^BUILT_IN_GROUPS\+?=' ?(.*)'$/gm);
  expect([...lines].flatMap(([, words = ""]) => words.split(" "))).toEqual(builtInGroups);
});
