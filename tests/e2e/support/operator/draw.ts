// Draws the rounds of a story: random changes that a simulated operator makes to a cluster. It does not know which combinations work. Its
// only limit is that a round erases the machine of at most one control plane node, because no stack file brings etcd's quorum back.
//
// 1. A round may begin with damage to a worker and to a control plane node, while its settings wait in the stack file. `status` must name
//    each cause, and the commands that it prints must repair the cluster.
// 2. The round makes one or two edits: members, maintenance, settings, a bad value, the profile, add-ons or a restore. It may also switch a
//    node off, delete a Node, interrupt the run, or revert the edits afterwards.
// 3. Some rounds end with a reboot of a node by `kubeadm-ha maintenance`.
//
// The operator never touches the load balancer's machine, on which the client runs.
import { damages, type Damage, type DamageName } from "../faults/damage";
import { Dice } from "./dice";
import { settings } from "./settings";
import { memberAt, withMembers, withRole, withSetting, type Member, type Wish } from "./wish";

/** When and how the first run of a round is interrupted. */
export interface Interruption {
  readonly by: "Ctrl-C" | "kill -9";
  /** It comes some seconds after this many steps have begun. */
  readonly steps: number;
  readonly seconds: number;
}

/** Damage to a member that still answers by SSH. */
export interface Hit {
  readonly damage: DamageName;
  readonly member: Member;
}

/** What the operator does in a round. */
export interface Round {
  /** The edits in words. */
  readonly edits: readonly string[];
  readonly wish: Wish;
  /** Members whose machines are replaced by empty ones before the run. */
  readonly reinstalled: readonly Member[];
  /** Damage that comes first, while the edits are in the stack file and no run has applied them. */
  readonly hits?: readonly Hit[];
  readonly down?: Member;
  readonly deletedNode?: Member;
  readonly interruption?: Interruption;
  /** The first try after a run that is not green. `maintenance` follows the fix too, but leaves a host down if the fix allows that. */
  readonly way: "fix" | "maintenance" | "former";
  /** Whether it sets the file back when the edits are applied. */
  readonly reverts: boolean;
  /** The node that `kubeadm-ha maintenance` reboots in the end, if it is a member then. */
  readonly rebooted?: Member;
}

/** A round while its edits are drawn. */
interface Draft {
  readonly dice: Dice;
  readonly former: Wish;
  /** The address that edits and faults prefer, so that they often meet on one host. */
  readonly focus: number;
  readonly wish: Wish;
  readonly reinstalled: readonly Member[];
}

interface Drawn {
  readonly text: string;
  readonly wish: Wish;
  readonly reinstalled?: Member;
}

/** A kind of edit. It draws nothing if the file leaves no room for it. */
interface Kind {
  readonly weight: number;
  readonly draw: (draft: Draft) => Drawn | undefined;
}

const addresses = { controlPlane: [11, 12, 13, 14, 15, 16], worker: [21, 22, 23] } as const;

const names = (members: readonly Member[]): string => members.map(({ name }) => name).join(", ");

function pickMember(
  { dice, focus }: Pick<Draft, "dice" | "focus">,
  among: readonly Member[],
): Member {
  return dice.pick(among, ({ at }) => (at === focus ? among.length : 1));
}

/** Removes and adds members of a role. The new ones take the places of the old ones in the list. */
function members(role: Member["role"], removed: number, added: number): Kind["draw"] {
  return (draft) => {
    const { former, wish } = draft;
    const used = [...former.members, ...wish.members].map(({ at }) => at);
    const free = addresses[role].filter((at) => !used.includes(at));
    const present = withRole(wish, role);
    if (present.length < removed || free.length < added) return undefined;
    const leaving: Member[] = [];
    while (leaving.length < removed) {
      const staying = present.filter((one) => !leaving.includes(one));
      leaving.push(pickMember(draft, staying));
    }
    const joining = free.slice(0, added).map(memberAt);
    const text = [
      ...(removed > 0 ? [`remove ${names(leaving)}`] : []),
      ...(added > 0 ? [`add ${names(joining)}`] : []),
    ].join(" and ");
    const kept = wish.members.flatMap((one) =>
      leaving.includes(one) ? joining.splice(0, 1) : one,
    );
    const all = [...kept, ...joining].sort((a, b) => a.role.localeCompare(b.role));
    return { text, wish: { ...wish, members: all } };
  };
}

