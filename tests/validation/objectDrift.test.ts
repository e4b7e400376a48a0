// What `kubeadm-ha drift` finds of objects, with a real API server that the run's own scripts have filled.
import { join } from "node:path";

import { appliedManifests } from "../../cli/commands/drift/appliedManifests";
import { compareObjects, type CheckedObjects } from "../../cli/commands/drift/objectDrift";
import { podNetworkOf } from "../../components/network/podNetwork";
import { scriptText } from "../../components/programs/scriptFiles";
import { metricsServerManifest } from "../../components/render/addons/metricsServer";
import { stackState } from "../../components/state/state";
import { assignments } from "../../components/text/assignments";
import { Failure } from "../../config/common/failure";
import { addonsOf } from "../../config/sources/addons";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer, freePort } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { keyPair } from "../support/keyPair";
import { applyAddons, summarized } from "../support/sentAddons";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(async () => {
  await api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd"));
  api.startControllers(["clusterrole-aggregation", "deployment", "daemonset"]);
});
afterAll(() => api.stop());

/** The parameters of the steps `addons` and `apply-manifests`. */
type Applied = Partial<Record<"CNI_MANIFEST" | "METRICS_SERVER" | "ADDONS", string>>;

/** @param before bash text that runs before the step. */
function compare(applied: Applied, before = ""): Promise<CheckedObjects> {
  const outputs = { create: "", stdin: assignments(applied) };
  const steps = new Map(["c-addons", "c-apply-manifests"].map((name) => [name, outputs]));
  return compareObjects(appliedManifests(stackState("c", steps)), async (APPLIED_MANIFESTS) => {
    const program = `${scriptText("comparison.jq")}${scriptText("compare-objects")}${before}\nrun_step compare-objects`;
    const { code, stdout, stderr } = await api.bash(program, "", { APPLIED_MANIFESTS });
    if (code !== 0 || stderr !== "") throw new Failure(stderr);
    return stdout;
  });
}

async function bash(...args: Parameters<ApiServer["bash"]>): Promise<void> {
  expect(await api.bash(...args)).toMatchObject({ code: 0, stderr: "" });
}

/** Applies an add-on whose objects go to the namespace of its name. */
async function addon(name: string, manifest: string): Promise<Applied> {
  const addons = addonsOf({ addons: [{ name, namespace: name, manifest }] });
  const before = "write_cluster_record objects.addons ''";
  expect(await applyAddons(api, addons, { before })).toMatchObject({ code: 0, stderr: "" });
  return { ADDONS: summarized(addons) };
}

const install = (owner: string, TEXT: string): Promise<void> =>
  bash(`apply_manifest ${owner} it "$(objects_in it "$TEXT")"`, "", { TEXT });

const patch = (what: string, change: object, more = ""): Promise<string> =>
  api.kubectl(`patch ${what} ${more} -p '${JSON.stringify(change)}'`);

const listed = ({ objects }: CheckedObjects): string[] =>
  objects.differences.map(({ name, found, fields }) => [name, found, ...fields].join(" "));

const clean = (compared: number): CheckedObjects => ({
  objects: { state: "clean", compared, differences: [], ignored: [] },
  repairs: [],
});

const deployment = (name: string): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name}, creationTimestamp: null, annotations: {} }
spec:
  replicas: 2
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      automountServiceAccountToken: false
      containers:
        - name: web
          image: web:1
          args: [--password=sesame]
          env: [{ name: EMPTY, value: "" }, { name: sesame, value: sesame }]
          ports: [{ containerPort: 80 }]
          resources: { limits: { cpu: 0.5, memory: 1024Mi } }
      volumes: [{ name: login, secret: { secretName: login, defaultMode: 0400 } }]
status: {}
`;

const definition = (group: string, scope: string): string => `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: things.${group} }
spec:
  group: ${group}
  scope: ${scope}
  names: { kind: Thing, plural: things }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
status: { acceptedNames: { kind: "", plural: "" }, conditions: [], storedVersions: [] }
`;

const manifestOf = (plugin: "flannel" | "cilium"): string =>
  podNetworkOf(specOf(stackFile({}, { network: { cni: { plugin } } }))).manifest(undefined) ?? "";

it.each([
  ["flannel", "kube-flannel", "kube-flannel-ds", 10],
  ["cilium", "kube-system", "cilium", 18],
] as const)("%s is clean after all that runs do to it", async (plugin, namespace, name, count) => {
  const CNI_MANIFEST = manifestOf(plugin);
  await install("pod-network", CNI_MANIFEST);
  await api.kubectl(`-n ${namespace} rollout restart daemonset/${name}`);
  const updateStrategy = { rollingUpdate: { maxUnavailable: 2 } };
  await patch(`-n ${namespace} daemonset/${name}`, { spec: { updateStrategy } });
  expect(await compare({ CNI_MANIFEST })).toEqual(clean(count));

  await api.kubectl(`-n ${namespace} set image daemonset/${name} '*=other:1'`);
  const found = await compare({ CNI_MANIFEST });
  expect(found.repairs).toEqual(["addons"]);
  expect(found.objects.differences).toMatchObject([
    {
      name: `DaemonSet/${namespace}/${name}`,
      owner: "pod-network",
      fields: expect.arrayContaining(["spec.template.spec.containers[0].image"]),
    },
  ]);
});

describe("an add-on", () => {
  const shop = `${deployment("web")}---${definition("shop.test", "Cluster")}---
