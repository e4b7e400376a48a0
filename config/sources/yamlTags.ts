// Finds the YAML tags that Pulumi would silently drop, so that the user can be told. In YAML, an unquoted value that begins with `!` has a
// tag. Pulumi drops an unknown tag and keeps the rest: `run: ! kubectl get job/backup` arrives as `kubectl get job/backup`.
import { isNode, isPair, isScalar, isSeq, parseDocument, visit } from "yaml";

/** A tag that has no effect. Its name is left out, because it may be a password that lacks its quotes. */
export interface DroppedTag {
  readonly line: number;
  /** The keys and indexes that lead to the tag from the top of the document. */
  readonly keys: readonly (string | number)[];
  /** The value without its tag; `undefined` if the tag is on a list or a map. */
  readonly value: string | undefined;
  /** Whether the value, or a list or map around it, has an anchor (`&name`). An alias can then copy the value to other places. */
  readonly isAnchored: boolean;
}

/** A tag in a stack file that Pulumi drops. */
export interface StackTag extends DroppedTag {
  /** The setting's keys, such as `["addons", 0]` for `config: { PROJECT:addons: [...] }`; `undefined` outside the project's settings. */
  readonly setting: DroppedTag["keys"] | undefined;
}

/** How to keep a `!` that YAML has read as a tag. */
export const quoteAdvice =
  "put the value in quotes if the `!` belongs to it, and otherwise remove the tag";

/** The tags that Go's YAML library, and so Pulumi, applies. */
const knownTags = /^tag:yaml\.org,2002:(str|int|float|bool|null|timestamp|binary|map|seq|merge)$/;

/** Returns the tags that Pulumi would drop in the first YAML document of a text. */
export function droppedTags(text: string): DroppedTag[] {
  if (!text.includes("!")) return [];
  const tags: DroppedTag[] = [];
  visit(parseDocument(text, { logLevel: "silent", uniqueKeys: false }), {
    Value(_, node, parents) {
      if (node.tag === undefined || knownTags.test(node.tag)) return;
      const pathToNode = [...parents, node];
      // On the way from the document to the node, each list adds the index of the next node, and each pair of a map adds its key.
      const keys = pathToNode.flatMap((parent, i): (string | number)[] => {
        if (isSeq(parent))
          return i < parents.length ? [parent.items.indexOf(pathToNode[i + 1])] : [];
        return isPair(parent) && isScalar(parent.key) ? [String(parent.key.value)] : [];
      });
      // The parser records no position for a tag, which may be on the line before its list or map. So the last `!` before the node counts.
      const textBeforeTag = text.slice(0, text.lastIndexOf("!", (node.range?.[0] ?? 0) - 1));
      tags.push({
        line: textBeforeTag.split(/\r\n?|\n/).length,
        keys,
        value: isScalar(node) ? node.source : undefined,
        isAnchored: pathToNode.some((parent) => isNode(parent) && parent.anchor !== undefined),
      });
    },
  });
  return tags;
}