/** A member whose machine may be erased in this round. */
function erasable(draft: Draft): Member | undefined {
  const hasErased = draft.reinstalled.some(({ role }) => role === "controlPlane");
  const among = hasErased ? withRole(draft.wish, "worker") : draft.wish.members;
  return among.length === 0 ? undefined : pickMember(draft, among);
}

const reinstall: Kind["draw"] = (draft) => {
  const one = erasable(draft);
  if (one === undefined) return undefined;
  return {
    text: `reinstall ${one.name}`,
    wish: withMembers(draft.wish, [one.at], { machine: one.name }),
    reinstalled: { ...one, machine: one.name },
  };
};

const rename: Kind["draw"] = (draft) => {
  const one = erasable(draft);
  if (one === undefined) return undefined;
  const name = one.name.endsWith("b") ? one.name.slice(0, -1) : `${one.name}b`;
  const hasAt = (list: readonly Member[]): boolean => list.some(({ at }) => at === one.at);
  const isInUse = hasAt(draft.former.members) && !hasAt(draft.reinstalled);
  if (isInUse && draft.dice.chance(0.25)) {
    const wish = withMembers(draft.wish, [one.at], { name });
    return { text: `rename ${one.name} to ${name} without reinstalling it`, wish };
  }
  return {
    text: `reinstall ${one.name} as ${name}`,
    wish: withMembers(draft.wish, [one.at], { name, machine: name }),
    reinstalled: { ...one, name, machine: name },
  };
};

const maintenance: Kind["draw"] = (draft) => {
  const { name, at } = pickMember(draft, draft.wish.members);
  return {
    text: `${name} in maintenance`,
    wish: withMembers(draft.wish, [at], { maintenance: true }),
  };
};

const label: Kind["draw"] = (draft) => {
  const { name, at, rack: before } = pickMember(draft, draft.wish.members);
  const rack = draft.dice.pick(["a", "b", undefined].filter((one) => one !== before));
  return {
    text: `label of ${name}: ${before ?? "unset"} → ${rack ?? "unset"}`,
    wish: withMembers(draft.wish, [at], { rack }),
  };
};

function setTo(wish: Wish, name: string, value: string | undefined, remark = ""): Drawn {
  return {
    text: `${name}: ${wish.settings[name] ?? "unset"} → ${value ?? "unset"}${remark}`,
    wish: withSetting(wish, name, value),
  };
}

const badValue: Kind["draw"] = ({ dice, wish }) => {
  const [name, { bad, good }] = dice.pick(Object.entries(settings).filter(([, one]) => one.bad));
  return setTo(wish, name, bad, good.length === 0 ? " (cannot change)" : " (a bad value)");
};

const goodValues: readonly Kind[] = Object.entries(settings)
  .filter(([, { good }]) => good.length > 0)
  .map(([name, { good, weight = 1 }]) => ({
    weight,
    draw: ({ dice, wish }) =>
      setTo(wish, name, dice.pick([...good, undefined].filter((v) => v !== wish.settings[name]))),
  }));

/** Slow edits have small weights. */
const kinds: readonly Kind[] = [
  ...goodValues,
  { weight: 2.5, draw: badValue },
  { weight: 1, draw: label },
  { weight: 1.5, draw: members("worker", 0, 1) },
  { weight: 1, draw: members("worker", 1, 0) },
  { weight: 1, draw: members("controlPlane", 1, 1) },
  { weight: 0.2, draw: members("controlPlane", 3, 3) },
  { weight: 0.3, draw: members("controlPlane", 0, 2) },
  { weight: 0.5, draw: members("controlPlane", 2, 0) },
  { weight: 0.2, draw: members("controlPlane", 1, 0) },
  { weight: 1, draw: reinstall },
  { weight: 1, draw: rename },
  { weight: 1.5, draw: maintenance },
];

