// A check of `kubeadm-ha adopt`: no DaemonSet may reach the API through a proxy on localhost, as Calico does in clusters of kubespray.
// A worker that kubeadm-ha adds has no such proxy, so the pod network would never start there.
import { listAt, valueAt } from "../../../config/common/tree";
import type { Describer, Finding } from "./description";
import { unchecked } from "./findings";
import { converting, withEndpoint } from "./fixes";
import type { FoundCluster } from "./foundCluster";
import { textAt } from "./record";
import { isLoopback } from "./refusals";

/** The API path of the ConfigMap from which Calico takes the API's address. kubespray 2.30 and later put localhost there. */
export const calicoEndpoint =
  "/api/v1/namespaces/kube-system/configmaps/kubernetes-services-endpoint";

/** Kubernetes' client libraries take the API's host from this variable. */
export const apiVariable = "KUBERNETES_SERVICE_HOST";

/** Where a container gets its API's host from. */
interface ApiHostSource {
  readonly host: string;
  /** The ConfigMap's name; empty if the container itself has the value. */
  readonly map: string;
}

/** Reports the DaemonSets that run on workers and ask the API at localhost. */
export const describeLocalClients: Describer = async (cluster) => {
  try {
    const findings: Finding[] = [];
    for (const daemonSet of listAt(await cluster.get("/apis/apps/v1/daemonsets"), "items"))
      findings.push(...(await findingsOf(cluster, daemonSet)));
    return { settings: {}, findings };
  } catch (error) {
    return { settings: {}, findings: [unchecked("whether DaemonSets ask localhost", error)] };
  }
};

async function findingsOf(cluster: FoundCluster, daemonSet: unknown): Promise<Finding[]> {
  const namespace = textAt(daemonSet, "metadata.namespace");
  const pod = valueAt(daemonSet, "spec.template.spec");
  // Only a pod in the host's network can reach a proxy on the host's localhost.
  if (valueAt(pod, "hostNetwork") !== true || isForControlPlanes(pod)) return [];
  const containers = [...listAt(pod, "initContainers"), ...listAt(pod, "containers")];
  const sources = await Promise.all(
    containers.map((container) => sourceOf(cluster, namespace, container)),
  );
  const loopbackSource = sources.find((source) => source !== undefined && isLoopback(source.host));
  if (loopbackSource === undefined) return [];
  const place = loopbackSource.map === "" ? "the DaemonSet" : `the ConfigMap ${loopbackSource.map}`;
  const manualFix = `give ${apiVariable} and KUBERNETES_SERVICE_PORT in ${place} the cluster's endpoint, and restart the pods that use them`;
  // `kubeadm-ha convert` can correct Calico's ConfigMap.
  const isCalicoConfigMap = configMapPath(namespace, loopbackSource.map) === calicoEndpoint;
  return [
    {
      // A cluster without workers only gets a note, because nothing fails until a worker is added.
      kind: cluster.workers.length > 0 ? "obstacle" : "note",
      hosts: [],
      problem: `the DaemonSet ${namespace}/${textAt(daemonSet, "metadata.name")} asks the API at ${loopbackSource.host}, where a new worker has no proxy`,
      fix: isCalicoConfigMap
        ? `${converting("A proxy on localhost", withEndpoint)}; or ${manualFix}`
        : manualFix,
    },
  ];
}

/** Whether a pod only runs on control plane nodes. These have an API server on localhost, which kube-vip asks, for example. */
function isForControlPlanes(pod: unknown): boolean {
  const role = "node-role\\.kubernetes\\.io/(control-plane|master)";
  const required = "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution";
  // The JSON text is searched for the role's label. The label is followed by a colon where it is a key of `nodeSelector`, and by the
  // operator Exists or In where it is in a term of the node affinity.
  return new RegExp(`"${role}"(:|,"operator":"(Exists|In)")`).test(
    JSON.stringify([valueAt(pod, "nodeSelector"), valueAt(pod, required)]),
  );
}

/** Finds the container's KUBERNETES_SERVICE_HOST. As for the kubelet, `env` overrides `envFrom`, and a later entry an earlier one. */
async function sourceOf(
  cluster: FoundCluster,
  namespace: string,
  container: unknown,
): Promise<ApiHostSource | undefined> {
  const sourceInConfigMap = async (map: string, key: string): Promise<ApiHostSource> => {
    const data = map === "" ? {} : (await cluster.get(configMapPath(namespace, map)))?.["data"];
    return { map, host: (data as Record<string, string> | undefined)?.[key] ?? "" };
  };
  const variable = listAt(container, "env").findLast(
    (entry) => textAt(entry, "name") === apiVariable,
  );
  if (variable !== undefined) {
    const reference = valueAt(variable, "valueFrom.configMapKeyRef");
    if (reference === undefined) return { map: "", host: textAt(variable, "value") };
    return sourceInConfigMap(textAt(reference, "name"), textAt(reference, "key"));
  }
  const maps = listAt(container, "envFrom").map((entry) => textAt(entry, "configMapRef.name"));
  const all = await Promise.all(maps.map((map) => sourceInConfigMap(map, apiVariable)));
  return all.findLast(({ host }) => host !== "");
}

function configMapPath(namespace: string, name: string): string {
  return `/api/v1/namespaces/${namespace}/configmaps/${name}`;
}