apiVersion: shop.test/v1
kind: Thing
metadata: { name: first, finalizers: [shop.test/sesame] }
spec: { size: 1 }
---
apiVersion: v1
kind: Secret
metadata: { name: login }
stringData: { password: sesame, user: admin }
data: { tls.key: ${btoa("sesame")} }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { url: sesame }
`;
  let applied: Applied;
  beforeAll(async () => void (applied = await addon("shop", shop)));

  it("is clean with the API's defaults, with additions, and without its owner's annotation", async () => {
    await api.kubectl("-n shop annotate deployment/web kubeadm-ha/owner- note=mine");
    await api.kubectl("-n shop set env deployment/web MORE=1");
    expect(await compare(applied)).toEqual(clean(6));
  });

  it("has its changes named by their paths, without any value, and keeps them", async () => {
    await api.kubectl("-n shop scale deployment/web --replicas 3");
    await api.kubectl("-n shop set env deployment/web sesame-");
    const container = { name: "web", args: ["--password=barley"] };
    const pod = { automountServiceAccountToken: null, containers: [container] };
    await patch("-n shop deployment/web", { spec: { template: { spec: pod } } });
    await patch("-n shop secret/login", {
      stringData: { password: "barley", "tls.key": "barley" },
    });
    await patch("-n shop service/web", { spec: { selector: { app: "barley" } } });
    await patch(
      "things.shop.test/first",
      { metadata: { finalizers: ["a.test/b"] }, spec: { size: 2 } },
      "--type merge",
    );
    await api.kubectl("-n shop delete configmap/settings");
    const versions = (): Promise<string> =>
      api.kubectl(
        "-n shop get secrets,services,configmaps,things.shop.test -o jsonpath={..resourceVersion}",
      );
    const before = await versions();

    const found = await compare(applied);
    const inPod = ["automountServiceAccountToken", "containers[0].args", "containers[0].env"];
    expect(listed(found)).toEqual([
      `Deployment/shop/web changed spec.replicas ${inPod.map((one) => `spec.template.spec.${one}`).join(" ")}`,
      "Thing.shop.test/first changed metadata.finalizers spec.size",
      'Secret/shop/login changed data["tls.key"] data.password',
      "Service/shop/web changed spec.selector",
      "ConfigMap/shop/settings missing",
    ]);
    expect(found).toMatchObject({ objects: { state: "drifted" }, repairs: ["apply-manifests"] });
    const secrets = ["sesame", "barley"].flatMap((one) => [one, btoa(one)]);
    expect(JSON.stringify(found) + api.log()).not.toMatch(new RegExp(secrets.join("|")));
    expect(await versions()).toBe(before);
  });

  it("is clean when it has been applied again", async () => {
    expect(await compare(await addon("shop", shop))).toEqual(clean(6));
  });

  it("is incomplete if the cluster has lost the manifest, unless a state of format 12 has it", async () => {
    await api.kubectl("-n kube-system delete secret kubeadm-ha-addon.shop.0");
    expect((await compare(applied)).objects).toMatchObject({
      ...{ state: "incomplete", compared: 0 },
      reason: expect.stringMatching(/manifest of the add-on shop.*\n.*--replace/),
    });
    const ADDONS = JSON.stringify([{ name: "shop", namespace: "shop", manifest: shop }]);
    expect(await compare({ ADDONS })).toEqual(clean(6));
    await addon("shop", shop);
  });

  it("lacks the objects that are being deleted, or have gone with their CRD", async () => {
    const missing = ["CustomResourceDefinition/things.shop.test", "Thing.shop.test/first"].map(
      (one) => `${one} missing`,
    );
    await api.kubectl("delete --wait=false things.shop.test/first crd/things.shop.test");
    expect(listed(await compare(applied))).toEqual(missing);
    await patch("things.shop.test/first", { metadata: { finalizers: null } }, "--type merge");
    await api.kubectl("wait --for=delete crd/things.shop.test");
    expect(listed(await compare(applied))).toEqual(missing);
    expect(listed(await compare(applied, "KUBECACHEDIR+=-empty"))).toEqual(missing);
  });
});

it("what controllers set, omit or delete is no drift", async () => {
  const job = (name: string, metadata: string, spec: string): string => `---
apiVersion: batch/v1
kind: Job
metadata: { name: ${name}, ${metadata} }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: a, image: a }] } }, ${spec} }
`;
  const applied = await addon(
    "owned",
    `${deployment("scaled")}---${definition("owned.test", "Namespaced")}---
