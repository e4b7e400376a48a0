// Names the holder of the cluster's lock, so that whoever is refused the lock can tell who has it.
import { randomBytes } from "node:crypto";
import { hostname, userInfo } from "node:os";

/** A command that has the lock passes its holder's name in this environment variable to the Pulumi runs that it starts. */
export const holderVariable = "KUBEADM_HA_LOCK_HOLDER";

/**
 * Builds a unique name for a holder, such as `kubeadm-ha drill by ada@laptop (process 4711, 5f3a09c2)`. In a CI pipeline, the job's URL
 * replaces the user.
 */
export function newHolder(operation: string, env: NodeJS.ProcessEnv = process.env): string {
  const { CI_JOB_URL, GITHUB_SERVER_URL, GITHUB_REPOSITORY, GITHUB_RUN_ID } = env;
  const gitHubRunUrl =
    GITHUB_RUN_ID && `${GITHUB_SERVER_URL}/${GITHUB_REPOSITORY}/actions/runs/${GITHUB_RUN_ID}`;
  const user = env["USER"] || userName();
  const who = CI_JOB_URL || gitHubRunUrl || `${user}@${hostname()}`;
  return withSafeCharacters(
    `${operation} by ${who} (process ${process.pid}, ${randomBytes(4).toString("hex")})`,
  );
}

/** Whether a holder was a process of this machine that no longer exists. Its lock stays until it expires. */
export function hasEndedHere(holder: string): boolean {
  const [, machine, pid] = /@(\S+) \(process (\d+), \w+\)$/.exec(holder) ?? [];
  return machine === withSafeCharacters(hostname()) && hasProcessEnded(Number(pid));
}

/** Whether this machine has no process with that id. */
export function hasProcessEnded(id: number): boolean {
  try {
    return !process.kill(id, 0);
  } catch (error) {
    // EPERM stands for another user's process.
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}

/** Returns the user's name. `userInfo` throws for a user id without a name, as a container may have. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return "somebody";
  }
}

/** Replaces each character that would need quoting in JSON, or that a terminal might act on. */
export function withSafeCharacters(text: string): string {
  return text.replaceAll(/[^\w .,:/@()+-]/g, "_");
}

/** The operation that has the cluster's lock. */
export interface HeldLock {
  /** See {@link newHolder}. */
  readonly holder: string;
  /** When the holder took the lock, in ISO 8601. */
  readonly since: string;
}

/** Says who has the lock since when. */
export function holderText({ holder, since }: HeldLock): string {
  return `${withSafeCharacters(holder)}, since ${withSafeCharacters(since).slice(0, 19).replace("T", " ")} UTC`;
}
