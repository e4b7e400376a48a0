// What the operator does after a run that is not green.
import type { Round } from "./draw";
import type { Advice, Outcome } from "./run";
import {
  badSettings,
  corrected,
  interruptible,
  isSame,
  withInterruptible,
  withMembers,
  withoutMaintenance,
  type Wish,
} from "./wish";

/** The next run. */
export interface Move {
  /** For the log. */
  readonly why: string;
  readonly wish: Wish;
  /** Patterns for `--replace`. */
  readonly replace: readonly string[];
  /** The arguments of each `kubeadm-ha repair` that comes before the run. */
  readonly repairs?: readonly string[];
  /** Whether the host that is down is switched on first. */
  readonly switchesOn?: boolean;
  /** The advice that it follows. */
  readonly follows?: Advice;
}

/** A move, and what came of it. */
export interface Try {
  readonly move: Move;
  readonly outcome: Outcome;
  readonly advice: readonly Advice[];
}

/** What the operator knows. */
export interface Situation {
  /** The file of the last green run. */
  readonly former: Wish;
  /** The restore that the edits have asked for. */
  readonly restore?: Wish["restore"];
  readonly way: Round["way"];
  /** The address of the host that is down. */
  readonly down: number | undefined;
  readonly hasDeletedNode: boolean;
  /** Whether a restore or an erasure may have begun, after which only the new file need work. */
  readonly isIrreversible: boolean;
}

/** The operator's decision. */
export interface Decision {
  /** Missing if nothing is left to try. */
  readonly move: Move | undefined;
  /** Promises that the product has broken. */
  readonly findings: readonly string[];
  /** What a person should read, although it breaks no promise. */
  readonly notes: readonly string[];
}

/** The pattern with which `--replace` runs all steps of a host again. */
export function allStepsOf(name: string): string {
  return `**Command::*-${name}-*`;
}