apiVersion: owned.test/v1
kind: Thing
metadata: { name: first }
spec: { size: 1, debug: false, more: { list: [] } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: sum }
aggregationRule: { clusterRoleSelectors: [{ matchLabels: { kubernetes.io/bootstrapping: rbac-defaults } }] }
rules: []
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: injected }
webhooks:
  - { name: a.owned.test, sideEffects: None, admissionReviewVersions: [v1], clientConfig: { url: "https://127.0.0.1:${await freePort()}", caBundle: Cg== } }
${job("expires", "", "ttlSecondsAfterFinished: 0")}${job("hook", "annotations: { helm.sh/hook: pre-install }", "")}`,
  );
  await api.kubectl("-n owned delete jobs expires hook");
  await api.kubectl("wait clusterrole/sum '--for=jsonpath={.rules[0].verbs[0]}'");
  const as = (manager: string): string => `--field-manager ${manager}`;
  await patch(
    "-n owned deployment/scaled",
    { spec: { replicas: 5 } },
    `--subresource scale ${as("autoscaler")}`,
  );
  await patch(
    "-n owned things.owned.test/first",
    { spec: { debug: null, more: null } },
    `--type merge ${as("operator")}`,
  );
  const webhooks = [{ name: "a.owned.test", clientConfig: { caBundle: btoa("ca") } }];
  await patch("validatingwebhookconfiguration/injected", { webhooks }, as("injector"));

  const { objects, repairs } = await compare(applied);
  expect([objects.state, objects.compared, repairs]).toEqual(["clean", 5, []]);
  expect(
    objects.ignored.map(({ name, fields, managers }) => [name, ...fields, ...managers].join(" ")),
  ).toEqual([
    "Deployment/owned/scaled spec.replicas autoscaler",
    "ClusterRole/sum rules clusterrole-aggregation-controller",
    "ValidatingWebhookConfiguration/injected webhooks[0].clientConfig.caBundle injector",
  ]);
});

it("an object that the API refuses is named without the API's words, and hides no other", async () => {
  const map = (name: string): string =>
    `---\n{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name}, labels: { is: ${name} } }, data: { a: sesame } }\n`;
  const applied = await addon("refused", ["same", "frozen", "guarded", "edited"].map(map).join(""));
  await patch("-n refused configmap/frozen", { data: { a: "barley" }, immutable: true });
  await patch("-n refused configmap/edited", { data: { a: "barley" } });
  const webhook = {
    ...{ name: "a.refused.test", sideEffects: "None", admissionReviewVersions: ["v1"] },
    clientConfig: { url: `https://127.0.0.1:${await freePort()}` },
    objectSelector: { matchLabels: { is: "guarded" } },
    rules: [
      { operations: ["UPDATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] },
    ],
  };
  const type = {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
  };
  await api.kubectl(
    "create -f -",
    JSON.stringify({ ...type, metadata: { name: "down" }, webhooks: [webhook] }),
  );
  await bash(`is_down() { ! kube -n refused label configmap guarded a=b --dry-run=server; }
    wait_until 30 "the webhook" is_down`);

  const found = await compare(applied);
  expect(listed(found)).toEqual([
    "ConfigMap/refused/frozen changed",
    "ConfigMap/refused/edited changed data.a",
  ]);
  expect(found.objects).toMatchObject({
    state: "incomplete",
    reason: expect.stringMatching(/^ConfigMap\/refused\/guarded: a webhook does not answer\n/),
    compared: 3,
    differences: [{ note: expect.stringContaining("immutable") }, {}],
  });
  expect(JSON.stringify(found)).not.toMatch(/sesame|barley/);
});

it("an API that does not answer is a failure, and no object is called missing", async () => {
  const server = `https://127.0.0.1:${await freePort()}`;
  const elsewhere = `sed 's|https://[^"]*|${server}|' "$ADMIN_CONF" >"$STATE/other.conf"; ADMIN_CONF=$STATE/other.conf UNREADY=never`;
  await expect(compare({ CNI_MANIFEST: manifestOf("flannel") }, elsewhere)).rejects.toThrow(
    /^cp1: compare-objects: the Kubernetes API does not answer: .*refused/,
  );
});

// It is last, because its APIService is down here.
it("metrics-server is clean, and lacks a deleted APIService", async () => {
  const { certificate, key } = keyPair("metrics-server");
  const METRICS_SERVER = metricsServerManifest(2, { caCertificate: certificate, certificate, key });
  await install("metrics-server", METRICS_SERVER);
  expect(await compare({ METRICS_SERVER })).toEqual(clean(10));
  await api.kubectl("delete apiservice v1beta1.metrics.k8s.io");
  expect((await compare({ METRICS_SERVER })).objects.differences).toEqual([
    {
      name: "APIService/v1beta1.metrics.k8s.io",
      owner: "metrics-server",
      found: "missing",
      fields: [],
    },
  ]);
});
