import type { Measurement, PartResult } from "../report";

/** A run that takes longer is stopped. */
export const limitMinutes = 30;

/** What one run of Pulumi has cost. */
export interface Cost {
  readonly seconds: number;
  /** The peak of all its processes together, in bytes. */
  readonly memory: number;
  /** It had not ended after {@link limitMinutes}. */
  readonly stopped: boolean;
}

/** The runs of `pulumi up` with one setting of the engine. */
export interface Runs {
  readonly create: Cost;
  readonly unchanged: Cost;
  readonly added: Cost;
}

/** All runs with one number of workers. */
export interface SizeCosts {
  readonly workers: number;
  readonly preview: Cost;
  readonly byDefault: Runs;
  /** With `PULUMI_SKIP_CHECKPOINTS`. */
  readonly skipping: Runs;
}

/** What one more host adds to the state, in bytes. */
export interface StateSizes {
  readonly worker: number;
  readonly controlPlane: number;
}

const settings = [
  ["byDefault", ""],
  ["skipping", " (skip)"],
] as const;

const runs = [
  ["create", "create"],
  ["unchanged", "no change"],
  ["added", "add one"],
] as const;

/** "28 s, 0.6 GB", or "stopped, 1.8 GB". */
export function costText({ seconds, memory, stopped }: Cost): string {
  return `${stopped ? "stopped" : `${seconds.toFixed(0)} s`}, ${(memory / 1e9).toFixed(1)} GB`;
}

/** The tables of the part `scale`. */
export function figures(sizes: readonly SizeCosts[], state: StateSizes): PartResult {
  const grid = [
    ["workers", ...sizes.map(({ workers }) => String(workers))],
    ["preview", ...sizes.map(({ preview }) => costText(preview))],
    ...settings.flatMap(([setting, mark]) =>
      runs.map(([run, what]) => [what + mark, ...sizes.map((one) => costText(one[setting][run]))]),
    ),
  ];
  const largest = sizes.slice(-1).flatMap((one) => creation(one.workers, one.byDefault.create));
  return { grid, measurements: [...stateMeasurements(state), ...largest] };
}

/** The sizes of the state as lines of the table. */
export function stateMeasurements({ worker, controlPlane }: StateSizes): Measurement[] {
  return [
    { what: "state per worker", value: worker / 1000, unit: "KB", goal: 50 },
    { what: "state per control plane", value: controlPlane / 1000, unit: "KB" },
  ];
}

/** The lines for the creation of so many workers. A run that was stopped has no duration and no peak, and so no lines. */
export function creation(workers: number, { seconds, memory, stopped }: Cost): Measurement[] {
  if (stopped) return [];
  return [
    { what: `${workers} workers created`, value: seconds, unit: "s" },
    { what: `${workers} workers created: memory`, value: memory / 1e6, unit: "MB" },
  ];
}
