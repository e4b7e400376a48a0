// The packages, kernel modules and sysctls that the user wants on nodes.
import type { NodeNeeds } from "../schema/nodeNeeds";
import type { HostAddress, Spec } from "../schema/spec";

/**
 * What one node gets: the section `nodes`, and over that the values that its entry has inherited from its pool. The lists are sorted,
 * so that moving an item in the stack file runs no step again.
 */
export function needsOfNode(
  { nodes = {} }: Pick<Spec, "nodes">,
  entry: HostAddress & NodeNeeds,
): { packages: string[]; kernelModules: string[]; sysctls: [name: string, value: string][] } {
  const values = { ...nodes.sysctls, ...entry.sysctls };
  const names = Object.keys(values).sort();
  // A conntrack sysctl needs the module nf_conntrack, which is added for the user. A running node has it loaded anyway, so leaving it out
  // of `kernelModules` would only fail at a boot or on a new node.
  const needsConntrack = names.some((name) => name.includes(".nf_conntrack_"));
  const implied = needsConntrack ? ["nf_conntrack"] : [];
  return {
    packages: sortedUnion([nodes.packages, entry.packages]),
    kernelModules: sortedUnion([nodes.kernelModules, entry.kernelModules, implied]),
    sysctls: names.map((name) => [name, String(values[name])]),
  };
}

/** The packages of `nodes` and of all pools, including pools without a worker. */
export function userPackagesOf({ nodes, pools = [] }: Pick<Spec, "nodes" | "pools">): string[] {
  return sortedUnion([nodes, ...pools].map((needs) => needs?.packages));
}

function sortedUnion(lists: readonly (readonly string[] | undefined)[]): string[] {
  return [...new Set(lists.flatMap((list) => list ?? []))].sort();
}
