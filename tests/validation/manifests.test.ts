import { join } from "node:path";

import { podNetworkOf } from "../../components/network/podNetwork";
import { warningsIn } from "../../components/programs/warnings";
import { metricsServerManifest } from "../../components/render/addons/metricsServer";
import { manifestObjects, pruningOf } from "../../components/render/addons/objects";
import { summariesOf } from "../../components/state/addonSummaries";
import { merge } from "../../components/text/merge";
import { yamlDocuments } from "../../components/text/yaml";
import { clusterScopedKinds, isCustom } from "../../config/facts/kinds";
import { addonsOf } from "../../config/sources/addons";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { ApiServer, freePort } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { keyPair } from "../support/keyPair";
import { succeeded, type Outcome } from "../support/sandbox";
import { applyAddons } from "../support/sentAddons";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const oldest = "1.30.3";
const programsOf = buildReleasesFirst([
  ...releases,
  ...otherReleases.filter(({ version }) => version === oldest),
]);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(() => api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd")));
afterAll(() => api.stop());
beforeEach(() => api.bash("write_cluster_record objects.addons ''"));

interface Options {
  readonly mayDelete?: readonly string[];
  readonly metrics?: string;
  /** The `namespace` of all add-ons. */
  readonly namespace?: string;
  /** Bash text that runs before the step. */
  readonly before?: string;
}

function apply(
  addons: Record<string, readonly object[] | string>,
  { mayDelete = [], metrics = "", before = "", namespace }: Options = {},
): Promise<Outcome> {
  const texts = Object.entries(addons).map(([name, objects]) => ({
    name,
    manifest: typeof objects === "string" ? objects : yamlDocuments(objects),
    ...(namespace !== undefined && { namespace }),
  }));
  return applyAddons(api, addonsOf({ addons: texts }), { mayDelete, metrics, before });
}

function object(type: string, path: string, more: object = {}): object {
  const [apiVersion, kind] = type.split(" ");
  const [name, namespace] = path.split("/").reverse();
  return { apiVersion, kind, metadata: { name, ...(namespace && { namespace }) }, ...more };
}
const map = (path: string, data: object = { a: "1" }): object =>
  object("v1 ConfigMap", path, { data });
const role = (path: string): object => object("rbac.authorization.k8s.io/v1 ClusterRole", path);
const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
const definition = (group: string, version = "v1"): object =>
  object("apiextensions.k8s.io/v1 CustomResourceDefinition", `things.${group}`, {
    spec: {
      ...{ group, scope: "Namespaced", names: { kind: "Thing", plural: "things" } },
      versions: [...new Set(["v1", version])].map((name) => ({
        ...{ name, served: name === version, storage: name === version },
        schema: { openAPIV3Schema: { type: "object" } },
      })),
    },
  });
const existing = (what: string): Promise<string> =>
  api.kubectl(`get ${what} --ignore-not-found -o name`);
const create = (...objects: object[]): Promise<string> =>
  api.kubectl("create -f -", yamlDocuments(objects));

it("prunes what leaves, and keeps what only moves or is spelled differently", async () => {
  const list = { apiVersion: "v1", kind: "List", items: [map("moves"), map("leaves")] };
  const one = [list, role("stray/a role"), object("v1 ServiceAccount", "leaves")];
  expect(await apply({ one, two: [map("whole")] })).toEqual(succeeded);
  const uids = (): Promise<string> =>
    api.kubectl("get configmap/moves 'clusterrole/a role' -o jsonpath={..uid}");
  const before = await uids();

  expect(await apply({ three: [map("default/moves", { b: "2" }), role("a role")] })).toEqual(
    succeeded,
  );
  expect(await uids()).toBe(before);
  expect(await api.kubectl("get configmap moves -o jsonpath={.data}")).toBe('{"b":"2"}');
  expect(await existing("configmap/leaves configmap/whole serviceaccount/leaves")).toBe("");

  expect(await apply({})).toEqual(succeeded);
  expect(await existing("configmap/moves 'clusterrole/a role'")).toBe("");
  expect((await api.bash("recorded_objects addons")).stdout).toBe("");
});

it("leaves an object that it has only patched, or that somebody has created again", async () => {
  await create(map("patched", { mine: "1", theirs: "1" }));
  for (const mine of ["2", "3"]) {
    expect(await apply({ a: [map("patched", { mine }), map("again")] })).toEqual(succeeded);
  }
  await api.kubectl("delete configmap again");
  await create(map("again"));
  expect(warningsIn((await apply({})).stdout)).toEqual([
    expect.stringContaining(
      "does not own them: ConfigMap/default/again, ConfigMap/default/patched",
    ),
  ]);
  expect(await api.kubectl("get configmap patched again -o jsonpath={..data}")).toBe(
    '{"mine":"3","theirs":"1"} {"a":"1"}',
  );
});

it("keeps namespaces, CRDs, volumes and their owners until it is told", async () => {
  const data = [
    object("keep.test/v1 Thing", "shop/db"),
    object("v1 PersistentVolumeClaim", "shop/data", { spec: claim }),
    definition("keep.test"),
    object("v1 Namespace", "shop"),
  ];
  expect(await apply({ data })).toEqual(succeeded);
  const uid = await api.kubectl("-n shop get things.keep.test db -o jsonpath={.metadata.uid}");
  const ownerReferences = [{ apiVersion: "keep.test/v1", kind: "Thing", name: "db", uid }];
  const metadata = { name: "owned", namespace: "shop", ownerReferences };
  await create(object("v1 PersistentVolumeClaim", "", { metadata, spec: claim }));
  const all = [
    "Thing.keep.test/shop/db",
    ...["PersistentVolumeClaim/shop/owned", "PersistentVolumeClaim/shop/data"],
    ...["CustomResourceDefinition/things.keep.test", "Namespace/shop"],
  ];
  const inShop = "-n shop things.keep.test/db pvc/data crd/things.keep.test";

  expect(warningsIn((await apply({})).stdout)).toEqual([
    expect.stringContaining(`set addonsMayDelete: [${all.join(", ")}]`),
  ]);
  expect((await existing(inShop)).split("\n")).toHaveLength(3);

  // The CRD would take the Thing, and the Thing its volume.
  await apply({}, { mayDelete: ["CustomResourceDefinition/things.keep.test"] });
  expect((await existing(inShop)).split("\n")).toHaveLength(3);

  const needed = await apply({ data: data.slice(0, 1) }, { mayDelete: all });
  expect(needed.stdout).toMatch(/kept CustomResourceDefinition.*\n.*kept Namespace\/shop/);
  expect(await existing("-n shop pvc/data")).toBe("");

  expect((await apply({}, { mayDelete: all })).stdout).toContain("shop is still being deleted");
  await api.kubectl("wait --for=delete crd/things.keep.test");
  expect(await api.kubectl("get namespace shop -o jsonpath={.status.phase}")).toBe("Terminating");
});

it("keeps what owns a volume through other objects, unless the volume is a pod's own", async () => {
  expect(await apply({ a: [map("machine"), map("workload")] })).toEqual(succeeded);
  const createBelow = async (kind: string, name: string, child: object): Promise<void> => {
    const uid = await api.kubectl(`get ${kind} ${name} -o jsonpath={.metadata.uid}`);
    const ownerReferences = [{ apiVersion: "v1", kind, name, uid }];
    await create(merge({ ...child }, { metadata: { ownerReferences } }));
  };
  const volume = (name: string): object =>
    object("v1 PersistentVolumeClaim", name, { spec: claim });
  const spec = { containers: [{ name: "a", image: "a" }] };
  await create(object("v1 ServiceAccount", "default"));
  await createBelow("ConfigMap", "machine", map("disk"));
  await createBelow("ConfigMap", "disk", volume("lasting"));
  await createBelow("ConfigMap", "workload", object("v1 Pod", "pod", { spec }));
  await createBelow("Pod", "pod", volume("ephemeral"));

  const mayDelete = ["PersistentVolumeClaim/default/lasting"];
  expect((await apply({})).stdout).toContain(`set addonsMayDelete: [${mayDelete.join()}]`);
  expect(await existing("configmap machine workload")).toBe("configmap/machine");
  expect(await apply({}, { mayDelete })).toEqual(succeeded);
  expect(await existing("configmap machine")).toBe("");
});

it("prunes a custom resource whose version is no longer served, and forgets one without a CRD", async () => {
  const things = [object("old.test/v1 Thing", "one"), object("gone.test/v1 Thing", "one")];
  await create(definition("gone.test"));
  expect(await apply({ definitions: [definition("old.test")], things })).toEqual(succeeded);
  await api.kubectl("delete crd things.gone.test");
  const mayDelete = ["Thing.old.test/default/one"];
  expect(await apply({ definitions: [definition("old.test", "v2")] }, { mayDelete })).toEqual(
    succeeded,
  );
  expect(await existing("things.v2.old.test")).toBe("");
  expect((await api.bash("recorded_objects addons")).stdout).not.toContain("Thing ");
});

it("prunes nothing after a failure, and not the object that a misspelled kind resembles", async () => {
  expect(await apply({ a: [map("former")] })).toEqual(succeeded);
  const wrong = [object("v1 configmap", "typo"), map("partial")];
  const { code, stderr } = await apply({ a: wrong });
  expect(code).toBe(1);
  expect(stderr).toMatch(/the add-on a cannot be applied:\n.*Kind=configmap/);
  expect(await existing("configmap/former")).not.toBe("");
  expect(await apply({ a: [map("typo")] })).toEqual(succeeded);
  expect(await existing("configmap/former configmap/partial configmap/typo")).toBe(
    "configmap/typo",
  );
});

it("waits for a webhook, and removes a broken one before anything else", async () => {
  const url = `https://127.0.0.1:${await freePort()}`;
  const rules = [
    { apiGroups: [""], apiVersions: ["*"], operations: ["*"], resources: ["configmaps"] },
  ];
  const webhook = { name: "a.b.test", clientConfig: { url }, sideEffects: "None", rules };
  const hook = object("admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration", "hook", {
    webhooks: [{ ...webhook, admissionReviewVersions: ["v1"] }],
  });
  // Its pod starts during the first pause.
  const before =
    "sleep() { kube delete --ignore-not-found validatingwebhookconfiguration hook >>$LOG; }";
  expect(await apply({ hook: [hook], late: [map("late")] }, { before })).toEqual(succeeded);
  expect(await existing("configmap/late validatingwebhookconfiguration/hook")).toBe(
    "configmap/late",
  );

  const broken = await apply({ hook: [hook], late: [map("late")] }, { before: "APPLY_SECONDS=0" });
  expect(broken.stderr).toMatch(/add-on late cannot be applied:\n.*failed calling webhook/);
  expect(await apply({ late: [map("later")] })).toEqual(succeeded);
});

it("never shows or logs the values of a Secret", async () => {
  const secret = (password: unknown): object[] => [
    object("v1 Secret", "login", { stringData: { password } }),
  ];
  expect(await apply({ a: secret("open-sesame") })).toEqual(succeeded);
  const { stderr } = await apply({ a: secret(86753090) });
  expect(stderr).toContain("a Secret is refused");
  const unreadable = await apply({ a: "stringData: { password: open-sesame }" });
  expect(unreadable.stderr).toContain("the manifest of the add-on a cannot be read");
  expect(stderr + unreadable.stderr + api.log()).not.toMatch(/sesame|8675309/);
});

it("takes large manifests, and files from Windows or from `kubectl get`", async () => {
  const large = [1, 2, 3, 4].map((n) => map(`large${n}`, { text: "x y\n".repeat(200_000) }));
  const saved =
    "---\r\n# nothing\r\n---\r\napiVersion: v1\r\nkind: ConfigMap\r\nmetadata:\r\n  name: saved\r\n  uid: a\r\n  resourceVersion: '1'\r\n";
  expect(await apply({ large, saved })).toEqual(succeeded);
  expect(await existing("configmap/large4 configmap/saved")).toMatch(/large4\n.*saved/);
});

describe("downloaded manifests", () => {
  const pod = (more: object = {}): object => ({ containers: [{ name: "a", image: "a" }], ...more });
  const job = (name: string, version: string, annotations: object = {}): object =>
    object("batch/v1 Job", "", {
      metadata: { name, annotations },
      spec: {
        template: {
          metadata: { labels: { component: "admission-webhook", version } },
          spec: pod({ restartPolicy: "Never" }),
        },
      },
    });

  it("have the kinds that the plan and the script take for Kubernetes' own", async () => {
    const own = "get apiservices -l kube-aggregator.kubernetes.io/automanaged=onstart";
    const groups = (await api.kubectl(`${own} -o jsonpath={..spec.group}`)).split(" ");
    expect(groups).toContain("rbac.authorization.k8s.io");
    expect(groups.filter((group) => isCustom({ kind: "", group }))).toEqual([]);
    const lines = await api.kubectl("api-resources --namespaced=false --verbs=patch --no-headers");
    const kinds = lines.split("\n").map((line) => line.trim().split(" ").at(-1));
    expect(clusterScopedKinds).toEqual(expect.arrayContaining(kinds));
  });

  it("keep a custom resource until it, its CRD or its Namespace is named, as the plan says", async () => {
    const finalizers = ["gitops.test/delete-all-resources"];
    const root = object("gitops.test/v1 Thing", "", { metadata: { name: "root", finalizers } });
    const things = ["named", "team/inside", "last"].map((path) =>
      object("gitops.test/v1 Thing", path),
    );
    const objects = [definition("gitops.test"), object("v1 Namespace", "team"), root, ...things];
    expect(await apply({ objects })).toEqual(succeeded);
    const addons = [{ name: "objects", manifest: yamlDocuments(objects) }];
    const applied = manifestObjects(summariesOf({ addons }));
    const living = async (): Promise<string[]> => {
      const { items } = JSON.parse(await api.kubectl("get things.gitops.test -A -o json"));
      return items.flatMap(({ metadata }: any) =>
        metadata.deletionTimestamp ? [] : [metadata.name],
      );
    };
    const planned = (mayDelete: string[]): string[] =>
      applied
        .filter((one) => one.kind === "Thing")
        .filter((one) => pruningOf(one, { applied, wanted: [], mayDelete }) === "kept")
        .map(({ name }) => name)
        .sort();

    const mayDelete = ["Thing.gitops.test/default/named", "Namespace/team"];
    expect(warningsIn((await apply({}, { mayDelete })).stdout)).toContainEqual(
      expect.stringContaining(
        "set addonsMayDelete: [Thing.gitops.test/default/last, Thing.gitops.test/default/root, CustomResourceDefinition/things.gitops.test]",
      ),
    );
    expect([await living(), planned(mayDelete)]).toEqual(Array(2).fill(["last", "root"]));

    mayDelete.push("CustomResourceDefinition/things.gitops.test");
    expect((await apply({}, { mayDelete })).stdout).not.toContain("kept");
    expect([await living(), planned(mayDelete)]).toEqual([[], []]);
  });

  it("run no hook of an uninstall or a test, and lose one that an earlier release has applied", async () => {
    const hook = (name: string, events: string): object =>
      job(name, "1", { "helm.sh/hook": events });
    const jobs = [hook("uninstall", "pre-delete"), hook("both", "post-install,pre-delete")];
    await applyAddons(api, [{ name: "a", manifest: yamlDocuments(jobs) }]);
    expect(await existing("job/uninstall")).not.toBe("");
    expect(await apply({ a: jobs, hooks: [hook("test", "test")] })).toEqual(succeeded);
    expect(await existing("job uninstall both test")).toBe("job.batch/both");
  });

  it("warn of the workloads that Pod Security leaves without pods, and of no others", async () => {
    const namespace = (name: string, enforce: string): object[] => {
      const labels = {
        "pod-security.kubernetes.io/enforce": enforce,
        "pod-security.kubernetes.io/warn": "restricted",
      };
      return [
        object("v1 Namespace", "", { metadata: { name, labels } }),
        object("v1 ServiceAccount", `${name}/default`),
      ];
    };
    const labels = { app: "a" };
    const workload = (kind: string, path: string, spec: object, more: object = {}): object =>
      object(`apps/v1 ${kind}`, path, {
        spec: {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec },
          ...more,
        },
      });
    const onHost = pod({ volumes: [{ name: "dev", hostPath: { path: "/dev" } }] });
    const containers = [
      { name: "a", image: "a", volumeMounts: [{ name: "data", mountPath: "/a" }] },
    ];
    const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: claim }];
    const workloads = [
      workload("DaemonSet", "storage/agent", onHost),
      workload("StatefulSet", "storage/db", { containers }, { volumeClaimTemplates }),
      workload("DaemonSet", "trusted/agent", onHost),
      workload("Deployment", "trusted/lost", { ...onHost, serviceAccountName: "none" }),
    ];
    const trusted = namespace("trusted", "privileged");
    const { code, stdout } = await apply({
      a: [...namespace("storage", "restricted"), ...trusted, ...workloads],
    });
    expect([code, ...warningsIn(stdout)]).toEqual([
      0,
      expect.stringMatching(
        /no pod can be created for DaemonSet\/agent, StatefulSet\/db in the namespace storage, .*"restricted:latest".*\n.*enforce: privileged/,
      ),
      expect.stringMatching(/not checked: .* of Deployment\/lost in the namespace trusted/),
    ]);
    const fixed = [...namespace("storage", "privileged"), ...trusted, ...workloads.slice(0, 3)];
    expect(await apply({ a: fixed })).toEqual(succeeded);
    expect(await existing("-n trusted pods")).toBe("");
  });

  it("pass on the API server's other warnings", async () => {
    expect(warningsIn((await apply({ a: [object("v1 Endpoints", "old")] })).stdout)).toEqual([
      expect.stringContaining("warns about the add-on a: v1 Endpoints is deprecated"),
    ]);
  });

  it("may have a Namespace last, or in a later add-on, and an empty List", async () => {
    const account = (path: string): object => object("v1 ServiceAccount", path);
    const empty = { apiVersion: "v1", kind: "List", items: null };
    const one = [empty, account("last/web"), account("later/web"), object("v1 Namespace", "last")];
    expect(await apply({ one, two: [object("v1 Namespace", "later")] })).toEqual(succeeded);
    expect(await existing("-n last sa/web")).toBe(await existing("-n later sa/web"));
    expect((await apply({})).stdout).toContain(
      "set addonsMayDelete: [Namespace/later, Namespace/last]",
    );
    expect((await apply({ one: [account("nowhere/web")] })).stderr).toContain(
      "fix: add the Namespace",
    );
  });

  it("go to the add-on's namespace, which is created, and move with it", async () => {
    const a = [object("v1 ServiceAccount", "controller"), map("default/placed"), role("gitops")];
    const accounts = "-A serviceaccounts --field-selector metadata.name=controller";
    const uid = (): Promise<string> => api.kubectl("get clusterrole gitops -o jsonpath={..uid}");
    const uids = [];
    for (const namespace of ["gitops", "moved"]) {
      expect(await apply({ a }, { namespace })).toEqual(succeeded);
      expect(await api.kubectl(`get ${accounts} -o jsonpath={..metadata.namespace}`)).toBe(
        namespace,
      );
      uids.push(await uid());
    }
    expect(uids[1]).toBe(uids[0]);
    expect(await existing("configmap/placed")).not.toBe("");
    expect(await apply({})).toEqual(succeeded);
    expect(await existing("clusterrole/gitops namespace/moved")).toBe("namespace/moved");
  });

  it("name the command that lets a changed Job run anew", async () => {
    expect(await apply({ a: [job("make", "1")] })).toEqual(succeeded);
    const { stderr } = await apply({ a: [job("make", "2")] });
    expect(stderr).toMatch(/spec.template: Invalid value: \{...\}: field is immutable\n/);
    expect(stderr).not.toContain("webhook");
    await api.kubectl(/`kubectl (.*?)`/.exec(stderr)?.[1] ?? "no command");
    expect(await apply({ a: [job("make", "2")] })).toEqual(succeeded);
  });
});

