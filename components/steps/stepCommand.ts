import { scriptsPath } from "./bundle";
import type { Step } from "./steps";

/**
 * How long a step may run before it is ended on its host, in seconds. A preparation downloads packages and images, which a slow
 * connection delays; `reconcile-members`, updates and `begin-maintenance` drain nodes, for as long as the stack file allows; backups
 * may be large.
 */
const timeLimit = (step: Step): number =>
  step.startsWith("prepare-") || longSteps.includes(step) ? 3600 : 900;
const longSteps: readonly Step[] = [
  ...(["update-control-plane", "update-worker"] as const),
  ...(["begin-maintenance", "verify-host"] as const),
  ...(["reconcile-members", "backup", "rehearse-restore", "fetch-snapshot"] as const),
  ...(["restore-etcd", "restore-control-plane", "stop-etcd"] as const),
];

/**
 * What a command for a step begins with. `timeout` ends a step that takes too long: the engine's own timeouts do not reach a command
 * that runs.
 */
export function asRoot(step: Step, user: string): string {
  const sudo = user === "root" ? "" : "sudo -n ";
  return `${sudo}timeout -k 30 ${timeLimit(step)}`;
}

/** The command that runs an installed step on a host. Its parameters are standard input: see `assignments`. */
export function installedStep(step: Step, user: string): string {
  return `${asRoot(step, user)} ${scriptsPath}/run ${step}`;
}
