// Computes the differences between two Pods, and turns them into a strategic merge patch. `kubeadm-ha adopt` uses that to keep hand edits
// of static pods. Pods are compared in "keyed" form: `env: [{ name: "A", value: "1" }]` becomes `env: { A: { name: "A", value: "1" } }`.
import { isDeepStrictEqual } from "node:util";

import { isTree, type Tree } from "../../../../config/common/tree";

/** One field of a Pod that gets another value. */
export interface Edit {
  /** The keys that lead to the field in a keyed Pod. */
  readonly path: readonly string[];
  /** The new value; `undefined` removes the field. */
  readonly value: unknown;
}

/** The lists of a Pod that Kubernetes merges item by item. Each list's name maps to the field that identifies an item. */
const mergeKeys = new Map([
  ...["containers", "initContainers", "volumes", "env"].map((list) => [list, "name"] as const),
  ["volumeMounts", "mountPath"],
  ["ports", "containerPort"],
  ["hostAliases", "ip"],
]);

/** Values that mean the same as a missing field. kubeadm writes them in some places and not in others. */
const emptyValues = new Map<string, unknown>([
  ["readOnly", false],
  ["resources", {}],
]);

/**
 * Converts a Pod to keyed form: each list in `mergeKeys` becomes an object. Null fields and `emptyValues` are left out.
 *
 * @param name the key under which `value` stands in its parent, such as `env`. Only the recursion passes it.
 */
export function keyed(value: unknown, name = ""): unknown {
  if (Array.isArray(value)) {
    const items = value.map((item) => keyed(item));
    const key = mergeKeys.get(name);
    if (key === undefined || !items.every(isTree)) return items;
    return Object.fromEntries(items.map((item) => [String(item[key]), item]));
  }
  if (!isTree(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([key, inner]) => inner !== null && !isDeepStrictEqual(inner, emptyValues.get(key)))
      .map(([key, inner]) => [key, keyed(inner, key)]),
  );
}

/** The reverse of `keyed`. An item that is `null` becomes the directive `$patch: delete`, which removes that item from the Pod's list. */
function unkeyed(value: unknown, name = ""): unknown {
  if (Array.isArray(value)) return value.map((item) => unkeyed(item));
  if (!isTree(value)) return value;
  const entries = Object.entries(value);
  const key = mergeKeys.get(name);
  if (key === undefined) return Object.fromEntries(entries.map(([k, v]) => [k, unkeyed(v, k)]));
  return entries.map(([id, item]) => ({
    // The keys of an object are strings, but `containerPort` must be a number.
    [key]: name === "ports" ? Number(id) : id,
    ...(item === null ? { $patch: "delete" } : (unkeyed(item) as Tree)),
  }));
}

/** Returns the edits that turn one keyed Pod into another. A new item of a list, such as a container, is one edit. */
export function editsBetween(from: unknown, to: unknown, path: readonly string[] = []): Edit[] {
  if (isDeepStrictEqual(from, to)) return [];
  // `path.at(-2)` is the parent's key, such as `requests` for resources.requests.cpu, or `env` for one variable.
  const isQuantity = ["requests", "limits"].includes(path.at(-2) ?? "");
  if (isQuantity && amountOf(from) === amountOf(to)) return [];
  // A missing object counts as empty, so that each of its new fields is an edit. A new item of a list is a single edit instead.
  const isListItem = mergeKeys.has(path.at(-2) ?? "");
  const before = isListItem ? from : (from ?? {});
  if (!isTree(before) || !isTree(to)) return [{ path, value: to }];
  const keys = [...new Set([...Object.keys(to), ...Object.keys(before)])];
  return keys.flatMap((key) => editsBetween(before[key], to[key], [...path, key]));
}

/** Parses a quantity, because Kubernetes writes 0.5 as 500m, and 1024Mi as 1Gi. Anything else gives NaN, which equals nothing. */
function amountOf(quantity: unknown): number {
  const [, number, unit = "", binary] = /^([\d.]+)([mkKMGT])?(i)?$/.exec(String(quantity)) ?? [];
  if (unit === "m") return Number(number) / 1000;
  // 2M is 2 * 1000^2, and 2Mi is 2 * 1024^2.
  const base = binary ? 1024 : 1000;
  const exponent = ["", "K", "M", "G", "T"].indexOf(unit.toUpperCase());
  return Number(number) * base ** exponent;
}

/** Returns the strategic merge patch that makes these edits. @param component the static pod's main container, such as `kube-apiserver`. */
export function patchOf(component: string, edits: readonly Edit[]): Tree {
  // The containers that a patch names come first in the patched Pod. But kubeadm and kubectl expect the component to be the first one.
  // So if any edit is below `spec.containers`, the patch begins with an edit that changes nothing, and only names the component.
  const editsContainers = edits.some(({ path }) => path[1] === "containers");
  const noOpEdit = { path: ["spec", "containers", component, "name"], value: component };
  return unkeyed(treeOf(editsContainers ? [noOpEdit, ...edits] : edits)) as Tree;
}

/** Nests the edits into one object: the path ["a", "b"] with the value 1 gives `{ a: { b: 1 } }`. A removal becomes `null`. */
function treeOf(edits: readonly Edit[]): unknown {
  // The recursion has used up an edit's path, so its value belongs here.
  const whole = edits.find(({ path }) => path.length === 0);
  if (whole !== undefined) return whole.value ?? null;
  const below = (key: string): readonly Edit[] =>
    edits
      .filter(({ path }) => path[0] === key)
      .map((edit) => ({ ...edit, path: edit.path.slice(1) }));
  const keys = new Set(edits.map(({ path: [key = ""] }) => key));
  return Object.fromEntries([...keys].map((key) => [key, treeOf(below(key))]));
}
