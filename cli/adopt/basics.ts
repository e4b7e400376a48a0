import type { Tree } from "../../components/text/merge";
import { apiServerPort } from "../../config/facts/ports";
import { network } from "../../config/schema/network";
import type { Overrides } from "../setup/overrides";
import type { Description, Finding } from "./description";
import { obstacle } from "./findings";
import type { FoundCluster } from "./foundCluster";
import { endpointIn, textAt } from "./record";

const networkKeys = ["podSubnet", "serviceSubnet", "dnsDomain"] as const;

/** What the cluster has of the settings that the takeover cannot change, by their paths. */
export function unchangeableSettings({ configuration, version }: FoundCluster): Tree {
  const { host, port } = endpointIn(configuration);
  const networks = networkKeys
    .map((key) => [`network.${key}`, textAt(configuration, `networking.${key}`)] as const)
    .filter(([, value]) => value !== "");
  return {
    name: nameIn(configuration),
    "kubernetes.version": version,
    "loadBalancer.kind": "existing",
    "loadBalancer.endpoint": host,
    "loadBalancer.port": port,
    ...Object.fromEntries(networks),
  };
}

/** The cluster's name, version, endpoint and networks as a part of the stack file. */
export function basicSettings({ configuration, version }: FoundCluster): Tree {
  const { host, port } = endpointIn(configuration);
  const defaults = network.parse(undefined);
  const networks = networkKeys
    .map((key) => [key, textAt(configuration, `networking.${key}`)] as const)
    .filter(([key, value]) => ![defaults[key], ""].includes(value));
  return {
    name: nameIn(configuration),
    protect: true,
    kubernetes: { version },
    loadBalancer: { kind: "existing", endpoint: host, ...(port !== apiServerPort && { port }) },
    network: { ...Object.fromEntries(networks), cni: { plugin: "none" } },
    // It would replace a ~/.kube/config that has only this cluster, whatever its user and namespace are.
    loginUserKubeconfig: false,
  };
}

/** Describes what {@link basicSettings} has. */
export function describeBasics(cluster: FoundCluster, overrides: Overrides): Description {
  const { configuration } = cluster;
  const { host, port } = endpointIn(configuration);
  return {
    settings: basicSettings(cluster),
    findings: [
      {
        kind: "note",
        hosts: [],
        what: `the load balancer at ${host}:${port} and the pod network stay yours: tell the load balancer of every control plane that you add or remove`,
      },
      ...podSubnetFindings(configuration, overrides),
    ],
  };
}

function nameIn(configuration: Tree): string {
  return textAt(configuration, "clusterName") || "kubernetes";
}

/** Calico and Cilium work without one, but every stack has one. */
function podSubnetFindings(configuration: Tree, overrides: Overrides): Finding[] {
  if (textAt(configuration, "networking.podSubnet") !== "") return [];
  const what = "kubeadm's record has no podSubnet";
  if (!overrides.has("network.podSubnet")) {
    return [
      obstacle(
        [],
        what,
        "name the network that your pods have: --set network.podSubnet=10.244.0.0/16",
      ),
    ];
  }
  const change = "it gets network.podSubnet, and so does kube-proxy";
  return [{ kind: "note", hosts: [], what: `${what}: ${change}` }];
}
