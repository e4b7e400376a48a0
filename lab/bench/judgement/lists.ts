// The lists of a large cluster, as its API would serve them.

/** The size of that cluster. Every fifth application is a StatefulSet with a local volume for each pod. */
export const size = { nodes: 100, pods: 5000, replicas: 4 } as const;

/** The names of its nodes. */
export const nodeNames: readonly string[] = Array.from({ length: size.nodes }, (_, i) => `w${i}`);

const time = "2026-01-01T00:00:00Z";
const hash = "5d8f7c9b6d";
const hostname = "kubernetes.io/hostname";

/** Objects by the kind of their list. */
export function generatedLists(): Readonly<Record<string, readonly object[]>> {
  const pods = Array.from({ length: size.pods }, (_, i) => placeOf(i));
  const owners = pods.filter((_, i) => i % size.replicas === 0);
  return {
    Node: nodeNames.map(node),
    Pod: pods.map(pod),
    PersistentVolume: pods.filter(({ hasVolume }) => hasVolume).map(volume),
    Deployment: owners.filter(({ hasVolume }) => !hasVolume).map(owner),
    StatefulSet: owners.filter(({ hasVolume }) => hasVolume).map(owner),
    DaemonSet: [],
    PodDisruptionBudget: owners.filter(({ hasVolume }) => hasVolume).map(budget),
  };
}

/** A pod's names. */
interface Place {
  readonly namespace: string;
  readonly app: string;
  readonly name: string;
  readonly uid: string;
  readonly nodeName: string;
  readonly hasVolume: boolean;
}

function placeOf(i: number): Place {
  const number = Math.floor(i / size.replicas);
  const [app, hasVolume] = [`application-${number}`, number % 5 === 0];
  return {
    ...{ namespace: `team-${number % 40}`, app, hasVolume },
    name: hasVolume ? `${app}-${i % size.replicas}` : `${app}-${hash}-${i}`,
    uid: `0b5c1a52-7d0e-4c57-9d55-${String(i).padStart(12, "0")}`,
    nodeName: `w${(i * 7 + Math.floor(i / size.nodes)) % size.nodes}`,
  };
}

/** The fields of a value, as `managedFields` names them. */
function fieldsOf(value: unknown): object {
  if (typeof value !== "object" || value === null) return {};
  const key = (name: string): string =>
    Array.isArray(value) ? `k:{"name":"${name}"}` : `f:${name}`;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [key(name), fieldsOf(one)]));
}

function withManagedFields(metadata: object, spec: object, status: object): object {
  const entry = (manager: string, fields: object): object => ({
    ...{ manager, operation: "Update", apiVersion: "v1", time, fieldsType: "FieldsV1" },
    fieldsV1: fieldsOf(fields),
  });
  const managedFields = [entry("kube-controller-manager", { spec }), entry("kubelet", { status })];
  return { metadata: { ...metadata, creationTimestamp: time, managedFields }, spec, status };
}

function conditions(...types: readonly string[]): object[] {
  return types.map((type) => ({ type, status: "True", lastTransitionTime: time }));
}

function node(name: string): object {
  const room = { cpu: "16", memory: "65000000Ki", pods: "110", "ephemeral-storage": "200Gi" };
  return withManagedFields(
    { name, labels: { [hostname]: name, "kubernetes.io/os": "linux" } },
    { podCIDR: "10.244.0.0/24" },
    {
      ...{ capacity: room, allocatable: room, conditions: conditions("Ready") },
      nodeInfo: { kubeletVersion: "v1.34.3" },
      images: nodeNames.slice(0, 50).map((one) => ({ names: [imageOf(one)], sizeBytes: 1e8 })),
    },
  );
}

function imageOf(app: string): string {
  return `registry.example.com/${app}@sha256:${"0123456789abcdef".repeat(4)}`;
}

function container(app: string): object {
  return {
    ...{ name: "main", image: imageOf(app), imagePullPolicy: "IfNotPresent" },
    ports: [{ name: "http", containerPort: 8080, protocol: "TCP" }],
    env: ["LOG_LEVEL", "DATABASE", "REGION"].map((name) => ({ name, value: `${name} of ${app}` })),
    resources: { requests: { cpu: "100m", memory: "128Mi" }, limits: { memory: "512Mi" } },
    readinessProbe: { httpGet: { path: "/ready", port: 8080 }, periodSeconds: 10 },
    volumeMounts: [{ name: "token", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" }],
  };
}

function pod({ namespace, app, name, uid, nodeName, hasVolume }: Place): object {
  const controller = hasVolume
    ? { kind: "StatefulSet", name: app }
    : { kind: "ReplicaSet", name: `${app}-${hash}` };
  const token = {
    name: "token",
    projected: { sources: [{ serviceAccountToken: { path: "token" } }] },
  };
  const data = { name: "data", persistentVolumeClaim: { claimName: `data-${name}` } };
  return withManagedFields(
    {
      ...{ namespace, name, uid },
      labels: { app, "app.kubernetes.io/name": app, "pod-template-hash": hash },
      ownerReferences: [{ apiVersion: "apps/v1", ...controller, uid, controller: true }],
    },
    {
      ...{ nodeName, restartPolicy: "Always", terminationGracePeriodSeconds: 30 },
      containers: [container(app)],
      volumes: hasVolume ? [token, data] : [token],
      tolerations: ["not-ready", "unreachable"].map((key) => ({
        key: `node.kubernetes.io/${key}`,
        ...{ operator: "Exists", effect: "NoExecute", tolerationSeconds: 300 },
      })),
    },
    {
      ...{ phase: "Running", hostIP: "192.0.2.1", podIP: "10.244.0.2", startTime: time },
      conditions: conditions(
        ...["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"],
      ),
      containerStatuses: [
        {
          ...{ name: "main", image: imageOf(app), imageID: imageOf(app), ready: true },
          ...{ containerID: `containerd://${uid}`, state: { running: { startedAt: time } } },
        },
      ],
    },
  );
}

function volume({ namespace, name, uid, nodeName }: Place): object {
  const matchExpressions = [{ key: hostname, operator: "In", values: [nodeName] }];
  return withManagedFields(
    { name: `pvc-${uid}` },
    {
      ...{ capacity: { storage: "10Gi" }, local: { path: `/srv/${uid}` } },
      claimRef: { namespace, name: `data-${name}` },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
    { phase: "Bound" },
  );
}

function owner({ namespace, app }: Place): object {
  const { replicas } = size;
  const template = { metadata: { labels: { app } }, spec: { containers: [container(app)] } };
  return withManagedFields(
    { namespace, name: app },
    { replicas, selector: { matchLabels: { app } }, template },
    { replicas, readyReplicas: replicas, conditions: conditions("Available", "Progressing") },
  );
}

/** A third of them allows no eviction. */
function budget({ namespace, app }: Place, i: number): object {
  const spec = { selector: { matchLabels: { app } } };
  return withManagedFields({ namespace, name: app }, spec, { disruptionsAllowed: i % 3 });
}
