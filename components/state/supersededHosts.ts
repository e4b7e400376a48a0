import type { HostEntry } from "../../config/facts/topology";
import type { StackState } from "./state";

/** A host whose entry was deleted, and whose address another entry has got. */
export interface SupersededHost {
  readonly name: string;
  /** The entry that has its address now. */
  readonly successor: HostEntry;
}

/**
 * The hosts that count as `gone` without an entry: their teardown would reach the successor's machine, or fail at its host key. They are
 * found by their preflights, which stay in the state until a run has succeeded.
 *
 * @param entries those of the stack file, with the lost hosts.
 */
export function supersededHosts(
  state: StackState,
  entries: readonly HostEntry[],
): SupersededHost[] {
  const names = new Set(entries.map(({ host }) => host.name));
  return state.hosts.flatMap(({ name }) => {
    if (names.has(name)) return [];
    const address = state.registered(`${name}-preflight`)?.ADDRESS;
    const successor = entries.find(
      ({ host }) => host.address === address && !host.gone && !host.maintenance,
    );
    return successor ? [{ name, successor }] : [];
  });
}
