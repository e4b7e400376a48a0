// Takes the control plane nodes back to the previous minor version of Kubernetes (docs/develop/design.md#rollbacks).
//
// After a rollback has ended, its steps stay in Pulumi's state for as long as the stack file has the section `rollback`. They do not run
// again. So these functions also register Commands in a run that rolls nothing back.
import type { remote } from "@pulumi/command";

import { onlyIfDue, runStep, type Dependencies } from "../../engine/command";
import { rollbackMode, type RollbackMode } from "../../state/rollbackProgress";
import type { Cluster, ControlPlaneWithSecrets } from "./cluster";
import { updateInputsOf } from "./controlPlaneUpdates";

/**
 * The end of a Command's name in each mode, as in `cp1-kubelet-rollback`. Existing stacks have these suffixes in their states, so they
 * cannot change.
 */
const resourceSuffixes = {
  "in-turns": "kubelet-rollback",
  "in-place": "rollback-in-place",
} as const;

/**
 * Rolls the kubelets back one node after the other, while the API works. The static pods follow later, in the step `update`.
 *
 * @param previous the Command that the first node waits for.
 * @returns the last Command; `previous` if there is no rollback in turns.
 */
export function registerKubeletRollbackIfAny(
  cluster: Cluster,
  previous: remote.Command,
): remote.Command {
  let last = previous;
  for (const node of nodesWithRollback(cluster, "in-turns")) {
    // A node's turn waits for the node before it, and for the step that puts the cluster's keys on its host.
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

/** Registers one node's rollback. It is the step `update-control-plane` with the extra parameter ROLLBACK. */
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
    options: onlyIfDue(rollbackMode(state, spec) === mode),
  });
}
