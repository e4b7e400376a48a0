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
  /** Hosts that have left the stack file, and that the teardown will erase. */
  readonly erasedHosts: readonly StackHost[];
  /** Hosts that the stack gives up without contacting them. Either they have `gone: true`, or another entry has taken their address. */
  readonly lost: readonly StackHost[];
}

/** What the stack file says about its hosts. */
type WantedHosts = Pick<Wanted, "spec" | "lostHosts" | "logins">;

/** Sorts the hosts into the lists of {@link Members}. Hosts in maintenance are in none of them. */
export function membersOf(state: StackState, wanted: WantedHosts): Members {
  // Entries with `gone: true` are not in `spec`, but in `lostHosts`. So they count as removed below.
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
    // If another entry has a removed host's address, a teardown at that address would erase the new machine.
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

/**
 * Whether an entry now describes another machine. The plan cannot ask the host, so it compares the entry with the state. The user raises
 * `generation` after reinstalling a machine, and a new host key is the usual sign of a reinstallation, too.
 */
export function isAnotherMachine(
  before: StackHost,
  { host, role }: Pick<HostEntry, "host" | "role">,
  wanted: Pick<Wanted, "logins">,
): boolean {
  const differs = (was: string | undefined, is: string | undefined): boolean =>
    was !== undefined && is !== undefined && was !== is;
  const { machine } = before;
  return (
    before.role !== role ||
    machine?.generation !== host.generation ||
    differs(machine.address, host.address) ||
    differs(machine.machineId, host.machineId) ||
    differs(bareHostKey(machine.hostKey), bareHostKey(wanted.logins.get(host.name)?.hostKey))
  );
}

/** Returns the key itself of a line such as "ssh-ed25519 AAAA… comment". */
export function bareHostKey(line: string | undefined): string | undefined {
  return line?.split(" ")[1];
}
