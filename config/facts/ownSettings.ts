// A node's entry in the stack file can override the settings that all nodes share, such as `workers[0].kubelet` over
// `kubernetes.kubelet`. Those overrides are the node's "own settings", and this file merges them over the shared ones.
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

/** The keys of a component that `cluster` can have in a control plane node's entry. */
export const ownComponentKeys = ["extraArgs", "extraVolumes", "extraEnvs"] as const;

/** The paths that `cluster` can have in a control plane node's entry, such as `apiServer.extraArgs`. */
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
 * Returns `undefined` if no entry can override the setting.
 */
export function pathInEntry(entryPath: string, path: string): string | undefined {
  // The added dots keep `kubernetes.kubeletArguments` from counting as a path below `kubernetes.kubelet`.
  const [key, shared] =
    Object.entries(sharedPaths).find(([, sharedPath]) => `${path}.`.startsWith(`${sharedPath}.`)) ??
    [];
  return shared && `${entryPath}.${key}${path.slice(shared.length)}`;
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
 * Returns the settings as they hold on one host, with its own settings merged in. `kubernetes.version` becomes the version of its kubelet.
 * Patches are not merged, because kubeadm applies one after the other.
 */
export function specOfHost<S extends Pick<Spec, "kubernetes" | "containerd">>(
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

/** Merges an entry's `cluster` over `kubernetes.cluster`: each list in {@link ownClusterPaths} by the names of its items. */
function mergedCluster(shared: Tree, own: Tree): Tree {
  return ownClusterPaths.reduce((merged, path) => {
    const list = valueAt(own, path);
    if (!list) return merged;
    return withValue(merged, path.split("."), mergedByName(path, valueAt(shared, path), list));
  }, shared);
}

/** Own items replace the shared items of the same name. The order is kept, because a variable can refer to an earlier variable. */
function mergedByName(path: string, shared: unknown, own: unknown): unknown {
  // Kubernetes reads an underscore in an argument's name as a dash.
  const normalized = (name: unknown): string =>
    path.endsWith(".extraArgs") ? String(name).replaceAll("_", "-") : String(name);
  // kubeadm's v1beta3 has `extraArgs` as a map from names to values. Everything else is a list of items with a `name`.
  if (isTree(own)) {
    const overridden = Object.keys(own).map(normalized);
    const kept = argumentsOf({ extraArgs: shared }).filter(
      ([name]) => !overridden.includes(normalized(name)),
    );
    return { ...Object.fromEntries(kept.map(([name, value]) => [String(name), value])), ...own };
  }
  // A name can occur several times in a list, such as a repeated argument. The own items of a name replace all its shared items, and take
  // their place, because a Map keeps a key's first position.
  const byName = new Map<string, readonly unknown[]>();
  const nameOf = (item: unknown): string => normalized(valueAt(item, "name"));
  for (const list of [shared, own]) {
    const items: readonly unknown[] = Array.isArray(list) ? list : [];
    for (const name of items.map(nameOf)) {
      byName.set(
        name,
        items.filter((item) => nameOf(item) === name),
      );
    }
  }
  return [...byName.values()].flat();
}
