// To "read" a fragment is to check it against its program's keys, and to convert it to the program's types: for example, `maxPods: "50"`
// becomes 50.
import type { Problem } from "../../common/problem";
import { valueAt, without, type Tree } from "../../common/tree";
import { kubeadmApi } from "../../constants/versions";
import type { OwnSettings, Spec } from "../spec";
import type { Fragment } from "./keyTable";
import type { Report } from "./readArguments";
import { readFragment, withoutIndexes } from "./readFragment";
import { secondsOf } from "./scalars";

/** The result of reading: the settings with their fragments converted, and the problems, such as unknown keys. */
interface SettingsAndProblems<T> {
  readonly settings: T;
  readonly problems: readonly Problem[];
}

/**
 * The paths below `kubernetes` of the settings that kubeadm-ha decides itself. They are dropped from the fragments. That loses nothing,
 * because config/checks/rules/decidedSettings.ts refuses any value other than kubeadm-ha's own.
 */
const decidedPaths = [
  ...["cluster", "kubelet", "kubeProxy"].flatMap((fragment) => [
    `${fragment}.apiVersion`,
    `${fragment}.kind`,
  ]),
  "cluster.clusterName",
  "cluster.kubernetesVersion",
  "cluster.controlPlaneEndpoint",
  "cluster.certificateValidityPeriod",
  "cluster.networking.podSubnet",
  "cluster.networking.serviceSubnet",
  "cluster.networking.dnsDomain",
  "cluster.certificatesDir",
  "cluster.etcd.external",
  "cluster.etcd.local.dataDir",
  "kubelet.cgroupDriver",
  "kubelet.staticPodPath",
];

/**
 * Whether a setting has the sample value that `kubeadm config print init-defaults` prints: the name `kubernetes`, or the version with the
 * patch number 0. Unlike other values of {@link decidedPaths}, a sample value stays in the fragment, so that a later check can warn of it.
 * kubeadm still gets kubeadm-ha's own value.
 */
export function isSampleValue(kubernetes: Spec["kubernetes"], path: string): boolean {
  const sampleValues: Tree = {
    "cluster.clusterName": "kubernetes",
    "cluster.kubernetesVersion": kubernetes.version.replace(/\d+$/, "0"),
  };
  return path in sampleValues && valueAt(kubernetes, path) === sampleValues[path];
}

/** Reads the fragments in the section `kubernetes`: `cluster` (kubeadm's ClusterConfiguration), `kubelet` and `kubeProxy`. */
export function readKubernetes(
  kubernetes: Spec["kubernetes"],
): SettingsAndProblems<Spec["kubernetes"]> {
  const { version, allowUnknownKeys } = kubernetes;
  const timeoutPath = "cluster.apiServer.timeoutForControlPlane";
  const dropped = decidedPaths.filter((path) => !isSampleValue(kubernetes, path));
  // Files for kubeadm's API v1beta3 have this timeout, usually with the default of 240 seconds. v1beta4 has no such key, and waits that
  // long anyway. So the default is dropped, and only another value is reported as an unknown key.
  const hasDefaultTimeout = secondsOf(valueAt(kubernetes, timeoutPath)) === 240;
  if (kubeadmApi(version) === "v1beta4" && hasDefaultTimeout) dropped.push(timeoutPath);
  const remaining = dropped.reduce<Tree>(without, kubernetes);
  const { read, problems } = fragmentReader(version, allowUnknownKeys);
  const readSection = (fragment: Fragment): Tree =>
    read(fragment, (remaining[fragment] ?? {}) as Tree);
  const cluster = readSection("cluster");
  const settings = {
    ...kubernetes,
    // Each valid key of `networking` is in `decidedPaths`, and any other key has been reported. So the whole section can go.
    cluster: without(cluster, "networking"),
    kubelet: readSection("kubelet"),
    kubeProxy: readSection("kubeProxy"),
  };
  return { settings, problems };
}

/** Reads the fragment for containerd. */
export function readContainerd(
  containerd: Spec["containerd"],
): SettingsAndProblems<Spec["containerd"]> {
  // No key of containerd depends on the version of Kubernetes, so any version will do.
  const { read, problems } = fragmentReader("1.0.0", containerd.allowUnknownKeys);
  const settings = { ...containerd, settings: read("containerd", containerd.settings) };
  return { settings, problems };
}

/** Converts all fragments of the validated settings. If Cilium replaces kube-proxy, kubeadm is told not to install kube-proxy. */
export function withReadFragments(spec: Spec): Spec {
  const { cni } = spec.network;
  const kubernetes = readKubernetes(spec.kubernetes).settings;
  const replacesKubeProxy = cni.plugin === "cilium" && cni.replaceKubeProxy;
  const proxy = replacesKubeProxy ? { proxy: { disabled: true } } : {};
  return {
    ...spec,
    kubernetes: { ...kubernetes, cluster: { ...kubernetes.cluster, ...proxy } },
    containerd: readContainerd(spec.containerd).settings,
    controlPlanes: spec.controlPlanes.map((node) => withReadOverrides(spec, node)),
    workers: spec.workers.map((node) => withReadOverrides(spec, node)),
    ...(spec.pools && { pools: spec.pools.map((pool) => withReadOverrides(spec, pool)) }),
  };
}

/** Converts the fragments in the own settings of a node, or of a pool. */
function withReadOverrides<N extends OwnSettings>({ kubernetes, containerd }: Spec, node: N): N {
  const { cluster, kubelet, containerdSettings } = node;
  const version = node.kubeletVersion ?? kubernetes.version;
  // `readKubernetes` and `readContainerd` take a whole section. So each gets the cluster's section, with the node's fragment put into it.
  const withCluster = cluster && readKubernetes({ ...kubernetes, cluster }).settings;
  const withKubelet = kubelet && readKubernetes({ ...kubernetes, version, kubelet }).settings;
  const withContainerd =
    containerdSettings && readContainerd({ ...containerd, settings: containerdSettings }).settings;
  return {
    ...node,
    ...(withCluster && { cluster: withCluster.cluster }),
    ...(withKubelet && { kubelet: withKubelet.kubelet }),
    ...(withContainerd && { containerdSettings: withContainerd.settings }),
  };
}

/**
 * Returns a function that reads fragments, and the list to which each of its calls adds problems.
 *
 * @param version the version of Kubernetes, which decides which keys exist.
 * @param allowed the setting `allowUnknownKeys`: the paths of unknown keys that are no problem. Indexes such as `[0]` in them are ignored.
 */
function fragmentReader(
  version: string,
  allowed: readonly string[] = [],
): { read: (fragment: Fragment, input: Tree) => Tree; problems: readonly Problem[] } {
  const problems: Problem[] = [];
  const report: Report = (path, message, code) =>
    void problems.push({ path, message, ...(code && { code }) });
  const context = { version, allowed: allowed.map(withoutIndexes), report };
  return { read: (fragment, input) => readFragment(fragment, input, context), problems };
}
