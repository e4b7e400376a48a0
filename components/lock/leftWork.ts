// A step continues on its host when the command that started it is killed. So the cluster's lock may be free while hosts still run steps
// or reboot. The next holder of the lock therefore asks all hosts whether they are still "busy" with such left-over work.
import { setTimeout as pause } from "node:timers/promises";

import { failureText } from "../../config/common/failure";
import { withSafeCharacters } from "./holder";
import type { LockHost } from "./lockHosts";

/** Where the lock reports progress and warnings. */
export interface LockReporter {
  readonly say: (line: string) => void;
  /** Receives a problem, with its fix on a second line. */
  readonly warn: (text: string) => void;
}

/** What {@link awaitLeftWork} needs. */
export interface LeftWorkOptions extends LockReporter {
  /** The command that now has the lock. If its own earlier call has left a host out of service, it resumes there, and needs no warning. */
  readonly operation: string;
  /** Describes the previous, unfinished operation, for messages. */
  readonly former: string;
  /** How long hosts may stay busy, and the pause between two questions, in milliseconds. */
  readonly patience: { readonly limit: number; readonly pause: number };
}

/**
 * Waits until no host is busy with the previous operation.
 *
 * A host that the operation has left out of service only causes a warning, because the caller may be about to repair it. Going on is safe:
 * before a step restarts a part of the API, it checks for itself that the other parts serve.
 *
 * @param ask asks one host. The answer is a list of lines, each split into its fields.
 * @returns the hosts that are still busy when the time is over.
 */
export async function awaitLeftWork(
  hosts: readonly LockHost[],
  ask: (host: LockHost) => ReturnType<LockHost["ask"]>,
  { operation, former, patience, say, warn }: LeftWorkOptions,
): Promise<readonly string[]> {
  // This maps a host's name to the command that has left the host out of service.
  const outOfService = new Map<string, string>();
  const busy = new Set<string>();
  const poll = async (host: LockHost): Promise<void> => {
    // A host that does not answer keeps its last state. If it was busy, it may be rebooting, so the wait goes on. A host that has never
    // answered is not awaited: it may be dead, and the caller may be its repair.
    const lines = await ask(host).catch(() => undefined);
    if (lines === undefined) return;
    // The host prints `busy` while it still works, and `out HOST COMMAND` for each host that a command has left out of service.
    if (lines.some(([word]) => word === "busy")) busy.add(host.name);
    else busy.delete(host.name);
    for (const [word, name = "", command = ""] of lines) {
      if (word === "out" && command !== operation)
        outOfService.set(withSafeCharacters(name), withSafeCharacters(command));
    }
  };
  const deadline = Date.now() + patience.limit;
  await Promise.all(hosts.map(poll));
  if (busy.size > 0) say(`waiting for ${[...busy].join(", ")}, still at work for ${former}`);
  while (busy.size > 0 && Date.now() < deadline) {
    await pause(patience.pause);
    await Promise.all(hosts.filter(({ name }) => busy.has(name)).map(poll));
  }
  for (const [name, command] of outOfService) {
    const problem = `${name} is still out of service, because \`${command}\` has not finished there`;
    warn(failureText(problem, `run \`${command}\` again afterwards`));
  }
  return [...busy];
}
