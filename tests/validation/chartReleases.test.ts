// How the scripts change, remove and take over objects, with a real API server and the real Helm.
import { join } from "node:path";

import { warningsIn } from "../../components/programs/warnings";
import { scriptText } from "../../components/programs/scriptFiles";
import { yamlDocuments } from "../../components/text/yaml";
import type { Addon, HookEvent } from "../../config/sources/addons";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { Charts } from "../support/charts";
import { succeeded, type Outcome } from "../support/sandbox";
import { applyAddons } from "../support/sentAddons";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const charts = new Charts();
const api = new ApiServer();

beforeAll(() => api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd")));
afterAll(() => api.stop());
/** The add-ons of the last run that has succeeded. */
let former: Addon[] = [];
beforeEach(async () => {
  former = [];
  await api.bash("write_cluster_record objects.addons ''");
});

/** @returns also what the run has done to which objects, in its order. */
async function apply(
  addon?: Addon,
  MAY_DELETE = "",
): Promise<Outcome & { readonly did: string[] }> {
  const before = api.log().length;
  const addons = addon ? [addon] : [];
  const outcome = await applyAddons(api, addons, { former, mayDelete: MAY_DELETE.split("\n") });
  if (outcome.code === 0) former = addons;
  const lines = api
    .log()
    .slice(before)
    .matchAll(/(running|pruning) .*?\/([a-z0-9-]+)( of .*)?$/gm);
  return { ...outcome, did: [...lines].map(([, verb, name]) => `${verb} ${name}`) };
}

function object(type: string, name: string, more: object = {}, annotations?: object): object {
  const [apiVersion, kind] = type.split(" ");
  return { apiVersion, kind, metadata: { name, ...(annotations && { annotations }) }, ...more };
}
const map = (name: string, annotations?: object): object =>
  object("v1 ConfigMap", name, {}, annotations);
const secret = (name: string, stringData: object): object =>
  object("v1 Secret", name, { stringData });
const keep = { "helm.sh/resource-policy": "keep" };
const claim = (name: string, annotations?: object): object => {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  return object("v1 PersistentVolumeClaim", name, { spec }, annotations);
};

function deployment(name: string, container: object, more: object = {}): object {
  const labels = { app: name };
  const containers = [{ name: "a", image: "a", ...container }];
  const template = { metadata: { labels }, spec: { containers } };
  return object("apps/v1 Deployment", name, {
    spec: { selector: { matchLabels: labels }, template, ...more },
  });
}

const manifest = (...objects: object[]): Addon => ({
  name: "plain",
  manifest: yamlDocuments(objects),
});

function chart(
  namespace: string,
  objects: readonly object[],
  hooks: Partial<Record<HookEvent, readonly object[]>> = {},
  more: object = {},
): Addon {
  const texts = Object.entries(hooks).map(([event, own]) => [event, yamlDocuments(own)]);
  const release = {
    name: "shop",
    revision: "1",
    hooks: Object.fromEntries(texts),
    secrets: [],
    ...more,
  };
  return { name: "shop", namespace, manifest: yamlDocuments(objects), release };
}

const read = async (what: string): Promise<any> =>
  JSON.parse(await api.kubectl(`get ${what} -o json --show-managed-fields`));
const existing = (namespace: string): Promise<string> =>
  api.kubectl(`-n ${namespace} get configmaps,secrets,pvc -o 'jsonpath={.items[*].metadata.name}'`);

async function drift(addon: Addon): Promise<string[]> {
  const APPLIED_MANIFESTS = JSON.stringify([{ manager: "kubeadm-ha-addons", ...addon }]);
  const text = `${scriptText("comparison.jq")}${scriptText("compare-objects")}\nrun_step compare-objects`;
  const { stdout } = await api.bash(text, "", { APPLIED_MANIFESTS });
  return [...stdout.matchAll(/"result":"(\w+)"/g)].map(([, result = ""]) => result);
}

describe("a change that `kubectl apply` accepts", () => {
  const before = {
    env: [
      { name: "A", value: "1" },
      { name: "B", value: "1" },
    ],
    ports: [{ name: "http", containerPort: 80 }],
    livenessProbe: { httpGet: { port: 80 } },
  };
  const after = {
    env: [{ name: "A", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
    ports: [{ name: "http", containerPort: 81 }],
    livenessProbe: { tcpSocket: { port: 81 } },
  };
  const recreate = { strategy: { type: "Recreate" } };
  const service = (spec: object): object => object("v1 Service", "web", { spec });

  it("replaces defaults, handlers and ports, also of an object that kubectl has applied", async () => {
    await api.kubectl("apply -f -", yamlDocuments([deployment("theirs", before)]));
    const first = [
      service({ type: "NodePort", ports: [{ port: 80 }] }),
      secret("login", { a: "1", b: "2" }),
    ];
    expect(await apply(manifest(deployment("ours", before), ...first))).toMatchObject(succeeded);
    await api.kubectl("scale deployment ours --replicas 3");
    await api.kubectl("set env deployment/ours A=2");
    await api.kubectl(`patch secret login -p '{"stringData": {"c": "3"}}'`);
    const next = manifest(
      ...[deployment("ours", after, recreate), deployment("theirs", after)],
      ...[service({ type: "ExternalName", externalName: "a.test" }), secret("login", { a: "1" })],
    );
    expect(await apply(next)).toMatchObject(succeeded);
    for (const name of ["ours", "theirs"]) {
      const { metadata, spec } = await read(`deployment ${name}`);
      expect(spec.template.spec.containers).toMatchObject([after]);
      expect(JSON.stringify(metadata)).not.toContain("last-applied");
    }
    expect((await read("deployment ours")).spec).toMatchObject({ ...recreate, replicas: 3 });
    expect(Object.keys((await read("secret login")).data)).toEqual(["a", "c"]);
    expect(await drift(next)).toEqual(["same", "same", "same", "same"]);
  });

  it("may have a key twice in a list, and then lose it again", async () => {
    const twice = {
      env: [
        { name: "A", value: "1" },
        { name: "A", value: "$(A)2" },
      ],
      ports: ["http", "metrics"].map((name) => ({ name, containerPort: 80 })),
    };
    const container = async (): Promise<any> =>
      (await read("deployment twice")).spec.template.spec.containers[0];
    const second = manifest(deployment("twice", { ...twice, image: "b" }));
    for (const addon of [manifest(deployment("twice", { ...twice, args: ["a"] })), second]) {
      expect(await apply(addon)).toMatchObject({ code: 0 });
      expect(await container()).toMatchObject(twice);
    }
    expect(await container()).not.toHaveProperty("args");
    expect(await drift(second)).toEqual(["same"]);
    await api.kubectl("set image deployment/twice a=c");
    expect(await drift(second)).toEqual(["different"]);

    const { stderr } = await apply(manifest(deployment("twice", twice, { replicas: -1 })));
    expect(stderr).toContain("spec.replicas: Invalid value");
    expect(await apply(manifest(deployment("twice", after)))).toMatchObject(succeeded);
    expect(await container()).toMatchObject(after);
  });

  it("may have a null in a custom resource", async () => {
    const spec = { type: "object", properties: { a: { type: "object" }, b: { type: "string" } } };
    const schema = { openAPIV3Schema: { type: "object", properties: { spec } } };
    const definition = object("apiextensions.k8s.io/v1 CustomResourceDefinition", "things.a.test", {
      spec: {
        ...{ group: "a.test", scope: "Namespaced", names: { kind: "Thing", plural: "things" } },
        versions: [{ name: "v1", served: true, storage: true, schema }],
      },
    });
    const thing = (own: object): Addon =>
      manifest(definition, object("a.test/v1 Thing", "a", { spec: own }));
    expect(await apply(thing({ a: null, b: "1" }))).toMatchObject({ code: 0 });
    expect(await apply(thing({ a: null, b: null }))).toMatchObject({ code: 0 });
    expect((await read("things.a.test a")).spec).toEqual({});
    expect(await drift(thing({ a: null, b: null }))).toEqual(["same", "same"]);
  });
});

it("`resource-policy: keep` keeps an object and its Namespace, unless that object is named", async () => {
  const objects = [
    object("v1 Namespace", "kept"),
    map("key", keep),
    map("other"),
    claim("data"),
    claim("named", keep),
  ];
  expect(await apply(chart("kept", objects))).toMatchObject(succeeded);
  const { stdout } = await apply(undefined, "Namespace/kept\nPersistentVolumeClaim/kept/named");
  expect(await existing("kept")).toBe("key data");
  expect(warningsIn(stdout)).toContainEqual(
    expect.stringMatching(/kept Namespace\/kept: it holds .*: ConfigMap\/kept\/key/),
  );
  await api.kubectl("-n kept delete configmap key");
  expect((await apply(undefined, "Namespace/kept")).did).toEqual(["pruning data", "pruning kept"]);
});

describe("uninstall hooks", () => {
  const hooks = { "pre-delete": [map("before")], "post-delete": [map("after")] };
  const objects = [
    map("settings"),
    object("admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration", "guard"),
  ];
  const asked = { uninstallHooks: true };
  const removal = ["pruning guard", "pruning settings", "pruning kubeadm-ha-release-shop"];

  it("run around all deletions if the last run has asked for them, which runs no other hook", async () => {
    const all = { ...hooks, "pre-upgrade": [map("migrate")] };
    for (const more of [{}, asked]) {
      expect(await apply(chart("asked", objects, all, more))).toEqual({ ...succeeded, did: [] });
    }
    const did = ["running before", ...removal.toSpliced(2, 0, "running after")];
    expect(await apply()).toEqual({ ...succeeded, did });
    expect(await existing("asked")).toBe("after before");
  });

  it("do not run when the chart moves, or after the setting is gone", async () => {
    await apply(chart("first", objects, hooks, asked));
    expect((await apply(chart("second", objects, hooks, asked))).did.toSorted()).toEqual(
      removal.slice(1).toSorted(),
    );
    await apply(chart("second", objects, hooks));
    expect(await apply()).toEqual({ ...succeeded, did: removal });
  });

  it("do not run if only a run that has failed has asked for them", async () => {
    await apply(chart("unplanned", objects, hooks));
    await applyAddons(api, [chart("unplanned", objects, hooks, asked), manifest(map("Bad_Name"))]);
    expect(await apply()).toEqual({ ...succeeded, did: removal });
  });

  it("that fail stop the removal, hide secret values, and name the way to go on", async () => {
    const broken = { ...map("a"), metadata: { name: "a", labels: { password: "open sesame" } } };
    await apply(
      chart("broken", objects, { "pre-delete": [broken] }, { ...asked, secrets: ["open sesame"] }),
    );
    const { code, stderr, did } = await apply();
    expect({ code, did }).toEqual({ code: 1, did: ["running a"] });
    expect(stderr + api.log()).not.toContain("sesame");
    await api.kubectl(/first run `kubectl (.*)`/.exec(stderr)?.[1] ?? "");
    expect(await apply()).toEqual({ ...succeeded, did: removal.slice(0, 2) });
  });
});

it.each([
  ["server", true],
  ["client", false],
])("a release that Helm has applied on the %s is taken over", async (namespace, onServer) => {
  const web = (container: object): object => deployment("web", container);
  const old = [
    ...[
      web({ args: ["old"], env: [{ name: "A", value: "1" }] }),
      secret("login", { a: "1", b: "2" }),
    ],
    ...[map("leaves"), map("key", keep), claim("data"), secret("generated", { a: "1" })],
  ];
  const { file } = charts.packFiles({ "templates/all.yaml": yamlDocuments(old) });
  const helm = (args: string): Promise<Outcome> =>
    api.bash(
      `HOME=$STATE PATH=${charts.env.PATH} helm --kubeconfig "$ADMIN_CONF" -n ${namespace} ${args}`,
    );
  expect(
    await helm(`install shop ${file} --create-namespace --server-side=${onServer}`),
  ).toMatchObject({ code: 0 });
  const all = await existing(namespace);

  const env = [{ name: "A", valueFrom: { secretKeyRef: { name: "generated", key: "a" } } }];
  const objects = [web({ env }), secret("login", { a: "1" })];
  if (onServer) {
    // Whoever gives up after a failure still has the release.
    expect(
      await apply(chart(namespace, objects, { "post-upgrade": [map("In valid")] })),
    ).toMatchObject({ code: 1 });
    await api.bash(
      'write_cluster_record objects.addons "$(recorded_objects addons | grep -v valid)"',
    );
    expect(await apply()).toEqual({ ...succeeded, did: [] });
    expect(await existing(namespace)).toBe(all);
    expect((await helm("list -q")).stdout).toBe("shop\n");
  } else {
    // So does whoever sets the file back because a later add-on has failed.
    const failing = await applyAddons(api, [chart(namespace, objects), manifest(map("Bad_Name"))]);
    expect(failing.stderr).toContain("add-on plain");
    expect(await apply()).toEqual({ ...succeeded, did: [] });
    expect(await existing(namespace)).toBe(all);
  }

  const addon = chart(namespace, objects, {
    "pre-install": [map("setup")],
    "pre-upgrade": [map("migrate")],
  });
  const { stderr, stdout, did } = await apply(addon);
  expect({ stderr, did }).toEqual({ stderr: "", did: ["running migrate", "pruning leaves"] });
  expect(stdout).toContain("has taken over Helm's release shop");
  const { metadata, spec } = await read(`-n ${namespace} deployment web`);
  expect(spec.template.spec.containers[0]).toMatchObject({ env });
  expect(spec.template.spec.containers[0]).not.toHaveProperty("args");
  expect(JSON.stringify(metadata)).not.toMatch(/helm/i);
  expect(Object.keys((await read(`-n ${namespace} secret login`)).data)).toEqual(["a"]);
  expect(await drift(addon)).toEqual(["same", "same"]);
  expect((await helm("uninstall shop")).stderr).toContain("not found");
  expect(await helm(`upgrade --install shop ${file}`)).toMatchObject({ code: 1 });

  expect((await apply()).did).toContain("pruning web");
  expect(await existing(namespace)).toBe("key generated sh.helm.release.v1.shop.v1 data");
});
