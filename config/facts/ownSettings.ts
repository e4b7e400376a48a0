import { argumentsOf } from "../common/extraArgs";
import { isTree, valueAt, withValue, type Tree } from "../common/tree";
import type { HostAddress, OwnSettings, Spec } from "../schema/spec";

/** The entry of any host. Only those of nodes have own settings. */
export type Entry = HostAddress & OwnSettings;

/** The static pods of a control plane, each with its path in kubeadm's ClusterConfiguration. */
export const staticPods = {
  "kube-apiserver": "apiServer",
  "kube-controller-manager": "controllerManager",
  "kube-scheduler": "scheduler",
  etcd: "etcd.local",
} as const;

/** The keys of a component that a control plane's `cluster` can have. */
export const ownComponentKeys = ["extraArgs", "extraVolumes", "extraEnvs"] as const;

/** The paths that a control plane's `cluster` can have. */
export const ownClusterPaths: readonly string[] = Object.values(staticPods).flatMap((component) =>
  ownComponentKeys.map((key) => `${component}.${key}`),
);

/** The settings that a node's own are merged over, by their keys in its entry. */
const sharedPaths = {
  kubelet: "kubernetes.kubelet",
  kubeletArguments: "kubernetes.kubeletArguments",
  containerdSettings: "containerd.settings",
  cluster: "kubernetes.cluster",
} as const;

/** Where an entry has what is at this path of the shared settings; `undefined` if no entry can have it. */
export function pathInEntry(entryPath: string, path: string): string | undefined {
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
 * The settings as they hold on one host: its own over the shared ones. `kubernetes.version` is that of its kubelet. Patches are not merged,
 * because kubeadm applies one after the other.
 */
export function specOfHost<S extends Pick<Spec, "kubernetes" | "containerd">>(
  spec: S,
  own: Entry | OwnSettings,
): S {
  const { kubelet = {}, kubeletArguments, containerdSettings = {}, cluster = {} } = own;
  const { kubernetes, containerd } = spec;
  return {
    ...spec,
    kubernetes: {
      ...kubernetes,
      version: own.kubeletVersion ?? kubernetes.version,
      cluster: mergedCluster(kubernetes.cluster, cluster),
      kubelet: overlay(kubernetes.kubelet, kubelet),
      kubeletArguments: { ...kubernetes.kubeletArguments, ...kubeletArguments },
    },
    containerd: { ...containerd, settings: overlay(containerd.settings, containerdSettings) },
  };
}

/** Maps are merged key by key, and everything else is replaced. An empty value stays, because it also removes a generated key. */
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

function mergedCluster(shared: Tree, own: Tree): Tree {
  return ownClusterPaths.reduce((merged, path) => {
    const list = valueAt(own, path);
    if (!list) return merged;
    return withValue(merged, path.split("."), mergedByName(path, valueAt(shared, path), list));
  }, shared);
}

/** The order of the items is kept, because a variable can refer to an earlier one. */
function mergedByName(path: string, shared: unknown, own: unknown): unknown {
  // Kubernetes reads an underscore in an argument's name as a dash.
  const normalized = (name: unknown): string =>
    path.endsWith(".extraArgs") ? String(name).replaceAll("_", "-") : String(name);
  // v1beta3 has the arguments in a map.
  if (isTree(own)) {
    const overridden = Object.keys(own).map(normalized);
    const kept = argumentsOf({ extraArgs: shared }).filter(
      ([name]) => !overridden.includes(normalized(name)),
    );
    return { ...Object.fromEntries(kept.map(([name, value]) => [String(name), value])), ...own };
  }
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
