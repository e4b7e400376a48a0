// Which add-ons the step applies, and what the cluster keeps of them, with a real API server.
import { randomBytes } from "node:crypto";
import { join } from "node:path";

import { yamlDocuments } from "../../components/text/yaml";
import type { Addon } from "../../config/sources/addons";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { succeeded } from "../support/sandbox";
import { applyAddons, summarized } from "../support/sentAddons";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(() => api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd")));
afterAll(() => api.stop());
beforeEach(() => api.bash("write_cluster_record objects.addons ''"));

const map = (name: string, a: unknown = "1"): object => ({
  ...{ apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { a } },
});
const addon = (name: string, ...objects: object[]): Addon => ({
  ...{ name, manifest: yamlDocuments(objects) },
});
const valueOf = (name: string): Promise<string> =>
  api.kubectl(`get configmap ${name} --ignore-not-found -o 'jsonpath={.data.a}'`);
const playFlux = (object: object): Promise<string> =>
  api.kubectl(
    "apply --server-side --force-conflicts --field-manager=flux -f -",
    JSON.stringify(object),
  );
const stored = (): Promise<string> =>
  api.kubectl(
    "-n kube-system get secrets --field-selector type=kubeadm-ha/manifest -o 'jsonpath={.items[*].metadata.name}'",
  );

it("only a changed add-on is applied, also after an earlier release and under another name", async () => {
  const former = [addon("gitops", map("gitops"))];
  expect(await applyAddons(api, former)).toEqual(succeeded);
  await playFlux(map("gitops", "flux"));
  // An earlier release has stored nothing.
  await api.kubectl("-n kube-system delete secrets -l kubeadm-ha/addon");
  const two = [...former, addon("other", map("other"))];
  expect(await applyAddons(api, two, { former })).toEqual(succeeded);
  expect(await stored()).toBe("kubeadm-ha-addon.gitops.0 kubeadm-ha-addon.other.0");
  expect([await valueOf("gitops"), await valueOf("other")]).toEqual(["flux", "1"]);

  const renamed = [addon("flux", map("gitops"))];
  expect(await applyAddons(api, renamed, { former: two })).toEqual(succeeded);
  expect(await stored()).toBe("kubeadm-ha-addon.flux.0");
  expect([await valueOf("gitops"), await valueOf("other")]).toEqual(["flux", ""]);
  expect(await applyAddons(api, [], { former: renamed })).toEqual(succeeded);
  expect([await stored(), await valueOf("gitops")]).toEqual(["", ""]);
});

it("setting the file back undoes what a failed run has changed or pruned, and nothing else", async () => {
  const former = ["done", "broken", "replaced", "same"].map((name) => addon(name, map(name)));
  await applyAddons(api, former);
  await playFlux(map("same", "flux"));
  const changed = [
    addon("done", map("done", "2")),
    addon("successor", map("replaced", "2")),
    addon("broken", map("broken", "2"), map("Invalid_Name")),
    addon("same", map("same")),
  ];
  expect((await applyAddons(api, changed, { former })).stderr).toContain("add-on broken");
  const values = () => Promise.all(former.map(({ name }) => valueOf(name)));
  expect(await values()).toEqual(["2", "2", "2", "flux"]);
  const renamed = former.with(0, addon("renamed", map("done")));
  expect(await applyAddons(api, renamed, { former })).toEqual(succeeded);
  expect(await values()).toEqual(["1", "1", "1", "flux"]);
});

it("an unchanged add-on only renews its patch when metrics-server is applied", async () => {
  const former = [addon("patch", map("metrics", "patched"), map("beside"))];
  const before = "require_metrics() { :; }";
  await applyAddons(api, former, { metrics: yamlDocuments([map("metrics")]), before });
  await playFlux(map("beside", "flux"));
  const metrics = yamlDocuments([map("metrics", "2"), map("more")]);
  expect(await applyAddons(api, former, { former, metrics, before })).toEqual(succeeded);
  const values = await Promise.all(["metrics", "more", "beside"].map(valueOf));
  expect(values).toEqual(["patched", "1", "flux"]);
});

it("a manifest that no Secret can hold is stored in parts, and nothing is left of them", async () => {
  const noise = (name: string): object => map(name, randomBytes(500_000).toString("base64"));
  const large = addon("large", noise("one"), noise("two"));
  const read = async () => (await api.bash("stored_manifest large")).stdout;
  expect(await applyAddons(api, [large])).toEqual(succeeded);
  expect(await stored()).toBe("kubeadm-ha-addon.large.0 kubeadm-ha-addon.large.1");
  expect((await read()) === large.manifest).toBe(true);
  const small = addon("large", map("one"));
  await applyAddons(api, [small], { former: [large] });
  expect([await stored(), await read()]).toEqual(["kubeadm-ha-addon.large.0", small.manifest]);
});

it("nothing is applied or pruned without the manifests of this very run", async () => {
  const addons = [addon("kept", map("kept"))];
  await applyAddons(api, addons);
  const parameters = { ADDONS: "[]", METRICS_SERVER: "", MAY_DELETE: "" };
  const outcomes = [
    await api.bash("run_step apply-manifests", "apply-manifests", parameters),
    await applyAddons(api, [], { before: `ADDONS='${summarized(addons)}'` }),
  ];
  for (const { stderr } of outcomes) expect(stderr).toContain("have not arrived");
  expect(await valueOf("kept")).toBe("1");
});

describe("a bootstrap", () => {
  const labels = { app: "a" };
  const deployment = (name: string): object => ({
    ...{ apiVersion: "apps/v1", kind: "Deployment", metadata: { name } },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "a", image: "a" }] } },
    },
  });
  const bootstrap = (name: string, ...objects: object[]): Addon => ({
    ...addon(name, deployment(name), ...objects),
    bootstrap: true,
  });

  it("is installed until that succeeds, then left alone, and again when its workloads are gone", async () => {
    await playFlux(map("argo", "prepared"));
    expect((await applyAddons(api, [bootstrap("argo", map("Invalid_Name"))])).code).toBe(1);
    expect(await applyAddons(api, [bootstrap("argo", map("argo"))])).toEqual(succeeded);
    expect([await valueOf("argo"), await stored()]).toEqual(["1", ""]);
    const newer = [bootstrap("argo", map("argo", "2"))];
    expect(await applyAddons(api, newer)).toEqual(succeeded);
    expect(await valueOf("argo")).toBe("1");
    await api.kubectl("delete deployment argo");
    expect(await applyAddons(api, newer)).toEqual(succeeded);
    expect(await applyAddons(api, [], { former: newer })).toEqual(succeeded);
    expect(await valueOf("argo")).toBe("2");
    expect(await api.kubectl("get deployment argo -o name")).toBe("deployment.apps/argo");
  });

  it("that was an ordinary add-on keeps all objects, also those of its former manifest", async () => {
    const former = [addon("flux", deployment("flux"), map("flux"), map("older"))];
    await applyAddons(api, former);
    expect((await applyAddons(api, [addon("flux", map("Invalid_Name"))], { former })).code).toBe(1);
    const handed = [bootstrap("flux", map("flux", "2"))];
    expect(await applyAddons(api, handed, { former })).toEqual(succeeded);
    expect(await applyAddons(api, [], { former: handed })).toEqual(succeeded);
    expect([await valueOf("flux"), await valueOf("older"), await stored()]).toEqual(["1", "1", ""]);
  });
});
