// Walks a fragment along its program's key table (keyTable.ts). It reports unknown keys and wrong types, and converts each value to the
// type that the program expects.
import { nearestKey } from "../../common/nearestKey";
import { isTree, mapValues, type Tree } from "../../common/tree";
import { kubeadmApi } from "../../constants/versions";
import { choices, durations, limitedMaps, requiredKeys, runcOptions } from "./choices";
import { keyTable, parentPathsOfKey, type Fragment, type Key } from "./keyTable";
import { versionProblem } from "./knownNames";
import { readArguments, type Report } from "./readArguments";
import { commaAdvice, readScalar, readText, wrongType, type Reading } from "./scalars";

/** What the reading of a fragment depends on, and where its problems go. */
export interface FragmentContext {
  /** The version of Kubernetes. */
  readonly version: string;
  /** The paths in the user's `allowUnknownKeys`, whose values are passed on unchecked. They have no list indexes: `a.b` covers `a[0].b`. */
  readonly allowed: readonly string[];
  readonly report: Report;
}

/** The top-level keys of containerd's config.toml. `containerd.settings` is only the CRI section, so these keys get a special message. */
const containerdTopLevel = [
  "version",
  "root",
  "state",
  "temp",
  "oom_score",
  "imports",
  "plugins",
  "proxy_plugins",
  "disabled_plugins",
  "required_plugins",
  "grpc",
  "ttrpc",
  "debug",
  "metrics",
  "cgroup",
  "timeouts",
  "stream_processors",
];
const onlyCriSection =
  "has no effect here: containerd.settings is only the CRI plugin's section of config.toml; put other settings into a file in /etc/containerd/conf.d/ on the nodes";

/**
 * Checks a fragment against its program's keys, and returns it with each value in the type that the program expects. Values that have the
 * right type stay as they are, and so does the order of keys, because any change of the rendered text would restart the program.
 */
export function readFragment(fragment: Fragment, input: Tree, context: FragmentContext): Tree {
  const table = keyTable(fragment);
  return readObject(input, table, table.path, context);
}

/**
 * Reads one value. A wrong value is reported, and gives `undefined`. A list or a map is returned even if some of its entries are wrong.
 *
 * @param key the value's node in the key table.
 * @param path the value's real path, with indexes and names, for messages.
 */
function readValue(input: unknown, key: Key, path: string, context: FragmentContext): unknown {
  const unwrap = (reading: Reading): unknown => valueOrReport(reading, path, context);
  // This type is a component's command-line arguments, whose form depends on the version of kubeadm's API.
  if (key.type === "arguments") {
    return readArguments(input, path, kubeadmApi(context.version), context.report);
  }
  if (key.type === "list") {
    return Array.isArray(input)
      ? readList(input, key, path, context)
      : unwrap(wrongType("a list", input));
  }
  if (key.type === "object" || key.type === "map") {
    if (!isTree(input)) return unwrap(wrongType("a map", input));
    // A table entry with the child `*` takes any names, and any other entry has fixed keys.
    if (key.children.has("*")) return readMap(input, key, path, context);
    return readObject(input, key, path, context);
  }
  // Some keys are plain text in the table, but must be a duration or one of a few choices. An empty text always selects the default.
  const isDuration = durations.includes(key.path) && input !== "" && !isUnchecked(path, context);
  const value = unwrap(readScalar(isDuration ? "duration" : key.type, input));
  const validChoices = choices[key.path];
  if (validChoices === undefined || typeof value !== "string" || value === "") return value;
  if (validChoices.includes(value) || isUnchecked(path, context)) return value;
  return unwrap({ problem: `must be one of ${validChoices.join(", ")}` });
}

/** Reads an object with fixed keys. A key that this version of the program lacks is left out, unless `allowUnknownKeys` has it. */
function readObject(input: Tree, key: Key, path: string, context: FragmentContext): Tree {
  const entries = Object.entries(input).flatMap(([name, value]): [string, unknown][] => {
    const child = key.children.get(name);
    const childPath = `${path}.${name}`;
    if (child !== undefined && existsInVersion(child, context)) {
      // A `null` is kept. When the fragment is merged over the generated settings, it removes the generated key.
      if (value === null) return [[name, value]];
      // The table cannot describe a containerd runtime's `options`, which depend on the runtime. Those of runc are known, and checked.
      const isRunc = name === "options" && isRuncRuntime(input, key, path);
      return [[name, readValue(value, isRunc ? runcOptionsKey : child, childPath, context)]];
    }
    if (isUnchecked(childPath, context)) return [[name, value]];
    reportUnusableKey(key, path, name, value, context);
    return [];
  });
  return Object.fromEntries(entries);
}

function existsInVersion({ minors }: Key, { version }: FragmentContext): boolean {
  return versionProblem(minors, version) === undefined;
}

