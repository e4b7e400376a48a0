// Light applications that live on a cluster while it changes. Each has two replicas, no budget and no volume, and may run on control planes.
import { execFileSync } from "node:child_process";

import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import type { Outage } from "./podHistory";
import { watchPods, type PodWatcher } from "./podWatcher";

/** The namespace of each. `store` is a slow StatefulSet, `shop` a Deployment that crowds on a worker, and `gate` a webhook that fails closed. */
const namespaces: Readonly<Record<string, string>> = {
  store: "inhabitants",
  shop: "inhabitants",
  gate: "gate",
};

const replicas = 2;
const label = "example.com/inhabitant";
const controlPlane = "node-role.kubernetes.io/control-plane";

/** The inhabitants of a cluster. */
export interface Inhabitants {
  readonly watcher: PodWatcher;
  /** The times since then in which one had no Ready pod. They are named `namespace/name`, as in the product's messages. */
  outages(since: number): Outage[];
  /** Waits until all their pods are Ready. @param seconds the time limit. Default: 180. @returns the problems that remain. */
  problems(seconds?: number): Promise<string[]>;
  /** Ends the watch, and deletes them. */
  remove(): Promise<void>;
}

const preferred = (term: object): object => ({
  preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, ...term }],
});

const besideItself = (app: string): object =>
  preferred({
    podAffinityTerm: {
      labelSelector: { matchLabels: { app } },
      topologyKey: "kubernetes.io/hostname",
    },
  });

function workload(kind: string, app: string, container: object, affinity: object): object {
  const spec = {
    containers: [{ name: "web", image: "registry.lab/lab/web:1", ...container }],
    affinity,
    tolerations: [
      { key: controlPlane, operator: "Exists" },
      { effect: "PreferNoSchedule", operator: "Exists" },
    ],
  };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name: app, namespace: namespaces[app] },
    spec: {
      replicas,
      ...(kind === "StatefulSet" && { serviceName: app, podManagementPolicy: "Parallel" }),
      selector: { matchLabels: { app } },
      template: { metadata: { labels: { app, [label]: "yes" } }, spec },
    },
  };
}

function server(initialDelaySeconds: number): object {
  const readinessProbe = { tcpSocket: { port: 8080 }, initialDelaySeconds, periodSeconds: 2 };
  return { args: ["serve"], readinessProbe: { ...readinessProbe, timeoutSeconds: 5 } };
}

function workloads(certificate: string, key: string): object[] {
  const gate = {
    args: ["admit"],
    env: [
      { name: "CERTIFICATE", value: certificate },
      { name: "KEY", value: key },
    ],
    readinessProbe: {
      httpGet: { port: 8443, scheme: "HTTPS" },
      periodSeconds: 2,
      timeoutSeconds: 5,
    },
    // It answers until every node has forgotten it.
    lifecycle: { preStop: { sleep: { seconds: 2 } } },
  };
  const onWorker = { matchExpressions: [{ key: controlPlane, operator: "DoesNotExist" }] };
  // The hardened profile would refuse their pods.
  const labels = { [label]: "yes", "pod-security.kubernetes.io/enforce": "privileged" };
  return [
    ...[...new Set(Object.values(namespaces))].map((name) => ({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name, labels },
    })),
    workload("StatefulSet", "store", server(15), { podAntiAffinity: besideItself("store") }),
    workload("Deployment", "shop", server(2), {
      podAffinity: besideItself("shop"),
      nodeAffinity: preferred({ preference: onWorker }),
    }),
    workload("Deployment", "gate", gate, { podAntiAffinity: besideItself("gate") }),
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "gate", namespace: "gate" },
      spec: { selector: { app: "gate" }, ports: [{ port: 443, targetPort: 8443 }] },
    },
  ];
}

