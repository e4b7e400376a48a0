import type { KubeadmCluster } from "./kubeadmCluster";

/**
 * Lists the settings that cannot change in a running cluster, one `key=value` per line, with the stack file's keys. The cluster's record, a
 * ConfigMap, stores them, and the step `check-members` refuses a stack file with other values. The endpoint can move all the same, because
 * the step `publish-endpoint` updates the record first.
 */
export function fixedSettings(cluster: KubeadmCluster, etcdTopology: string): string {
  const settings: Record<string, string> = {
    name: cluster.clusterName,
    endpoint: cluster.endpoint,
    "etcd.topology": etcdTopology,
    "network.podSubnet": cluster.podSubnet,
    "network.serviceSubnet": cluster.serviceSubnet,
    "network.dnsDomain": cluster.dnsDomain,
    // The record of a cluster without dual stack lacks these keys.
    ...(cluster.ipv6 && {
      "network.ipv6.podSubnet": cluster.ipv6.podSubnet,
      "network.ipv6.serviceSubnet": cluster.ipv6.serviceSubnet,
    }),
  };
  return Object.entries(settings)
    .map(([key, value]) => `${key}=${value}\n`)
    .join("");
}
