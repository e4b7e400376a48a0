import type { Tree } from "../../../config/common/tree";
import { hasEntries, specOfHost, type Entry } from "../../../config/facts/ownSettings";
import { nodesOf } from "../../../config/facts/topology";
import { effectiveSettings } from "../../../config/presets/effectiveSettings";
import type { HostAddress, Spec } from "../../../config/schema/spec";
import { initConfiguration } from "./kubeadm";
import type { KubeadmCluster } from "./kubeadmCluster";

/** Where the steps put kubeadm's patches (components/scripts/node/patches.sh). */
const patchesPath = "/var/lib/kubeadm-ha/patches";

/** kubeadm's patches, by the names of their files. It applies them in the order of these names. */
export type Patches = Readonly<Record<string, unknown>>;

/**
 * The kubeadm settings from which a control plane renders its manifests. They must never be uploaded: other nodes would get them.
 *
 * @param spec the settings without those of the profile, which gives way to a control plane's own arguments too.
 */
function ownKubeadmCluster(shared: KubeadmCluster, spec: Spec, node: Entry): KubeadmCluster {
  const { cluster } = effectiveSettings(specOfHost(spec, node)).kubernetes;
  return { ...shared, fragments: { ...shared.fragments, cluster } };
}

/** The patch of a node's kubelet. A merge patch merges maps and replaces lists, as the shared settings do. */
export function kubeletPatch({ kubelet }: Entry): Patches {
  return hasEntries(kubelet) ? { "kubeletconfiguration+merge.json": kubelet } : {};
}

/** The patches of a control plane's static pods: those of all control planes, and then its own. */
export function podPatches(shared: Tree = {}, own: Tree = {}): Patches {
  return Object.fromEntries(
    [shared, own].flatMap((patches, i) =>
      Object.entries(patches).map(([pod, patch]) => [`${pod}${i}+strategic.json`, patch]),
    ),
  );
}

/**
 * The patches with which a node starts. A control plane's own settings of its static pods follow in an update, which can take them back.
 * A kubelet has its own from the beginning, because some only count when it registers.
 */
export function firstPatches(spec: Spec, { name }: HostAddress): Patches {
  const isNamed = (node: Entry): boolean => node.name === name;
  const entry = nodesOf(spec).find(isNamed);
  return {
    ...(spec.controlPlanes.some(isNamed) && podPatches(spec.kubernetes.patches)),
    ...(entry && kubeletPatch(entry)),
  };
}

/** The parameters with which a control plane's update renders its manifests and its kubelet's configuration. */
export function ownParameters(
  shared: KubeadmCluster,
  spec: Spec,
  node: Entry,
): { readonly OWN_CONFIG?: string; readonly PATCHES?: string } {
  const staticPodPatches = podPatches(spec.kubernetes.patches, node.patches);
  const nodeCluster = withPatches(ownKubeadmCluster(shared, spec, node), staticPodPatches);
  const differs = hasEntries(node.cluster) || hasEntries(staticPodPatches);
  return {
    ...(differs && { OWN_CONFIG: initConfiguration(nodeCluster, node) }),
    ...patchesParameter({ ...staticPodPatches, ...kubeletPatch(node) }),
  };
}

/** The kubeadm settings, with the folder of the patches if there are any. */
export function withPatches(cluster: KubeadmCluster, patches: Patches): KubeadmCluster {
  return hasEntries(patches) ? { ...cluster, patchesFolder: patchesPath } : cluster;
}

/** The parameter of a step that fills this folder: an object in JSON with the patch of each file. Without patches there is none. */
export function patchesParameter(patches: Patches): { readonly PATCHES?: string } {
  return hasEntries(patches) ? { PATCHES: JSON.stringify(patches) } : {};
}