/** Reports a key of the object `parent` that only other versions of the program have, or that no version has. */
function reportUnusableKey(
  parent: Key,
  parentPath: string,
  name: string,
  value: unknown,
  context: FragmentContext,
): void {
  const path = `${parentPath}.${name}`;
  const inOtherVersions = parent.children.get(name);
  if (inOtherVersions !== undefined) {
    // A key without content would have no effect, so it is dropped without a message.
    const isEmpty = value === null || (isTree(value) && Object.keys(value).length === 0);
    const versions = versionProblem(inOtherVersions.minors, context.version);
    if (!isEmpty) context.report(path, `Kubernetes has this ${versions}`);
  } else if (parentPath === "containerd.settings" && containerdTopLevel.includes(name)) {
    context.report(path, onlyCriSection);
  } else {
    const knownNames = [...parent.children]
      .filter(([, sibling]) => existsInVersion(sibling, context))
      .map(([siblingName]) => siblingName);
    context.report(path, unknownKeyMessage(name, value, knownNames, parentPath), "unknown-key");
  }
}

function readList(
  input: readonly unknown[],
  key: Key,
  path: string,
  context: FragmentContext,
): unknown[] {
  const listName = key.path.slice(key.path.lastIndexOf(".") + 1);
  const required = requiredKeys[listName] ?? [];
  return input.map((item, i) => {
    const childPath = `${path}[${i}]`;
    if (item === null)
      return valueOrReport({ problem: "is empty; remove the item" }, childPath, context);
    for (const name of required) {
      if (isTree(item) && (item[name] ?? "") === "")
        context.report(`${childPath}.${name}`, "is missing");
    }
    return readValue(item, itemKeyOf(key), childPath, context);
  });
}

/** Reads a map with any names. A few maps, such as `evictionHard`, only take the names and values that `limitedMaps` lists. */
function readMap(input: Tree, key: Key, path: string, context: FragmentContext): Tree {
  const itemKey = itemKeyOf(key);
  const limitedMap = limitedMaps[key.path];
  const readEntry = (name: string, value: unknown, childPath: string): unknown => {
    if (limitedMap && !limitedMap.keys.includes(name) && !isUnchecked(childPath, context)) {
      const message = unknownKeyMessage(name, value, limitedMap.keys, path);
      context.report(childPath, message, "unknown-key");
      return undefined;
    }
    // A `null` is kept only if the entries are objects or of any type, so that it removes the generated entry.
    if (value === null && ["object", "any"].includes(itemKey.type)) return value;
    if (itemKey.type !== "text") return readValue(value, itemKey, childPath, context);
    const text = valueOrReport(readText(value), childPath, context);
    if (typeof text !== "string" || limitedMap?.values === undefined) return text;
    const [description, isValid] = limitedMap.values;
    if (isValid(text)) return text;
    return valueOrReport({ problem: `must be ${description}` }, childPath, context);
  };
  return mapValues(input, (value, name) => readEntry(name, value, `${path}.${name}`));
}

/** Picks the most likely advice for an unknown key: another place, another spelling, quotes around a value, or `allowUnknownKeys`. */
function unknownKeyMessage(
  name: string,
  value: unknown,
  known: readonly string[],
  path: string,
): string {
  const [place, ...otherPlaces] = parentPathsOfKey(name);
  const nearest = nearestKey(name, known);
  const differsOnlyInCase = nearest?.toLowerCase() === name.toLowerCase();
  // A key that the tables have under exactly one parent is probably misplaced, unless a key here differs from it only in case.
  if (place && otherPlaces.length === 0 && !differsOnlyInCase) {
    return `unknown key; it belongs in ${place}`;
  }
  // A short key without a value is more likely the rest of a value with a comma, such as `y` in `{ a: x,y }`, than a typing error.
  const looksLikeRestOfValue = value === null && name.length <= 3;
  if (nearest !== undefined && !looksLikeRestOfValue) {
    return `unknown key; did you mean ${nearest}?`;
  }
  if (value === null) return `unknown key; ${commaAdvice}`;
  const list = known.length <= 10 ? `known keys: ${known.join(", ")}; ` : "";
  const section = path.slice(0, path.indexOf("."));
  return `unknown key; ${list}if your version has it, add its path to ${section}.allowUnknownKeys`;
}

/** Builds a table entry without children that exists in all versions. */
const leaf = (type: string): Key => ({
  path: "",
  type,
  minors: [0, Infinity],
  children: new Map(),
});

/** The table entry for the `options` of a runc runtime. */
const runcOptionsKey: Key = {
  ...leaf("object"),
  children: new Map(Object.entries(runcOptions).map(([name, type]) => [name, leaf(type)])),
};

/** Whether an object is an entry of containerd's `runtimes` that uses runc: by its `runtime_type`, or else by its name `runc`. */
function isRuncRuntime(runtime: Tree, key: Key, path: string): boolean {
  const runc = "io.containerd.runc.v2";
  const defaultType = path.endsWith(".runtimes.runc") ? runc : undefined;
  const type = runtime["runtime_type"] ?? defaultType;
  return key.path.endsWith(".runtimes.*") && type === runc;
}

/** The table entry for the items of a list or a map. If the table has none, any value is accepted. */
function itemKeyOf(key: Key): Key {
  return key.children.get("*") ?? leaf("any");
}

function isUnchecked(path: string, { allowed }: FragmentContext): boolean {
  return allowed.includes(withoutIndexes(path));
}

/** Removes the indexes from a path, so that it stands for all entries of its lists: `a[0].b` becomes `a.b`. */
export function withoutIndexes(path: string): string {
  return path.replace(/\[\d+\]/g, "");
}

function valueOrReport(reading: Reading, path: string, { report }: FragmentContext): unknown {
  if ("value" in reading) return reading.value;
  report(path, reading.problem);
  return undefined;
}
