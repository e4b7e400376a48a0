import type { Edit, HostEntry } from "../suite/stackFile";
import { rackLabel } from "./look";
import { mayInterrupt, settings } from "./settings";

/** A node's entry. */
export interface Member {
  readonly name: string;
  readonly role: "controlPlane" | "worker";
  /** The last part of its address. */
  readonly at: number;
  /** The name under which its machine was installed. A machine with another name is reinstalled before a run. */
  readonly machine: string;
  readonly maintenance?: boolean;
  readonly rack?: string;
}

/** A restore. */
export interface Restore {
  /** A snapshot from the start of the story or of the round, or the data of a member. */
  readonly from: "start" | "round" | "member";
  readonly host: string;
  readonly round: number;
}

/** What a stack file asks for, as far as the operator edits it. */
export interface Wish {
  readonly members: readonly Member[];
  /** By their names in settings.ts. */
  readonly settings: Readonly<Record<string, string>>;
  readonly restore?: Restore;
}

/** The last part of the load balancer's address. */
export const balancerAt = 10;

/** The usual entry for an address: cp1 at 11, w1 at 21. */
export function memberAt(at: number): Member {
  const name = at < 20 ? `cp${at - 10}` : `w${at - 20}`;
  return { name, role: at < 20 ? "controlPlane" : "worker", at, machine: name };
}

/** The stack file of the suite `stacked`. */
export const home: Wish = { members: [11, 12, 13, 21].map(memberAt), settings: {} };

/** The members with a role. */
export function withRole({ members }: Wish, role: Member["role"]): readonly Member[] {
  return members.filter((member) => member.role === role);
}

/** Whether two wishes give the same file. */
export function isSame(one: Wish, other: Wish): boolean {
  const text = ({ members, settings: values, restore }: Wish): string =>
    JSON.stringify([
      members.map((m) => [m.name, m.at, m.maintenance === true, m.rack]),
      Object.entries(values).sort(),
      restore,
    ]);
  return text(one) === text(other);
}

/** Changes the members at these addresses. */
export function withMembers(wish: Wish, ats: readonly number[], change: Partial<Member>): Wish {
  const members = wish.members.map((one) => (ats.includes(one.at) ? { ...one, ...change } : one));
  return { ...wish, members };
}

/** Sets a setting, or removes it. */
export function withSetting(wish: Wish, name: string, value: string | undefined): Wish {
  const others = Object.entries(wish.settings).filter(([key]) => key !== name);
  const all = value === undefined ? others : [...others, [name, value] as const];
  return { ...wish, settings: Object.fromEntries(all) };
}

/** Takes all hosts out of maintenance. */
export function withoutMaintenance(wish: Wish): Wish {
  return { ...wish, members: wish.members.map((one) => ({ ...one, maintenance: false })) };
}

/** The applications that the file allows to lose their last Ready pod. */
export function interruptible(wish: Wish): readonly string[] {
  return wish.settings[mayInterrupt]?.split(",") ?? [];
}

/** Sets these applications. */
export function withInterruptible(wish: Wish, names: readonly string[]): Wish {
  return withSetting(wish, mayInterrupt, [...new Set(names)].sort().join() || undefined);
}

/** The names of the settings that have their bad value. */
export function badSettings(wish: Wish): readonly string[] {
  return Object.keys(wish.settings).filter((name) => wish.settings[name] === settings[name]?.bad);
}

/** Sets the bad values back, and keeps the other edits. */
export function corrected(wish: Wish, former: Wish): Wish {
  return badSettings(wish).reduce(
    (all, name) => withSetting(all, name, former.settings[name]),
    wish,
  );
}

/** The next file on the way {@link home}. It replaces at most one control plane, so that etcd keeps its majority. */
export function towardsHome(wish: Wish): Wish {
  const [now, wanted] = [withRole(wish, "controlPlane"), withRole(home, "controlPlane")];
  const missing = wanted.filter(({ name }) => !now.some((one) => one.name === name));
  const [first] = missing;
  if (first === undefined || missing.length === 1) return home;
  const leaving =
    now.find(({ at }) => at === first.at) ??
    now.find(({ at }) => !wanted.some((one) => one.at === at));
  // Control planes that only join endanger no majority.
  if (leaving === undefined) return home;
  const controlPlanes = now.map((one) => (one === leaving ? first : memberOnly(one)));
  return { ...home, members: [...controlPlanes, ...withRole(home, "worker")] };
}

function memberOnly({ name, role, at, machine }: Member): Member {
  return { name, role, at, machine };
}

/** The edit that turns the suite's stack file into the wish, without its restore. */
export function editFor(wish: Wish, hostEntry: (name: string, last: number) => HostEntry): Edit {
  const entry = ({ name, at, maintenance, rack }: Member): HostEntry => ({
    ...hostEntry(name, at),
    ...(maintenance === true && { maintenance }),
    ...(rack !== undefined && { labels: { [rackLabel]: rack } }),
  });
  return ({ config }) => {
    config["kubeadm-ha:controlPlanes"] = withRole(wish, "controlPlane").map(entry);
    config["kubeadm-ha:workers"] = withRole(wish, "worker").map(entry);
    for (const [name, { write }] of Object.entries(settings)) {
      const value = wish.settings[name];
      if (value !== undefined) write(config, value);
    }
  };
}
