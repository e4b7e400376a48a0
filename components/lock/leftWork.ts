// A step continues on its host when its caller is killed, so a free lock does not mean that the cluster is at rest. The next holder of
// the lock therefore asks all hosts whether they are still busy.
import { setTimeout as pause } from "node:timers/promises";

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
  /** The command that now has the lock. It gets no warning about hosts that it took out of service itself, because it will return them. */
  readonly operation: string;
  /** A description of the operation that has not finished. */
  readonly former: string;
  /** How long hosts may stay busy, and the pause between two questions, in milliseconds. */
  readonly patience: { readonly limit: number; readonly pause: number };
}

/**
 * Waits until no host works for an operation that has not finished, and warns of hosts that are still out of service. Such hosts do not
 * stop the caller, which may be their repair. Each step that restarts a part of the API checks for itself that the other parts serve.
 *
 * @returns the hosts that are still busy when the time is over.
 */
export async function awaitLeftWork(
  hosts: readonly LockHost[],
  ask: (host: LockHost) => ReturnType<LockHost["ask"]>,
  { operation, former, patience, say, warn }: LeftWorkOptions,
): Promise<readonly string[]> {
  const outOfService = new Map<string, string>();
  const busy = new Set<string>();
  const poll = async (host: LockHost): Promise<void> => {
    // A host that does not answer keeps its last state. If it was busy, it is rebooting, and stays busy. If it has never answered, it may
    // be dead, and must not delay its own repair.
    const lines = await ask(host).catch(() => undefined);
    if (lines === undefined) return;
    // The host prints `busy` while it still works, and `out HOST COMMAND` for each host that a command has left out of service.
    if (lines.some(([word]) => word === "busy")) busy.add(host.name);
    else busy.delete(host.name);
    for (const [word, name = "", by = ""] of lines) {
      if (word === "out" && by !== operation)
        outOfService.set(withSafeCharacters(name), withSafeCharacters(by));
    }
  };
  const deadline = Date.now() + patience.limit;
  await Promise.all(hosts.map(poll));
  if (busy.size > 0) say(`waiting for ${[...busy].join(", ")}, still at work for ${former}`);
  while (busy.size > 0 && Date.now() < deadline) {
    await pause(patience.pause);
    await Promise.all(hosts.filter(({ name }) => busy.has(name)).map(poll));
  }
  for (const [name, by] of outOfService) {
    warn(
      `${name} is still out of service, because \`${by}\` has not finished there\n  fix: run \`${by}\` again afterwards`,
    );
  }
  return [...busy];
}
