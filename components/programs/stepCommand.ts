// Builds the SSH command and the standard input that run a step on a host, such as `sudo -n timeout -k 30 900 …/scripts/run join`
// with the parameters as shell assignments. Both the Command resources of `pulumi up` and the CLI use these functions.
// The field `program` in a step's definition says how its script reaches the host. Without that field, the step runs from the scripts that
// are installed there. With it, the step's program, which is its script with the functions that it uses, is sent on standard input.
import { steps, writtenValues, type Step, type Values } from "../steps/steps";
import { assignments, shellQuote } from "../text/assignments";
import { formatGuard, programOf, scriptsPath } from "./bundle";
import { markBeginning } from "./ownOutput";

/** How long a step may run before it is ended on its host, in seconds. */
export function timeLimit(step: Step): number {
  // A step with `program: "stream"` transfers data of any size, and gets a week.
  if (steps[step].program === "stream") return 7 * 24 * 3600;
  return steps[step].isLong ? 3600 : 900;
}

/**
 * Returns the words with which a step's command begins. `timeout` ends a step that takes too long, because Pulumi's own timeouts do not
 * reach a command that is running.
 */
export function asRoot(step: Step, user: string): string {
  const sudo = user === "root" ? "" : "sudo -n ";
  // `sudo -n` never asks for a password. `-k 30` kills a step that is still there 30 seconds after it was told to end.
  return `${sudo}timeout -k 30 ${timeLimit(step)}`;
}

/** Returns the beginning of a step's standard input: its parameters as shell assignments. */
export function stepInput(step: Step, values: object): string {
  return assignments(writtenValues(step, values));
}

/** Returns the command that runs a step from the scripts that are installed on the host. */
export function installedStep(step: Step, user: string): string {
  return `${asRoot(step, user)} ${scriptsPath}/run ${step}`;
}

/** Returns the command that runs a step whose program follows its parameters on standard input. */
export function standardInputStep(step: Step, user: string): string {
  return `${asRoot(step, user)} bash -s`;
}

/**
 * Returns the command and the standard input that run a step outside Pulumi. If the step's definition has `program`, its script is sent on
 * standard input, and so works whichever release of kubeadm-ha has prepared the host.
 *
 * Such a script marks the beginning of its output with a line of white space. `ownOutput` cuts off what the login shell has printed before
 * that line. With `isMarked: false` the line is left out, for output that goes straight to the user.
 */
export function stepCall<S extends Step>(
  host: { readonly name: string; readonly user: string },
  step: S,
  values: Values<S>,
  { isMarked = true } = {},
): { readonly command: string; readonly input: string } {
  const { program } = steps[step];
  const parameters = stepInput(step, { ...values, HOST_NAME: host.name });
  // `formatGuard` is a line of bash that refuses a host which a later release has prepared. It can be appended to the parameters, because
  // in every release the installed script `run` evaluates its whole input as bash code.
  if (program === undefined)
    return { command: installedStep(step, host.user), input: parameters + formatGuard() };
  // Bash is slow with a long text, except in the locale C.
  const locale = program === "command" ? "LC_ALL=C\n" : "";
  return {
    command: standardInputStep(step, host.user),
    input: (isMarked ? markBeginning : "") + locale + parameters + programOf(step),
  };
}

/**
 * Returns the first line of a preflight's standard input. The line starts sudo, and prints advice if sudo refuses. The login user's bash
 * reads only this line, and the bash that sudo starts reads the rest of the input. The line is not sent as the SSH command, because the
 * message of a failure shows that command's whole text.
 */
export function withSudo(host: string, user: string): string {
  const hint = [
    `${host}: preflight: user ${user} cannot use sudo without a password; nothing was changed`,
    `  fix: on ${host}, as root: apt-get install sudo; echo '${user} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/kubeadm-ha`,
    "  (kubeadm-ha/SECURITY.md has a narrower rule)",
  ].join("\n");
  // The exit code 1 means that sudo has refused, and 127 that there is no sudo.
  const explain = `case $code in 1 | 127) printf '%s\\n' ${shellQuote(hint)} >&2 ;; esac`;
  return `{ ${standardInputStep("preflight", user)}; code=$?; ${explain}; exit $code; }\n`;
}
