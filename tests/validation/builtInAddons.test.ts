// The add-ons of `ingress` and `localStorage`, and the rights of all our pods on workers, with a real API server. No pod runs here.
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { loadAll } from "js-yaml";

import { podNetworkOf } from "../../components/network/podNetwork";
import { metricsServerWithoutKeys } from "../../components/render/addons/parameters";
import { ingressRulesParameter } from "../../config/addons/ingressRules";
import { controlPlaneAffinity } from "../../config/addons/onControlPlanes";
import { allAddonsOf } from "../../config/allAddons";
import type { SpecInput } from "../../config/schema/spec";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { eventually } from "../e2e/support/eventually";
import { tasks } from "../e2e/support/manual/tasks";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { gatewayCrds } from "../support/ingresses";
import { succeeded, type Outcome } from "../support/sandbox";
import { applyAddons } from "../support/sentAddons";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";
import { documentedRights, rightsOf, secretsReadBy } from "../support/workerTokens";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(() => api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd")));
afterAll(() => api.stop());

function apply(
  settings: Partial<SpecInput>,
  before = "wait_for_workloads() { :; }",
): Promise<Outcome> {
  const spec = specOf(stackFile({}, settings));
  const ingressRules = ingressRulesParameter(spec.ingress);
  return applyAddons(api, allAddonsOf(spec, undefined, "applied"), { before, ingressRules });
}

const storageClass = (name: string, provisioner: string): string => `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: ${name}, annotations: { storageclass.kubernetes.io/is-default-class: "true" } }
provisioner: ${provisioner}
volumeBindingMode: WaitForFirstConsumer`;

const ingressClass = `
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: other }
spec: { controller: traefik.io/ingress-controller }`;

it.each([
  ["local-path-provisioner", storageClass("other", "rancher.io/local-path")],
  ["default StorageClass", storageClass("other", "nfs")],
  ["Traefik", ingressClass],
])("refuses somebody else's %s", async (what, manifest) => {
  await api.kubectl("create -f -", manifest);
  const { stderr } = await apply({ ingress: {}, localStorage: {} });
  await api.kubectl("delete -f -", manifest);
  expect(stderr).toMatch(new RegExp(`has another ${what} .*Class other.*no add-on was changed`));
});

it("advises no setting that these add-ons lack", async () => {
  const { stderr } = await apply({ localStorage: {} }, "TIMEOUT_SECONDS=0");
  expect(stderr).toMatch(/not ready after 0 s: Deployment[^]*correct that, then/);
});

it("a pod on a node that is down only goes if it would hold up Traefik's rollout", async () => {
  const withNodeDown = "wait_for_workloads() { :; }; nodes_down() { echo w2; }";
  const pods = (): Promise<string> => api.kubectl("-n kube-system get pods -o name");
  expect(await apply({ ingress: {} })).toEqual(succeeded);
  for (const nodeName of ["w1", "w2"]) {
    const overrides = JSON.stringify({ spec: { nodeName, serviceAccountName: "traefik" } });
    await api.kubectl(
      `-n kube-system run ${nodeName} --image a -l k8s-app=traefik,pod-template-generation=1 --overrides '${overrides}'`,
    );
  }
  expect(await apply({ ingress: {} }, withNodeDown)).toEqual(succeeded);
  expect(await pods()).toBe("pod/w1\npod/w2");
  expect(await apply({ ingress: { defaultCertificate: "a" } }, withNodeDown)).toEqual(succeeded);
  expect(await pods()).toBe("pod/w1");
});

it("a Traefik that crashes with its new settings stops the run at once, and names its node", async () => {
  const template = `-n kube-system get daemonset traefik -o 'jsonpath={.metadata.annotations.deprecated\\.daemonset\\.template\\.generation}'`;
  const settings = { ingress: { extraArgs: { colour: "green" } } };
  expect(await apply(settings)).toEqual(succeeded);
  const overrides = JSON.stringify({ spec: { nodeName: "w3", serviceAccountName: "traefik" } });
  await api.kubectl(
    `-n kube-system run crashes --image a -l k8s-app=traefik,pod-template-generation=${await api.kubectl(template)} --overrides '${overrides}'`,
  );
  const lastState = { terminated: { exitCode: 1, reason: "Error" } };
  const container = {
    name: "crashes",
    image: "a",
    imageID: "a",
    ready: false,
    restartCount: 2,
    lastState,
  };
  await api.kubectl(
    `-n kube-system patch pod crashes --subresource status --type merge -p '${JSON.stringify({ status: { containerStatuses: [container] } })}'`,
  );
  const { stderr } = await apply(settings, "");
  await api.kubectl("-n kube-system delete pod crashes --force");
  expect(stderr).toMatch(/Traefik does not start on w3 [^]*correct ingress\.extraArgs/);
});

it("they replace the user's provisioner in one run, find the Gateway API, and leave no class behind", async () => {
  const classes = (): Promise<string> =>
    api.kubectl("get storageclasses,ingressclasses,gatewayclasses -o 'jsonpath={.items[*].kind}'");
  const addons = [{ name: "gateway-api", manifest: gatewayCrds() }];
  const own = ["local", "local-path"].map((name) => ({
    name,
    manifest: storageClass(name, "rancher.io/local-path"),
  }));
  expect(await apply({ addons: own })).toEqual(succeeded);
  expect(await apply({ addons, ingress: {}, localStorage: {} })).toEqual(succeeded);
  expect(await classes()).toBe("StorageClass IngressClass GatewayClass");
  expect((await api.bash("stored_manifest kubeadm-ha.ingress")).stdout).toContain("DaemonSet");
  expect(await apply({ addons })).toEqual(succeeded);
  expect(await classes()).toBe("");
});

it("their own classes are not refused after a release", async () => {
  // The step rightly warns that it keeps the CRDs of the test before.
  expect(await apply({ ingress: {}, localStorage: {} })).toMatchObject({ code: 0, stderr: "" });
  await api.kubectl("annotate storageclasses,ingressclasses --all kubeadm-ha/owner-");
  expect(await api.bash("refuse_other_classes kubeadm-ha.{ingress,local-storage}")).toEqual(
    succeeded,
  );
});

it("the manual's first application meets the restricted Pod Security Standard", async () => {
  await api.kubectl("label namespace default pod-security.kubernetes.io/warn=restricted");
  const created = api.kubectl(
    "create --dry-run=server --warnings-as-errors -f -",
    tasks.publish().manifest,
  );
  expect(await created).toContain("job.batch/hello created");
});

it("flannel's token annotates its own Node, but changes no label and no other Node", async () => {
  await api.kubectl("create -f -", podNetworkOf(specOf(stackFile())).manifest(undefined));
  for (const name of ["cp1", "w1"])
    await api.kubectl(
      "create -f -",
      JSON.stringify({ apiVersion: "v1", kind: "Node", metadata: { name } }),
    );
  const overrides = JSON.stringify({ spec: { nodeName: "w1", serviceAccountName: "flannel" } });
  await api.kubectl(`-n kube-flannel run own --image a --overrides '${overrides}'`);
  const token = await api.kubectl(
    "-n kube-flannel create token flannel --bound-object-kind Pod --bound-object-name own",
  );
  const SERVER = await api.kubectl("config view -o 'jsonpath={.clusters[0].cluster.server}'");
  // kubectl would first read nodes/status, which flannel may not do.
  const ask = async (PATH_IN_API: string, change?: object): Promise<string> => {
    const curl = `curl -s --noproxy '*' --cacert "$STATE/apiserver.crt" -H "Authorization: Bearer $TOKEN" \
      \${CHANGE:+-X PATCH -H "Content-Type: application/strategic-merge-patch+json" -d "$CHANGE"} "$SERVER/api/v1/$PATH_IN_API"`;
    const CHANGE = change === undefined ? "" : JSON.stringify(change);
    const { stdout } = await api.bash(curl, "", { SERVER, TOKEN: token, PATH_IN_API, CHANGE });
    const { kind, message } = JSON.parse(stdout);
    return message ?? kind;
  };
  const patch = (node: string, change: object): Promise<string> =>
    ask(`nodes/${node}/status`, change);
  const annotations = { "flannel.alpha.coreos.com/public-ip": "192.168.1.101" };
  const labels = { "node-role.kubernetes.io/control-plane": "" };
  const conditions = [{ type: "NetworkUnavailable", status: "False" }];

  await eventually(30, async () =>
    expect(await patch("cp1", { metadata: { annotations } })).toContain("on which it runs"),
  );
  expect(await patch("w1", { metadata: { labels } })).toContain("may not change the labels");
  expect(await patch("w1", { metadata: { annotations } })).toBe("Node");
  expect(await patch("w1", { status: { conditions } })).toBe("Node");
  expect(await ask("namespaces/kube-flannel/pods/own")).toBe("Pod");
  expect(await ask("namespaces/kube-system/pods/other")).toContain("is forbidden");
});

it("SECURITY.md lists the rights of each account of ours whose pods can run on a worker", async () => {
  const settings = {
    ingress: { gatewayApi: true, pool: "edge" },
    pools: [{ name: "edge" }],
    localStorage: {},
  };
  const specs = (["flannel", "cilium"] as const).map((plugin) =>
    specOf(stackFile({}, { ...settings, network: { cni: { plugin } } })),
  );
  const manifests = [
    ...specs.map((spec) => podNetworkOf(spec).manifest(undefined) ?? ""),
    ...allAddonsOf(specs[0]!, undefined, "applied").map(({ manifest }) => manifest),
    metricsServerWithoutKeys(3),
  ];
  const objects = manifests.flatMap((manifest) => loadAll(manifest) as any[]);
  const accountsOf = (workloads: any[]): string[] =>
    workloads.map(
      ({ metadata, spec }) => `${metadata.namespace}/${spec.template.spec.serviceAccountName}`,
    );
  const confined = accountsOf(
    objects.filter(({ spec }) =>
      isDeepStrictEqual(
        spec?.template?.spec.affinity?.nodeAffinity,
        controlPlaneAffinity.nodeAffinity,
      ),
    ),
  );
  const accounts = objects
    .filter(({ kind }) => kind === "ServiceAccount")
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)
    .filter((account) => !confined.includes(account));
  const rbac = objects.filter(({ kind }) => /^Namespace$|Role/.test(kind));
  await api.kubectl(
    "apply --server-side --force-conflicts -f -",
    rbac.map((object) => JSON.stringify(object)).join("\n"),
  );

  const found: Record<string, unknown> = {};
  for (const account of accounts) found[account] = await rightsOf(api.kubectl.bind(api), account);
  // The scenario trust/addons checks those of kubeadm.
  const ours = Object.entries(documentedRights()).filter(
    ([name]) => !/coredns|kube-proxy/.test(name),
  );
  expect(found).toEqual(Object.fromEntries(ours));
  const readers: string[] = [];
  for (const account of accounts)
    if ((await secretsReadBy(api.kubectl.bind(api), account)).length > 0) readers.push(account);
  // Traefik is only on workers because of `ingress.pool`.
  expect(readers).toEqual(["kube-system/traefik"]);
});
