// A node's own settings are the overrides in its entry of the stack file. kubeadm has only one configuration for the whole cluster, so
// this file turns the entry's `kubelet` and `patches` into kubeadm's patch files, and its `cluster` into a configuration that only that
// node sees. In the functions below, `spec` is the stack file's settings, and `shared` is what all nodes get.
import type { Tree } from "../../../config/common/tree";
import { hasEntries, specWithOverrides, type Entry } from "../../../config/facts/ownSettings";
import { nodesOf } from "../../../config/facts/topology";
import { effectiveSettings } from "../../../config/presets/effectiveSettings";
import type { HostAddress, Spec } from "../../../config/schema/spec";
import { initConfiguration } from "./kubeadm";
import type { KubeadmCluster } from "./kubeadmCluster";

/** The directory in which the steps put kubeadm's patches (components/scripts/node/patches.sh). */
const patchesPath = "/var/lib/kubeadm-ha/patches";

/** kubeadm's patches, by the names of their files. kubeadm applies them in the order of these names. */
export type Patches = Readonly<Record<string, unknown>>;

/**
 * Returns the kubeadm settings from which one control plane node renders its manifests. They must never be uploaded to kubeadm's ConfigMap,
 * from which other nodes would get them.
 *
 * @param spec the settings before the presets (`profile`, `failover`) are applied, so that the node's overrides win over the presets too.
 */
function ownKubeadmCluster(shared: KubeadmCluster, spec: Spec, node: Entry): KubeadmCluster {
  const { cluster } = effectiveSettings(specWithOverrides(spec, node)).kubernetes;
  return { ...shared, fragments: { ...shared.fragments, cluster } };
}

/** Builds the patch of a node's kubelet. The type `merge` merges maps and replaces lists, as happens with the shared settings. */
export function kubeletPatch({ kubelet }: Entry): Patches {
  return hasEntries(kubelet) ? { "kubeletconfiguration+merge.json": kubelet } : {};
}

/**
 * Builds the patches of a control plane node's static pods. `shared` and `own` each have a patch by the pod's name. The digit in the file's
 * name makes kubeadm apply the shared patch (`etcd0+strategic.json`) before the node's own (`etcd1+strategic.json`).
 */
export function podPatches(shared: Tree = {}, own: Tree = {}): Patches {
  const patchFiles = (patches: Tree, order: number): [string, unknown][] =>
    Object.entries(patches).map(([pod, patch]) => [`${pod}${order}+strategic.json`, patch]);
  return Object.fromEntries([...patchFiles(shared, 0), ...patchFiles(own, 1)]);
}

/**
 * Builds the patches with which a node joins. The kubelet gets the node's own settings at once, because some of them only take effect when
 * it registers the Node. The static pods only get the shared patches. The node's own patches follow in the step `update`, which can roll
 * them back if they fail.
 */
export function patchesAtJoin(spec: Spec, { name }: HostAddress): Patches {
  const isNamed = (node: Entry): boolean => node.name === name;
  const entry = nodesOf(spec).find(isNamed);
  return {
    ...(spec.controlPlanes.some(isNamed) && podPatches(spec.kubernetes.patches)),
    ...(entry && kubeletPatch(entry)),
  };
}

/**
 * Builds the parameters with which a control plane node's step `update` renders its manifests and its kubelet's configuration. `OWN_CONFIG`
 * is kubeadm's configuration for this node alone. It is only needed if the node overrides `cluster`, or must name the patches' directory.
 */
export function ownParameters(
  shared: KubeadmCluster,
  spec: Spec,
  node: Entry,
): { readonly OWN_CONFIG?: string; readonly PATCHES?: string } {
  const staticPodPatches = podPatches(spec.kubernetes.patches, node.patches);
  const nodeCluster = withPatches(ownKubeadmCluster(shared, spec, node), staticPodPatches);
  const needsOwnConfig = hasEntries(node.cluster) || hasEntries(staticPodPatches);
  return {
    ...(needsOwnConfig && { OWN_CONFIG: initConfiguration(nodeCluster, node) }),
    ...patchesParameter({ ...staticPodPatches, ...kubeletPatch(node) }),
  };
}

/** Adds the directory of the patches to the kubeadm settings, if there are any patches. */
export function withPatches(cluster: KubeadmCluster, patches: Patches): KubeadmCluster {
  return hasEntries(patches) ? { ...cluster, patchesDirectory: patchesPath } : cluster;
}

/** Builds the parameter `PATCHES`: an object in JSON with the patch of each file. Without patches there is no parameter. */
export function patchesParameter(patches: Patches): { readonly PATCHES?: string } {
  return hasEntries(patches) ? { PATCHES: JSON.stringify(patches) } : {};
}