describe("the pod network", () => {
  const install = (objects: readonly object[]): Promise<Outcome> =>
    api.bash("main() { install_pod_network; }; run_step addons", "addons", {
      ...{ CNI_MANIFEST: yamlDocuments(objects) || "# nothing", OTHER_NETWORKS: "" },
      ...{ KUBEADM_CONFIG: "-", KUBE_PROXY_CONFIG: "-", DRAIN_RBAC: "-" },
      ...{ DNS_ADDRESS: "-", DNS_DOMAIN: "-", POD_NETWORK_HELP: "-" },
    });

  it("adopts what an earlier release has created, and is not taken by an add-on's patch", async () => {
    const network = [map("network", { a: "1", b: "1" }), map("theirs")];
    await create(map("theirs", { other: "1" }));
    await api.bash('apply_objects "$TEXT"', "", { TEXT: yamlDocuments(network) });
    expect(await install([...network, object("v1 Namespace", "network")])).toEqual(succeeded);

    expect(await apply({ patch: [map("network", { b: "2" })], own: [map("taken")] })).toEqual(
      succeeded,
    );
    expect(await api.kubectl("get configmap network -o jsonpath={.data}")).toBe(
      '{"a":"1","b":"2"}',
    );
    expect((await install([])).code).toBe(1);
    const { stdout } = await install([map("taken")]);
    expect(stdout).toMatch(
      /data would be lost: Namespace\/network\t.*\n.*ConfigMap\/default\/theirs/,
    );
    expect(await apply({})).toEqual(succeeded);
    expect(await existing("configmap/network configmap/theirs configmap/taken")).toBe(
      "configmap/theirs\nconfigmap/taken",
    );
  });

  it("loses a setting that the failed trial of an earlier run has put back", async () => {
    const applyAfter = (before: string, cni: object): Promise<Outcome> => {
      const spec = specOf(stackFile({}, { network: { cni: { plugin: "cilium", ...cni } } }));
      const TEXT = podNetworkOf(spec).manifest(undefined) ?? "";
      return api.bash(`${before}\napply_objects "$TEXT"`, "", { TEXT });
    };
    const settings = (): Promise<string> =>
      api.kubectl(
        "-n kube-system get configmap cilium-config -o jsonpath={.data.mtu},{.data.enable-wireguard}",
      );
    const agents = (): Promise<string> =>
      api.kubectl("-n kube-system get daemonset cilium -o jsonpath={.spec}");
    const failingTrial = `smoke_test_cluster() { :; }; remove_probes() { :; }
      restart_daemons() { fault "the pod a is not ready"; }
      try_on_this_node pod-network network.cni "$TEXT"`;

    expect(await applyAfter("", { mtu: 1400 })).toEqual(succeeded);
    const former = await agents();
    const changed = { encryption: "wireguard", image: "example.com/cilium:other" };
    expect((await applyAfter(failingTrial, changed)).stderr).toContain(
      "its previous settings back",
    );
    expect(await agents()).toBe(former);
    expect(await settings()).toBe("1400,");
    expect(await applyAfter("", {})).toEqual(succeeded);
    expect(await settings()).toBe(",");
  });
});

