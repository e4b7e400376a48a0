import keys from "./keys.json";
import { minorsOf, type Minors } from "./knownNames";

/** A configuration of another program, of which the stack file has a part. */
export type Fragment = "cluster" | "kubelet" | "kubeProxy" | "containerd";

/** Where each of them is in the stack file. */
export const fragmentPaths: Readonly<Record<Fragment, string>> = {
  cluster: "kubernetes.cluster",
  kubelet: "kubernetes.kubelet",
  kubeProxy: "kubernetes.kubeProxy",
  containerd: "containerd.settings",
};

/** What a program reads at one key of its configuration. */
export interface Key {
  /** Such as `kubernetes.kubelet.maxPods`. `*` stands for the entries of a list or a map. */
  readonly path: string;
  /** `object` has fixed keys, `map` has any. The others are in tools/fragmentKeys/main.go. */
  readonly type: string;
  readonly minors: Minors;
  readonly children: Map<string, Key>;
}

const byPath = new Map<string, Key>();

/** The keys of a configuration. */
export function keyTable(fragment: Fragment): Key {
  const root = fragmentPaths[fragment];
  const known = byPath.get(root);
  if (known !== undefined) return known;
  const table = addKey(root, "object");
  // The file is sorted, so a key comes after its parent.
  for (const [path, text] of Object.entries(keys[fragment])) addKey(`${root}.${path}`, text);
  return table;
}

/** The objects that have a key of this name, in all configurations. */
export function placesOf(name: string): readonly string[] {
  for (const fragment of Object.keys(fragmentPaths)) keyTable(fragment as Fragment);
  return [...byPath.values()].filter(({ children }) => children.has(name)).map(({ path }) => path);
}

function addKey(path: string, text: string): Key {
  const [type = "", ...versions] = text.split(" ");
  const key: Key = { path, type, minors: minorsOf(versions), children: new Map() };
  const dot = path.lastIndexOf(".");
  byPath.get(path.slice(0, dot))?.children.set(path.slice(dot + 1), key);
  byPath.set(path, key);
  return key;
}
