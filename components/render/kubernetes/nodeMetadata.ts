import { zoneLabel } from "../../../config/facts/pools";
import type { NodeSpec, Spec } from "../../../config/schema/spec";
import { nodeMetadataLines, schedulingLines } from "../../text/records";

/** The labels that a node's entry gives its Node. */
export function nodeLabels({
  zone,
  labels,
}: Pick<NodeSpec, "zone" | "labels">): Record<string, string> {
  return { ...(zone !== undefined && { [zoneLabel]: zone }), ...labels };
}

/** A Node's labels as `key=value,…`, sorted; `-` if it has none. */
function labelsOf(node: Pick<NodeSpec, "zone" | "labels">): string {
  return sortedList(Object.entries(nodeLabels(node)).map(([key, value]) => `${key}=${value}`));
}

/** A Node's taints as `key=value:effect,…`, sorted; `-` if it has none. */
function taintsOf({ taints }: Pick<NodeSpec, "taints">): string {
  return sortedList(taints.map(({ key, value, effect }) => `${key}=${value}:${effect}`));
}

/** The parameter `NODES` of the step `reconcile-members`. @param uids those of the nodes, in their order. */
export function metadataParameter(nodes: readonly NodeSpec[], uids: readonly string[]): string {
  return nodeMetadataLines(
    nodes.map((node, i) => ({
      name: node.name,
      uid: uids[i] ?? "-",
      labels: labelsOf(node),
      taints: taintsOf(node),
    })),
  );
}

/** The parameter `CONTROL_PLANES` of the step `reconcile-members`. */
export function schedulingParameter({ controlPlanes }: Spec): string {
  return schedulingLines(
    controlPlanes.map(({ name, schedulable }) => ({
      name,
      scheduling: schedulable ? "schedulable" : "dedicated",
    })),
  );
}

/** Sorted, so that the order in the stack file does not matter. */
function sortedList(entries: readonly string[]): string {
  return entries.length === 0 ? "-" : [...entries].sort().join(",");
}
