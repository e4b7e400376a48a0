// Carries out `kubeadm-ha upgrade`: for each version on the way, it writes that version into the stack file, and runs `pulumi up`.
import { spawn } from "node:child_process";

import { holderVariable } from "../../../components/lock/holder";
import { Failure } from "../../../config/common/failure";
import { endingSignals } from "../../shared/terminal/signals";
import type { VersionInFile } from "./versionInFile";

/** What an upgrade through several versions needs. */
export interface Runs {
  /** The versions of Kubernetes, in the order in which they are installed. */
  readonly versions: readonly string[];
  /** Writes a version into the stack file. */
  readonly file: Pick<VersionInFile, "set">;
  /** Runs `pulumi up`. @returns whether it has succeeded, and was not interrupted. */
  readonly up: () => Promise<boolean>;
  readonly print: (text: string) => void;
}

/** Upgrades to one version after the other. @throws Failure at the first run that fails. The stack file keeps that run's version. */
export async function upgradeThroughVersions({ versions, file, up, print }: Runs): Promise<void> {
  for (const [i, version] of versions.entries()) {
    file.set(version);
    print(`\nRun ${i + 1} of ${versions.length}: Kubernetes ${version}\n`);
    if (await up()) continue;
    throw new Failure(
      `the run for Kubernetes ${version} has not finished; the stack file has that version`,
      "correct what Pulumi has reported above, if anything, and run this command again; it continues with that run",
    );
  }
}

/**
 * Runs `pulumi up` with this process's terminal. After a signal it waits for Pulumi, which finishes its running steps and saves the state.
 *
 * @param options Pulumi's options that choose the stack.
 * @param holder the name under which this command holds the cluster's lock. The run gets that name, and so shares the lock.
 * @returns whether the run has succeeded, and was not interrupted.
 */
export async function pulumiUp(options: readonly string[], holder: string): Promise<boolean> {
  const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true", [holderVariable]: holder };
  const args = ["up", "--yes", "--skip-preview", ...options];
  const child = spawn("pulumi", args, { env, stdio: "inherit" });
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
    return code === 0 && !isInterrupted;
  } finally {
    for (const [signal, listeners] of previousListeners) {
      process.off(signal, interrupt);
      for (const listener of listeners) process.on(signal, listener as () => void);
    }
  }
}
