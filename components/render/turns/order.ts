import { turnsInPools } from "../../../config/facts/pools";
import type { HostAddress, Spec } from "../../../config/schema/spec";

/**
 * The order of every rollout: for each of these nodes, the names of the earlier ones whose turns must have ended. Control planes go one
 * at a time, and before the workers. `rollout.workersAtOnce` workers go together, and of a pool no more than the pool allows.
 *
 * @param nodes in the order of the stack file, control planes first.
 */
export function rolloutOrder(
  spec: Spec,
  nodes: readonly HostAddress[],
): ReadonlyMap<string, readonly string[]> {
  const { workersAtOnce } = spec.kubernetes.rollout;
  const controlPlanes = new Set(spec.controlPlanes.map(({ name }) => name));
  const lastControlPlane = nodes.findLastIndex(({ name }) => controlPlanes.has(name));
  const predecessorInPool = turnsInPools(spec, nodes);
  return new Map(
    nodes.map(({ name }, i) => {
      const previous =
        nodes[controlPlanes.has(name) ? i - 1 : Math.max(lastControlPlane, i - workersAtOnce)];
      return [
        name,
        [previous?.name, predecessorInPool.get(name)].filter((earlier) => earlier !== undefined),
      ];
    }),
  );
}
