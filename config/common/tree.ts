// Reads and copies untyped data, such as parsed YAML. A path is a list of keys with dots between them, such as `etcd.local.imageTag`.

/** Configuration as nested objects. */
export type Tree = Readonly<Record<string, unknown>>;

/** Whether a value is an object, and not a list. */
export function isTree(value: unknown): value is Tree {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The value if it is an object, and otherwise an empty object. */
export function asTree(value: unknown): Tree {
  return isTree(value) ? value : {};
}

/** The value at a path with dots; `undefined` if there is none. */
export function valueAt(root: unknown, path: string): unknown {
  return path.split(".").reduce((value, key) => (isTree(value) ? value[key] : undefined), root);
}

/** The list at a path with dots; empty if there is none. */
export function listAt(root: unknown, path: string): readonly unknown[] {
  const value = valueAt(root, path);
  return Array.isArray(value) ? value : [];
}

/** Returns a copy with the value set at the path that the keys form. Missing objects on the way are added. */
export function withValue(
  tree: unknown,
  [key = "", ...rest]: readonly string[],
  value: unknown,
): Tree {
  const parent = asTree(tree);
  return { ...parent, [key]: rest.length === 0 ? value : withValue(parent[key], rest, value) };
}

/** Returns a copy without the key at a path with dots. Parent objects that become empty are removed, too. */
export function without(tree: Tree, path: string): Tree {
  if (valueAt(tree, path) === undefined) return tree;
  const [first = "", ...rest] = path.split(".");
  // At the last key, `inner` is empty, so the key is removed like a parent that has become empty.
  const inner = rest.length === 0 ? {} : without(tree[first] as Tree, rest.join("."));
  if (Object.keys(inner).length > 0) return { ...tree, [first]: inner };
  return Object.fromEntries(Object.entries(tree).filter(([key]) => key !== first));
}

/** Returns a copy of an object with each value converted. */
export function mapValues<From, To>(
  object: Readonly<Record<string, From>>,
  convert: (value: From, key: string) => To,
): Record<string, To> {
  return Object.fromEntries(
    Object.entries(object).map(([key, value]) => [key, convert(value, key)]),
  );
}

/** Returns a copy of a value with each string converted, at any depth. Keys stay as they are. */
export function mapStrings(value: unknown, convert: (text: string) => string): unknown {
  if (typeof value === "string") return convert(value);
  if (Array.isArray(value)) return value.map((item) => mapStrings(item, convert));
  return isTree(value) ? mapValues(value, (item) => mapStrings(item, convert)) : value;
}
