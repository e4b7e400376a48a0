// Reads from the parameters of a node's step `update` which settings each service of the node has. The plan compares these settings before
// and after a run, to say what restarts and why.
import { parse as parseToml } from "smol-toml";

import { asTree, valueAt, type Tree } from "../../config/common/tree";
import { loadYaml, loadYamlDocuments } from "../../config/common/yaml";
import { criPlugins } from "../../config/facts/containerd";
import { staticPods } from "../../config/facts/ownSettings";
import { controlPlaneFilesPath } from "../../config/sources/controlPlaneFiles";
import type { NodeUpdate } from "../state/state";
import type { NodeService } from "../steps/node";
import { merge } from "../text/merge";
import { groupByNonEmptyKey } from "./groupByNonEmptyKey";
import { flattened, type FlatSettings } from "./words";

/** Returns the settings of each service, by paths such as `evictionHard.memory.available`. A service restarts when one of them changes. */
export function nodeSettings(parameters: NodeUpdate): Readonly<Record<NodeService, FlatSettings>> {
  const { KUBEADM_CONFIG } = parameters;
  const { cluster, kubelet, patches } = documentsIn(parameters);
  // FILES has the user's files for the control plane's static pods: the text of each file by its name.
  const files = asTree(loadYaml(parameters.FILES ?? ""));
  // Only a control plane node has KUBEADM_CONFIG, and static pods.
  const podSettings = (name: keyof typeof staticPods): FlatSettings =>
    KUBEADM_CONFIG === undefined ? {} : staticPodSettings(name, cluster, patches, files);
  const toml = parseToml(parameters.CONTAINERD_CONFIG ?? "");
  return {
    "kube-apiserver": {
      ...podSettings("kube-apiserver"),
      ...flattened(valueAt(cluster, "etcd.external.endpoints"), "etcd's members"),
    },
    "kube-controller-manager": podSettings("kube-controller-manager"),
    "kube-scheduler": podSettings("kube-scheduler"),
    // Only a stacked etcd, which kubeadm calls `local`, is a static pod.
    etcd: valueAt(cluster, "etcd.local") === undefined ? {} : podSettings("etcd"),
    kubelet: {
      ...flattened(kubelet),
      ...argumentsIn(parameters.KUBELET_ARGUMENTS ?? ""),
    },
    containerd: {
      // The settings are in the table of containerd's CRI plugin.
      ...flattened(asTree(toml["plugins"])[criPlugins.server]),
      // The sandbox image comes from this repository.
      ...flattened(cluster["imageRepository"], "imageRepository"),
    },
  };
}

/** The keys of kubeadm's ClusterConfiguration whose effect is known: the plan reads them, they cannot change, or they change no pod. */
const knownSettings = [
  "apiVersion",
  "kind",
  "clusterName",
  "kubernetesVersion",
  "controlPlaneEndpoint",
  "networking",
  "encryptionAlgorithm",
  "certificateValidityPeriod",
  "caCertificateValidityPeriod",
  "apiServer",
  "controllerManager",
  "scheduler",
  "etcd",
  "imageRepository",
  "dns",
  "proxy",
];

/** Returns the settings that are not in `knownSettings`, such as `featureGates`. Only kubeadm knows which static pods they change. */
export function otherSettings(cluster: Tree): FlatSettings {
  return flattened(
    Object.fromEntries(Object.entries(cluster).filter(([key]) => !knownSettings.includes(key))),
  );
}

/** Returns the ClusterConfiguration in a step's parameters. In a control plane node's update, it includes that node's own settings. */
export function kubeadmSettings(parameters: NodeUpdate): Tree {
  return documentsIn(parameters).cluster;
}

/** Returns the KubeletConfiguration of a node, including that node's own settings. */
export function kubeletSettings(parameters: NodeUpdate): Tree {
  return documentsIn(parameters).kubelet;
}

function documentsIn(parameters: NodeUpdate): Record<"cluster" | "kubelet" | "patches", Tree> {
  // These parameters are YAML documents for kubeadm. A control plane node has KUBEADM_CONFIG, which all such nodes share, and also
  // OWN_CONFIG if its own settings change that configuration. A worker has KUBELET_CONFIG and IMAGES. IMAGES is a ClusterConfiguration
  // with only the settings for images.
  const { KUBEADM_CONFIG, OWN_CONFIG = KUBEADM_CONFIG, KUBELET_CONFIG, IMAGES } = parameters;
  const documents = [OWN_CONFIG, KUBELET_CONFIG, IMAGES].flatMap((text) =>
    loadYamlDocuments(text ?? ""),
  );
  const ofKind = (kind: string): Tree =>
    asTree(documents.find((document) => asTree(document)["kind"] === kind));
  const patches = asTree(JSON.parse(parameters.PATCHES ?? "{}"));
  // A node's own settings for the kubelet reach kubeadm as this patch.
  const ownKubelet = asTree(patches["kubeletconfiguration+merge.json"]);
  const kubelet = merge(ofKind("KubeletConfiguration"), ownKubelet);
  return { cluster: ofKind("ClusterConfiguration"), kubelet, patches };
}

function staticPodSettings(
  name: keyof typeof staticPods,
  cluster: Tree,
  patches: Tree,
  files: Tree,
): FlatSettings {
  // `staticPods[name]` is the pod's section of the ClusterConfiguration, such as `apiServer`.
  const { extraArgs, extraVolumes, extraEnvs, imageRepository, imageTag, dataDir } = asTree(
    valueAt(cluster, staticPods[name]),
  );
  const podPatches = Object.entries(patches).filter(([file]) => file.startsWith(name));
  // A change of the user's files only restarts the pods that mount their directory.
  const readsFiles = JSON.stringify(extraVolumes ?? []).includes(controlPlaneFilesPath);
  // The plan names a changed setting, but does not print its value if that contains a space. So a leading space hides a value.
  const hiddenValue = (value: unknown): string | undefined =>
    value === undefined ? undefined : ` ${JSON.stringify(value)}`;
  const fileEntries = Object.entries(files).map(
    ([file, text]) => [`the file ${file}`, hiddenValue(text)] as const,
  );
  return flattened({
    ...argumentsByName(extraArgs),
    imageRepository: imageRepository ?? cluster["imageRepository"],
    imageTag,
    dataDir,
    extraVolumes: hiddenValue(extraVolumes),
    extraEnvs: hiddenValue(extraEnvs),
    patches: hiddenValue(
      podPatches.length === 0 ? undefined : podPatches.map(([, patch]) => patch),
    ),
    ...(readsFiles && Object.fromEntries(fileEntries)),
  });
}

/** Returns `extraArgs` as a map. kubeadm's API v1beta3 has a map already. v1beta4 has a list, in which a name can repeat. */
function argumentsByName(args: unknown): Tree {
  if (!Array.isArray(args)) return asTree(args);
  const groups = groupByNonEmptyKey(args as { name: string; value: string }[], ({ name }) => name);
  return Object.fromEntries(
    groups.map(([name, repeated]) => [name, repeated.map(({ value }) => value).join(",")]),
  );
}

/** Parses a line such as `--max-pods=50 --v=2`. */
function argumentsIn(line: string): FlatSettings {
  const matches = [...line.matchAll(/(--[^= ]+)=(\S*)/g)];
  return Object.fromEntries(matches.map(([, name = "", value = ""]) => [name, value]));
}