describe("metrics-server", () => {
  const ca = keyPair("ca");
  const tls = { ...keyPair("metrics-server", ca), caCertificate: ca.certificate };
  const metrics = metricsServerManifest(2, tls);

  it("is fit for Pod Security, and while it is down the scripts work and remove it", async () => {
    await api.kubectl("label namespace kube-system pod-security.kubernetes.io/warn=restricted");
    const dryRun = 'kube apply --server-side --dry-run=server -f - <<<"$TEXT" >>$LOG';
    expect(await api.bash(dryRun, "", { TEXT: metrics })).toEqual(succeeded);
    expect((await apply({ a: [map("beside")] }, { metrics })).stdout).toContain("no node is Ready");
    await api.kubectl("wait --for=condition=Available=false apiservice/v1beta1.metrics.k8s.io");

    const before = 'rm -r "$KUBECACHEDIR"';
    const next = [definition("down.test"), object("down.test/v1 Thing", "one")];
    expect((await apply({ next }, { metrics, before })).code).toBe(0);
    expect(await existing("configmap/beside things.down.test/one")).toBe("thing.down.test/one");
    expect((await apply({ next }, { before })).code).toBe(0);
    const kinds = "apiservices,deployments,services,secrets,clusterroles,rolebindings";
    expect(await existing(`-A ${kinds} -l k8s-app=metrics-server`)).toBe("");
  });

  it("fails the run if it serves no metrics, after the add-ons have been applied", async () => {
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    await create(object("v1 Node", "cp1", { status }));
    const { stderr } = await apply({ a: [map("after")] }, { metrics, before: "METRICS_SECONDS=0" });
    expect(stderr).toMatch(/metrics-server serves no metrics:\n.*metrics-server.*\n {2}fix: nodes/);
    expect(await existing("configmap/after")).not.toBe("");
    expect((await apply({})).code).toBe(0);
  });

  it("is refused beside somebody else's", async () => {
    await api.kubectl("-n kube-system create deployment metrics-server --image=theirs");
    expect((await apply({}, { metrics })).stderr).toContain(
      "the cluster has another metrics-server (Deployment metrics-server)",
    );
  });
});

it.each([
  ["YAML in flow style", "{ apiVersion: v1, kind: Namespace, metadata: { name: NAME } }\n---\n"],
  ["JSON", '{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "NAME"}}\n'],
])("the oldest kubectl reads several objects in %s", async (_, object) => {
  const TEXT = ["a", "b"].map((name) => object.replace("NAME", name)).join("");
  const names = `PATH=${programsOf(oldest)}:$PATH objects_in it "$TEXT" | jq -r .metadata.name`;
  expect(await api.bash(names, "", { TEXT })).toEqual({ code: 0, stdout: "a\nb\n", stderr: "" });
});
