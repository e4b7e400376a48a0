import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from "node:child_process";

import { Failure } from "../../../config/common/failure";
import { note, write } from "../terminal/print";

/** How a run of `ssh` has ended. 255 is its own status for a failed connection. */
export interface SshResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** An `ssh` that runs. Its owner reads the standard output, and ends the standard input. */
export interface RunningSsh {
  readonly child: ChildProcessWithoutNullStreams;
  /** Rejects with a Failure if `ssh` cannot be started. */
  readonly ended: Promise<Omit<SshResult, "stdout">>;
}

/** Starts `ssh`. What a step says that it is waiting for goes to this process's standard error at once. */
export function startSsh(args: readonly string[]): RunningSsh {
  const child = spawn("ssh", args);
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    // `ssh` ends its own lines with a carriage return.
    const lines = (stderr + text).replaceAll("\r\n", "\n");
    stderr = lines.replaceAll(/^waiting for .*\n/gm, (line) => {
      note(line.trimEnd());
      return "";
    });
  });
  // A host that refuses the login does not read its input.
  child.stdin.on("error", () => undefined);
  const ended: RunningSsh["ended"] = new Promise((resolve, reject) => {
    child.on("error", (error) => reject(new Failure(`ssh cannot be started: ${error.message}`)));
    child.on("close", (code) => resolve({ code: code ?? 128, stderr }));
  });
  return { child, ended };
}

/**
 * Runs `ssh` with a standard input: see {@link startSsh}.
 *
 * @param timeLimit ends it, with the status 255.
 * @throws Failure if it cannot be started.
 */
export function runSsh(
  args: readonly string[],
  input: string,
  timeLimit?: AbortSignal,
): Promise<SshResult> {
  return new Promise((resolve, reject) => {
    const { child, ended } = startSsh(args);
    let stdout = "";
    const begin = performance.now();
    timeLimit?.addEventListener("abort", () => {
      child.kill();
      const seconds = Math.round((performance.now() - begin) / 1000);
      // "close" may come later: ssh's connection to a jump host keeps the outputs open.
      resolve({ code: 255, stdout, stderr: `no answer within ${seconds} s` });
    });
    child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
    child.stdin.end(input);
    ended.then((result) => resolve({ ...result, stdout }), reject);
  });
}

/** Runs `ssh` for at most ten seconds, and lets nothing else happen in this process meanwhile. Its result is ignored. */
export function runSshBlocking(args: readonly string[], input: string): void {
  spawnSync("ssh", args, { input, stdio: ["pipe", "ignore", "ignore"], timeout: 10_000 });
}

/**
 * Runs `ssh` with this process's outputs. It ends with this process at the latest.
 *
 * @param input the beginning of a standard input that stays open. Default: this process's standard input. With an input, the output is a
 * log and no session, so it loses its control characters.
 * @returns its exit status.
 * @throws Failure if it cannot be started.
 */
export function attachSsh(args: readonly string[], input?: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const mode = input === undefined ? "inherit" : "pipe";
    const child = spawn("ssh", args, { stdio: [mode, mode, "inherit"] });
    child.stdout?.setEncoding("utf8").on("data", write);
    // The host stops when nobody reads any more, as after `| head`.
    process.stdout.once("error", () => child.stdout?.destroy());
    process.once("exit", () => child.kill());
    child.stdin?.on("error", () => undefined).write(input);
    child.on("error", (error) => reject(new Failure(`ssh cannot be started: ${error.message}`)));
    child.on("close", (code) => resolve(code ?? 255));
  });
}