/**
 * Damages up to two members, of which at most one is a control plane, and that only one of three or more. So etcd keeps its quorum. These
 * dice are not those of the edits.
 */
function drawHits(dice: Dice, former: Wish): readonly Hit[] {
  const controlPlanes = withRole(former, "controlPlane");
  const candidates = [withRole(former, "worker"), controlPlanes.length < 3 ? [] : controlPlanes];
  const kinds = Object.entries(damages) as [DamageName, Damage][];
  return candidates.flatMap((among) => {
    if (among.length === 0 || !dice.chance(0.4)) return [];
    const member = dice.pick(among);
    const fitting = kinds.filter(
      ([, { needs }]) =>
        needs === undefined || (needs === "control plane" && member.role === "controlPlane"),
    );
    return { damage: dice.pick(fitting)[0], member };
  });
}

/**
 * Draws a round. The same seed, number and file give the same round.
 *
 * @param former the file that the cluster has.
 */
export function drawRound(seed: string, number: number, former: Wish): Round {
  const dice = new Dice(`${seed}/${number}`);
  const focus = dice.pick(former.members).at;
  let draft: Draft = { dice, former, focus, wish: former, reinstalled: [] };
  const restores = dice.chance(0.15);
  const count = (dice.chance(0.65) ? 2 : 1) - (restores ? 1 : 0);
  const edits: string[] = [];
  let left = kinds;
  while (edits.length < count) {
    const kind = dice.pick(left, ({ weight }) => weight);
    left = left.filter((one) => one !== kind);
    const drawn = kind.draw(draft);
    if (drawn === undefined || withRole(drawn.wish, "controlPlane").length === 0) continue;
    edits.push(drawn.text);
    const reinstalled = draft.reinstalled.concat(drawn.reinstalled ?? []);
    draft = { ...draft, wish: drawn.wish, reinstalled };
  }
  let { wish } = draft;
  if (restores) {
    const from = dice.pick(["start", "start", "round", "member"] as const);
    const host = pickMember(draft, withRole(wish, "controlPlane")).name;
    const source = from === "member" ? "its member" : `the snapshot of the ${from}`;
    edits.push(`restore on ${host} from ${source}`);
    wish = { ...wish, restore: { from, host, round: number } };
  }
  // A host goes into maintenance because something is wrong with it.
  const isAway = wish.members.some((one) => one.maintenance === true);
  const by = dice.pick(["Ctrl-C", "kill -9"] as const);
  const interruption = { by, steps: dice.between(1, 4), seconds: dice.between(0, 12) };
  return {
    edits,
    wish,
    reinstalled: draft.reinstalled,
    hits: drawHits(new Dice(`${seed}/${number}/damage`), former),
    ...(dice.chance(isAway ? 0.6 : 0.2) && { down: pickMember(draft, former.members) }),
    ...(dice.chance(isAway ? 0.3 : 0.12) && { deletedNode: pickMember(draft, former.members) }),
    ...(dice.chance(0.2) && { interruption }),
    way: dice.pick(["fix", "maintenance", "former", "former"] as const),
    reverts: dice.chance(0.2),
    ...(dice.chance(0.25) && { rebooted: pickMember(draft, wish.members) }),
  };
}

/** A round's faults in words. */
export function faultsOf(round: Round): readonly string[] {
  const { hits = [], down, deletedNode, interruption: cut } = round;
  return [
    ...hits.map(({ damage, member }) => `${damages[damage].text} on ${member.name}`),
    ...(deletedNode ? [`the Node ${deletedNode.name} is deleted`] : []),
    ...(down ? [`${down.name} is down`] : []),
    ...(cut ? [`${cut.by} ${cut.seconds} s after step ${cut.steps} has begun`] : []),
  ];
}
