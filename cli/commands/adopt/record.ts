// Reads "kubeadm's record" of a running cluster: the ClusterConfiguration that kubeadm keeps in the ConfigMap kube-system/kubeadm-config.
// `kubeadm-ha adopt` and `convert` take the version, the endpoint and etcd's topology from there.
import { Failure } from "../../../config/common/failure";
import { isTree, valueAt, type Tree } from "../../../config/common/tree";
import { apiServerPort } from "../../../config/facts/ports";
import type { HostAddress } from "../../../config/schema/spec";
import { parseYaml } from "../../shared/setup/usersFile";
import type { FoundCluster } from "./foundCluster";
import type { NodeFacts } from "./nodeObjects";

/** Where the API has kubeadm's record. */
export const recordPath = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config";

/** Reads the ClusterConfiguration in kubeadm's record. @throws Failure if there is none. */
export async function readRecord(get: FoundCluster["get"]): Promise<Tree> {
  const configMap = await get(recordPath);
  const configuration = parseYaml(textAt(configMap, "data.ClusterConfiguration"), "kubeadm-config");
  if (isTree(configuration)) return configuration;
  throw new Failure("the cluster lacks the ConfigMap kube-system/kubeadm-config", {
    fix: "if kubeadm has built it, run `kubeadm init phase upload-config kubeadm --config FILE` with the file of that time; other clusters cannot be adopted",
  });
}

/** The text at a path with dots; empty if there is none. */
export function textAt(tree: unknown, path: string): string {
  const value = valueAt(tree, path);
  return typeof value === "string" ? value : "";
}

/** The version of Kubernetes, without a leading v. */
export function versionIn(configuration: Tree): string {
  return textAt(configuration, "kubernetesVersion").replace(/^v/, "");
}

/** The API's endpoint. Its host is empty if the cluster has none. */
export function endpointIn(configuration: Tree): { readonly host: string; readonly port: number } {
  const text = textAt(configuration, "controlPlaneEndpoint").toLowerCase();
  const [, host = text, port] = /^(.*):(\d+)$/.exec(text) ?? [];
  return { host, port: port === undefined ? apiServerPort : Number(port) };
}

/**
 * Fills in a missing `controlPlaneEndpoint` with the address of the only control plane node, which kubeadm uses in that case. With several
 * control plane nodes, the configuration is returned unchanged.
 */
export function withImpliedEndpoint(configuration: Tree, nodes: readonly NodeFacts[]): Tree {
  const [only, second] = nodes.filter(({ role }) => role === "control-plane");
  if (endpointIn(configuration).host !== "" || !only?.address || second) return configuration;
  return { ...configuration, controlPlaneEndpoint: `${only.address}:${apiServerPort}` };
}

/** Whether the endpoint is the API server of the only control plane node, by that node's name or address. */
export function isWithoutLoadBalancer(
  configuration: Tree,
  controlPlanes: readonly HostAddress[],
): boolean {
  const { host, port } = endpointIn(configuration);
  const [only, second] = controlPlanes;
  return !second && port === apiServerPort && [only?.name, only?.address].includes(host);
}

/** Whether the control plane nodes run etcd as static pods. */
export function isStacked(configuration: Tree): boolean {
  return !isTree(valueAt(configuration, "etcd.external"));
}

/** Where kubeadm keeps the cluster's keys, unless it is told otherwise. */
export const usualKeysDirectory = "/etc/kubernetes/pki";

/** The directory of the cluster's keys; empty if it is the usual one. */
export function otherKeysDirectory(configuration: Tree): string {
  const directory = textAt(configuration, "certificatesDir").replace(/\/+$/, "");
  return directory === usualKeysDirectory ? "" : directory;
}
