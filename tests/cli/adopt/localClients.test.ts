import { calicoEndpoint, describeLocalClients } from "../../../cli/commands/adopt/localClients";

const name = "KUBERNETES_SERVICE_HOST";
const map = "kubernetes-services-endpoint";
const role = "node-role.kubernetes.io/control-plane";
const fromMap = { envFrom: [{ secretRef: { name: "other" } }, { configMapRef: { name: map } }] };
const own = (value: string) => ({ env: [{ name, value }] });
const byKey = { env: [{ name, valueFrom: { configMapKeyRef: { name: map, key: name } } }] };
const withAffinity = (operator: string) => ({
  containers: [fromMap],
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: role, operator }] }],
      },
    },
  },
});

async function findingsOf(pod: object, { host = "localhost", workers = [{}] } = {}) {
  const spec = { template: { spec: { hostNetwork: true, ...pod } } };
  const objects: Record<string, object> = {
    "/apis/apps/v1/daemonsets": {
      items: [{ metadata: { namespace: "kube-system", name: "agent" }, spec }],
    },
    [calicoEndpoint]: { data: { [name]: host } },
  };
  const get = (path: string) => Promise.resolve(objects[path]);
  return (await describeLocalClients({ get, workers } as any)).findings;
}

it.each([
  [{ containers: [fromMap] }, "--endpoint LOAD-BALANCER:PORT"],
  [{ initContainers: [byKey], containers: [{}] }, `in the ConfigMap ${map}`],
  [{ containers: [own("127.0.0.1")] }, "in the DaemonSet"],
  [withAffinity("DoesNotExist"), map],
])("a DaemonSet with %j is an obstacle", async (pod, fix) => {
  expect(await findingsOf(pod)).toMatchObject([
    {
      kind: "obstacle",
      problem: expect.stringContaining("kube-system/agent asks the API at"),
      fix: expect.stringContaining(fix),
    },
  ]);
});

it.each([
  { containers: [{ ...fromMap, ...own("192.168.1.9") }] },
  { containers: [fromMap], hostNetwork: false },
  { containers: [fromMap], nodeSelector: { [role]: "" } },
  { containers: [{ envFrom: [{ configMapRef: { name: "missing" } }] }] },
  withAffinity("Exists"),
])("a DaemonSet with %j is none", async (pod) => {
  expect(await findingsOf(pod)).toEqual([]);
});

it("a ConfigMap with the endpoint is no obstacle, and a cluster without workers gets a note", async () => {
  const pod = { containers: [fromMap] };
  expect(await findingsOf(pod, { host: "192.168.1.9" })).toEqual([]);
  expect(await findingsOf(pod, { workers: [] })).toMatchObject([{ kind: "note" }]);
});
