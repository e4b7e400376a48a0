import { poolPredecessorsOf } from "../../../config/facts/pools";
import type { HostAddress, Spec } from "../../../config/schema/spec";

/**
 * Works out the order in which nodes are updated: for each node, the names of the nodes that must have finished before it begins. Control
 * plane nodes go one at a time, and before the workers. `rollout.workersAtOnce` workers go together, but no more of a pool than it allows.
 * With two at once, w1 and w2 wait for the last control plane node, w3 waits for w1, and w4 for w2.
 *
 * @param nodes the nodes in the order of the stack file, control plane nodes first.
 */
export function rolloutOrder(
  spec: Spec,
  nodes: readonly HostAddress[],
): ReadonlyMap<string, readonly string[]> {
  const { workersAtOnce } = spec.kubernetes.rollout;
  const controlPlanes = new Set(spec.controlPlanes.map(({ name }) => name));
  const lastControlPlaneIndex = nodes.findLastIndex(({ name }) => controlPlanes.has(name));
  // In a pool with a limit of its own, a worker also waits for an earlier worker of that pool.
  const predecessorInPool = poolPredecessorsOf(spec, nodes);
  return new Map(
    nodes.map(({ name }, i) => {
      // The index is negative for the first node, which waits for no other.
      const predecessorIndex = controlPlanes.has(name)
        ? i - 1
        : Math.max(lastControlPlaneIndex, i - workersAtOnce);
      const predecessors = [nodes[predecessorIndex]?.name, predecessorInPool.get(name)];
      return [name, predecessors.filter((predecessor) => predecessor !== undefined)];
    }),
  );
}
