import { shellQuote } from "./assignments";
import { scriptsPath } from "./bundle";
import type { Step } from "./steps";

/**
 * How long a step may run before it is ended on its host, in seconds. A preparation downloads packages and images, which a slow
 * connection delays; `reconcile-members`, updates and `begin-maintenance` drain nodes, for as long as the stack file allows; backups
 * and databases may be large; each add-on may wait for its webhook; and a person may follow a log.
 */
export const timeLimit = (step: Step): number =>
  step.startsWith("prepare-") || longSteps.includes(step) ? 3600 : 900;
const longSteps: readonly Step[] = [
  ...(["begin-maintenance", "verify-host", "leave-endpoint"] as const),
  ...(["intermediate-etcd", "update-control-plane", "update-worker"] as const),
  ...(["reconcile-members", "backup", "rehearse-restore", "fetch-snapshot"] as const),
  ...(["restore-etcd", "restore-control-plane", "stop-etcd", "take-over-etcd"] as const),
  ...(["defragment-etcd", "show-logs", "encrypt-secrets", "apply-manifests", "take-over"] as const),
  ...(["stage-conversion", "begin-conversion-turn", "convert-node", "convert-records"] as const),
  ...(["begin-turn", "end-turn", "end-conversion-turn", "inspect-etcd-data"] as const),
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

/**
 * A line in front of a preflight's program: bash reads a line at a time, and sudo's bash the rest. It is on standard input because a failure
 * shows the command's text.
 */
export function withSudo(host: string, user: string): string {
  const hint = [
    `${host}: preflight: user ${user} cannot use sudo without a password; nothing was changed`,
    `  fix: on ${host}, as root: apt-get install sudo; echo '${user} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/kubeadm-ha`,
    "  (kubeadm-ha/SECURITY.md has a narrower rule)",
  ].join("\n");
  // 127: there is no sudo.
  const explain = `case $code in 1 | 127) printf '%s\\n' ${shellQuote(hint)} >&2 ;; esac`;
  return `{ ${asRoot("preflight", user)} bash -s; code=$?; ${explain}; exit $code; }\n`;
}
