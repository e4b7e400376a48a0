import { Failure } from "../terminal/failure";
import { groupsOf } from "./stackHosts";

/**
 * Does some work for all hosts, several at a time.
 *
 * @throws Failure with the messages of all hosts for which it has failed.
 */
export async function forAll<T, R>(
  hosts: readonly T[],
  work: (host: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const messages = new Set<string>();
  for (const group of groupsOf(hosts)) {
    for (const result of await Promise.allSettled(group.map(work))) {
      if (result.status === "fulfilled") results.push(result.value);
      else if (result.reason instanceof Failure) messages.add(result.reason.message);
      else throw result.reason;
    }
  }
  if (messages.size > 0) throw new Failure([...messages].join("\n"));
  return results;
}

/** Runs something for as many hosts at once as can be logged in to. @returns the results, in the order of the hosts. */
export async function inGroups<T, R>(
  items: readonly T[],
  run: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (const group of groupsOf(items)) results.push(...(await Promise.all(group.map(run))));
  return results;
}
