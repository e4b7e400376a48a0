// Runs one of our scripts (a step) as root on a host that is in no stack yet, and so has nothing of kubeadm-ha installed.
import { isBegun, ownOutput } from "../../../components/programs/ownOutput";
import { stepCall } from "../../../components/programs/stepCommand";
import type { Step, Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import type { SshResult } from "../hosts/sshClient";
import { stepFailure } from "../hosts/stepFailure";

/** A login to such a host. */
export interface HostShell {
  /** The host's name in messages. */
  readonly name: string;
  readonly user: string;
  /** Runs a script as the login user. */
  readonly run: (script: string) => Promise<SshResult>;
}

/** Runs a step whose script is sent along on standard input, and returns its output. @throws Failure if sudo or the step fails. */
export async function runAsRoot<S extends Step>(
  shell: HostShell,
  step: S,
  values: Values<S>,
): Promise<string> {
  const { name, user } = shell;
  const { command, input } = stepCall(shell, step, values);
  // The first line replaces the login user's bash with a bash of root, which reads the step from the rest of the same input.
  const result = await shell.run(`exec ${command}\n${input}`);
  // A step first prints a line that marks its beginning. Without that line, sudo has not started the step.
  if (!isBegun(result.stdout)) {
    throw new Failure(`user ${user} cannot use sudo without a password: ${result.stderr.trim()}`, {
      host: name,
      fix: "allow that (kubeadm-ha/SECURITY.md has the rule), or log in as root",
    });
  }
  if (result.code !== 0) throw stepFailure(name, step, result);
  return ownOutput(result.stdout);
}
