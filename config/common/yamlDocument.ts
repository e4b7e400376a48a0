// Turns documents of the library `yaml`, which keeps comments and positions, into plain values, with the alias limit of ./yaml.ts.
// Parsing a document expands no aliases. Only `toJS` does, so no other file may call it.
import { parseDocument, type Document } from "yaml";

import { exceedsAliasLimit, ExcessiveAliases, expandedSize } from "./yaml";

/** The value of a parsed document. @throws ExcessiveAliases, or the library's error for an alias without an anchor. */
export function documentValue(document: Document): unknown {
  let value: unknown;
  try {
    // The library copies what `<<` merges, so it needs a limit of its own. Its default of 100 uses refuses ordinary inventories.
    value = document.toJS({ maxAliasCount: 10_000 });
  } catch (error) {
    const isExcessive = (error as Error).message.startsWith("Excessive alias count");
    throw isExcessive ? new ExcessiveAliases() : error;
  }
  const [start = 0, , end = 0] = document.range ?? [];
  const textLength = end - start;
  if (exceedsAliasLimit(expandedSize(value), textLength)) throw new ExcessiveAliases();
  return value;
}

/** The value of a text with one document. @throws the first error in the text, whose message may quote it. */
export function parseYamlValue(
  text: string,
  options?: Parameters<typeof parseDocument>[1],
): unknown {
  const document = parseDocument(text, options);
  const [error] = document.errors;
  if (error !== undefined) throw error;
  return documentValue(document);
}
