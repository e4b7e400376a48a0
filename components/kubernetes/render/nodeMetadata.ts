import { zoneLabel } from "../../../config/facts/pools";
import type { NodeSpec } from "../../../config/schema/spec";

/** The labels that a node's entry gives its Node. */
export function nodeLabels({
  zone,
  labels,
}: Pick<NodeSpec, "zone" | "labels">): Record<string, string> {
  return { ...(zone !== undefined && { [zoneLabel]: zone }), ...labels };
}

/** A Node's labels as `key=value,…`, sorted; `-` if it has none. */
export function labelsOf(node: Pick<NodeSpec, "zone" | "labels">): string {
  return list(Object.entries(nodeLabels(node)).map(([key, value]) => `${key}=${value}`));
}

/** A Node's taints as `key=value:effect,…`, sorted; `-` if it has none. */
export function taintsOf({ taints }: Pick<NodeSpec, "taints">): string {
  return list(taints.map(({ key, value, effect }) => `${key}=${value}:${effect}`));
}

/** Sorted, so that the order in the stack file does not matter. */
function list(entries: readonly string[]): string {
  return entries.length === 0 ? "-" : [...entries].sort().join(",");
}
