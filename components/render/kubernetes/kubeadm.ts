// Builds the configuration files for `kubeadm init` and `kubeadm join`, with those of the kubelet and kube-proxy.
import { asTree, type Tree } from "../../../config/common/tree";
import { kubeadmApi } from "../../../config/constants/versions";
import { apiServerPort, metricsPorts } from "../../../config/facts/ports";
import type { HostAddress, NodeSpec } from "../../../config/schema/spec";
import { merge } from "../../text/merge";
import { yamlDocument, yamlDocuments } from "../../text/yaml";
import { clusterConfiguration, type KubeadmCluster } from "./kubeadmCluster";

/** containerd's CRI socket, as the kubelet and kubeadm need it. */
const criSocket = "unix:///run/containerd/containerd.sock";

/** Builds kubeadm's complete configuration for a control plane node: for `kubeadm init`, and for single phases of it later. */
export function initConfiguration(cluster: KubeadmCluster, node: HostAddress): string {
  return yamlDocuments([
    {
      apiVersion: `kubeadm.k8s.io/${cluster.api}`,
      kind: "InitConfiguration",
      localAPIEndpoint: localApiEndpoint(node),
      nodeRegistration: nodeRegistration(cluster, node),
      // Nodes join with a client certificate, so kubeadm need not create a token.
      bootstrapTokens: [],
      ...patches(cluster),
      // kubeadm waits four minutes for a new control plane, but its first API request gives up after one minute by default. This gives
      // that request four minutes too. v1beta3 has no such setting.
      ...(cluster.api !== "v1beta3" && { timeouts: { kubernetesAPICall: "4m0s" } }),
    },
    clusterConfiguration(cluster),
    kubeletConfiguration(cluster.fragments.kubelet, cluster.verifiesKubelets),
    kubeProxyConfiguration(cluster),
  ]);
}

/** Builds kube-proxy's configuration. Any change of its text reinstalls kube-proxy, because the cluster records a digest of the text. */
export function kubeProxyConfiguration({ isMonitored, fragments }: KubeadmCluster): Tree {
  const generated = {
    apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
    kind: "KubeProxyConfiguration",
    ...(isMonitored && { metricsBindAddress: `0.0.0.0:${metricsPorts.kubeProxy}` }),
  };
  return merge(generated, fragments.kubeProxy);
}

/**
 * Builds the configuration that all kubelets share. A node's own settings are a patch of it.
 *
 * @param fragment the user's part of the KubeletConfiguration.
 * @param verifiesKubelets whether API servers verify the kubelets, which then need serving certificates. Default: false.
 */
export function kubeletConfiguration(fragment: Tree, verifiesKubelets = false): Tree {
  const generated = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    cgroupDriver: "systemd",
    // All nodes have this file: without systemd-resolved, the step `prepare-node` makes it a link to /etc/resolv.conf. Without the setting,
    // kubeadm would detect a path on the first node, and give it to all nodes.
    resolvConf: "/run/systemd/resolve/resolv.conf",
    ...(verifiesKubelets && { serverTLSBootstrap: true }),
  };
  return merge(generated, fragment);
}

/**
 * Builds the configuration for `kubeadm config images list`.
 *
 * @param fragment the user's part of the ClusterConfiguration, which can set another registry.
 */
export function imagesConfiguration(kubernetesVersion: string, fragment: Tree): string {
  const generated = {
    apiVersion: `kubeadm.k8s.io/${kubeadmApi(kubernetesVersion)}`,
    kind: "ClusterConfiguration",
    kubernetesVersion: `v${kubernetesVersion}`,
  };
  return yamlDocument(merge(generated, imageSettings(fragment)));
}

