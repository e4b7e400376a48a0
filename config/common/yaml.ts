// Parses YAML with js-yaml, and refuses a "billion laughs" text, in which a few lines of nested aliases stand for billions of values.
// js-yaml parses such a text quickly, because it returns shared references. But any code that walks through the result would never end.
// So no other file may call that library's parser.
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
  // By default the library stops at 10,000 keys that were merged with `<<`, which a stack file with many workers can have. The new limit is
  // the number of values that fit into our own limit for aliases.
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

/** Like {@link loadYaml}, but `undefined` for a text that our parser refuses. */
export function tryLoadYaml(text: string, options?: LoadOptions): unknown {
  try {
    return loadYaml(text, options);
  } catch {
    return undefined;
  }
}

/** Returns an error's reason without the name of an alias or a tag. YAML takes an unquoted password such as `*abc` for such a name. */
export function publicReason(error: YAMLException): string {
  // js-yaml puts such a name after a double quote, after `!<` or after a colon, so the reason is cut there.
  return error.reason.replace(/\s*("|!<|: ).*/s, "");
}

/** What each value counts besides its text: about the bytes of its quotes and separators in JSON. */
const bytesPerValue = 4;

/** Deeper values would overflow the stack of the functions that walk through them. */
const maxDepth = 1000;

/**
 * Whether aliases have made values too large. A text without aliases never exceeds the limit, because the limit grows with the text.
 *
 * @param size the {@link expandedSize} of the values.
 * @param textLength the length of the text that they were parsed from.
 */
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
  // `depth` counts this recursion, only to keep it from overflowing the stack. The true nesting is `levels`, which may be greater:
  // an alias can put a value that was measured already at a deeper place, where it is not visited again.
  const measure = (value: unknown, depth: number): Extent => {
    if (typeof value !== "object" || value === null) {
      return { size: bytesPerValue + (typeof value === "string" ? value.length : 0), levels: 0 };
    }
    const earlier = measured.get(value);
    if (earlier !== undefined) return earlier;
    if (depth > maxDepth) return endless;
    // While a value is being measured, it counts as endless. That is the right result if the value turns out to contain itself.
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
