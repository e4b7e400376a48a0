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
  const planes = new Set(spec.controlPlanes.map(({ name }) => name));
  const lastPlane = nodes.findLastIndex(({ name }) => planes.has(name));
  const inPool = turnsInPools(spec, nodes);
  return new Map(
    nodes.map(({ name }, i) => {
      const previous = nodes[planes.has(name) ? i - 1 : Math.max(lastPlane, i - workersAtOnce)];
      return [name, [previous?.name, inPool.get(name)].filter((earlier) => earlier !== undefined)];
    }),
  );
}
