import type { Suite } from "../suite/suite";
import { startWriter, type Writer } from "../writes/writer";
import { gapIn, summary, type Trial } from "../writes/writes";

/** A fault that is injected while a client writes. */
export interface Fault {
  /** Its name in titles and output. */
  readonly name: string;
  /** Injects the fault. @param writer the client, to find the host that it uses. */
  inject(writer: Writer): Promise<void>;
  /** Restores what has failed; not needed if it recovers by itself. */
  repair?(writer: Writer): Promise<void>;
  /** Prepares hosts before the client starts, and undoes it afterwards, if that is needed. */
  around?(trial: () => Promise<Trial>): Promise<Trial>;
}

/** Options of a trial. */
export interface TrialOptions {
  /** The number of trials. Default: 1. */
  readonly trials?: number;
  /** The client's host, which the fault must not affect. Default: `w1`. */
  readonly writerOn?: string;
}

/**
 * Injects a fault while a client writes, and prints the longest gap between writes. After each trial the cluster must recover without
 * Pulumi.
 *
 * @param healthy waits until the cluster is healthy.
 */
export async function tryFault(
  suite: Suite,
  fault: Fault,
  healthy: () => Promise<void>,
  { trials: count = 1, writerOn = "w1" }: TrialOptions = {},
): Promise<readonly Trial[]> {
  const trials: Trial[] = [];
  const once = (): Promise<Trial> => tryOnce(suite, fault, healthy, writerOn);
  for (let i = 0; i < count; i++) trials.push(await (fault.around?.(once) ?? once()));
  console.log(summary(fault.name, trials));
  return trials;
}

async function tryOnce(
  suite: Suite,
  fault: Fault,
  healthy: () => Promise<void>,
  on: string,
): Promise<Trial> {
  await healthy();
  const writer = await startWriter(suite, { on });
  const injected = Date.now();
  try {
    await fault.inject(writer);
    // Five seconds of successful writes: delayed effects, such as a failed health check, are over then.
    await writer.steady(Date.now(), 50);
  } catch (error) {
    // The next scenario needs a working cluster.
    await fault.repair?.(writer).catch(() => undefined);
    await writer.stop().catch(() => undefined);
    throw error;
  }
  const repaired = Date.now();
  await fault.repair?.(writer);
  await healthy();
  await writer.steady(Date.now());
  // Reading the values back takes some time, during which nothing is written.
  const over = Date.now();
  const report = await writer.stop();
  const gap = gapIn(report.writes, { from: injected, to: fault.repair ? repaired : over });
  if (fault.repair === undefined) return { report, gap };
  return { report, gap, gapAtReturn: gapIn(report.writes, { from: repaired }) };
}

/** The longest allowed gap in a scenario, in seconds. The documentation has the goals. */
const limit = 10;

/**
 * Runs {@link tryFault} and expects that no acknowledged write is lost, and that the gap is short.
 *
 * @param options.gap the longest allowed gap in seconds. Default: 10.
 */
export async function expectSurvival(
  suite: Suite,
  fault: Fault,
  healthy: () => Promise<void>,
  { gap: most = limit, ...options }: TrialOptions & { readonly gap?: number } = {},
): Promise<void> {
  for (const { report, gap, gapAtReturn } of await tryFault(suite, fault, healthy, options)) {
    expect(report.lost).toEqual([]);
    expect(report.acknowledged).toBeGreaterThan(50);
    expect(gap).toBeLessThan(most);
    expect(gapAtReturn ?? 0).toBeLessThan(most);
  }
}
