// Compares the hosts in Pulumi's state with those of the stack file: which stay, come and go. A member is a host that has joined.
import { hostEntriesOf, type HostEntry, type Role } from "../../config/facts/topology";
import type { StackHost, StackState } from "../state/state";
import type { Wanted } from "./wanted";

/** The hosts of the stack, compared with those of the stack file. */
export interface Members {
  /** Members that stay the same machine, and that are not in maintenance. */
  readonly stayingHosts: readonly HostEntry[];
  /** Entries of the stack file that are not members yet. */
  readonly addedHosts: readonly HostEntry[];
  /** Members whose entry describes another machine. */
  readonly replacedHosts: readonly HostEntry[];
  /** Hosts that have left the stack file, and will be cleaned. */
  readonly erasedHosts: readonly StackHost[];
  /** Hosts that the stack gives up without contacting them: those with `gone: true`, and removed ones whose address has a new entry. */
  readonly lost: readonly StackHost[];
}

/** Sorts the hosts into these lists. Hosts in maintenance are in none. */
export function membersOf(state: StackState, wanted: Wanted): Members {
  const entries = hostEntriesOf(wanted.spec);
  const stateHosts = new Map(state.hosts.map((host) => [host.name, host]));
  const listed = new Set(entries.map(({ host }) => host.name));
  const gone = new Set(wanted.lostHosts.map(({ host }) => host.name));
  const stayingHosts: HostEntry[] = [];
  const addedHosts: HostEntry[] = [];
  const replacedHosts: HostEntry[] = [];
  for (const entry of entries.filter(({ host }) => !host.maintenance)) {
    const before = stateHosts.get(entry.host.name);
    if (before?.isMember !== true) addedHosts.push(entry);
    else if (isAnotherMachine(before, entry, wanted)) replacedHosts.push(entry);
    else stayingHosts.push(entry);
  }
  const addresses = new Set(
    [...stayingHosts, ...addedHosts, ...replacedHosts].map(({ host }) => host.address),
  );
  const removed = state.hosts.filter(({ name }) => !listed.has(name));
  const isLost = ({ name, machine }: StackHost): boolean =>
    // The teardown of a removed host whose address has a new entry would reach the new machine.
    gone.has(name) || addresses.has(machine?.address ?? "");
  return {
    stayingHosts,
    addedHosts,
    replacedHosts,
    erasedHosts: removed.filter((host) => !isLost(host)),
    lost: removed.filter(isLost),
  };
}

/** Returns the names of the entries that have one of these roles. */
export function namesOf(entries: readonly HostEntry[], ...roles: readonly Role[]): string[] {
  return entries.filter(({ role }) => roles.includes(role)).map(({ host }) => host.name);
}

/** The plan cannot ask a host for its machine-id, so it goes by the entry. A new host key is the usual sign of a reinstallation. */
function isAnotherMachine(before: StackHost, { host, role }: HostEntry, wanted: Wanted): boolean {
  const differs = (was: string | undefined, is: string | undefined): boolean =>
    was !== undefined && is !== undefined && was !== is;
  // A host key is written as "ssh-ed25519 AAAA…", and only the key itself is compared.
  const keyOf = (line: string | undefined): string | undefined => line?.split(" ")[1];
  const { machine } = before;
  return (
    before.role !== role ||
    machine?.generation !== host.generation ||
    differs(machine.address, host.address) ||
    differs(machine.machineId, host.machineId) ||
    differs(keyOf(machine.hostKey), keyOf(wanted.logins.get(host.name)?.hostKey))
  );
}