/** The move that a fix asks for; undefined if the operator does not understand the fix. */
export function understand(advice: Advice, last: Move, situation: Situation): Move | undefined {
  const { fix } = advice;
  const { wish, replace } = last;
  const { down, way, former, restore } = situation;
  const follow = (what: string, change: Partial<Move> = {}): Move => ({
    ...{ why: `the fix: ${what}`, wish, replace, follows: advice },
    ...change,
  });
  if (badSettings(wish).length > 0 && corrects.test(fix)) {
    return follow("correct the file", { wish: corrected(wish, former) });
  }
  if (restore !== undefined && wish.restore === undefined && /\bput the section\b/.test(fix)) {
    return follow("put the restore back", { wish: { ...wish, restore } });
  }
  // If a fix offers `mayInterrupt`, the operator sets it until the end of the round.
  const applications = /\bset kubernetes\.rollout\.mayInterrupt: \[(.+?)\]/.exec(fix)?.[1];
  if (applications !== undefined) {
    const all = [...interruptible(wish), ...applications.split(", ")];
    return follow(`interrupt ${applications}`, { wish: withInterruptible(wish, all) });
  }
  const isAway = wish.members.some(({ maintenance }) => maintenance === true);
  if (isAway && /\b(remove|take) `maintenance: true`/.test(fix)) {
    return follow("end the maintenance", { wish: withoutMaintenance(wish), switchesOn: true });
  }
  const entry = wish.members.find(({ at }) => at === down);
  if (entry && entry.maintenance !== true && /\bset `maintenance: true`/.test(fix)) {
    const changed = withMembers(wish, [entry.at], { maintenance: true });
    const isOnlyWay = !bringsBack.test(fix);
    if (way === "maintenance" || isOnlyWay) {
      return follow(`${entry.name} in maintenance`, { wish: changed, replace: [] });
    }
  }
  if (down !== undefined && bringsBack.test(fix)) {
    return follow("switch the host on", { switchesOn: true });
  }
  const repairs = advised(/`kubeadm-ha repair ([^`]+)`/g, advice, wish);
  if (repairs.length > 0) return follow(`repair ${repairs.join(", ")}`, { repairs });
  const patterns = advised(replaceFlag, advice, wish);
  if (patterns.length > 0) return follow("run steps again", { replace: patterns });
  return fix.startsWith("run `pulumi up` again") ? follow("run again") : undefined;
}

const corrects = /\bcorrect |\brevert (them|it)\b|, or create a new cluster/;
const bringsBack =
  /check that it is up|\bbring\b.*\bback\b|\bstart the other|\bswitch \S+ on\b|see that (all|enough)/;

/** What a fix has in the first group of this pattern. NAME stands for each host that the problem names. */
function advised(pattern: RegExp, { fix, problem }: Advice, { members }: Wish): readonly string[] {
  const texts = [...fix.matchAll(pattern)].map(([, text = ""]) => text);
  // The message begins with the host and the step that report it.
  const words = problem.replace(/^\S+: [a-z-]+: /, "").split(/\W+/);
  const named = members.filter(({ name }) => words.includes(name));
  return texts.flatMap((text) =>
    text.includes("NAME") ? named.map(({ name }) => text.replace("NAME", name)) : text,
  );
}

/** The patterns of the `--replace` that a text advises. */
export function replacePatternsIn(text: string): readonly string[] {
  return [...text.matchAll(replaceFlag)].map(([, pattern = ""]) => pattern);
}

const replaceFlag = /--replace '([^']+)'/g;

const headline = ({ problem }: Advice): string => problem.split("\n", 1)[0] ?? "";

/** Decides on the next run. @param tries the runs since the last green one, of which there is at least one. */
export function decide(tries: readonly [Try, ...Try[]], situation: Situation): Decision {
  const { former, way, down, hasDeletedNode, isIrreversible } = situation;
  const [first] = tries;
  const { move: last, outcome, advice } = tries.at(-1) ?? first;
  const hasTried = (wish: Wish): boolean => tries.some(({ move }) => isSame(move.wish, wish));
  const back: Move | undefined = hasTried(former)
    ? undefined
    : { why: "the former file", wish: former, replace: [] };
  const again = (why: string): Move => ({ why, wish: last.wish, replace: last.replace });
  if (outcome === "interrupted") {
    const move = (way === "former" ? back : undefined) ?? again("the same file again");
    return { move, findings: [], notes: [] };
  }

  const findings: string[] = [];
  const notes: string[] = [];
  const hasFault = down !== undefined || hasDeletedNode;
  if (tries.length > 1 && isSame(last.wish, former) && !hasFault && !isIrreversible) {
    findings.push(
      `the former file is no way out: its run ${outcome === "refused" ? "was refused" : "failed"}`,
    );
  }
  if (outcome === "failed" && advice.length === 0) findings.push("the run failed without a fix");
  if (outcome === "failed" && !hasFault && badSettings(last.wish).length === 0) {
    notes.push("the run failed without a fault or a bad value");
  }
  const fixes: Move[] = [];
  for (const one of advice) {
    const { follows } = last;
    const move = understand(one, last, situation);
    if (follows?.fix === one.fix && headline(follows) === headline(one)) {
      findings.push(`this fix was followed, and did not help: ${one.fix}`);
    } else if (move === undefined) notes.push(`this fix was not understood: ${one.fix}`);
    else fixes.push(move);
  }

  const goal = corrected(first.move.wish, former);
  const forward: Move = { why: "forward, with the new file", wish: goal, replace: [] };
  const goesForward = isIrreversible && !tries.some(({ move }) => move.why === forward.why);
  const switchOn: Move = { ...again("the host is switched on, unasked"), switchesOn: true };
  const move =
    (way === "former" ? (back ?? fixes[0]) : (fixes[0] ?? back)) ??
    (down === undefined ? undefined : switchOn) ??
    (goesForward ? forward : undefined);
  return { move, findings, notes };
}
