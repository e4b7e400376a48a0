// The keys that kubeadm, the kubelet, kube-proxy and containerd accept, as a tree. They come from keys.json, which tools/fragmentKeys
// generates from the programs' Go types. The user's settings for these programs are checked against the tree.
import keys from "./keys.json";
import { minorsOf, type Minors } from "./knownNames";

/** A section of the stack file that is a part of another program's configuration. `cluster` is kubeadm's ClusterConfiguration. */
export type Fragment = "cluster" | "kubelet" | "kubeProxy" | "containerd";

/** The path of each fragment in the stack file. */
export const fragmentPaths: Readonly<Record<Fragment, string>> = {
  cluster: "kubernetes.cluster",
  kubelet: "kubernetes.kubelet",
  kubeProxy: "kubernetes.kubeProxy",
  containerd: "containerd.settings",
};

/** What a program reads at one key of its configuration. */
export interface Key {
  /** The key's path, such as `kubernetes.kubelet.maxPods`. `*` stands for the entries of a list or a map. */
  readonly path: string;
  /** An `object` has fixed keys, and a `map` has any keys. tools/fragmentKeys/main.go lists the other types. */
  readonly type: string;
  /** The first and the last minor version of Kubernetes that have this key. */
  readonly minors: Minors;
  readonly children: Map<string, Key>;
}

/** All keys of the trees that have been built so far. */
const byPath = new Map<string, Key>();

/** Returns the root of a fragment's tree of keys. The first call for a fragment builds the tree. */
export function keyTable(fragment: Fragment): Key {
  const root = fragmentPaths[fragment];
  const known = byPath.get(root);
  if (known !== undefined) return known;
  const table = addKey(root, "object");
  // keys.json is sorted, so each parent is added before its children.
  for (const [path, text] of Object.entries(keys[fragment])) addKey(`${root}.${path}`, text);
  return table;
}

/** The paths of the objects that have a key of this name, in all fragments. They tell the user where a misplaced key belongs. */
export function parentPathsOfKey(name: string): readonly string[] {
  // This builds all trees, so that `byPath` is complete.
  for (const fragment of Object.keys(fragmentPaths)) keyTable(fragment as Fragment);
  return [...byPath.values()].filter(({ children }) => children.has(name)).map(({ path }) => path);
}

/**
 * Adds a key to `byPath`, and to its parent's children.
 *
 * @param text the key's value in keys.json: its type, then optionally its first and its last minor version, separated by spaces.
 */
function addKey(path: string, text: string): Key {
  const [type = "", ...versions] = text.split(" ");
  const key: Key = { path, type, minors: minorsOf(versions), children: new Map() };
  const dot = path.lastIndexOf(".");
  byPath.get(path.slice(0, dot))?.children.set(path.slice(dot + 1), key);
  byPath.set(path, key);
  return key;
}
