// Flattens a nested configuration into a list of "leaves": `{ a: { b: 1 } }` becomes `[{ keys: ["a", "b"], value: 1 }]`. In this form,
// `kubeadm-ha adopt` compares the configurations of the kubelet, containerd and kube-proxy with their defaults and between nodes.
import { isDeepStrictEqual } from "node:util";

import { isTree, type Tree } from "../../../../config/common/tree";
import type { Finding } from "../description";

/** One setting. Its keys may have dots, as `memory.available` does. A list is a single value. */
export interface Leaf {
  readonly keys: readonly string[];
  readonly value: unknown;
}

/** Flattens a nested configuration into its leaves. An empty map yields no leaf. */
export function leavesOf(tree: Tree): Leaf[] {
  return Object.entries(tree).flatMap(([key, value]) =>
    isTree(value)
      ? leavesOf(value).map((leaf) => ({ ...leaf, keys: [key, ...leaf.keys] }))
      : [{ keys: [key], value }],
  );
}

/** Nests leaves again: the reverse of `leavesOf`. If two leaves have the same keys, the last one wins. */
export function treeOf(leaves: readonly Leaf[]): Tree {
  const names = new Set(leaves.map(({ keys }) => keys[0]));
  return Object.fromEntries(
    [...names].map((name) => {
      // These are the leaves below this top-level name, with the name removed from their keys.
      const inner = leaves.flatMap(({ keys: [first, ...keys], value }) =>
        first === name ? [{ keys, value }] : [],
      );
      const last = inner.at(-1);
      // A leaf with no keys left is the name's own value. Otherwise the name holds a nested tree.
      return [name, last?.keys.length === 0 ? last.value : treeOf(inner)];
    }),
  ) as Tree;
}

/** Joins a leaf's keys with dots, as in `evictionHard.memory.available`. */
export function leafPathOf({ keys }: Leaf): string {
  return keys.join(".");
}

/** Whether a setting is at this path or below it. */
export function isAt(leaf: Leaf, path: string): boolean {
  return `${leafPathOf(leaf)}.`.startsWith(`${path}.`);
}

/** Whether a list has this setting with the same value. */
export function isAmong(leaf: Leaf, leaves: readonly Leaf[]): boolean {
  return leaves.some((other) => isDeepStrictEqual(other, leaf));
}

/** Whether a value is one of Go's zero values, which a program such as the kubelet prints for a field that nobody has set. */
export function isZero(value: unknown): boolean {
  return !value || value === "0" || value === "0s" || isDeepStrictEqual(value, []);
}

/** What adopt has read from the configuration of one program, such as containerd. */
export interface ProgramSettings {
  readonly leaves: readonly Leaf[];
  /** What adopt must tell the user about these settings. */
  readonly remarks: readonly Finding[];
}
