import type { HostEntry } from "../../config/facts/topology";
import type { StackState } from "./state";

/** A host that was deleted from the stack file, while another entry has got its address. */
export interface SupersededHost {
  readonly name: string;
  /** The entry that has its address now. */
  readonly successor: HostEntry;
}

/**
 * Finds the hosts whose entries were deleted while another entry has got their address. They count as lost, as with `gone: true`, because
 * their teardown would reach the successor's machine, or fail at its host key. Their addresses come from the parameters of their
 * preflights, which stay in the state until a run has succeeded.
 *
 * @param entries the hosts of the stack file, including those with `gone: true`.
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
