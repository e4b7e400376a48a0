import {
  acknowledged,
  longestGap,
  type Attempt,
  type Window,
} from "../../../../cli/commands/drill/client";

export { acknowledged, longestGap };

/** A write and its result. */
export interface Write extends Attempt {
  readonly key: string;
  readonly error?: string;
}

/** The results of a client that has written continuously. */
export interface WriteReport {
  readonly attempted: number;
  /** How many writes had a response with 2xx. */
  readonly acknowledged: number;
  /** Keys of acknowledged writes that could not be read back. */
  readonly lost: readonly string[];
  /** {@link gapIn} all writes. */
  readonly gap: number;
  readonly writes: readonly Write[];
}

/** The longest time without a successful write, in seconds: see {@link longestGap}. */
export function gapIn(writes: readonly Write[], window: Window = {}): number {
  return longestGap(writes, window).seconds;
}

/** @param present all keys that could be read back. */
export function reportOf(writes: readonly Write[], present: ReadonlySet<string>): WriteReport {
  const confirmed = writes.filter(acknowledged);
  return {
    attempted: writes.length,
    acknowledged: confirmed.length,
    lost: confirmed.map(({ key }) => key).filter((key) => !present.has(key)),
    gap: writes.length === 0 ? 0 : gapIn(writes),
    writes,
  };
}

/**
 * How many consecutive writes up to the latest one were acknowledged.
 *
 * @param since only writes that began then or later count.
 */
export function successesInARow(writes: readonly Write[], since: number): number {
  const later = writes.filter(({ start }) => start >= since);
  const lastFailure = later.findLastIndex((write) => !acknowledged(write));
  return later.length - 1 - lastFailure;
}

/** Why writes were not acknowledged: for each second after a time, how often and the end of the error. */
export function failuresAfter(begin: number, writes: readonly Write[]): string {
  const counts = new Map<string, number>();
  for (const write of writes.filter((one) => !acknowledged(one))) {
    const reason = write.error?.replace(/.*: /, "") ?? `HTTP status ${write.status}`;
    const what = `${Math.floor((write.start - begin) / 1000)} s: ${reason}`;
    counts.set(what, (counts.get(what) ?? 0) + 1);
  }
  return [...counts].map(([what, count]) => `  ${what} (${count})`).join("\n");
}

/** One trial of a fault: the gaps during the fault and during its repair. */
export interface Trial {
  readonly report: WriteReport;
  /** Seconds. */
  readonly gap: number;
  /** The gap during the repair; undefined if none is needed. */
  readonly gapAtReturn?: number | undefined;
}

/** The line that is printed for the trials of a fault. */
export function summary(fault: string, trials: readonly Trial[]): string {
  const line = (what: string, gaps: readonly number[]): string => {
    const all = gaps.map((gap) => gap.toFixed(1)).join(" ");
    return `gap: ${what}: ${Math.max(...gaps).toFixed(1)} s (worst of ${gaps.length}: ${all})`;
  };
  const sum = (count: (report: WriteReport) => number): number =>
    trials.reduce((all, { report }) => all + count(report), 0);
  const lines = [
    line(
      fault,
      trials.map(({ gap }) => gap),
    ) +
      `, ${sum((r) => r.acknowledged)} of ${sum((r) => r.attempted)} acknowledged, ` +
      `${sum((r) => r.lost.length)} lost`,
  ];
  const returns = trials.flatMap(({ gapAtReturn }) => gapAtReturn ?? []);
  if (returns.length > 0) lines.push(line(`${fault}: repair`, returns));
  return lines.join("\n");
}
