// Lets commands work on many hosts in parallel, with a limit on the number of SSH logins at a time.
import { asFailure, Failure, joinFailures } from "../../../config/common/failure";

/** How many hosts are asked at the same time: a jump host accepts about ten logins at once. */
export const loginsAtOnce = 8;

/** Limits how many tasks run at once. A task starts as soon as a slot is free, so a slow task delays no other. */
export class Pool {
  private readonly waiting: (() => void)[] = [];

  constructor(private freeSlots = loginsAtOnce) {}

  async run<R>(work: () => Promise<R>): Promise<R> {
    if (this.freeSlots > 0) this.freeSlots -= 1;
    else await new Promise<void>((begin) => this.waiting.push(begin));
    try {
      return await work();
    } finally {
      // The slot goes directly to the task that has waited longest, and only becomes free if no task waits.
      const beginNext = this.waiting.shift();
      if (beginNext === undefined) this.freeSlots += 1;
      else beginNext();
    }
  }
}

/**
 * Runs `work` for each host in a pool, and returns the results in the order of the hosts. The first error rejects the result at once. Work
 * that has begun goes on, but no further host starts.
 */
export function inPool<T, R>(
  hosts: readonly T[],
  work: (host: T) => Promise<R>,
  pool = new Pool(),
): Promise<R[]> {
  const stop = new AbortController();
  const workUnlessStopped = async (host: T): Promise<R> => {
    stop.signal.throwIfAborted();
    try {
      return await work(host);
    } catch (error) {
      stop.abort(error);
      throw error;
    }
  };
  return Promise.all(hosts.map((host) => pool.run(() => workUnlessStopped(host))));
}

/**
 * Works like {@link inPool}, but continues after a Failure.
 *
 * @throws Failure with the messages of all hosts that have failed.
 */
export async function forAllHosts<T, R>(
  hosts: readonly T[],
  work: (host: T) => Promise<R>,
): Promise<R[]> {
  const results = await inPool(hosts, (host) => work(host).catch(asFailure));
  const failures = results.filter((result) => result instanceof Failure);
  if (failures.length === 0) return results as R[];
  // Equal messages are shown only once.
  const failuresByMessage = new Map(failures.map((failure) => [failure.message, failure]));
  throw joinFailures([...failuresByMessage.values()]);
}