/** The webhook leaves out what its own pods need: the pod network, and of a Node all but its cordon, such as its subnet and its taints. */
function webhookConfiguration(certificate: string): object {
  const webhook = (name: string, operation: string, resources: string[], more: object): object => ({
    name: `${name}.gate.example.com`,
    rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: [operation], resources }],
    clientConfig: {
      service: { namespace: "gate", name: "gate" },
      caBundle: Buffer.from(certificate).toString("base64"),
    },
    ...{ failurePolicy: "Fail", timeoutSeconds: 5 },
    ...{ sideEffects: "None", admissionReviewVersions: ["v1"] },
    ...more,
  });
  const values = ["gate", "kube-system", "kube-flannel"];
  const expression = "has(object.spec.unschedulable) != has(oldObject.spec.unschedulable)";
  return {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: "gate" },
    webhooks: [
      webhook("pods", "CREATE", ["pods", "pods/eviction"], {
        namespaceSelector: {
          matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "NotIn", values }],
        },
      }),
      webhook("nodes", "UPDATE", ["nodes"], { matchConditions: [{ name: "cordon", expression }] }),
    ],
  };
}

/** A certificate that is its own CA, and its key. */
function keyPair(): readonly [certificate: string, key: string] {
  const request =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 30 -subj /CN=gate -addext subjectAltName=DNS:gate.gate.svc -keyout - -out -";
  const text = execFileSync("openssl", request.split(" "), { encoding: "utf8", stdio: "pipe" });
  const at = text.indexOf("-----BEGIN CERTIFICATE");
  return [text.slice(at), text.slice(0, at)];
}

async function removeInhabitants(suite: Suite): Promise<void> {
  await suite.kubectl("delete validatingwebhookconfiguration gate --ignore-not-found");
  await suite.kubectl(`delete namespaces --selector ${label} --wait=false`);
  await eventually(180, async () => {
    const left = await suite.kubectl(`get namespaces --selector ${label} -o name`);
    if (left !== "") throw new Error(`these do not end: ${left}`);
  });
}

/** Creates the inhabitants in place of earlier ones, and waits until they are Ready and the API asks the webhook. */
export async function settleInhabitants(suite: Suite): Promise<Inhabitants> {
  const apply = (items: object[]): Promise<string> =>
    suite.kubectl("apply -f -", {
      input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    });
  const [certificate, key] = keyPair();
  await removeInhabitants(suite);
  await apply(workloads(certificate, key));
  const inhabitants = await watchInhabitants(suite);
  const { watcher } = inhabitants;
  try {
    for (const app of Object.keys(namespaces)) await watcher.whenReady(app, replicas);
    await apply([webhookConfiguration(certificate)]);
    await eventually(60, async () => {
      const pod = "-n inhabitants run forbidden --image=none --dry-run=server";
      const said = await suite.kubectl(pod).catch(String);
      if (!said.includes("denied the request"))
        throw new Error(`the webhook is not asked: ${said}`);
    });
  } catch (error) {
    await watcher.stop();
    throw error;
  }
  return inhabitants;
}

/** Begins to watch the inhabitants that a cluster has. @param kubeconfig default: the stack's output. */
export async function watchInhabitants(suite: Suite, kubeconfig?: string): Promise<Inhabitants> {
  const watcher = await watchPods(suite, `labelSelector=${encodeURIComponent(label)}`, kubeconfig);
  const named = (app: string): string => `${namespaces[app] ?? ""}/${app}`;
  return {
    watcher,
    outages: (since) =>
      watcher.history
        .outages(since)
        .map((one) => ({ ...one, application: named(one.application) })),
    async problems(seconds) {
      await watcher.caughtUp();
      const waits = Object.keys(namespaces).map((app) => watcher.whenReady(app, replicas, seconds));
      const results = await Promise.allSettled(waits);
      return results.flatMap((one) => (one.status === "rejected" ? String(one.reason) : []));
    },
    async remove() {
      await watcher.stop();
      await removeInhabitants(suite);
    },
  };
}
