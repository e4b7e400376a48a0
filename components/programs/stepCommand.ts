import type { Role } from "../../config/facts/topology";
import { steps, writtenValues, type Step, type Values } from "../steps/steps";
import { assignments, shellQuote } from "../text/assignments";
import { formatGuard, programOf, scriptsPath } from "./bundle";
import { markBeginning } from "./ownOutput";

/** How long a step may run before it is ended on its host, in seconds. */
export function timeLimit(step: Step): number {
  if (steps[step].program === "stream") return 7 * 24 * 3600;
  return steps[step].isLong ? 3600 : 900;
}

/**
 * What a command for a step begins with. `timeout` ends a step that takes too long: the engine's own timeouts do not reach a command
 * that runs.
 */
export function asRoot(step: Step, user: string): string {
  const sudo = user === "root" ? "" : "sudo -n ";
  return `${sudo}timeout -k 30 ${timeLimit(step)}`;
}

/** The beginning of a step's standard input: its values as shell assignments. */
export function stepInput(step: Step, values: object): string {
  return assignments(writtenValues(step, values));
}

/** The command that runs an installed step on a host. */
export function installedStep(step: Step, user: string): string {
  return `${asRoot(step, user)} ${scriptsPath}/run ${step}`;
}

/** The command that runs a step whose program follows its parameters on standard input. */
export function standardInputStep(step: Step, user: string): string {
  return `${asRoot(step, user)} bash -s`;
}

/**
 * The command and the standard input that run a step outside Pulumi. A step that has a program brings it, and so works with the scripts
 * of any release. `ownOutput` finds what the step has printed, unless `isMarked` is false, as for output that the user reads.
 */
export function stepCall<S extends Step>(
  host: { readonly name: string; readonly user: string },
  step: S,
  values: Values<S>,
  { isMarked = true } = {},
): { readonly command: string; readonly input: string } {
  const { program } = steps[step];
  const parameters = stepInput(step, { ...values, HOST_NAME: host.name });
  // `run` evaluates its input, so the guard works with the scripts of any release.
  if (program === undefined)
    return { command: installedStep(step, host.user), input: parameters + formatGuard() };
  // In other locales, bash is slow with long texts.
  const locale = program === "role" ? "LC_ALL=C\n" : "";
  const text = programOf(step, (values as { ROLE?: Role }).ROLE);
  return {
    command: standardInputStep(step, host.user),
    input: (isMarked ? markBeginning : "") + locale + parameters + text,
  };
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
  return `{ ${standardInputStep("preflight", user)}; code=$?; ${explain}; exit $code; }\n`;
}
