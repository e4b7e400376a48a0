// Builds the parameters with which the step `reconcile-members` gives each Node the labels and taints of its entry in the stack file.
import { zoneLabel } from "../../../config/facts/pools";
import type { NodeSpec, Spec } from "../../../config/schema/spec";
import { nodeMetadataLines, schedulingLines } from "../../text/records";

/** Returns the labels that a node's entry gives its Node: `labels`, and the well-known zone label for `zone`. */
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

/**
 * Builds the parameter `NODES`, a line for each node with its name, UID, labels and taints. `-` stands for an empty column.
 *
 * @param uids the UID of each Node object, in the order of `nodes`.
 */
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

/** Builds the parameter `CONTROL_PLANES`, a line for each control plane node. Only a `schedulable` node runs the users' pods. */
export function schedulingParameter({ controlPlanes }: Spec): string {
  return schedulingLines(
    controlPlanes.map(({ name, schedulable }) => ({
      name,
      scheduling: schedulable ? "schedulable" : "dedicated",
    })),
  );
}

/** Joins labels or taints. They are sorted, so that their order in the stack file does not change the parameter. */
function sortedList(entries: readonly string[]): string {
  return entries.length === 0 ? "-" : [...entries].sort().join(",");
}
