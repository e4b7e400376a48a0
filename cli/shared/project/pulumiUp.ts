// Runs `pulumi up` in the user's terminal, for the commands that edit the stack file.
import { spawn } from "node:child_process";
import { hostname } from "node:os";

import { hasProcessEnded, holderVariable } from "../../../components/lock/holder";
import { note } from "../terminal/print";
import { endingSignals } from "../terminal/signals";
import { runPulumi } from "./pulumi";

/**
 * Runs `pulumi up` without a question. A lock of Pulumi's that a killed run has left on this machine is lifted.
 *
 * @param stackFlags Pulumi's options that choose the stack.
 * @param holder the name under which this command holds the cluster's lock. The run gets that name, and so shares the lock.
 * @param flags further options of `pulumi up`.
 * @returns whether the run has succeeded, and was not interrupted.
 */
export async function pulumiUp(
  stackFlags: readonly string[],
  holder: string,
  flags: readonly string[] = [],
): Promise<boolean> {
  const args = ["up", "--yes", "--skip-preview", ...stackFlags, ...flags];
  const { hasSucceeded, stderr } = await runAttached(args, holder);
  if (hasSucceeded || !isLockedByDeadRuns(stderr)) return hasSucceeded;
  note("that run of Pulumi has ended, so its lock is lifted");
  await runPulumi(["cancel", "--yes", ...stackFlags]);
  return (await runAttached(args, holder)).hasSucceeded;
}

/** Whether Pulumi has named locks, and all belong to processes of this machine that have ended. */
export function isLockedByDeadRuns(stderr: string): boolean {
  const locks = [...stderr.matchAll(/created by .*@(\S+) \(pid (\d+)\)/g)];
  return (
    locks.length > 0 &&
    locks.every(([, host, id]) => host === hostname() && hasProcessEnded(Number(id)))
  );
}

/** After a signal, this waits for Pulumi, which finishes its running steps and saves the state. */
async function runAttached(
  args: readonly string[],
  holder: string,
): Promise<{ hasSucceeded: boolean; stderr: string }> {
  const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true", [holderVariable]: holder };
  const child = spawn("pulumi", args, { env, stdio: ["inherit", "inherit", "pipe"] });
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr += text;
    process.stderr.write(text);
  });
  let isInterrupted = false;
  const interrupt = (signal: NodeJS.Signals): void => {
    // Pulumi must get only one SIGINT, because a second would end it at once. The terminal sends Ctrl-C (SIGINT) to Pulumi itself.
    // Any other signal is passed on as SIGINT, unless Pulumi has been interrupted already.
    if (signal !== "SIGINT" && !isInterrupted) child.kill("SIGINT");
    isInterrupted = true;
  };
  // This process's usual listeners for SIGINT, SIGTERM and SIGHUP would end it at once. They are removed until Pulumi has ended.
  const previousListeners = endingSignals.map(
    (signal) => [signal, process.rawListeners(signal)] as const,
  );
  for (const signal of endingSignals) process.removeAllListeners(signal).on(signal, interrupt);
  try {
    const code = await new Promise((resolve, reject) => {
      child.once("error", reject).once("close", resolve);
    });
    return { hasSucceeded: code === 0 && !isInterrupted, stderr };
  } finally {
    for (const [signal, listeners] of previousListeners) {
      process.off(signal, interrupt);
      for (const listener of listeners) process.on(signal, listener as () => void);
    }
  }
}
