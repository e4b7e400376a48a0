// Parses YAML with js-yaml, and refuses a "billion laughs" text. No other file may call that library's parser. A few hundred bytes of
// nested aliases can stand for billions of values: js-yaml returns them at once, as shared references, and a walk through them never ends.
import { loadAll, YAMLException, type LoadOptions } from "js-yaml";

import { limits } from "../constants/limits";

/** The error for aliases that contain themselves, or expand beyond the limit. Unlike other YAML errors, it has no position (`mark`). */
export class ExcessiveAliases extends YAMLException {
  constructor() {
    super(`its aliases have no end, or expand to more than ${limits.aliasBytes / 1024 ** 2} MiB`);
  }
}

/** The values of a text's documents. @throws YAMLException */
export function loadYamlDocuments(text: string, options: LoadOptions = {}): unknown[] {
  // By default the library stops at 10,000 merged keys, which a stack file with many workers can have.
  const bounded = { ...options, maxTotalMergeKeys: limits.aliasBytes / bytesPerValue };
  const documents = loadAll(text, null, bounded);
  // An alias is written `*name`, so a text without a star has none.
  if (text.includes("*") && exceedsAliasLimit(expandedSize(documents), text.length)) {
    throw new ExcessiveAliases();
  }
  return documents;
}

/** The value of a text with one document; `undefined` if the text is empty. @throws YAMLException */
export function loadYaml(text: string, options?: LoadOptions): unknown {
  const [value, ...more] = loadYamlDocuments(text, options);
  if (more.length === 0) return value;
  throw new YAMLException("expected a single document in the stream, but found more");
}

/** An error's reason without the name of an alias or a tag, which may be a password that lacks its quotes. */
export function publicReason(error: YAMLException): string {
  // js-yaml puts such a name after a double quote, after `!<` or after a colon, so the reason is cut there.
  return error.reason.replace(/\s*("|!<|: ).*/s, "");
}

/** The size of a value besides its text: about that of its quotes and separators in JSON. */
const bytesPerValue = 4;

/** Deeper values would overflow the stack of the functions that walk through them. */
const maxDepth = 1000;

/** Whether values of this {@link expandedSize} are too large for the text that they come from. Without aliases they never are. */
export function exceedsAliasLimit(size: number, textLength: number): boolean {
  return size > limits.aliasBytes + bytesPerValue * textLength;
}

interface Extent {
  readonly size: number;
  /** The levels of nesting in a value, including its own. */
  readonly levels: number;
}

/** About how many bytes a value has with all its aliases written out; `Infinity` if they have no end. Shared parts are visited once. */
export function expandedSize(root: unknown): number {
  const endless: Extent = { size: Infinity, levels: Infinity };
  const measured = new Map<object, Extent>();
  // `depth` only protects this recursion. The result needs `levels`, because an alias can put a measured value at a deeper place.
  const measure = (value: unknown, depth: number): Extent => {
    if (typeof value !== "object" || value === null) {
      return { size: bytesPerValue + (typeof value === "string" ? value.length : 0), levels: 0 };
    }
    const earlier = measured.get(value);
    if (earlier !== undefined) return earlier;
    if (depth > maxDepth) return endless;
    // A value that contains itself finds this entry.
    measured.set(value, endless);
    const total = { size: bytesPerValue, levels: 1 };
    for (const [key, item] of Object.entries(value)) {
      const inner = measure(item, depth + 1);
      total.size += inner.size + (Array.isArray(value) ? 0 : key.length);
      total.levels = Math.max(total.levels, inner.levels + 1);
    }
    measured.set(value, total);
    return total;
  };
  const { size, levels } = measure(root, 0);
  return levels > maxDepth ? Infinity : size;
}
