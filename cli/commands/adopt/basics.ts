// Finds the basic settings of a cluster for `kubeadm-ha adopt`: its name, version, endpoint and networks. They come from kubeadm's
// record, the ClusterConfiguration in the ConfigMap kubeadm-config.
import type { Tree } from "../../../config/common/tree";
import { apiServerPort } from "../../../config/facts/ports";
import { network } from "../../../config/schema/network";
import type { Description } from "./description";
import { ipv4SubnetIn, ipv6SubnetIn, isDualStack, subnetKeys } from "./dualStack";
import { note } from "./findings";
import type { FoundCluster } from "./foundCluster";
import { endpointIn, isWithoutLoadBalancer, textAt } from "./record";

/**
 * Returns the settings that an adoption cannot change, with the values that they have in the cluster. The keys are paths, such as
 * `network.podSubnet`. The value `undefined` means that the stack file must not have the setting.
 */
export function unchangeableSettings(cluster: FoundCluster): Tree {
  const { configuration, version } = cluster;
  const withoutLoadBalancer = settingsWithoutLoadBalancer(cluster);
  const { host, port } = endpointIn(configuration);
  const networks = [
    ...networkIn(configuration).map(([key, value]) => [`network.${key}`, value] as const),
    ...subnetKeys.map((key) => [`network.ipv6.${key}`, ipv6SubnetIn(configuration, key)] as const),
  ].filter(([, value]) => value !== "");
  return {
    name: nameIn(configuration),
    "kubernetes.version": version,
    ...(withoutLoadBalancer
      ? { "loadBalancer.kind": "none", endpoint: withoutLoadBalancer["endpoint"] }
      : {
          "loadBalancer.kind": "existing",
          "loadBalancer.endpoint": host,
          "loadBalancer.port": port,
        }),
    ...Object.fromEntries(networks),
    ...(!isDualStack(configuration) && { "network.ipv6": undefined }),
  };
}

/** The cluster's name, version, endpoint and networks as a part of the stack file. */
function basicSettings(cluster: FoundCluster): Tree {
  const { configuration, version } = cluster;
  const { host, port } = endpointIn(configuration);
  const defaults = network.parse(undefined);
  const networks = networkIn(configuration).filter(
    ([key, value]) => value !== "" && value !== defaults[key],
  );
  return {
    name: nameIn(configuration),
    // `pulumi destroy` must not erase an adopted cluster by accident.
    protect: true,
    kubernetes: { version },
    ...(settingsWithoutLoadBalancer(cluster) ?? {
      loadBalancer: { kind: "existing", endpoint: host, ...(port !== apiServerPort && { port }) },
    }),
    // Networks that equal our defaults are left out.
    ...(networks.length > 0 && { network: Object.fromEntries(networks) }),
    // With `true`, the stack would replace the SSH user's ~/.kube/config if that file has only this cluster, and so lose its user and
    // its namespace.
    loginUserKubeconfig: false,
  };
}

/** Returns the basic settings, with a note about what the user still manages. */
export function describeBasics(cluster: FoundCluster): Description {
  const { configuration } = cluster;
  const { host, port } = endpointIn(configuration);
  return {
    settings: basicSettings(cluster),
    findings: [
      note(
        settingsWithoutLoadBalancer(cluster)
          ? `the cluster has no load balancer: after the takeover, one edit gives it a virtual IP and more control planes (kubeadm-ha/docs/operate/endpoint.md)`
          : `you still manage the load balancer at ${host}:${port}: tell it of every control plane that you add or remove, unless staticPods does that`,
      ),
    ],
  };
}

/** The settings of a cluster whose clients use its only API server; `undefined` for other clusters. */
function settingsWithoutLoadBalancer({
  configuration,
  controlPlanes,
}: FoundCluster): Tree | undefined {
  if (!isWithoutLoadBalancer(configuration, controlPlanes)) return undefined;
  const { host } = endpointIn(configuration);
  return {
    loadBalancer: { kind: "none" },
    // The endpoint is the node's address or its name. The address is the default, and need not be written out.
    ...(host !== controlPlanes[0]?.address && { endpoint: host }),
  };
}

/** Returns the IPv4 subnets and the DNS domain in kubeadm's record, each with its key below `network`. A missing value is "". */
function networkIn(
  configuration: Tree,
): readonly (readonly ["podSubnet" | "serviceSubnet" | "dnsDomain", string])[] {
  return [
    ...subnetKeys.map((key) => [key, ipv4SubnetIn(configuration, key)] as const),
    ["dnsDomain", textAt(configuration, "networking.dnsDomain")],
  ];
}

function nameIn(configuration: Tree): string {
  return textAt(configuration, "clusterName") || "kubernetes";
}
