import { zoneLabel } from "../../../config/facts/pools";
import type { NodeSpec } from "../../../config/schema/spec";

/** A Node's labels as `key=value,…`, sorted; `-` if it has none. */
export function labelsOf({ zone, labels }: Pick<NodeSpec, "zone" | "labels">): string {
  const all = { ...(zone !== undefined && { [zoneLabel]: zone }), ...labels };
  return list(Object.entries(all).map(([key, value]) => `${key}=${value}`));
}

/** A Node's taints as `key=value:effect,…`, sorted; `-` if it has none. */
export function taintsOf({ taints }: Pick<NodeSpec, "taints">): string {
  return list(taints.map(({ key, value, effect }) => `${key}=${value}:${effect}`));
}

/** Sorted, so that the order in the stack file does not matter. */
function list(entries: readonly string[]): string {
  return entries.length === 0 ? "-" : [...entries].sort().join(",");
}
