import type { remote } from "@pulumi/command";

import { firstControlPlaneOf } from "../../../config/facts/topology";
import { onlyIfDue, runStep } from "../../engine/command";
import { rollbackCheckParameters } from "../../render/kubernetes/rollbackCheck";
import { rollbackMode } from "../../state/rollbackProgress";
import type { Machine } from "./machine";

/**
 * Registers the step that asks the running cluster what a rollback to the previous minor version of Kubernetes would lose. It runs before
 * any host is prepared. Every run of the rollback asks again, because objects may have been created in between. When the rollback has
 * ended, the step stays in the state without running.
 *
 * @returns `undefined` without a rollback, and for all hosts but the first control plane node.
 */
export function checkRollback(machine: Machine): remote.Command | undefined {
  const { state, config } = machine.args;
  const { spec } = config;
  const isFirstControlPlane = machine.name === firstControlPlaneOf(spec).name;
  if (!spec.kubernetes.rollback || !isFirstControlPlane) return undefined;
  // A rollback as a part of a restore is not checked.
  const isDue = rollbackMode(state, spec) === "in-turns";
  // Pulumi only repeats a step whose inputs have changed, so each run passes the previous run's ATTEMPT plus one. After the rollback,
  // `onlyIfDue` makes Pulumi ignore that change.
  const lastAttempt = state.registered(`${machine.name}-rollback-check`)?.ATTEMPT;
  if (!isDue && lastAttempt === undefined) return undefined;
  return runStep(machine, "check-rollback", {
    parameters: rollbackCheckParameters(state, spec),
    parent: machine,
    dependsOn: [machine.preflight],
    publicOutput: true,
    runsAgainFor: { ATTEMPT: String(Number(lastAttempt ?? 0) + 1) },
    options: onlyIfDue(isDue),
  });
}
