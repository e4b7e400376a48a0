// Claims whose directories are gone, with the objects of a real API server: both readers of PersistentVolumes, and the advised fix.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { missingInSnapshot } from "../../cli/commands/plan/snapshotVolumes";
import { missingInCluster } from "../../components/resources/kubernetes/restoredVolumes";
import { textOverSsh } from "../../components/ssh/runOverSsh";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, currentVersion } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.mock("../../components/ssh/runOverSsh");
jest.setTimeout(600_000);
const programsOf = buildReleasesFirst(currentReleases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();
const spec = specOf(stackFile({ workers: 2 }));

const size = { accessModes: ["ReadWriteOnce"], storageClassName: "local-path" };
const claimSpec = { ...size, resources: { requests: { storage: "1Gi" } } };

/** A volume as the provisioner creates it. */
function volume(name: string, claim: string, node: string): object {
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
  return {
    ...{ apiVersion: "v1", kind: "PersistentVolume", metadata: { name } },
    spec: {
      ...size,
      capacity: { storage: "1Gi" },
      claimRef: { namespace: "default", name: claim },
      local: { path: `/srv/volumes/${name}_default_${claim}` },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  };
}

async function until(condition: string): Promise<void> {
  const { code } = await api.bash(`holds() { ${condition}; }; wait_until 120 it holds`);
  expect({ condition, code }).toEqual({ condition, code: 0 });
}

beforeAll(async () => {
  await api.start(programsOf(currentVersion), join(folderOf(etcd), "etcd"), undefined, {
    "disable-admission-plugins": "ServiceAccount",
  });
  api.startControllers(["statefulset", "persistentvolume-binder", "pvc-protection"]);
  const labels = { app: "db" };
  const container = { name: "db", image: "db", volumeMounts: [{ name: "data", mountPath: "/d" }] };
  const statefulSet = {
    ...{ apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db" } },
    spec: {
      replicas: 2,
      podManagementPolicy: "Parallel",
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claimSpec }],
    },
  };
  const items = [
    volume("pvc-0", "data-db-0", "w1"),
    volume("pvc-1", "data-db-1", "w2"),
    volume("pvc-2", "unbound", "w1"),
    statefulSet,
  ];
  await api.kubectl("create -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await until(`[[ $(kube get pv | grep -c Bound) == 2 ]] && kube get pod db-0`);
});
afterAll(() => api.stop());

/** Only w2 has directories. */
function look(node: string, paths = ""): string {
  const place = { copies: node === "w2" ? ["live"] : [], disk: { isMissing: false } };
  return paths.replace(/.+/g, JSON.stringify(place));
}

const onlyFirst = { missing: [{ claim: "default/data-db-0", node: "w1" }], unchecked: [] };

it("the plan reads the bound volumes as etcd stores them", async () => {
  const get = ["get", "/registry/persistentvolumes/", "--prefix", "-w", "json"];
  const stored = execFileSync(join(folderOf(etcd), "etcdctl"), [
    "--endpoints",
    api.etcdUrl,
    ...get,
  ]);
  const run = async (host: string, step: string, values: any): Promise<string> =>
    step === "rehearse-restore" ? stored.toString() : look(host, values.PATHS);
  expect(await missingInSnapshot(spec, { run }, "cp1", "latest")).toEqual(onlyFirst);
});

it("the run reads them as the API lists them", async () => {
  jest.mocked(textOverSsh).mockImplementation(async (_, host, { input }) => {
    const value = (name: string) => new RegExp(`^${name}='([^']*)'`, "m").exec(String(input))?.[1];
    return host === "cp1"
      ? api.kubectl(`get --raw ${value("API_PATH")}`)
      : look(host, value("PATHS"));
  });
  const hosts = { arguments: () => [], userOf: () => "root" };
  expect(await missingInCluster(spec, hosts, "cp1")).toEqual(onlyFirst);
});

it("a StatefulSet gets a new claim once the claim and then its pod are deleted", async () => {
  const target = { kind: "Node", name: "w1" };
  const binding = { apiVersion: "v1", kind: "Binding", metadata: { name: "db-0" }, target };
  await api.kubectl("create -f -", JSON.stringify(binding));
  await api.kubectl("delete pvc data-db-0 --wait=false");
  // No kubelet confirms the pod's end here.
  await api.kubectl("delete pod db-0 --force");
  await until(`kube get pvc data-db-0 | grep Pending && kube get pod db-0`);
  expect(await api.kubectl("get pv pvc-0 -o jsonpath={.status.phase}")).not.toBe("Bound");
});
