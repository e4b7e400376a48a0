// The ways in which commands start the system's `ssh`: collecting its output, streaming, blocking, or attached to the terminal.
import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from "node:child_process";

import { Failure } from "../../../config/common/failure";
import { note, write } from "../terminal/print";

/** How `ssh` has ended. The exit code 255 is ssh's own, and means that the connection has failed. */
export interface SshResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A running `ssh`. The caller must read its standard output, and close its standard input. */
export interface RunningSsh {
  readonly child: ChildProcessWithoutNullStreams;
  /** Rejects with a Failure if `ssh` cannot be started. */
  readonly ended: Promise<Omit<SshResult, "stdout">>;
}

/** Starts `ssh`, and collects its standard error. Lines in which a remote script says `waiting for …` are shown to the user instead. */
export function startSsh(args: readonly string[]): RunningSsh {
  const child = spawn("ssh", args);
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    // `ssh` ends its own lines with a carriage return. The collected text is searched again, because a chunk may end within a line.
    const lines = (stderr + text).replaceAll("\r\n", "\n");
    stderr = lines.replaceAll(/^waiting for .*\n/gm, (line) => {
      note(line.trimEnd());
      return "";
    });
  });
  // Writing fails if `ssh` ends early, as after a refused login. That error is ignored, because the exit code tells the cause.
  child.stdin.on("error", () => undefined);
  const ended: RunningSsh["ended"] = new Promise((resolve, reject) => {
    child.on("error", (error) => reject(new Failure(`ssh cannot be started: ${error.message}`)));
    // There is no exit code if a signal has ended `ssh`. 128 then stands for that failure.
    child.on("close", (code) => resolve({ code: code ?? 128, stderr }));
  });
  return { child, ended };
}

/**
 * Runs `ssh` with this standard input, and collects its output.
 *
 * @param timeLimit kills `ssh` when it fires. The result then has the exit code 255.
 * @throws Failure if `ssh` cannot be started.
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
      // This does not wait for `ended`, which may come much later: ssh's child process for a jump host keeps the outputs open.
      resolve({ code: 255, stdout, stderr: `no answer within ${seconds} s` });
    });
    child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
    child.stdin.end(input);
    ended.then((result) => resolve({ ...result, stdout }), reject);
  });
}

/** Runs `ssh` synchronously, for at most ten seconds, and ignores the result. This is for a listener of `exit`, which cannot await. */
export function runSshBlocking(args: readonly string[], input: string): void {
  spawnSync("ssh", args, { input, stdio: ["pipe", "ignore", "ignore"], timeout: 10_000 });
}

/**
 * Runs `ssh` with its output going to this process's output. `ssh` is killed when this process ends.
 *
 * @param input a text for ssh's standard input, which stays open afterwards. The output is then printed with `write`, which removes
 * control characters. Without `input`, `ssh` gets the terminal itself, and the user has an interactive session.
 * @returns ssh's exit code.
 * @throws Failure if `ssh` cannot be started.
 */
export function attachSsh(args: readonly string[], input?: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const mode = input === undefined ? "inherit" : "pipe";
    const child = spawn("ssh", args, { stdio: [mode, mode, "inherit"] });
    child.stdout?.setEncoding("utf8").on("data", write);
    // Closing the pipe stops the remote command when nobody reads its output any more, as after `| head`.
    process.stdout.once("error", () => child.stdout?.destroy());
    process.once("exit", () => child.kill());
    // As in `startSsh`, a failed write is ignored. Without `input`, the child has no `stdin`, and nothing is written.
    child.stdin?.on("error", () => undefined).write(input);
    child.on("error", (error) => reject(new Failure(`ssh cannot be started: ${error.message}`)));
    child.on("close", (code) => resolve(code ?? 255));
  });
}
