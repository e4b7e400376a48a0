// A step continues on its host when its caller is killed, so a free lock does not mean that the cluster is at rest.
import { setTimeout as pause } from "node:timers/promises";

import { plain } from "./holder";
import type { LockHost } from "./lockHosts";

/** Whom the lock tells what it waits for, and what it finds. */
export interface Listener {
  readonly say: (line: string) => void;
  /** Gets a problem, and a second line with its fix. */
  readonly warn: (text: string) => void;
}

/** What {@link awaitLeftWork} needs. */
export interface Look extends Listener {
  /** The command that looks. It returns the hosts of its own earlier calls to service. */
  readonly operation: string;
  /** The operation that has not finished, in words. */
  readonly former: string;
  /** How long hosts may stay busy, and the pause between two questions, in milliseconds. */
  readonly patience: { readonly limit: number; readonly pause: number };
}

/**
 * Waits until no host works for an operation that has not finished, and names the hosts that are still out of service. These stop
 * nothing, because the caller may be their repair; each step that restarts a part of the API checks that the others serve.
 *
 * @returns the hosts that are still busy when the time is over.
 */
export async function awaitLeftWork(
  hosts: readonly LockHost[],
  ask: (host: LockHost) => ReturnType<LockHost["ask"]>,
  { operation, former, patience, say, warn }: Look,
): Promise<readonly string[]> {
  const outOfService = new Map<string, string>();
  const busy = new Set<string>();
  const poll = async (host: LockHost): Promise<void> => {
    // A host that falls silent while it is busy is rebooting. One that is silent from the start may be dead, and must not delay its repair.
    const lines = await ask(host).catch(() => undefined);
    if (lines === undefined) return;
    if (lines.some(([word]) => word === "busy")) busy.add(host.name);
    else busy.delete(host.name);
    for (const [word, name = "", by = ""] of lines) {
      if (word === "out" && by !== operation) outOfService.set(plain(name), plain(by));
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
