import { asRoot } from "../../../components/programs/stepCommand";
import type { Step } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import type { SshResult } from "../hosts/sshClient";
import { Failure } from "../terminal/failure";

/** What root's shell prints first. Before it stands what the login shell has printed; without it, sudo has refused. */
const beginning = "kubeadm-ha:root";

/** A host that is in no stack yet. */
export interface Shell {
  /** The host's name in messages. */
  readonly name: string;
  readonly user: string;
  /** Runs a script as that user. */
  readonly run: (script: string) => Promise<SshResult>;
}

/** Runs a step that brings its own program, as root. @returns what it has printed. @throws Failure */
export async function runAsRoot(
  { name, user, run }: Shell,
  step: Step,
  parameters: object,
  program: string,
): Promise<string> {
  // The login user's bash reads the first line, and root's the rest.
  const { code, stdout, stderr } = await run(
    `exec ${asRoot(step, user)} bash -s\necho ${beginning}\n` +
      assignments({ HOST_NAME: name, ...parameters }) +
      program,
  );
  const start = stdout.indexOf(`${beginning}\n`);
  if (start < 0) {
    throw new Failure(
      `${name}: user ${user} cannot use sudo without a password: ${stderr.trim()}\n  fix: allow that (kubeadm-ha/SECURITY.md has the rule), or log in as root`,
    );
  }
  if (code === 0) return stdout.slice(start + beginning.length + 1);
  const message = stderr.trim() || `${step} ended with ${code}`;
  throw new Failure(message.includes(`${name}: `) ? message : `${name}: ${message}`);
}
