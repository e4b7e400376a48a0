// How the steps run a chart's hooks and wait for workloads, with a real API server. It has no nodes, so the tests end the Jobs.
import { join } from "node:path";

import { yamlDocuments } from "../../components/text/yaml";
import type { Addon, HookEvent } from "../../config/sources/addons";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { succeeded, type Outcome } from "../support/sandbox";
import { applyAddons } from "../support/sentAddons";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(() => api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd")));
afterAll(() => api.stop());
beforeEach(() => api.bash("write_cluster_record objects.addons ''"));

const template = { spec: { restartPolicy: "Never", containers: [{ name: "a", image: "a" }] } };
const named = (name: string, policy?: string): object => ({
  metadata: { name, ...(policy && { annotations: { "helm.sh/hook-delete-policy": policy } }) },
});
const map = (name: string, policy?: string): object => ({
  ...{ apiVersion: "v1", kind: "ConfigMap" },
  ...named(name, policy),
});
const job = (name: string, policy?: string): object => ({
  ...{ apiVersion: "batch/v1", kind: "Job", spec: { template } },
  ...named(name, policy),
});

function chart(
  name: string,
  revision: string,
  objects: readonly object[],
  hooks: Partial<Record<HookEvent, readonly object[]>> = {},
  secrets: readonly string[] = [],
): Addon {
  const texts = Object.entries(hooks).map(([event, own]) => [event, yamlDocuments(own)]);
  const release = { name, revision, hooks: Object.fromEntries(texts), secrets };
  return { name, namespace: name, manifest: yamlDocuments(objects), release };
}

function jobStatus(...types: string[]): string {
  const time = "2030-01-01T00:00:00Z";
  const conditions = types.map((type) => ({ type, status: "True" }));
  const end = types.includes("Complete") && { completionTime: time };
  return JSON.stringify({ status: { conditions, startTime: time, ...end } });
}

/** When a step pauses for a hook, its Job ends: with a failure if its name is `broken`, and never if it is `slow`. */
const endJobs = `
  sleep() {
    local at name status='${jobStatus("SuccessCriteriaMet", "Complete")}'
    [[ $1 == 1 && -n \${hook:-} ]] || return 0
    read -r at name < <(jq -r '.metadata | "\\(.namespace) \\(.name)"' <<<"$hook")
    [[ $name != broken ]] || status='${jobStatus("FailureTarget", "Failed")}'
    [[ $name == slow ]] || kube -n "$at" patch job "$name" --subresource status --type merge -p "$status" >/dev/null
  }`;

/** @returns also the objects that the run has applied, in their order. */
async function run(act: () => Promise<Outcome>): Promise<Outcome & { readonly applied: string[] }> {
  const before = api.log().length;
  const outcome = await act();
  const lines = api
    .log()
    .slice(before)
    .matchAll(/\/(\S+) serverside-applied/g);
  return { ...outcome, applied: [...lines].map(([, name = ""]) => name) };
}

const apply = (...addons: Addon[]): ReturnType<typeof run> =>
  run(() => applyAddons(api, addons, { before: endJobs }));

const existing = (namespace: string): Promise<string> =>
  api.kubectl(
    `-n ${namespace} get configmaps,jobs,secrets -o 'jsonpath={.items[*].metadata.name}'`,
  );

it("hooks run at an installation and at an upgrade, again without the record, and go with their chart", async () => {
  const hooks = {
    "pre-install": [map("temporary", "hook-succeeded"), job("setup")],
    "pre-upgrade": [map("migrate")],
    "post-install": [job("greet")],
    "post-upgrade": [job("greet")],
  };
  const shop = (revision: string): Addon => chart("shop", revision, [map("settings")], hooks);
  const record = "kubeadm-ha-release-shop";
  const installation = ["temporary", "setup", "settings", "greet", record];
  expect(await apply(shop("1"))).toEqual({ ...succeeded, applied: installation });
  expect(await existing("shop")).toBe(`settings greet setup ${record}`);
  expect(await apply(shop("1"))).toEqual({ ...succeeded, applied: ["settings"] });

  const uid = (): Promise<string> =>
    api.kubectl("-n shop get job greet -o jsonpath={.metadata.uid}");
  const former = await uid();
  const upgrade = ["migrate", "settings", "greet", record];
  expect(await apply(shop("2"))).toEqual({ ...succeeded, applied: upgrade });
  expect(await uid()).not.toBe(former);

  await api.kubectl(`-n shop delete secret ${record}`);
  expect(await apply(shop("2"))).toEqual({ ...succeeded, applied: installation });
  expect(await apply()).toEqual({ ...succeeded, applied: [] });
  expect(await existing("shop")).toBe("");
});

it.each([
  ["broken", "has failed", 300],
  ["slow", "has not ended after 1 s", 1],
])(
  "the hook %s ends the run before the objects and the record",
  async (name, problem, timeoutSeconds) => {
    const addon = chart(name, "1", [map("settings")], { "pre-install": [job(name), job("next")] });
    const { code, stderr } = await apply({ ...addon, timeoutSeconds });
    expect(code).toBe(1);
    expect(stderr).toContain(`the pre-install hook Job/${name} of the add-on ${name} ${problem}\n`);
    expect(stderr).toContain(`\`kubectl -n ${name} logs job/${name}\``);
    expect(await existing(name)).toBe(name);
  },
);

it("an add-on that waits holds up the next one until its workloads are ready", async () => {
  const labels = { app: "web" };
  const pod = { metadata: { labels }, spec: { containers: template.spec.containers } };
  const spec = { selector: { matchLabels: labels }, template: pod };
  const workloads = ["Deployment", "DaemonSet", "StatefulSet"].map((kind) => ({
    ...{ apiVersion: "apps/v1", kind, spec },
    ...named("web"),
  }));
  const addons: Addon[] = [
    { name: "web", manifest: yamlDocuments(workloads), wait: true, timeoutSeconds: 1 },
    { name: "next", manifest: yamlDocuments([map("next")]) },
  ];
  const report = (what: string, status: object): Promise<string> =>
    api.kubectl(
      `patch ${what}/web --subresource status --type merge -p '${JSON.stringify({ status: { observedGeneration: 1, ...status } })}'`,
    );
  expect(await apply(...addons)).toMatchObject({
    stderr: expect.stringContaining(
      "the add-on web is not ready after 1 s: Deployment/default/web, DaemonSet/default/web, StatefulSet/default/web\n",
    ),
    applied: ["web", "web", "web"],
  });
  const one = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
  await report("statefulset", one);
  await report("daemonset", {
    desiredNumberScheduled: 1,
    numberAvailable: 1,
    updatedNumberScheduled: 1,
  });
  // The pod of the former settings is still there.
  await report("deployment", { ...one, replicas: 2 });
  expect((await apply(...addons)).stderr).toContain("after 1 s: Deployment/default/web\n");
  await report("deployment", one);
  expect(await apply(...addons)).toEqual({ ...succeeded, applied: ["web", "web", "web", "next"] });
});

it("what the API says of a chart with secret values is in no message or log", async () => {
  const metadata = { name: "settings", labels: { password: "open sesame" } };
  const addon = chart("hidden", "1", [{ ...map("settings"), metadata }], {}, ["open sesame"]);
  const { stdout, stderr } = await apply(addon);
  expect(stderr).toContain('ConfigMap "settings" is invalid, Invalid value');
  expect(stdout + stderr + api.log()).not.toContain("sesame");
});

it("the pod network's chart gets its namespace, its hooks and its record", async () => {
  const { manifest, ...rest } = chart("network", "1", [map("settings")], {
    "pre-install": [job("setup")],
  });
  const unused = [
    "KUBEADM_CONFIG",
    "KUBE_PROXY_CONFIG",
    "DRAIN_RBAC",
    "DNS_ADDRESS",
    "DNS_DOMAIN",
    "POD_NETWORK_HELP",
  ];
  const parameters = {
    ...Object.fromEntries(unused.map((name) => [name, "-"])),
    ...{ CNI_MANIFEST: manifest, CNI_CHART: JSON.stringify(rest) },
  };
  const all = ["setup", "settings", "kubeadm-ha-release-network"];
  for (const applied of [all, ["settings"]]) {
    expect(
      await run(() => api.bash(`${endJobs}\ninstall_pod_network`, "addons", parameters)),
    ).toEqual({
      ...succeeded,
      applied,
    });
  }
  expect(await existing("network")).toBe("settings setup kubeadm-ha-release-network");
});
