// Merges a node's own settings over those that all nodes share, such as `workers[0].kubelet` over `kubernetes.kubelet`.
import { argumentsOf } from "../common/extraArgs";
import { isTree, valueAt, withValue, type Tree } from "../common/tree";
import type { HostAddress, OwnSettings, Spec } from "../schema/spec";

/** The entry of any host. Only the entries of nodes have own settings. */
export type Entry = HostAddress & OwnSettings;

/** The static pods of a control plane node, each with its path in kubeadm's ClusterConfiguration. */
export const staticPods = {
  "kube-apiserver": "apiServer",
  "kube-controller-manager": "controllerManager",
  "kube-scheduler": "scheduler",
  etcd: "etcd.local",
} as const;

/** The keys that a control plane node's entry can override for each static pod. */
export const ownComponentKeys = ["extraArgs", "extraVolumes", "extraEnvs"] as const;

/** The paths below `cluster` that a control plane node's entry can override, such as `apiServer.extraArgs`. */
export const ownClusterPaths: readonly string[] = Object.values(staticPods).flatMap((component) =>
  ownComponentKeys.map((key) => `${component}.${key}`),
);

/** For each key of a node's entry, the path of the shared setting that the key overrides. */
const sharedPaths = {
  kubelet: "kubernetes.kubelet",
  kubeletArguments: "kubernetes.kubeletArguments",
  containerdSettings: "containerd.settings",
  cluster: "kubernetes.cluster",
} as const;

/**
 * Translates the path of a shared setting into its path in an entry: `kubernetes.kubelet.maxPods` becomes `workers[0].kubelet.maxPods`.
 * `entryPath` is `workers[0]` in this example. Returns `undefined` if no entry can override the setting.
 */
export function pathInEntry(entryPath: string, path: string): string | undefined {
  // The added dots keep `kubernetes.kubeletArguments` from counting as a path below `kubernetes.kubelet`.
  const isAtOrBelow = (parent: string): boolean => `${path}.`.startsWith(`${parent}.`);
  const match = Object.entries(sharedPaths).find(([, sharedPath]) => isAtOrBelow(sharedPath));
  if (match === undefined) return undefined;
  const [key, sharedPath] = match;
  return `${entryPath}.${key}${path.slice(sharedPath.length)}`;
}

/** Whether a section is there, and not empty. */
export function hasEntries(section: Tree | undefined): section is Tree {
  return section !== undefined && Object.keys(section).length > 0;
}

/** An entry's own settings, without the empty sections. */
export function ownSettingsOf(entry: Entry): OwnSettings {
  const { kubelet, kubeletArguments, containerdSettings, cluster, patches } = entry;
  const all = { kubelet, kubeletArguments, containerdSettings, cluster, patches };
  return Object.fromEntries(Object.entries(all).filter(([, section]) => hasEntries(section)));
}

/**
 * Returns the stack's settings (`spec`) with the overrides of a host's entry or of a worker pool merged in. A `kubeletVersion` replaces
 * `kubernetes.version`. `patches` are not merged here, because kubeadm applies the shared and the own patches one after the other.
 */
export function specWithOverrides<S extends Pick<Spec, "kubernetes" | "containerd">>(
  spec: S,
  overrides: Entry | OwnSettings,
): S {
  const { kubelet = {}, kubeletArguments, containerdSettings = {}, cluster = {} } = overrides;
  const { kubernetes, containerd } = spec;
  return {
    ...spec,
    kubernetes: {
      ...kubernetes,
      version: overrides.kubeletVersion ?? kubernetes.version,
      cluster: mergedCluster(kubernetes.cluster, cluster),
      kubelet: overlay(kubernetes.kubelet, kubelet),
      kubeletArguments: { ...kubernetes.kubeletArguments, ...kubeletArguments },
    },
    containerd: { ...containerd, settings: overlay(containerd.settings, containerdSettings) },
  };
}

/** Merges maps key by key, and replaces everything else. A `null` stays, because it later removes the key from the generated settings. */
function overlay(shared: Tree, own: Tree): Tree {
  const merged = Object.entries(own).map(([key, value]) => {
    const sharedValue = shared[key];
    return [
      key,
      isTree(sharedValue) && isTree(value) ? overlay(sharedValue, value) : value,
    ] as const;
  });
  return { ...shared, ...Object.fromEntries(merged) };
}

/** Merges an entry's `cluster` over `kubernetes.cluster`. Each list in {@link ownClusterPaths} is merged by the names of its items. */
function mergedCluster(shared: Tree, own: Tree): Tree {
  return ownClusterPaths.reduce((merged, path) => {
    const list = valueAt(own, path);
    if (!list) return merged;
    return withValue(merged, path.split("."), mergedByName(path, valueAt(shared, path), list));
  }, shared);
}

/**
 * Lets own items replace the shared items of the same name. The items are a list of objects with a `name`, except that version v1beta3 of
 * kubeadm's configuration has `extraArgs` as a map.
 */
function mergedByName(path: string, shared: unknown, own: unknown): unknown {
  // Kubernetes reads an underscore in an argument's name as a dash.
  const normalize: Normalize = (name) =>
    path.endsWith(".extraArgs") ? String(name).replaceAll("_", "-") : String(name);
  return isTree(own)
    ? mergedArgumentMap(shared, own, normalize)
    : mergedList(shared, own, normalize);
}

type Normalize = (name: unknown) => string;

function mergedArgumentMap(shared: unknown, own: Tree, normalize: Normalize): Tree {
  const overridden = Object.keys(own).map(normalize);
  const inherited = argumentsOf({ extraArgs: shared }).filter(
    ([name]) => !overridden.includes(normalize(name)),
  );
  return { ...Object.fromEntries(inherited.map(([name, value]) => [String(name), value])), ...own };
}

/**
 * Merges two lists by name. A name can occur several times, as a repeated argument does. The own items of a name replace all its shared
 * items, at the position of the first shared item. The order matters, because an environment variable can refer to an earlier variable.
 */
function mergedList(shared: unknown, own: unknown, normalize: Normalize): unknown[] {
  const nameOf = (item: unknown): string => normalize(valueAt(item, "name"));
  const byName = (list: unknown): Map<string, unknown[]> =>
    Map.groupBy(Array.isArray(list) ? list : [], nameOf);
  // A Map keeps the position of a key that is set again.
  return [...new Map([...byName(shared), ...byName(own)]).values()].flat();
}
