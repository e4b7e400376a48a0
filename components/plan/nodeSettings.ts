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

/** Returns the settings of each service. A service restarts when one of its settings changes. */
export function nodeSettings(parameters: NodeUpdate): Readonly<Record<NodeService, FlatSettings>> {
  const { KUBEADM_CONFIG } = parameters;
  const { cluster, kubelet, patches } = documentsIn(parameters);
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
    etcd: valueAt(cluster, "etcd.local") === undefined ? {} : podSettings("etcd"),
    kubelet: {
      ...flattened(kubelet),
      ...argumentsIn(parameters.KUBELET_ARGUMENTS ?? ""),
    },
    containerd: {
      ...flattened(asTree(toml["plugins"])[criPlugins.server]),
      // The sandbox image comes from this repository.
      ...flattened(cluster["imageRepository"], "imageRepository"),
    },
  };
}

/** The keys of kubeadm's ClusterConfiguration that the plan reads, that cannot change, or that change no static pod. */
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

/** Returns the remaining settings, such as `featureGates`. Only kubeadm knows which static pods they change. */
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
  // A control plane node has OWN_CONFIG if its own settings differ from the shared ones. A worker has KUBELET_CONFIG, and in IMAGES a
  // ClusterConfiguration with only the settings for images.
  const { KUBEADM_CONFIG, OWN_CONFIG = KUBEADM_CONFIG, KUBELET_CONFIG, IMAGES } = parameters;
  const documents = [OWN_CONFIG, KUBELET_CONFIG, IMAGES].flatMap((text) =>
    loadYamlDocuments(text ?? ""),
  );
  const ofKind = (kind: string): Tree =>
    asTree(documents.find((document) => asTree(document)["kind"] === kind));
  const patches = asTree(JSON.parse(parameters.PATCHES ?? "{}"));
  // The kubelet's own settings of a node reach kubeadm as this patch.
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
  // A plan prints no value that contains a space, and only names its setting. The leading space keeps these values out of the plan.
  const unprintable = (value: unknown): string | undefined =>
    value === undefined ? undefined : ` ${JSON.stringify(value)}`;
  const fileEntries = Object.entries(files).map(
    ([file, text]) => [`the file ${file}`, unprintable(text)] as const,
  );
  return flattened({
    ...argumentsByName(extraArgs),
    imageRepository: imageRepository ?? cluster["imageRepository"],
    imageTag,
    dataDir,
    extraVolumes: unprintable(extraVolumes),
    extraEnvs: unprintable(extraEnvs),
    patches: unprintable(
      podPatches.length === 0 ? undefined : podPatches.map(([, patch]) => patch),
    ),
    ...(readsFiles && Object.fromEntries(fileEntries)),
  });
}

/** kubeadm's v1beta3 has arguments as a map. v1beta4 has a list, in which a name can repeat. */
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
