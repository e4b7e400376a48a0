// Changes settings in the text of a stack file, and no other character. `pulumi config set` and the library `yaml` would reformat all of it.
import { isDeepStrictEqual } from "node:util";

import {
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  parseAllDocuments,
  stringify,
  type Document,
  type YAMLMap,
  type YAMLSeq,
} from "yaml";

import { asTree, isTree } from "../../../config/common/tree";
import { documentValue } from "../../../config/common/yamlDocument";
import { settingOf } from "../../../config/sources/stackText";

/** A new value for a setting. */
export interface Change {
  /** The keys below `config`. In a list of hosts, the key is the host's name: `["workers", "w1", "gone"]`. */
  readonly path: readonly string[];
  /** `undefined` removes the setting. */
  readonly value: unknown;
}

/** Whether a key in the file means a key of a path. */
type KeyMatch = (written: string, key: string) => boolean;

/**
 * Returns the text with these changes; `undefined` if that would change other values too, or miss these, as with YAML's aliases.
 *
 * @param project the Pulumi project's name, which may stand before the keys below `config`.
 */
export function editedText(
  text: string,
  project: string,
  changes: readonly Change[],
): string | undefined {
  const means: KeyMatch = (written, key) => settingOf(written, project) === key;
  let edited = text;
  let expected = valueOf(text);
  for (const { path, value } of changes) {
    edited = withChange(edited, documentOf(edited)?.contents, ["config", ...path], value, means);
    expected = valueWithChange(expected, ["config", ...path], value, means);
  }
  return expected !== undefined && isDeepStrictEqual(valueOf(edited), expected)
    ? edited
    : undefined;
}

/** Pulumi only reads the first document. */
function documentOf(text: string): Document | undefined {
  return parseAllDocuments(text, { merge: true })[0];
}

function valueOf(text: string): unknown {
  const document = documentOf(text);
  return document?.errors.length === 0 ? documentValue(document) : undefined;
}

function valueWithChange(
  tree: unknown,
  [key, ...rest]: readonly string[],
  value: unknown,
  means: KeyMatch,
): unknown {
  if (key === undefined) return value === undefined ? undefined : valueOf(yamlOf(value));
  if (tree === undefined && value === undefined) return undefined;
  const changed = (inner: unknown): unknown => valueWithChange(inner, rest, value, means);
  if (Array.isArray(tree)) {
    const entries: unknown[] = tree.map((one: unknown) =>
      asTree(one)["name"] === key ? changed(one) : one,
    );
    return entries.filter((one) => one !== undefined);
  }
  const written = Object.keys(asTree(tree)).find((one) => means(one, key)) ?? key;
  const entries = Object.entries({ ...asTree(tree), [written]: changed(asTree(tree)[written]) });
  const kept = entries.filter(([, one]) => one !== undefined);
  return kept.length === 0 ? undefined : Object.fromEntries(kept);
}

function withChange(
  text: string,
  node: unknown,
  [key = "", ...rest]: readonly string[],
  value: unknown,
  means: KeyMatch,
): string {
  if (!isCollection(node)) return text;
  const index = node.items.findIndex((item) =>
    isPair(item) ? means(String(item.key), key) : isMap(item) && item.get("name") === key,
  );
  const item = node.items[index];
  if (item === undefined) {
    const added = valueWithChange(undefined, rest, value, means);
    return isMap(node) && added !== undefined ? withPair(text, node, key, added) : text;
  }
  const inner = isPair(item) ? item.value : item;
  // A map that loses its only key goes too, because `ssh:` alone would be no map.
  const isEmptied =
    rest.length === 1 && isMap(inner) && inner.items.length === 1 && inner.has(rest[0]);
  if (value === undefined && (rest.length === 0 || isEmptied))
    return withoutItem(text, node, index);
  if (rest.length > 0) return withChange(text, inner, rest, value, means);
  const [begin, end] = rangeOf(inner);
  const quote = isScalar(inner) ? /^["']/.exec(text.slice(begin))?.[0] : undefined;
  const keepsQuotes = quote !== undefined && typeof value === "string" && !/["'\\]/.test(value);
  const written = keepsQuotes ? quote + value + quote : yamlOf(value);
  return text.slice(0, begin) + written + text.slice(end);
}

/** Returns where a node or a pair begins, and where its value ends, without a comment or a line break after it. */
function rangeOf(item: unknown): readonly [begin: number, end: number] {
  if (isPair(item)) return [rangeOf(item.key)[0], rangeOf(item.value ?? item.key)[1]];
  const [begin = 0, end = 0] = (isNode(item) && item.range) || [];
  return isCollection(item) && !item.flow ? [begin, rangeOf(item.items.at(-1))[1]] : [begin, end];
}

function lineStart(text: string, at: number): number {
  return text.lastIndexOf("\n", at - 1) + 1;
}

/** Returns where the line ends that has the character before `at`, before its line break. */
function lineEnd(text: string, at: number): number {
  return at - 1 + text.slice(at - 1).search(/\r?\n|$/);
}

function withPair(text: string, map: YAMLMap, key: string, value: unknown): string {
  const pair = `${key}: ${yamlOf(value)}`;
  const insert = (at: number, added: string): string => text.slice(0, at) + added + text.slice(at);
  const last = map.items.at(-1);
  if (last === undefined) return insert(rangeOf(map)[0] + 1, pair);
  const [begin, end] = rangeOf(last);
  if (map.flow) return insert(end, `, ${pair}`);
  const indentation = " ".repeat(begin - lineStart(text, begin));
  return insert(lineEnd(text, end), (/\r\n/.exec(text)?.[0] ?? "\n") + indentation + pair);
}

function withoutItem(text: string, collection: YAMLMap | YAMLSeq, index: number): string {
  const cut = (from: number, to: number): string => text.slice(0, from) + text.slice(to);
  const [previous, item, next] = [index - 1, index, index + 1].map((i) => collection.items[i]);
  const [begin, end] = rangeOf(item);
  // The first pair of an entry shares its line with the list's dash.
  const followsDash = isPair(item) && text.slice(lineStart(text, begin), begin).includes("-");
  if (!collection.flow && !followsDash)
    return cut(text.slice(0, begin).search(/\r?\n[^\n]*$/), lineEnd(text, end));
  if (next !== undefined) return cut(begin, rangeOf(next)[0]);
  return cut(previous === undefined ? begin : rangeOf(previous)[1], end);
}

/** Writes a value on one line. Pulumi reads words such as `no` as YAML 1.1 does, so `compat` puts them into quotes. */
export function yamlOf(value: unknown): string {
  const options = { collectionStyle: "flow", compat: "yaml-1.1", lineWidth: 0 } as const;
  // Inside a list, a text also gets the quotes that it needs in braces.
  return isTree(value)
    ? stringify(value, options).trim()
    : stringify([value], options).slice(2, -3);
}
