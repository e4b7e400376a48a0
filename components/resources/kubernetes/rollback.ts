// Takes the control plane nodes back to the previous minor version of Kubernetes (docs/develop/design.md#rollbacks).
//
// A step of a rollback that has ended stays in the state, and does not run again, for as long as the stack file has the section
// `rollback`. So these functions also register Commands in a run that rolls nothing back.
import type { remote } from "@pulumi/command";

import { onlyIfDue, runStep, type Dependencies } from "../../engine/command";
import { rollbackMode, type RollbackMode } from "../../state/rollbackProgress";
import type { Cluster, ControlPlaneWithSecrets } from "./cluster";
import { updateInputsOf } from "./controlPlaneUpdates";

/**
 * What the names of the Commands end with, for each way to roll back. `in-turns` goes node by node while the API works, and `in-place`
 * changes all nodes at once, as a part of a restore.
 */
const resourceSuffixes = {
  "in-turns": "kubelet-rollback",
  "in-place": "rollback-in-place",
} as const;

/**
 * Rolls one kubelet after the other back, while the API works. The static pods follow later, in the usual update.
 *
 * @returns the last Command, which is `previous` without such a rollback.
 */
export function rollBackKubelets(cluster: Cluster, previous: remote.Command): remote.Command {
  let last = previous;
  for (const node of nodesWithRollback(cluster, "in-turns")) {
    const turnDependencies = [last, node.secretsInstalled];
    last = cluster.turns.take(node.host, "kubelet-rollback", turnDependencies, (dependsOn) =>
      rollBack(cluster, node, "in-turns", dependsOn),
    );
  }
  return last;
}

/** Rolls the kubelets and the static pods of all nodes back at once and without the API, if a restore comes with a rollback. */
export function rollBackInPlace(cluster: Cluster, etcdReady: Dependencies): remote.Command[] {
  return nodesWithRollback(cluster, "in-place").map((node) =>
    rollBack(cluster, node, "in-place", [...etcdReady, node.secretsInstalled]),
  );
}

/** Returns all control plane nodes if this run rolls back in this mode, and otherwise those that keep the step of an ended rollback. */
function nodesWithRollback(
  { state, spec, controlPlanes }: Cluster,
  mode: RollbackMode,
): readonly ControlPlaneWithSecrets[] {
  if (spec.kubernetes.rollback === undefined) return [];
  if (rollbackMode(state, spec) === mode) return controlPlanes;
  return controlPlanes.filter(({ host }) => state.has(`${host.name}-${resourceSuffixes[mode]}`));
}

/** A rollback is a mode of the step `update-control-plane`. Users' states have that name and the parameter ROLLBACK, so both stay. */
function rollBack(
  cluster: Cluster,
  node: ControlPlaneWithSecrets,
  mode: RollbackMode,
  dependsOn: Dependencies,
): remote.Command {
  const { state, spec, beforeJoins, restoreId } = cluster;
  return runStep(node.host, "update-control-plane", {
    resource: resourceSuffixes[mode],
    parameters: { ...updateInputsOf(cluster, node).parameters, ROLLBACK: mode },
    parent: beforeJoins,
    runsAgainFor: { RESTORED: restoreId },
    dependsOn,
    // The step of an ended rollback ignores its new inputs, and so does not run.
    options: onlyIfDue(rollbackMode(state, spec) === mode),
  });
}