/** Picks the settings that affect images. Any change of the result makes each node's preparation run again, so the others are left out. */
function imageSettings({ imageRepository, dns, proxy, etcd }: Tree): Tree {
  const { imageRepository: etcdRepository, imageTag: etcdTag } = asTree(asTree(etcd)["local"]);
  const setsEtcdImage = (etcdRepository ?? etcdTag) !== undefined;
  const settings = {
    imageRepository,
    dns,
    proxy,
    ...(setsEtcdImage && {
      etcd: { local: { imageRepository: etcdRepository, imageTag: etcdTag } },
    }),
  };
  // The round trip through JSON drops the settings that are `undefined`.
  return JSON.parse(JSON.stringify(settings)) as Tree;
}

/** The kubeconfig with the join credential on a host. components/scripts/lib/paths.sh has the same path. */
const joinKubeconfigPath = "/var/lib/kubeadm-ha/join.conf";

/**
 * Builds the configuration for `kubeadm join`. A worker has its taints from the beginning, so that no unwanted pod can start there. A
 * control plane node begins with kubeadm's own taint.
 */
export function joinConfiguration(
  cluster: KubeadmCluster,
  node: HostAddress & Partial<Pick<NodeSpec, "taints">>,
  role: "control-plane" | "worker",
): string {
  const { taints = [] } = node;
  return yamlDocuments([
    {
      apiVersion: `kubeadm.k8s.io/${cluster.api}`,
      kind: "JoinConfiguration",
      discovery: { file: { kubeConfigPath: joinKubeconfigPath } },
      nodeRegistration: {
        ...nodeRegistration(cluster, node),
        ...(role === "worker" && taints.length > 0 && { taints }),
      },
      ...(role === "control-plane" && {
        controlPlane: { localAPIEndpoint: localApiEndpoint(node) },
      }),
      ...patches(cluster),
    },
  ]);
}

function patches({ patchesDirectory }: KubeadmCluster): Tree {
  return patchesDirectory === undefined ? {} : { patches: { directory: patchesDirectory } };
}

function localApiEndpoint(node: HostAddress): Record<string, unknown> {
  return { advertiseAddress: node.address, bindPort: apiServerPort };
}

function nodeRegistration(cluster: KubeadmCluster, node: HostAddress): Record<string, unknown> {
  const ipv6Address = cluster.ipv6?.addresses.get(node.name);
  const args = {
    "node-ip": ipv6Address === undefined ? node.address : `${node.address},${ipv6Address}`,
    // By itself, kubeadm only sets this argument if the hostname differs from the node's name at the join. Without the argument, a kubelet
    // would lose its Node if the host were renamed later.
    "hostname-override": node.name,
  };
  return {
    name: node.name,
    criSocket,
    kubeletExtraArgs:
      cluster.api === "v1beta3"
        ? args
        : Object.entries(args).map(([name, value]) => ({ name, value })),
    ignorePreflightErrors: ignoredPreflightErrors(cluster),
  };
}

/**
 * Returns the preflight checks that kubeadm is to ignore: those that the user lists, and one check that kubeadm-ha replaces with its own.
 * Which check that is depends on etcd:
 *
 * - With stacked etcd, kubeadm demands an empty /var/lib/etcd. But our step `init` creates etcd's data there before kubeadm runs, and a
 *   new file system has lost+found.
 * - With external etcd, kubeadm reads each member's version. If one member were down, no control plane node could join.
 */
function ignoredPreflightErrors(cluster: KubeadmCluster): readonly string[] {
  const { etcdEndpoints, ignorePreflightErrors: userChecks } = cluster;
  // kubeadm accepts "all" only alone.
  if (userChecks.some((name) => name.toLowerCase() === "all")) return ["all"];
  return [
    etcdEndpoints === undefined ? "DirAvailable--var-lib-etcd" : "ExternalEtcdVersion",
    ...userChecks,
  ];
}

/** Writes the user's arguments of the kubelet as one line. Their names and values need no quoting (config/schema/kubernetes.ts). */
export function kubeletArguments(args: Readonly<Record<string, string>>): string {
  return Object.entries(args)
    .map(([name, value]) => `--${name}=${value}`)
    .join(" ");
}
