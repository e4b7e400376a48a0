// A move of Traefik, with a real API server and the real controller of DaemonSets. No pod runs here, so the test reports pods as Ready.
import { join } from "node:path";

import { allAddonsOf } from "../../config/allAddons";
import { ingressRulesParameter } from "../../config/addons/ingressRules";
import type { Spec } from "../../config/schema/spec";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { eventually } from "../e2e/support/eventually";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { succeeded, type Outcome } from "../support/sandbox";
import { applyAddons } from "../support/sentAddons";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

const pools = [{ name: "edge", labels: { edge: "" } }];
const onWorkers = specOf(stackFile({}, { ingress: { pool: "edge" }, pools }));
const onControlPlanes = specOf(stackFile({}, { ingress: {} }));
const addonsOf = (spec: Spec) => allAddonsOf(spec, undefined, "applied");

const apply = (spec: Spec, former?: Spec): Promise<Outcome> =>
  applyAddons(api, addonsOf(spec), {
    before: "wait_for_workloads() { :; }",
    ingressRules: ingressRulesParameter(spec.ingress),
    ...(former && { former: addonsOf(former) }),
  });

const extend = (): Promise<Outcome> =>
  api.bash("TRAEFIK_START_SECONDS=0; run_step extend-ingress", "extend-ingress", {
    NODES: "cp1 cp2 cp3 cp4",
  });

/** The names of Traefik's pods by node. Without a scheduler, only its affinity says for which node a pod is. */
async function pods(): Promise<Record<string, string>> {
  const { items } = JSON.parse(await api.kubectl("-n kube-system get pods -o json"));
  const nodeOf = ({ affinity }: any): string =>
    affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0]
      .matchFields[0].values[0];
  const staying = items.filter(({ metadata }: any) => metadata.deletionTimestamp === undefined);
  return Object.fromEntries(
    staying.map(({ spec, metadata }: any) => [nodeOf(spec), metadata.name]),
  );
}

const expectPodsOn = (...nodes: string[]): Promise<void> =>
  eventually(60, async () => expect(Object.keys(await pods()).sort()).toEqual(nodes));

async function startPodOn(node: string): Promise<void> {
  const name = (await pods())[node];
  const binding = { apiVersion: "v1", kind: "Binding", metadata: { name }, target: { name: node } };
  await api.kubectl("-n kube-system create -f -", JSON.stringify(binding));
  const lastTransitionTime = new Date().toISOString();
  const status = { conditions: [{ type: "Ready", status: "True", lastTransitionTime }] };
  await api.kubectl(
    `-n kube-system patch pod ${name} --subresource status -p '${JSON.stringify({ status })}'`,
  );
}

/** No kubelet confirms that a deleted pod has ended. */
async function endPodsOn(...nodes: string[]): Promise<void> {
  for (const node of nodes)
    await api.kubectl(`-n kube-system delete pods --field-selector spec.nodeName=${node} --force`);
}

const daemonSet = async (): Promise<object> =>
  JSON.parse(await api.kubectl("-n kube-system get daemonset traefik -o json")).spec;

beforeAll(async () => {
  await api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd"));
  api.startControllers(["daemonset-controller"]);
  // cp3 is down, and cp4 has not joined yet.
  const key = "node-role.kubernetes.io/control-plane";
  const nodes = ["cp1", "cp2", "cp3", "w1", "w2"].map((name) => ({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels: { "kubernetes.io/os": "linux", [name < "w" ? key : "edge"]: "" } },
    spec: { taints: name < "w" ? [{ key, effect: "NoSchedule" }] : [] },
    status: { conditions: [{ type: "Ready", status: name === "cp3" ? "Unknown" : "True" }] },
  }));
  await api.kubectl("create -f -", nodes.map((node) => JSON.stringify(node)).join("\n"));
  await api.kubectl("taint nodes cp1 cp2 w1 w2 node.kubernetes.io/not-ready:NoSchedule-");
});
afterAll(() => api.stop());

let formerPods: Record<string, string>;
let formerDaemonSet: object;

it("the step adds pods, and waits for those on the nodes that are up", async () => {
  expect(await apply(onWorkers)).toEqual(succeeded);
  await expectPodsOn("w1", "w2");
  for (const node of ["w1", "w2"]) await startPodOn(node);
  [formerPods, formerDaemonSet] = [await pods(), await daemonSet()];

  expect((await extend()).stderr).toContain("Traefik does not get Ready on cp1 cp2 cp3 cp4;");
  await expectPodsOn("cp1", "cp2", "cp3", "w1", "w2");
  await startPodOn("cp1");
  expect((await extend()).stderr).toContain("Traefik does not get Ready on cp2;");
  await startPodOn("cp2");
  expect(await extend()).toEqual(succeeded);
  expect(await pods()).toMatchObject(formerPods);
});

it("a reverted stack file gets its DaemonSet back, although its add-on is unchanged", async () => {
  expect(await apply(onWorkers, onWorkers)).toEqual(succeeded);
  expect(await daemonSet()).toEqual(formerDaemonSet);
  await expectPodsOn("w1", "w2");
  expect(await pods()).toEqual(formerPods);
  await endPodsOn("cp1", "cp2");
});

it("the add-on ends the move, and leaves no pod on a worker", async () => {
  await extend();
  await expectPodsOn("cp1", "cp2", "cp3", "w1", "w2");
  for (const node of ["cp1", "cp2"]) await startPodOn(node);
  expect(await extend()).toEqual(succeeded);
  expect(await apply(onControlPlanes, onWorkers)).toEqual(succeeded);
  expect(await daemonSet()).toMatchObject({ updateStrategy: { type: "RollingUpdate" } });
  await eventually(60, async () => expect(Object.keys(await pods()).join()).not.toContain("w"));
  await endPodsOn("w1", "w2");
  // The rollout replaces one of the two pods, and waits for it.
  await eventually(60, async () => expect(Object.keys(await pods()).join()).toMatch(/^cp[12]$/));
});
