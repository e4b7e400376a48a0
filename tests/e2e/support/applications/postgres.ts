import { postgresqlImage } from "../../../../lab/build/recipes/cloudNativePg";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import type { Database } from "./psql";

/**
 * A shell command that passes when every cluster of CloudNativePG is healthy with all its instances, and otherwise prints what is not.
 * A cluster's status is only as new as the operator's last look, so the pods of the operator and of the instances must be Ready, too.
 */
const postgresIsWhole = String.raw`set -e
kubectl wait -n cnpg-system deployment/cnpg-controller-manager --for=condition=Available --timeout=0
pods=$(kubectl get pods -A -l cnpg.io/podRole=instance --no-headers \
  -o 'custom-columns=:.metadata.namespace,:.metadata.name,:.status.conditions[?(@.type=="Ready")].status')
clusters=$(kubectl get clusters.postgresql.cnpg.io -A --no-headers \
  -o custom-columns=:.metadata.namespace,:.metadata.name,:.status.readyInstances,:.spec.instances,:.status.phase)
! printf '%s\n' "$pods" "$clusters" | grep -Ev '^$| True$| ([0-9]+) +\1 +Cluster in healthy state$'
`;

const cluster = "clusters.postgresql.cnpg.io postgres";
const nodePort = 30432;

/**
 * The cluster `postgres`: three instances on three nodes, of which one standby confirms each commit. The Service has the selector of
 * `postgres-rw`, and opens it on the nodes' addresses.
 */
export const postgresManifest = `
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: postgres}
spec:
  instances: 3
  imageName: registry.lab/${postgresqlImage}
  postgresql:
    synchronous: {method: any, number: 1}
    parameters: {shared_buffers: 16MB}
  affinity: {podAntiAffinityType: required, topologyKey: kubernetes.io/hostname}
  resources: {requests: {cpu: 50m, memory: 64Mi}}
  storage: {storageClass: local-path, size: 1Gi}
---
apiVersion: v1
kind: Service
metadata: {name: postgres-rw-nodes}
spec:
  type: NodePort
  selector: {cnpg.io/cluster: postgres, cnpg.io/instanceRole: primary}
  ports: [{port: 5432, nodePort: ${nodePort}}]
`;

/** Waits until {@link postgresIsWhole} passes. @throws with the pods, the warnings and the operator's log. */
export async function expectPostgresWhole(suite: Suite, seconds = 300): Promise<void> {
  const command = `export KUBECONFIG=/etc/kubernetes/admin.conf\n${postgresIsWhole}`;
  try {
    await eventually(seconds, () => suite.outputOf("cp1", command));
  } catch (error) {
    const questions = [
      "get pods,pvc -A -o wide",
      "get events -A --field-selector type=Warning",
      "logs -n cnpg-system deployment/cnpg-controller-manager --tail 10",
      "logs -l cnpg.io/cluster=postgres --prefix --tail 5",
    ];
    const answers = await Promise.all(questions.map((one) => suite.kubectl(one).catch(String)));
    throw new Error([String(error), ...answers].join("\n\n"), { cause: error });
  }
}

/** Creates the cluster `postgres` if it is missing, and waits for it. @param nodes those through which clients connect. */
export async function ensurePostgres(suite: Suite, nodes: readonly string[]): Promise<Database> {
  // The operator's webhooks answer a moment after its pod is Ready.
  await eventually(120, () => suite.kubectl("apply -f -", { input: postgresManifest }));
  await expectPostgresWhole(suite, 600);
  const password = await suite.kubectl("get secret postgres-app -o jsonpath='{.data.password}'");
  const addresses = nodes.map((node) => suite.addressOf(node));
  return { addresses, port: nodePort, name: "app", user: "app", password: atob(password) };
}

interface Status {
  readonly currentPrimary: string;
  readonly instanceNames: readonly string[];
}

async function statusOf(suite: Suite): Promise<Status> {
  return JSON.parse(await suite.kubectl(`get ${cluster} -o jsonpath='{.status}'`)) as Status;
}

/** Makes a standby the primary, as `kubectl cnpg promote` does, and waits until the former primary is a standby. */
export async function switchOver(suite: Suite): Promise<void> {
  const { currentPrimary, instanceNames } = await statusOf(suite);
  const targetPrimary = instanceNames.find((name) => name !== currentPrimary);
  const status = {
    targetPrimary,
    // The operator reads this time only with six decimals.
    targetPrimaryTimestamp: new Date().toISOString().replace("Z", "000Z"),
    phase: "Switchover in progress",
    phaseReason: `Switching over to ${targetPrimary}`,
  };
  const patch = JSON.stringify({ status });
  await suite.kubectl(`patch ${cluster} --subresource status --type merge --patch '${patch}'`);
  await eventually(180, async () =>
    expect((await statusOf(suite)).currentPrimary).toBe(targetPrimary),
  );
  await expectPostgresWhole(suite);
}
