// Runs a command on a host with this machine's `ssh`. A run uses that for data that must not be a resource's input, and so get into the state.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { buffer, text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";

import { Failure } from "../../config/common/failure";
import { ownBytes } from "../programs/ownOutput";
import { printableLine } from "../text/printable";
import { sshClientFault } from "./clientFault";
import type { StackAccess } from "./stackAccess";

/** What it takes to run commands on a stack's hosts. */
export interface SshHosts extends Pick<StackAccess, "arguments"> {
  userOf(host: string): string;
}

/** A remote command, and its standard input. */
export interface SshCall {
  readonly command: string;
  readonly input: string | AsyncIterable<string | Buffer>;
  /** Ends the command, which then fails. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Yields what a command prints after `markBeginning`.
 *
 * @throws Failure if the command fails.
 */
export async function* bytesOverSsh(
  hosts: SshHosts,
  host: string,
  { command, input, signal }: SshCall,
): AsyncGenerator<Buffer> {
  const child = spawn("ssh", [...hosts.arguments(host), command], { signal });
  const succeeded = once(child, "close").then(
    ([code]) => code === 0,
    () => false,
  );
  const errors = text(child.stderr).catch(() => "");
  const inputError = pipeline(typeof input === "string" ? [input] : input, child.stdin).catch(
    (error: unknown) => error,
  );
  try {
    yield* ownBytes(child.stdout);
    const hasSucceeded = await succeeded;
    // The input may come from another host, whose failure is the cause. Other errors of the input only mean that `ssh` has ended early.
    const cause = await inputError;
    if (cause instanceof Failure) throw cause;
    if (!hasSucceeded) throw failureOf(host, await errors);
  } finally {
    child.kill();
  }
}

/** Like {@link bytesOverSsh}, for a command that prints text. */
export async function textOverSsh(...args: Parameters<typeof bytesOverSsh>): Promise<string> {
  return (await buffer(bytesOverSsh(...args))).toString();
}

/** A step's errors end with their own fix. */
function failureOf(host: string, errors: string): Failure {
  const fault = sshClientFault();
  if (fault) return new Failure(fault.problem, fault.fix);
  const [problem = "", fix = `see that \`kubeadm-ha ssh ${host}\` works`] = errors
    .split("\n  fix: ")
    .map((part) => printableLine(part.trim().replace(/\s*\n\s*/g, " ")));
  return new Failure(problem || `${host} does not answer`, fix);
}
